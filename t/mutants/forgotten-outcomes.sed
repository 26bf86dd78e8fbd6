# lib/client/hub/receive/hub_deliver.c queues
# A consumer repeats the outcome of a job that a hub delivers again after a crash.
# expect: is overdue at
# seed: 4
/^\t\trepeat_outcome(/d
