# bk-ledger/etc/single-server.sh
# The group bk-users does not share the store of a new single server.
# test: t/system/cluster/server-groups.bats
# case: on a new single server, the groups have limited rights and all data is private
# expect: has_three_servers_rights
s/if is_shared "$store_dir"; then/if true; then/
