#!/usr/bin/env bats
# Recompression works together with release 0.5.0, which lacks it.
# limit: 400 s
# bats file_tags=release
# suite: ops

# shellcheck disable=SC2034,SC2154 # the libraries share variables with this file
release=82ff49cb
load ../../lib/shell/common
load ../../lib/shell/releases
load ../../lib/shell/compaction

setup_file() {
	build_release
}

setup() {
	enter_own_folder
	new_cluster
	one_copy_by_default
}

@test "0.5.0 reads, checks and compacts a recompressed bookie, and ignores its marks" {
	local dirs=(--journal "$dir/b1/journal" --data "$dir/b1/data") logs
	old start_bookie b1
	old fill_each_kind
	old read_each_kind >before
	stop b1
	logs=$(entry_logs b1)
	start_bookie b1
	recompression_is finished
	[ ! -e "b1/data/current/$logs" ]
	old read_each_kind | cmp - before
	stop b1 KILL
	cp b1/data/current/RECOMPRESSED marks

	old start_bookie b1
	old read_each_kind | cmp - before
	old bk-ledger check
	head -c 100k /dev/urandom | old bk-add --raw more
	old bk-ledger delete -y crc32
	old bk-ledger compact
	run -1 grep -E 'warning|error' b1.log
	stop b1
	old bk-bookied "${dirs[@]}" --check
	old bk-bookied "${dirs[@]}" --rebuild-index
	cmp marks b1/data/current/RECOMPRESSED

	start_bookie b1
	logs=$(entry_logs b1 | head -n 1)
	recompression_is finished
	[ ! -e "b1/data/current/$logs" ]
	bk-read hmac | cmp - lines
}

@test "a bookie of 0.5.0 is only compacted, and its bk-ledger still compacts a new one" {
	local b
	new start_bookie b1
	old start_bookie b2
	dated_lines 1 5000 | tee lines | bk-add -E 2 -W 2 -A 2 log
	prints_nothing old bk-ledger compact
	[ ! -e b1/data/current/RECOMPRESSED ]
	prints_nothing bk-ledger compact --recompress=10m
	[ -e b1/data/current/RECOMPRESSED ]
	[ "$(grep -c 'compact now' b2.log)" -eq 2 ]
	run -1 grep -E 'warning|error' b1.log b2.log
	[ "$(old bk-ledger compact --status -o '%S ')" = 'idle idle ' ]
	for b in b1 b2; do
		old bk-read --bookie "127.0.0.1:${port[$b]}" log | cmp - lines
	done
}
