# hub-relay/subscriptions/producers.c
# An id suppresses messages only for ten minutes.
# test: t/unit/hub/requests/hub_unique.c
# case: a waiting publisher may resend for long, but keeps the id from nobody
# expect: another publisher gets the id
/^producers_find_unique/,/^}/s/idle_seconds(q, clock) > BK_HUB_PRODUCER_EXPIRY_S/false/
