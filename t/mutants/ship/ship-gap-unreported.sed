# bk-add/bk-ship/source/continuity.c
# A possible gap after a rotation is reported unless no file can have been missed.
# test: t/unit/add/histories.c
# case: the rules hold while the shipper races with the rotator
# expect: histories races
s/if (needs_proof && has_lost_track(scan, &change)) {/if (false) {/
