# bk-ledger/backup/ledger_fetch.c
# A backup includes the acknowledged entries that their writer has not confirmed yet.
# test: t/system/bk-ledger/backup.bats
# case: a backup outlasts one dead bookie, and fails without harm if a ledger is unreadable
# expect: bk-read app | cmp - <(seq 10)
s/MAX(MAX(found.last_stored, listed), end->confirmed)/end->confirmed/
