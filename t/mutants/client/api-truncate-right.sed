# lib/api/logs/delete.c
# The library truncates a log only with the right add or admin.
# test: t/system/bk-ledger/guards.bats
# case: a peer that may only read can neither delete nor fence
# expect: bk_truncate_log(
/^truncate_log(/,/^}/s/prepare(call, true)/bk_api_need_runtime(call)/
