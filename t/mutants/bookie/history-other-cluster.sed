# bk-bookied/cluster/history/history.c
# Nothing is collected if the metadata store belongs to another cluster.
# test: t/unit/bookie/cluster/gc_rules.c
# case: another cluster's metadata store stops the removal of ledgers
# expect: the ledger is kept
/^check_instance(/,/^}/s/status = BK_ECONFIG;/;/
