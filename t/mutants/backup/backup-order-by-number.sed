# bk-ledger/backup/directory.c
# The oldest backup is chosen by its number, not by its date.
# test: t/system/bk-ledger/backup.bats
# case: the newest backups are kept with their files, whatever the clock says
# expect: run -1 grep -rq secret saved
s/return ((x > y) - (x < y));/return (strcmp(strchr((*a)->d_name, 45), strchr((*b)->d_name, 45)));/
