# bk-bookied/cluster/limbo/limbo_search.c
# The search for lost ledgers ends only after their limbo flags are synced.
# test: t/unit/bookie/cluster/loss_rules.c
# case: new directories put the ledgers that list the bookie in limbo
# expect: the limbo is synced before a new generation hides the loss
/^record_found(/,/^}/s/l\.unsynced == 0/true/
