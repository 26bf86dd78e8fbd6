# bk-ledger/backup/inventory.c
# A backup deletes no file that it has not written.
# test: t/system/bk-ledger/backup.bats
# case: the newest backups are kept with their files, whatever the clock says
# expect: [ -e saved/ledgers/2020-01-01.txt ]
s/ledger_file_id(path) >= 0 && /strstr(path, "\/.") == NULL \&\& /
