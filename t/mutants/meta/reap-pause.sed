# lib/meta/lmdb/lmdb_watch.c
# After a failure to end dead sessions, a process pauses before it tries again.
# test: t/system/bk-ledger/single-server-health.bats
# case: programs do not make each other retry on a full disk
# expect: wc -c <full
s/bk_clock_now() < m->reap_due/false/
