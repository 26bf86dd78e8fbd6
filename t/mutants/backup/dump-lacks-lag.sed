# bk-ledger/cluster/dump.c
# A dump has the record "lag", without which a load by release 0.7.0 forbids exact times.
# test: t/system/bk-bookied/earlier-release.bats
# case: a dump has the record lag, and a load and a restore create the node allows-lag
# expect: bk-ledger dump | tee metadata
s/add_line(BK_LAG_RECORD, "-",/add_line(BK_LAG_RECORD, "",/
