# bk-ledger/backup/restore.c
# A restore does not let entries expire unless the user says so.
# test: t/system/bk-ledger/backup-safety.bats
# case: a restore needs every copy, and only the same backup continues it
# expect: run -64 with_clock +2d bk-ledger restore saved
s/if (opt.age_limits == NULL &&/if (false \&\&/
