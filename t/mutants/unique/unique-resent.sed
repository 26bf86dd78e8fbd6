# hub-relay/subscriptions/producers.c
# A resent request is recognized even after its unique id has expired.
# test: t/unit/hub/requests/hub_unique.c
# case: a waiting publisher may resend for long, but keeps the id from nobody
# expect: its request is still known
s/~UNIQUE_DELAYED) == 0/~UNIQUE_DELAYED) == UINT64_MAX/
