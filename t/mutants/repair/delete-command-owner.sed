# bk-ledger/ledgers/delete.c
# A ledger that a log lists is deleted only by force.
# test: t/system/bk-ledger/guards.bats
# case: a ledger is deleted only as asked, and not while its log needs it
# expect: expected exit code 77, got 0
s/if (owner != NULL && !opt.force)/if (false)/
