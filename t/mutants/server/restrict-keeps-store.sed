# bk-ledger/etc/restrict.sh
# The command "bk-server restrict" closes the store.
# test: t/system/cluster/server-groups.bats
# case: a server from bk-cluster keeps its users, until the step that status prints
# expect: has_three_servers_rights
/^	close_store /d
