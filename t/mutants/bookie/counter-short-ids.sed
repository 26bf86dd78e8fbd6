# bk-bookied/cluster/history/history.c
# With 31-bit ids, all unrecorded ledgers are suspect after an outage.
# test: t/unit/bookie/cluster/counter_rules.c
# case: the id counter judges ledgers that an outage left unrecorded
# expect: the issued id is trusted only if the counter proves it
s/bk_idgen_is_long(h->config.tree) &&/true \&\&/
