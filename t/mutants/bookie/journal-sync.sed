# bk-bookied/journal/syncer.c
# A batch counts as durable only after its sync.
# test: t/unit/bookie/journal/journal_fault.c
# case: a batch failure is fatal: failed sync
# expect: failed sync: the batch is not reported as durable
/^write_slot(/,/^}/s/disk_sync(s->fd) == -1/false/
