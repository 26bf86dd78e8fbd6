# hub-relay/admin/unlink.c
# --unlink needs the right to add to all logs.
# test: t/system/hub-sub/unacknowledged.bats
# case: --delete, --unlink and --wipe change nothing unless all their checks pass
# expect: run -77 hub-relay --unlink far --yes
s/bk_require_log(s, BK_INTENT_MANAGE, NULL)/EX_OK/
