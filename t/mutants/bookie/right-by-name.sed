# bk-bookied/server/permission.c
# A right with a pattern covers only the ledgers of matching logs.
# test: t/unit/bookie/server/bookie_rights.c
# case: the bookie checks the peer's rights for an add
# expect: it is refused with 'add=other read=other'
s/bk_missing_rights(&c->peer, why->rights, owner.log)/0/
