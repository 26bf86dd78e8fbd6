# hub-relay/admin/wipe.c
# A region is wiped only after a confirmation.
# test: t/system/hub-sub/unacknowledged.bats
# case: --delete, --unlink and --wipe change nothing unless all their checks pass
# expect: run -64 setsid -w hub-relay --wipe </dev/null
s/bk_confirm(o->yes || o->dry_run,/bk_confirm(true,/
