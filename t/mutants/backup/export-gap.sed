# bk-ledger/transfer/export.c
# An export fails if the log lacks a ledger.
# test: t/system/bk-ledger/backup-safety.bats
# case: an export fails if it cannot write or read all entries
# expect: run -1 sh -c 'bk-ledger export app >file'
s/x->has_gap ? EXIT_FAILURE : EX_OK/EX_OK/
