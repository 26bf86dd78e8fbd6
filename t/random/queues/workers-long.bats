#!/usr/bin/env bats
# Many seeds of the random test that mixed_workers.py describes.
# limit: 3600 s
# suite: long

load ../../lib/shell/common

@test "every job of mixed workers is finished or a dead letter, with 20 seeds" {
	local seed
	for seed in {1..19} 1170776916; do
		TMPDIR=$dir "$top/t/random/queues/run" --workers "$seed" >steps 2>&1 3>&- 4>&- ||
		    fail "$(cat steps)" || return
	done
}
