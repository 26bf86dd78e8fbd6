# lib/client/ledger/writer/writer_verify.c
# A new connection does not count while the metadata cannot be read.
# test: t/unit/client/ledger/writer_rules.c
# case: a new connection does not count while the store's sync fails
# expect: nothing is acknowledged
s/if (!confirm_open(w))/if (!confirm_open(w) \&\& false)/
