# bk-add/writer/append/read_back.c
# A ledger is fenced and closed before its entries in flight are settled.
# test: t/unit/add/takeover.c
# case: a ledger is closed before its entries in flight are settled
# expect: no further entry
/status = bk_recover(/{N;s/bk_recover(.*/BK_OK;/}
