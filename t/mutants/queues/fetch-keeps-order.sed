# hub-relay/sharing/assign.c
# A queue assigns no job while it reads the message of an earlier one.
# test: t/unit/hub/delivery/hub_order.c
# case: jobs that did not fit into memory arrive in order
# expect: q->fetch == NULL
/^choose/,/^}/s/if (q->fetch != NULL)$/if (q->fetch != NULL \&\& w == NULL)/
