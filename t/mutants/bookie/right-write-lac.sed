# bk-bookied/server/request.c
# An explicit LAC needs the right to add.
# test: t/unit/bookie/server/bookie_rights.c
# case: the bookie checks the peer's rights for an explicit LAC
# expect: it is refused with 'read'
s/{write_lac, OF_LEDGER | FOR_WRITERS/{write_lac, OF_LEDGER/
