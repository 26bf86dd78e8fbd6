# hub-relay/admin/delete.c
# A topic is not deleted in a region other than that of --region.
# test: t/system/hub-sub/unacknowledged.bats
# case: --delete, --unlink and --wipe change nothing unless all their checks pass
# expect: run -78 hub-relay --delete t --region other -y
s/o->has_region_option ? check_region(o, a) : EX_OK/EX_OK/
