#!/usr/bin/env bats
# A shipper alternates between bk-ship and bk-add of the newest release. The seeds are those of
# t/random/shipping, with its rotators, kills, stack traces and checker.
# stores: local
# limit: 200 s
# bats file_tags=release
# suite: ops

load ../../lib/shell/common
load ../../lib/shell/releases
load ../../lib/shell/rotation
load ../../lib/shell/history

setup_file() {
	build_release
}

# alternate ROTATOR SEED...
alternate() {
	local seed
	for seed in "${@:2}"; do
		TMPDIR=$dir OLD_PROGRAMS_DIR=$old "$top/t/random/shipping/run" --alternate --records \
		    "$1" "$seed" >steps 2>&1 3>&- 4>&- ||
		    fail "$(grep -A 5 '^FAILED' steps; tail -n 180 steps)" || return
		cat steps >>all-steps
	done
}

@test "bk-ship completes an import that a run of the release has interrupted" {
	make_history 1000
	start_import 1500 --resume
	stop add KILL
	old bk-add --resume log "$file"
	bk-ship log "$file"
	echo 6001 >>"$file"
	rotate create compress
	echo 6002 >>"$file"
	old bk-add --resume log "$file"
	bk-ship log "$file"*
	bk-read log | sort -n | cmp - <(seq 6002)
}

@test "no line is lost or repeated if bk-ship and the release take turns" {
	alternate logrotate {1..6}
	alternate svlogd 1
	alternate counter 4
	grep -q 'bk-ship -F' all-steps
	grep -q "$old/bk-add -F" all-steps
	grep -q "$old/bk-add --resume.* --match" all-steps
}
