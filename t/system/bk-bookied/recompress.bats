#!/usr/bin/env bats
# "bk-ledger compact --recompress".

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and common.bash
load ../../lib/shell/common
load ../../lib/shell/disks
load ../../lib/shell/compaction

setup() {
	enter_own_folder
	new_cluster
	one_copy_by_default
}

# start_slowly: starts a recompression of b1 that would take minutes, as the job "slow".
start_slowly() {
	dated_lines 1 20000 >lines
	bk-add log <lines
	start slow bk-ledger compact -v --rate 1k --recompress "$@"
	wait_until 60 is_writing b1
}

is_writing() { compgen -G "$1/data/current/*.log.new" && [ -n "$(entry_logs "$1")" ]; }

# bats test_tags=memcheck,ci
@test "recompression shrinks each entry log once, and changes no entry" {
	local before logs
	start_bookies 1
	fill_each_kind
	read_each_kind >before
	stop b1
	start_bookie b1
	before=$(log_bytes b1)
	bk-ledger compact
	[ "$(log_bytes b1)" -eq "$before" ]
	prints_nothing bk-ledger compact --recompress
	[ "$(log_bytes b1)" -lt $((before * 95 / 100)) ]
	read_each_kind | cmp - before
	logs=$(entry_logs b1)
	stop b1 KILL
	start_bookie b1
	recompression_is finished
	[ "$(entry_logs b1)" = "$logs" ]
	read_each_kind | cmp - before
	bk-add -m unflushed plain
	recompression_is finished
	[ "$(entry_logs b1 | head -n 1)" = "$logs" ]
	[ "$(entry_logs b1 | wc -l)" -eq 2 ]
}

@test "recompression does not enlarge lines that the usual level compresses better" {
	local before
	start_bookies 1
	perl -MPOSIX -e 'print strftime("%FT%TZ", gmtime 1600000000 + $_ / 100),
	    " processed item $_ of 1000000\n" for 0 .. 99999' >lines
	bk-add --line-time log lines
	stop b1
	start_bookie b1
	before=$(log_bytes b1)
	recompression_is finished
	echo "$before bytes became $(log_bytes b1)"
	[ "$(log_bytes b1)" -le $((before * 102 / 100)) ]
	bk-read log | cmp - lines
}

@test "a lost, damaged or stale RECOMPRESSED only repeats work" {
	local file=b1/data/current/RECOMPRESSED fault logs
	start_bookies 1
	dated_lines 1 2000 | tee lines | bk-add log
	recompression_is finished
	cp $file stale
	for fault in "rm $file" "cp stale $file" "truncate -s 11 $file" "cp lines $file" \
	    "dd if=lines of=$file bs=1001 seek=8 oflag=seek_bytes count=1"; do
		stop b1
		logs=$(entry_logs b1)
		$fault
		start_bookie b1
		recompression_is finished
		[ "$(entry_logs b1)" != "$logs" ]
		[ "$(stat -c %s $file)" -eq 16 ]
		bk-read log | cmp - lines
		run -1 grep -E 'warning|error' b1.log
	done
}

@test "a compaction that only drops ledgers from a recompressed log keeps its mark" {
	local logs
	start_bookies 1
	dated_lines 1 20000 | tee lines | bk-add log
	bk-add gone <lines
	recompression_is finished
	logs=$(entry_logs b1)
	bk-ledger delete -y gone
	bk-ledger compact
	[ "$(entry_logs b1)" != "$logs" ]
	logs=$(entry_logs b1 | tail -n 1)
	recompression_is finished
	entry_logs b1 | grep -x "$logs"
	bk-read log | cmp - lines
}

@test "every bookie is compacted first, and the time limits only the recompression of each" {
	local b
	start_bookies 2
	head -c 1M /dev/urandom | bk-add --raw -E 2 -W 2 -A 2 gone
	dated_lines 1 20000 | tee lines | bk-add -E 2 -W 2 -A 2 log
	stop b1
	stop b2
	start_bookies 2
	bk-ledger delete -y gone
	run -0 bk-ledger compact -v --recompress=0
	[ "$(grep -c 'recompression: time-limit' <<<"$output")" -eq 2 ]
	for b in b1 b2; do
		[ "$(log_bytes $b)" -lt 1000000 ]
		[ ! -e $b/data/current/RECOMPRESSED ]
	done
	start slow bk-ledger compact -v --rate 1k --recompress=2s
	wait_until 60 grep -q 'compact recompress 2' b1.log b2.log
	[ "$(cat b1.log b2.log | grep -c 'compact now')" -eq 4 ]
	await slow
	[ "$status" -eq 0 ]
	[ "$(grep -c 'recompression: time-limit' slow.log)" -eq 2 ]
	[ "$(grep -c 'before any file was finished' slow.log)" -eq 2 ]
	wait_until 60 eval '! is_writing b1 && ! is_writing b2'
	bk-read log | cmp - lines
}

@test "a time that suffices causes no warning, even if nothing is left to do" {
	start_bookies 1
	dated_lines 1 5000 | bk-add log
	run -0 bk-ledger compact --recompress=0
	[[ $output = *'before any file was finished'* ]]
	for _ in 1 2; do
		run -0 bk-ledger compact --recompress=1h
		[ -z "$output" ]
	done
}

@test "a plain compaction interrupts a recompression, which then continues" {
	start_bookies 1
	head -c 1M /dev/urandom | bk-add --raw gone
	stop b1
	start_bookie b1
	start_slowly
	[ "$(bk-ledger compact --status -o %S)" = running ]
	bk-ledger delete -y gone
	timeout 60 bk-ledger compact
	[ "$(log_bytes b1)" -lt 1000000 ]
	wait_until 60 is_writing b1
	bk-ledger compact --rate 0 --now
	await slow
	[ "$status" -eq 0 ]
	grep 'recompression: finished' slow.log
	bk-read log | cmp - lines
}

@test "a pause ends a recompression, and a paused bookie starts none" {
	start_bookies 1
	start_slowly
	bk-ledger compact --pause 1h
	await slow
	grep 'recompression: paused' slow.log
	recompression_is paused
	run ! is_writing b1
}

@test "a recompression delays no stop, and a kill loses nothing" {
	local signal
	start_bookies 1
	for signal in TERM KILL; do
		start_slowly
		stop b1 $signal
		[ $signal = KILL ] || [ "$status" -eq 0 ]
		stop slow
		start_bookie b1
		run ! is_writing b1
		bk-read -n 20000 log | cmp - lines
	done
	recompression_is finished
	bk-read log | cmp - <(cat lines lines)
}

@test "a recompression ends despite a writer and a clock that goes back" {
	export CLOCK_OFFSET_FILE=$dir/offset
	perl -e 'print pack "q2", 0, 0' >offset
	LD_PRELOAD=$build/t/preload/clock_jump.so start_bookie b1
	start writer sh -c 'while echo line; do sleep 0.01; done | bk-add busy'
	start_slowly --recompress=3s
	perl -e 'print pack "q2", -86400, 0' | dd of=offset conv=notrunc status=none
	await slow
	grep 'recompression: time-limit' slow.log
	recompression_is finished --rate 0
	kill -0 "${pid[writer]}"
	bk-read log | cmp - lines
}

# bats test_tags=slow
@test "a nearly full disk ends a recompression, and is still compacted" {
	small_disk 100m
	printf 'disk-full 90\ndisk-resume 60\n' >config
	start_bookie b1 -C config
	head -c 1M /dev/urandom | bk-add --raw -E 1 -W 1 -A 1 gone
	dated_lines 1 20000 | tee lines | bk-add -E 1 -W 1 -A 1 log
	start slow bk-ledger compact -v --rate 1k --recompress
	wait_until 60 grep -q 'compact recompress' b1.log
	fallocate -l 55M "$disk/other"
	await slow
	[ "$status" -eq 0 ]
	grep 'recompression: disk-nearly-full' slow.log
	bk-ledger delete -y gone
	recompression_is disk-nearly-full --rate 0
	[ "$(bk-ledger compact --status -o %L)" -lt 1000000 ]
	bk-read log | cmp - lines
}

@test "a bookie without compression does not recompress" {
	start_bookies 1 --compression none
	bk-add -m line log
	recompression_is compression-off
}

@test "a damaged entry log is reported and kept, and the others are recompressed" {
	local name
	start_bookies 1
	for name in damaged log; do
		dated_lines 1 5000 | tee lines | bk-add $name
		stop b1
		start_bookie b1
	done
	printf XXXX | dd of=b1/data/current/00000001.log bs=1 seek=9000 conv=notrunc status=none
	run -1 bk-ledger compact --recompress
	[[ $output = *'1 entry logs are corrupt'* ]]
	[ "$(entry_logs b1 | head -n 1)" = 00000001.log ]
	[ ! -e b1/data/current/00000002.log ]
	bk-read log | cmp - lines
}

@test "a recompression that cannot write exits 1" {
	start_bookies 1
	bk-add -m line log
	stop b1
	start_bookie b1
	# The number 2 belongs to the memtable.
	mkdir b1/data/current/00000003.log.new
	run -1 bk-ledger compact --recompress
	[[ $output = *'recompression failed, but no entry was lost'* ]]
	rmdir b1/data/current/00000003.log.new
	recompression_is finished
	[ "$(bk-read log)" = line ]
}

@test "--recompress refuses a bad time and the options that do not compact" {
	run -64 bk-ledger compact --recompress=soon
	[[ $output = *"--recompress: 'soon'"* ]]
	run -64 bk-ledger compact --recompress 1h
	run -64 bk-ledger compact --recompress --status
	run -64 bk-ledger compact --recompress --pause 1h
	start_bookies 1
	run -0 bk-ledger compact --recompress -n
	run -1 grep recompress b1.log
	bk-ledger compact --rate 3M
	[ "$(bk-ledger compact --status -o %R)" -eq 3145728 ]
}

@test "the nightly service and crontab line recompress, with a limit" {
	start_bookies 1
	sed -n 's|.*/bin/\(bk-ledger compact .*\) -C .*|\1|p' "$top/bk-bookied/units/crontab" \
	    "$top/bk-ledger/units/bk-compact.service" | sh -e
	[ "$(grep -c 'compact recompress 1800000000000$' b1.log)" -eq 2 ]
}

# Each restart begins an entry log. Every second one also gets data that is then deleted.
@test "merging more small entry logs than one compaction takes keeps a ledger's order" {
	local run log
	for run in {1..90}; do
		start_bookie b1
		seq -f "run $run line %g" 20 | tee -a lines | bk-add --reuse-ledger log
		((run % 2)) || head -c 30k /dev/urandom | base64 | bk-add garbage
		stop b1
	done
	start_bookie b1
	bk-ledger delete -y garbage
	bk-ledger compact --now --recompress
	bk-read log | cmp - lines
	stop b1
	for log in b1/data/current/*.log; do
		bk-bookied --data b1/data --inspect --live -J "$log"
	done | jq 'select(.kind == "extent") | .last - .first + 1 - .count' >gaps
	[ "$(sort -u gaps)" = 0 ]
}
