# bk-bookied/server/request.c
# A query for administration succeeds only with the right to administer.
# test: t/unit/bookie/server/bookie_rights.c
# case: the bookie checks the peer's rights for a query for administration
# expect: it is refused with 'add'
/^may_intend(/,/^}/s/adds && req->intent == BK_INTENT_MANAGE/adds/
