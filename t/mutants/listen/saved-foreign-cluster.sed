# bk-add/bk-listen/saved_file.c
# Saved lines are stored only in their own cluster.
# test: t/system/bk-add/listen-saved.bats
# case: another log or cluster leaves the file alone, but a moved cluster stores it
# expect: the log holds: line
s/is_our_log && is_our_cluster/is_our_log || is_our_cluster/
