# hub-relay/admin/wipe.c
# A region is not wiped while a hub runs.
# test: t/system/hub-sub/unacknowledged.bats
# case: --delete, --unlink and --wipe change nothing unless all their checks pass
# expect: run -77 hub-relay --wipe -y
s/status = EX_NOPERM;/status = EX_OK;/
