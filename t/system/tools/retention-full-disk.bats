#!/usr/bin/env bats
# Retention frees a disk that a single writer has filled, on default settings.

# shellcheck disable=SC2154 # variables of common.bash and disks.bash
load ../../lib/shell/common
load ../../lib/shell/disks

# fill_by_following: puts the local cluster on a small disk, and follows a file
# that does not fit on it, until the writer waits.
fill_by_following() {
	local program
	small_disk 64m
	for program in bk-add bk-read bk-ledger; do
		sed "s,/bk-bookied ,/$program ," bin/bk-bookied >"bin/$program"
		chmod +x "bin/$program"
	done
	export XDG_STATE_HOME=$dir/b1
	lines | head -n 30000 >app.log
	start w bk-add -F app app.log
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
@test "truncate --size frees a disk that bk-add -F has filled" {
	fill_by_following
	[ -n "$(bk-ledger truncate -y --size 2M app)" ]
	recovers
}

# bats test_tags=slow
@test "truncate --older frees a disk that bk-add -F has filled" {
	fill_by_following
	[ -n "$(bk-ledger truncate -y --older 1ms app)" ]
	recovers
}

# bats test_tags=slow
@test "--keep-size frees a disk that bk-add -F has filled" {
	fill_by_following
	bk-ledger set --keep-size 2M app
	recovers
}
