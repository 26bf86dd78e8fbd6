# bk-ledger/etc/restrict.sh
# The command "bk-server restrict" takes the right admin from the key of bk-users.
# test: t/system/cluster/server-groups.bats
# case: a server from bk-cluster keeps its users, until the step that status prints
# expect: has_three_servers_rights
s/$users $users_rights/$users $writers_rights admin/
