# lib/client/name/retention/last_ledger.c
# Retention does not recover a ledger that was restored from a backup.
# test: t/unit/client/log/deletion_rules.c
# case: retention does not recover a restored ledger
# expect: the ledger stays open
s/ || bk_is_restored_open(&l->meta))/)/
