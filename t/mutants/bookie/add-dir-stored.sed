# bk-bookied/offline/adddir.c
# --add-dir requires a matching cookie in the metadata store.
# test: t/unit/bookie/cluster/dir_rules.c
# case: --add-dir refuses directories that are not the bookie's
# expect: an outdated set is refused
s/if (!is_old_or_new(a, &stored))/if (false)/
