# bk-ledger/ledgers/truncate.c
# A dry run truncates no log.
# test: t/system/bk-ledger/guards.bats
# case: a ledger is deleted only as asked, and not while its log needs it
# expect: the log has lost entries
s/if (status == BK_OK && !opt.dry_run)/if (status == BK_OK)/
s/opt.dry_run, p)/false, p)/
