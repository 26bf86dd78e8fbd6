# lib/meta/gate/gate_hosts.c
# The servers that were learnt for one cluster are not used for another.
# test: t/system/bk-gate/learning.bats
# case: a new process uses the servers that an earlier one has learnt
# expect: expected exit code 69
s/(const uint8_t \*)configured, strlen(configured)/(const uint8_t *)configured, 0/
