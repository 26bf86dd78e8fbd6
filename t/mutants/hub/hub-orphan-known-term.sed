# hub-relay/persistence/ledger.c
# Only a ledger from a known earlier term is deleted as an orphan.
# test: t/unit/hub/ownership/hub_ownership_faults.c
# case: a scan for orphans is repeated if a ledger cannot be read
# expect: the current owner's ledger is kept
s/memcmp(text, term->value, term->len) == 0/true/
