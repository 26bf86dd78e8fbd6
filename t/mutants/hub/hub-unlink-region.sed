# hub-relay/admin/unlink.c
# --unlink changes no region other than that of --region.
# test: t/system/hub-sub/unacknowledged.bats
# case: --delete, --unlink and --wipe change nothing unless all their checks pass
# expect: --region other
s/status == EX_OK && o->has_region_option/false/
