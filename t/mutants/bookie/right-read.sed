# bk-bookied/server/request.c
# A read needs the right to read.
# test: t/unit/bookie/server/bookie_rights.c
# case: the bookie checks the peer's rights for a read
# expect: it is refused with 'add'
s/{read_entry, OF_LEDGER | FOR_ENTRIES | FOR_READERS/{read_entry, OF_LEDGER | FOR_ENTRIES/
