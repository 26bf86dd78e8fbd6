# lib/crypto/rights.c
# A grant covers only its own right.
# test: t/unit/base/rights.c
# case: a right with a name applies only to that name
# expect: only that name is allowed
/^bk_rights_allow(/,/^}/s/r->all\[i\]\.right == right &&//
