# bk-bookied/cluster/history/history.c
# Ledgers above the history node's highest id are checked at startup.
# test: t/unit/bookie/cluster/counter_rules.c
# case: the id counter judges ledgers that a crash left unrecorded
# expect: the unissued id is suspect
/unsent_add_above(h, stored.highest);/d
