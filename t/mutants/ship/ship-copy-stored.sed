# bk-add/bk-ship/source/discover.c
# A copy of a known generation is not stored again.
# test: t/unit/add/histories.c
# case: the rules hold while the shipper races with the rotator
# expect: histories races
s/} else if (scan_match_known(scan, c)) {/} else if (false) {/
