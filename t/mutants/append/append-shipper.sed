# bk-bookied/bk-gate/rules/shippers.c
# A peer cannot access the record of another's shipper.
# test: t/system/bk-gate/rules.bats
# case: the record of a shipper belongs to its machine
# expect: expected EACCESS for 'get
/^check_owner(/,/^}/s/if (has_logs && has_id(/if (has_id(/
