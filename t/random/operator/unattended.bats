#!/usr/bin/env bats
# Short runs of the random tests that unattended.py and gates.py describe.
# limit: 400 s
# suite: ops

load ../../lib/shell/common

# bats test_tags=release
@test "three machines survive a power failure, a full disk and new keys by themselves" {
	TMPDIR=$dir "$top/t/random/operator/run" --machines 2 2 3>&- 4>&-
}

# bats test_tags=release
@test "killed, frozen and cut-off gates weaken no guarantee" {
	TMPDIR=$dir "$top/t/random/operator/run" --gates 1 4 3>&- 4>&-
}
