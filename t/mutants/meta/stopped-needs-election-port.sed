# bk-ledger/bk-server/machines.sh
# A closed gate does not prove that its ZooKeeper is stopped.
# test: t/system/bk-ledger/server-probes.bats
# case: with gates, only a closed election port proves that ZooKeeper is stopped
# expect: a closed gate hid a running server
/uses_gates || address=/d
