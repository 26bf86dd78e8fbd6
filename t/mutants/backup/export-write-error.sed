# bk-ledger/transfer/export.c
# An export fails if its output cannot be written.
# test: t/system/bk-ledger/backup-safety.bats
# case: an export fails if it cannot write or read all entries
# expect: run -74 sh -c 'bk-ledger export app >/dev/full'
s/return (EX_IOERR);/return (EX_OK);/
