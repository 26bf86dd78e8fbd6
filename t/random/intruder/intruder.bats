#!/usr/bin/env bats
# The first seeds of the random test that intruder.py describes.
# suite: ops
# stores: local zk

load ../../lib/shell/common

@test "random raw operations neither reveal another's logs nor remove an entry" {
	local seed
	for seed in 1 2 3; do
		TMPDIR=$dir "$top/t/random/intruder/run" "$seed" >steps 2>&1 3>&- 4>&- ||
		    fail "$(tail -n 60 steps)"
	done
}
