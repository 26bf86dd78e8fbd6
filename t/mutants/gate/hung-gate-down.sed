# bk-ledger/common/health/single_server.c
# A gate that holds its lock but does not respond is down.
# test: t/system/bk-ledger/single-server-health.bats
# case: a hung or dead gate is down, until it is retired
# expect: gate_is_down
s/gate.contact == GATE_RESPONDED ?/true ?/
