# bk-add/writer/append/read_back.c
# A recovered ledger that lacks acknowledged entries is an error.
# test: t/unit/add/takeover.c
# case: a ledger that lacks acknowledged entries is an error
# expect: the gap is reported
s/\*last_entry + 1 < bk_pending_first(pending)->id/false/
