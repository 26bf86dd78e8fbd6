# bk-bookied/server/add.c
# An entry must belong to the ledger for which the rights were checked.
# test: t/unit/bookie/server/bookie_requests.c
# case: a batch must have the ids that its request names
# expect: another ledger is EBADREQ
/^has_request_ids(/,/^}/s/(int64_t)bk_be64_get(req->body\.data) == req->ledger_id/true/
