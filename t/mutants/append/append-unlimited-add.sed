# bk-bookied/bk-gate/rules/rules.c
# An admitted key's add only appends, even without a pattern.
# test: t/system/bk-gate/rules.bats
# case: an admitted key with an unlimited add can only append
# expect: expected EACCESS for 'delete
/^manages_all_logs(/,/^}/s/!bk_server_conn_is_append_only(peer->conn)/true/
