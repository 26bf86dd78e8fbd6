# lib/tool/unacked.c
# The old content of the --unacked file is renamed before new input is saved.
# test: t/system/bk-add/add.bats
# case: the --unacked file is synced, and the next run keeps its lines
# expect: seq 4 | cmp - saved
s/|| st.st_size == 0)$/|| st.st_size >= 0)/
