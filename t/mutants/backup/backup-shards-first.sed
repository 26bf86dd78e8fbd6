# bk-ledger/backup/backup.c
# The shards are saved before the logs, so that a message that moves into a log is in one of them.
# test: t/system/bk-ledger/backup-safety.bats
# case: a backup saves the topics before the logs, into which a message may move
# expect: the ledger of the hub is not saved yet
s/status = snapshot_save_shards(c)/status = snapshot_save_logs(c) /
s/(status = snapshot_save_logs(c)) ==/(status = snapshot_save_shards(c)) ==/
