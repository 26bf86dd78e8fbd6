# bk-bookied/store/store_change.c
# An unjournaled LAC needs the ledger's master key.
# test: t/unit/bookie/store/store_refusals.c
# case: malformed changes and those to unknown ledgers create nothing
# expect: a LAC with another key
/^store_note_lac(/,/^}/s/!keys_match(ledgers_keys(s->ledgers), l->key, master_key)/false/
