# bk-bookied/cluster/history/history.c
# Without a history node, a ledger whose id was not issued is suspect.
# test: t/unit/bookie/cluster/counter_rules.c
# case: the id counter judges ledgers without a history node
# expect: the unissued id is suspect
s/? -1 : counter - 1);/? -1 : counter);/
