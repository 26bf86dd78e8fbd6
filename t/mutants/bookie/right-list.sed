# bk-bookied/server/request.c
# A list of entries needs the right to read.
# test: t/unit/bookie/server/bookie_rights.c
# case: the bookie checks the peer's rights for a list
# expect: it is refused with 'add'
s/{list_entries, OF_LEDGER | FOR_ENTRIES | FOR_READERS/{list_entries, OF_LEDGER | FOR_ENTRIES/
