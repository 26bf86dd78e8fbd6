# bk-bookied/bk-gate/rules/rules.c
# A connection caches a limited number of names.
# test: t/system/bk-gate/rules.bats
# case: a connection does not keep the names of all logs that it has deleted
# expect: expected ENONODE for 'get
/rules_trim_logs(peer);/d
