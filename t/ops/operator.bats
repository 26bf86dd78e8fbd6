#!/usr/bin/env bats
# A few seeds of the random test that t/operator/main.py describes. Both have
# retention limits and a wrong clock.
# limit: 200 s

load ../lib/shell/common

@test "the advice of status restores every copy, on the embedded store with nearly full disks" {
	TMPDIR=$dir "$top/t/operator/run" 7 3>&- 4>&-
}

@test "the advice of status restores every copy, on ZooKeeper with a slow link" {
	TMPDIR=$dir "$top/t/operator/run" 2 3 3>&- 4>&-
}
