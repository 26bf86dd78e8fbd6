# bk-ledger/units/bk-backup.service
# The service does not store a backup in a directory that is deleted when it ends.
# test: t/system/bk-ledger/backup-damage.bats
# case: bk-backup.service has no writable directory whose files vanish
# expect: PrivateTmp
s/^ProtectHome=yes/&\nPrivateTmp=yes/
