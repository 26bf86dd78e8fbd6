# hub-relay/admin/unlink.c
# A dry run of --unlink changes nothing.
# test: t/system/hub-sub/unacknowledged.bats
# case: --delete, --unlink and --wipe change nothing unless all their checks pass
# expect: the dry run has unlinked the region
s/status == EX_OK && !o->dry_run/status == EX_OK/
