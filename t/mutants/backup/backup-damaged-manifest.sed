# bk-ledger/backup/inventory.c
# No file is deleted while a damaged manifest may need it.
# test: t/system/bk-ledger/backup.bats
# case: the files of a damaged manifest stay until the manifest is deleted
# expect: [ "$(count_files saved/ledgers)" -eq 1 ]
s/ && inv->readable_from <= oldest//
