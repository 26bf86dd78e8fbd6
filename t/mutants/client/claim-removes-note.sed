# lib/client/ledger/writer/writer_park.c
# A claim removes the note before the first add.
# test: t/unit/client/ledger/writer_rules.c
# case: only one of two writers claims a parked ledger
# expect: the note is gone
s/bk_ledger_meta_remove_custom(m, BK_PARKED_KEY);//
