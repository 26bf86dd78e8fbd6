# bk-bookied/offline/adddir.c
# --add-dir does not overwrite another bookie's cookie.
# test: t/unit/bookie/cluster/dir_rules.c
# case: --add-dir refuses directories that are not the bookie's
# expect: another bookie's is not added
s/bk_cookie_same_owner(c, &a->old) &&/true \&\&/
