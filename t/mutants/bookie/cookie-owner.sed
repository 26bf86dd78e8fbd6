# bk-bookied/cluster/identity/cookie.c
# A bookie refuses the directories of another bookie or cluster.
# test: t/unit/bookie/cluster/cookie_rules.c
# case: a bookie starts only on its own directories
# expect: another cluster is refused
/^matches(/,/^}/s/bk_cookie_same_owner(c, &k->expected)/true/
