# bk-bookied/server/permission.c
# An admitted key needs more than read for a hub's ledger.
# test: t/unit/bookie/server/bookie_rights.c
# case: no request reads a hub's ledger with only own and read
# expect: a read is refused
s/status == BK_OK && owner.is_hub/false/
