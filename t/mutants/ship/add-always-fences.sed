# bk-add/writer/append/target_writer.c
# A writer takes a locked log only with --fence.
# test: t/system/bk-add/add.bats
# case: a second writer exits 75 and names the lock owner, unless it uses --fence
# expect: expected exit code 75
s/\.fence = fence,/.fence = true,/
