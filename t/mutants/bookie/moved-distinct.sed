# bk-bookied/cluster/identity/cookie.c
# A starting bookie checks that its data directories are distinct.
# test: t/unit/bookie/cluster/dir_rules.c
# case: moved directories must hold each file exactly once
# expect: a second manifest is refused
s/status = layout_check_distinct(/(void)layout_check_distinct(/
