# bk-bookied/offline/wipe.c
# A bookie is wiped only if no ledger needs it.
# test: t/system/bk-bookied/modes.bats
# case: --wipe deletes a bookie's files only if no ledger uses the bookie
# expect: expected exit code 77
/^wipe(/,/^}/s/check_unneeded(&m, id)/EX_OK/
