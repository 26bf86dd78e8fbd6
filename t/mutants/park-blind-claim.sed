# lib/client/ledger/writer/writer_park.c parking
# A parked ledger is not claimed if its metadata has changed since the check.
# expect: safety
# seed: 1
s/if (t->claim->version != t->checked_version)/if (false)/
