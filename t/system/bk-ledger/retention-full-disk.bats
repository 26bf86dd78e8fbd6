#!/usr/bin/env bats
# Retention frees a disk that a single writer has filled, on default settings.
# files: in memory

# shellcheck disable=SC2154 # variables of common.bash and disks.bash
load ../../lib/shell/common
load ../../lib/shell/disks

# fill_by_following: puts the local cluster on a small disk, and follows a file
# that does not fit on it, until the writer waits.
fill_by_following() {
	local program
	small_disk 64m
	for program in bk-add bk-ship bk-read bk-ledger; do
		sed "s,/bk-bookied ,/$program ," bin/bk-bookied >"bin/$program"
		chmod +x "bin/$program"
	done
	export XDG_STATE_HOME=$dir/b1
	lines | head -n 30000 >app.log
	start w bk-ship --plain -F app app.log
	wait_until 120 grep -q 'waiting: ' w.log
	grep -Eq 'waiting: .*(read-only; run|no space left)' w.log
}

has_last_line() {
	[ "$(bk-read app | tail -n 1)" = "$(tail -n 1 app.log)" ]
}

# recovers: the writer stores the rest of the file without a gap or a duplicate.
recovers() {
	bk-ledger compact
	wait_until 90 has_last_line
	bk-read app >stored
	[ "$(wc -l <stored)" -lt 30000 ]
	tail -n "$(wc -l <stored)" app.log | cmp - stored
}

# bats test_tags=slow
@test "truncate --size frees a disk that bk-ship -F has filled" {
	fill_by_following
	[ -n "$(bk-ledger truncate -y --size 2M app)" ]
	recovers
}

# bats test_tags=slow
@test "truncate --older frees a disk that bk-ship -F has filled" {
	fill_by_following
	[ -n "$(bk-ledger truncate -y --older 1ms app)" ]
	recovers
}

# bats test_tags=slow
@test "--keep-size frees a disk that bk-ship -F has filled" {
	fill_by_following
	bk-ledger set -y --keep-size 2M app
	recovers
}

# bats test_tags=slow
@test "--keep-time frees a full disk without a command" {
	fill_by_following
	bk-ledger set -y --keep-time 1s app
	wait_until 90 grep -q 'continuing after a wait' w.log
}

is_empty() { prints_nothing bk-read app; }

# bats test_tags=slow
@test "the open ledger of an idle shipper expires while no bookie is writable" {
	new_cluster
	one_copy
	start_bookie b1
	seq 100 >app.log
	start w bk-ship --plain -F app app.log
	wait_until 60 has_last_line
	kill -USR2 "${pid[b1]}"
	wait_until 60 mode_is read-only
	bk-ledger set -y --keep-time 1s app
	wait_until 60 is_empty
	bk-ledger set --keep-time 0 app
	kill -USR2 "${pid[b1]}"
	wait_until 60 mode_is writable
	echo 101 >>app.log
	wait_until 60 has_last_line
	stop w KILL
	echo 102 >>app.log
	bk-ship --plain app app.log
	[ "$(bk-read app)" = $'101\n102' ]
	[ ! -s w.log ]
}
