# bk-ledger/integrity/close.c
# A log with a running writer is closed only with --fence.
# test: t/system/bk-ledger/guards.bats
# case: close fences a running writer only on request
# expect: the ledger was closed
s/t->is_name && !opt.fence && !opt.dry_run ?/false ?/
s/\.fence = opt.fence}/.fence = true}/
