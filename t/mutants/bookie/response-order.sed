# bk-bookied/server/response.c
# A read does not overtake the pending changes of its connection.
# test: t/unit/bookie/server/bookie_order.c
# case: responses wait for the journal sync that they depend on
# expect: a later read on the same connection waits too
/^response_position(/,/^}/s/ledger\.unsynced/0/
