# bk-bookied/offline/adddir.c
# --add-dir does not replace a lost cookie.
# test: t/unit/bookie/cluster/dir_rules.c
# case: --add-dir refuses directories that are not the bookie's
# expect: a lost cookie is not hidden
s/!is_added && !layout_is_split_off(a->paths, dir))/false)/
