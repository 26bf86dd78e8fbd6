# lib/client/ledger/writer/id_probe.c
# A new ledger does not take an id of which a bookie has entries.
# test: t/unit/client/ledger/writer_create.c
# case: an id that was generated in advance is skipped if a bookie knows it (0 refusals)
# expect: it has a higher id
s/p->exists ? BK_EEXIST : BK_OK/BK_OK/
