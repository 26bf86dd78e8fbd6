# hub-relay/shard/state/delay_log.c
# A delayed job has its key before it is due, so that a restore cannot change it.
# test: t/system/bk-ledger/backup-job-keys.bats
# case: delayed jobs keep their keys through a restore, and share none with other jobs
# expect: keys_match 8
s/delay_body_put(due, &keyed,/delay_body_put(due, m,/
