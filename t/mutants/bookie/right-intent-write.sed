# bk-bookied/server/request.c
# A query for writing succeeds only with the right to add.
# test: t/unit/bookie/server/bookie_rights.c
# case: the bookie checks the peer's rights for a query for writing
# expect: it is refused with 'read'
/^may_intend(/,/^}/s/return (adds);/return (true);/
