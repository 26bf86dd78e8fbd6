# bk-bookied/cluster/history/reused_ids.c
# A ledger that is older than the lost update keeps its entries.
# test: t/unit/bookie/cluster/loss_rules.c
# case: entries under a reused id are discarded only with consent
# expect: an older ledger is kept
/^may_predate_restore(/,/^}/s/v->created_ms <= s->lost\.latest_ms/false/
