# hub-relay/subscriptions/backlog.c
# A subscription's bound does not apply while another one has none.
# test: t/unit/hub/requests/hub_pairs.c
# case: a message bound drops nothing that another subscription keeps
# expect: the other bound drops no message
/^backlog_bound(/,/^}/s/return (0);/continue;/
