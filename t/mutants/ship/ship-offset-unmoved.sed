# bk-add/bk-ship/follow/follow.c
# The offset of a generation follows its acknowledged lines.
# test: t/unit/add/histories.c
# case: -F accounts for each line of a file that is renamed
# expect: logs.nledgers < LEDGERS
s/f->ledger_offset = r->g->p.offset = r->stored.end;/f->ledger_offset = r->stored.end;/
