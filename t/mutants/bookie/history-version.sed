# bk-bookied/cluster/history/history.c
# The history node is updated only at the version that was read.
# test: t/unit/bookie/cluster/gc_rules.c
# case: an update of the history node does not hide a restore
# expect: the ledger is kept
/^write_node(/,/^}/s/h->version, &stat/BK_ANY_VERSION, \&stat/
