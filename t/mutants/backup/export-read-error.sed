# bk-ledger/transfer/export.c
# An export fails if a ledger cannot be read.
# test: t/system/bk-ledger/backup-safety.bats
# case: an export fails if it cannot write or read all entries
# expect: run -69 sh -c 'bk-ledger export app >file'
s/^\t\t\treturn (report(x, p, status));/\t\t\t;/
