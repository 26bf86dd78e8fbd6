# bk-bookied/server/request.c
# A batch read needs the right to read.
# test: t/unit/bookie/server/bookie_rights.c
# case: the bookie checks the peer's rights for a batch read
# expect: it is refused with 'add'
s/{batch_read, OF_LEDGER | FOR_ENTRIES | FOR_READERS/{batch_read, OF_LEDGER | FOR_ENTRIES/
