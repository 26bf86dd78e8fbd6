# bk-bookied/server/permission.c
# A query for administration succeeds only with the right to administer.
# test: t/unit/bookie/server/bookie_rights.c
# case: the bookie checks the peer's rights for a query for administration
# expect: it is refused with 'add'
s/bk_missing_rights(peer, ADMIN, all_logs)/why->rights \& ADD/
