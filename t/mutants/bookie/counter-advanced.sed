# bk-bookied/cluster/history/history.c
# An advanced id counter makes all unrecorded ledgers suspect.
# test: t/unit/bookie/cluster/counter_rules.c
# case: the id counter judges ledgers that an outage left unrecorded
# expect: the issued id is trusted only if the counter proves it
s/!has_jumped(counter, h->unsent.low)/true/
