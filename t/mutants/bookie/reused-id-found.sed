# bk-bookied/cluster/history/reused_ids.c
# A bookie refuses to serve an earlier ledger's entries under a reused id.
# test: t/unit/bookie/cluster/loss_rules.c
# case: entries under a reused id are discarded only with consent
# expect: the bookie refuses to serve
/^note_if_reused(/,/^}/s/ids_add(&s->reused, v->id);/;/
