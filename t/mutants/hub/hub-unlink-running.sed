# hub-relay/admin/unlink.c
# A region is not unlinked while a running hub names it.
# test: t/system/hub-sub/unacknowledged.bats
# case: --delete, --unlink and --wipe change nothing unless all their checks pass
# expect: run -77 hub-relay --unlink far -y
/^check_stopped(/,/^}/s/status == BK_ENONODE/true/
