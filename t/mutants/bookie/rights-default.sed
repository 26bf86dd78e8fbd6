# lib/crypto/rights.c
# Only a peer without listed rights has all of them.
# test: t/unit/base/rights.c
# case: a right with a name applies only to that name
# expect: only that name is allowed
/^bk_rights_allow(/,/^}/s/return (r->n == 0)/return (true)/
