# lib/client/ledger/parked.c
# The note of a ledger that was restored from a backup is not trusted.
# test: t/unit/client/ledger/recover_rules.c
# case: the note of a restored ledger does not make it parked
# expect: the note is ignored
s/ && !bk_is_restored_open(m) &&/ \&\&/
