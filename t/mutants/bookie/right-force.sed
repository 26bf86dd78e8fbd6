# bk-bookied/server/request.c
# A force request needs the right to add.
# test: t/unit/bookie/server/bookie_rights.c
# case: the bookie checks the peer's rights for a force request
# expect: it is refused with 'read'
s/{force_ledger, OF_LEDGER | FOR_WRITERS/{force_ledger, OF_LEDGER/
