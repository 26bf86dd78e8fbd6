# bk-bookied/server/lac.c
# An explicit LAC must belong to the ledger for which the rights were checked.
# test: t/unit/bookie/server/bookie_waits.c
# case: a LAC of another ledger is refused
# expect: the response is an error
/^write_lac(/,/^}/s/(int64_t)bk_be64_get(req->body\.data) != req->ledger_id/false/
