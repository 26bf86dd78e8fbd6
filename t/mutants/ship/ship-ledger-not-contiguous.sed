# bk-add/bk-ship/follow/follow_read.c
# A ledger holds one contiguous range of one generation.
# test: t/unit/add/histories.c
# case: the rules hold while the shipper races with the rotator
# expect: histories races
s/g->p.id != f->ledger_generation || g->p.offset != f->ledger_offset/false/
