# bk-bookied/cluster/history/history.c
# Without a history node, an advanced id counter makes all ledgers suspect.
# test: t/unit/bookie/cluster/counter_rules.c
# case: the id counter judges ledgers without a history node
# expect: the issued id is trusted only if the counter proves it
s/has_jumped(counter, h->next.highest)/false/
