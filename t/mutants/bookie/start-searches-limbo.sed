# bk-bookied/daemon/start_storage.c
# A bookie without a generation record looks for the ledgers that it may lack.
# test: t/system/bk-bookied/limbo.bats
# case: an older disk is in limbo after its generation record was deleted
# expect: cannot confirm that
s/if (b->generation\.number == 0)/if (false)/
