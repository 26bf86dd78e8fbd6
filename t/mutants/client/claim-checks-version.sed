# lib/client/ledger/writer/writer_park.c
# A claim fails if the metadata has changed since the check.
# test: t/unit/client/ledger/writer_rules.c
# case: only one of two writers claims a parked ledger
# expect: the first one wins
s/if (t->claim->version != t->checked_version)/if (false)/
