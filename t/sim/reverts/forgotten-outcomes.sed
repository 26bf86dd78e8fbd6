# lib/client/hub/receive/hub_deliver.c queues
# A consumer does not answer the jobs that a hub delivers again after a crash.
# expect: is overdue at
# seed: 4
/^\t\trepeat_outcome(/d
