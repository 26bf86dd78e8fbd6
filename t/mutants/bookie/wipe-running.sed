# bk-bookied/offline/offline.c
# The offline modes refuse the directories of a running bookie.
# test: t/system/bk-bookied/modes.bats
# case: --wipe deletes a bookie's files only if no ledger uses the bookie
# expect: expected nonzero exit code
s/status = offline_lock(p, &locks);/status = EX_OK, locks = (struct offline_locks){0};/
