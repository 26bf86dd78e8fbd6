# bk-bookied/cluster/limbo/limbo_repair.c
# After an unknown loss, a ledger that lists the bookie stays in limbo.
# test: t/unit/bookie/cluster/loss_rules.c
# case: an unknown loss affects every ledger that lists the bookie
# expect: a ledger without a trace stays in limbo
/^note_if_member(/,/^}/s/!own_ids_listed(found->own, v)/true/
