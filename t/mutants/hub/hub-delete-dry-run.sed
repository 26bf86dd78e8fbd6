# hub-relay/admin/delete.c
# A dry run of --delete deletes nothing.
# test: t/system/hub-sub/unacknowledged.bats
# case: --delete, --unlink and --wipe change nothing unless all their checks pass
# expect: lag_is 3
s/if (!o->dry_run)$/if (true)/
