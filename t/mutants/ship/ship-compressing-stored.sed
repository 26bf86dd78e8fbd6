# bk-add/bk-ship/source/discover.c
# A file that is being compressed is not stored beside its original.
# test: t/unit/add/histories.c
# case: the rules hold while the shipper races with the rotator
# expect: histories races
s/} else if (scan_has_original(scan, c)) {/} else if (false) {/
