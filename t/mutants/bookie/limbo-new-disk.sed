# bk-bookied/cluster/limbo/limbo_search.c
# A bookie with new directories puts the ledgers that list it in limbo.
# test: t/unit/bookie/cluster/loss_rules.c
# case: new directories put the ledgers that list the bookie in limbo
# expect: its ledgers are in limbo
/^examine_ledger(/,/^}/s/is_at_risk(s, v)/false/
