# bk-bookied/server/request.c
# An add of a batch needs the right to add.
# test: t/unit/bookie/server/bookie_rights.c
# case: the bookie checks the peer's rights for an add of a batch
# expect: it is refused with 'read'
s/BATCH\] = {add_entry, OF_LEDGER | FOR_WRITERS/BATCH] = {add_entry, OF_LEDGER/
