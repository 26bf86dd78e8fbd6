# bk-bookied/cluster/history/reused_ids.c
# The entries under a reused id are discarded only if the operator accepts that.
# test: t/unit/bookie/cluster/loss_rules.c
# case: entries under a reused id are discarded only with consent
# expect: the bookie refuses to serve
/^reused_ids_check(/,/^}/s/may_discard ?/true ?/
