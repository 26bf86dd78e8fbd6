# lib/client/ledger/writer/writer_park.c
# A claim does not mistake the claim of another writer for its own.
# test: t/unit/client/ledger/writer_rules.c
# case: only one of two writers claims a parked ledger
# expect: the first one wins
s/bk_ledger_meta_number(m, BK_CLAIM_KEY) == t->token/true/
