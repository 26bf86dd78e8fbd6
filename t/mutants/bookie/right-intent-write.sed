# bk-bookied/server/permission.c
# A query for writing succeeds only with the right to add.
# test: t/unit/bookie/server/bookie_rights.c
# case: the bookie checks the peer's rights for a query for writing
# expect: it is refused with 'read'
s/(why->rights & ADD) == 0 ? BK_OK/true ? BK_OK/
