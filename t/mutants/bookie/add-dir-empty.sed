# bk-bookied/offline/adddir.c
# --add-dir accepts only an empty directory.
# test: t/unit/bookie/cluster/dir_rules.c
# case: --add-dir refuses directories that are not the bookie's
# expect: a used directory is refused
s/else if (is_added && f.has_data)/else if (false)/
