# bk-bookied/server/request.c
# A read of the LAC needs the right to read.
# test: t/unit/bookie/server/bookie_rights.c
# case: the bookie checks the peer's rights for a read of the LAC
# expect: it is refused with 'add'
s/{read_lac, OF_LEDGER | FOR_ENTRIES | FOR_READERS/{read_lac, OF_LEDGER | FOR_ENTRIES/
