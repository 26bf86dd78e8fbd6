# bk-bookied/offline/wipe.c
# A wipe refuses the directories of another cluster.
# test: t/system/bk-bookied/modes.bats
# case: --wipe deletes a bookie's files only if no ledger uses the bookie
# expect: expected exit code 78
s/if (is_foreign)/if (false)/
