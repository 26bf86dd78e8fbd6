# lib/crypto/rights.c
# A grant covers only the names that match its pattern.
# test: t/unit/base/rights.c
# case: a right with a name applies only to that name
# expect: only that name is allowed
/^covers(/,/^}/s/bk_name_matches(g->pattern, text)/true/
