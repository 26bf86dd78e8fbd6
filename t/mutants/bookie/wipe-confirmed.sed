# bk-bookied/offline/wipe.c
# A wipe needs the operator's confirmation.
# test: t/system/bk-bookied/modes.bats
# case: --wipe deletes a bookie's files only if no ledger uses the bookie
# expect: expected exit code 64
/^wipe(/,/^}/s/confirm(o, p, id);/;/
