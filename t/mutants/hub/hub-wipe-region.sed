# hub-relay/admin/wipe.c
# A region other than that of --region is not wiped.
# test: t/system/hub-sub/unacknowledged.bats
# case: --delete, --unlink and --wipe change nothing unless all their checks pass
# expect: run -78 hub-relay --wipe --region other -y
s/region_guard(o, bk_text_bytes(region.name))/EX_OK/
