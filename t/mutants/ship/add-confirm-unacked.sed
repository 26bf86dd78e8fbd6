# bk-add/writer/append/appender_send.c
# An entry after the last stored one stays in the queue.
# test: t/unit/add/appender.c
# case: an empty ledger confirms none of the entries in flight
# expect: nothing is confirmed
s/first->ledger_id == ledger_id && first->id > entry_id/false/
s/MIN((uint64_t)(entry_id - first->id) + 1,/MIN((uint64_t)MAX(entry_id - first->id, 0) + 1,/
