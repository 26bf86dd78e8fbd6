# hub-relay/admin/wipe.c
# --wipe checks for running hubs again after its prompt.
# test: t/system/hub-sub/unacknowledged.bats
# case: --delete, --unlink and --wipe change nothing unless all their checks pass
# expect: --wipe has missed the hub
s/if (!o->yes && (status/if (false \&\& (status/
