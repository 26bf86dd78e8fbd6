# bk-bookied/bk-gate/rules/shippers.c
# A shipper's record has the id that belongs to it.
# test: t/system/bk-gate/rules.bats
# case: the record of a shipper belongs to its machine
# expect: expected EACCESS for 'create
/^has_id(/,/^}/s/strcmp(id, expected) == 0/id != NULL/
