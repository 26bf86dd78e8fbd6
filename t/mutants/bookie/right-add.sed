# bk-bookied/server/request.c
# An add needs the right to add.
# test: t/unit/bookie/server/bookie_rights.c
# case: the bookie checks the peer's rights for an add
# expect: it is refused with 'read'
s/\[BK_OP_ADD\] = {add_entry, OF_LEDGER | FOR_WRITERS/[BK_OP_ADD] = {add_entry, OF_LEDGER/
