# hub-relay/admin/wipe.c
# A dry run of --wipe deletes nothing.
# test: t/system/hub-sub/unacknowledged.bats
# case: --delete, --unlink and --wipe change nothing unless all their checks pass
# expect: hub-sub -s x --attach --drain t | cmp - <(seq 3)
s/!o->dry_run && (status = remove_region/(status = remove_region/
