# bk-bookied/store/store_load.c
# The ledgers of a lost entry log enter limbo.
# test: t/unit/bookie/store/store_manifest.c
# case: a ledger keeps its last entry id when a log is lost
# expect: the ledger is in limbo
/^load_extent(/,/^}/s/l->limbo = 1;/;/
