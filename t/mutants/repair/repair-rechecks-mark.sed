# bk-ledger/repair/copy/ledger_repair.c
# A repair removes a new mark only after another check.
# test: t/unit/client/repair/repair_rules.c
# case: a repair removes a mark that was set while it copied
# expect: a further check has followed the mark
/^settle_new_mark(/,/^}/s/r->rounds = 0;/r->has_ended = true;/
