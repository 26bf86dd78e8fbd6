#!/usr/bin/env bats
# A few seeds of bk-journal and bk-listen with changing rules; see the file "run".
# files: in memory
# suite: ops

load ../../lib/shell/common

play() {
	TMPDIR=$dir "$top/t/random/rules/run" "$@" >steps 2>&1 3>&- 4>&- || fail "$(tail -n 50 steps)"
}

# bats test_tags=root,extra,release
@test "bk-journal stores each remaining entry once, with an admitted key" {
	play journal 1 3
}

# bats test_tags=release
@test "bk-listen stores each remaining line once, with an admitted key" {
	play listen 1 4
}

# bats test_tags=root,extra,release
@test "bk-journal warns only of a real loss if /run is on a disk, which journald does not empty" {
	dir=/var/tmp play journal 502769359 3
}
