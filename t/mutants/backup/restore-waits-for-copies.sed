# bk-ledger/backup/upload.c
# A restored ledger is finished only after every bookie has confirmed all its entries.
# test: t/system/bk-ledger/backup-safety.bats
# case: a restore needs every copy, and only the same backup continues it
# expect: [ "$status" -ne 0 ]
s/while (status == BK_OK && u.adds.count > 0)/while (false)/
