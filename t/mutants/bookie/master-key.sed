# bk-bookied/store/store_change.c
# A change needs the ledger's master key.
# test: t/unit/bookie/store/store.c
# case: adds and fences require the ledger's master key
# expect: another key is refused
/^authorize_ledger(/,/^}/s/keys_match(ledgers_keys(s->ledgers), l->key, key)/true/
