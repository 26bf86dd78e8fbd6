# bk-bookied/cluster/identity/layout.c
# An offline command accepts only one bookie's directories.
# test: t/unit/bookie/cluster/dir_rules.c
# case: directories of different bookies or clusters are not mixed
# expect: another bookie's journal is refused
s/if (!bk_cookie_same_owner(&f.cookie, &first.cookie))/if (false)/
