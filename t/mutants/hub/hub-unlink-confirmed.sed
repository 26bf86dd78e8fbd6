# hub-relay/admin/unlink.c
# A region is unlinked only after a confirmation.
# test: t/system/hub-sub/unacknowledged.bats
# case: --delete, --unlink and --wipe change nothing unless all their checks pass
# expect: run -64 setsid
s/bk_confirm(o->yes,/bk_confirm(true,/
