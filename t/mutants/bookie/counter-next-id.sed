# bk-bookied/cluster/history/history.c
# The id that the counter issues next counts as not issued.
# test: t/unit/bookie/cluster/counter_rules.c
# case: the id counter judges ledgers that an outage left unrecorded
# expect: the unissued id is suspect
s/^\(	*\)counter :$/\1counter + 1 :/
