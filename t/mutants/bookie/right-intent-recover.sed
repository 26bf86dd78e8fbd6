# bk-bookied/server/permission.c
# A query for recovery succeeds only if the peer may also read.
# test: t/unit/bookie/server/bookie_rights.c
# case: the bookie checks the peer's rights for a query for recovery
# expect: it is refused with 'add'
/case BK_INTENT_RECOVER/,+1s/why->rights == 0/(why->rights \& ADD) == 0/
