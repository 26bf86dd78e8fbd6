#!/usr/bin/env bats
# Compaction, scrubbing and the repair of damage that a bookie detects.
# stores: local zk

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and common.bash
load ../../lib/shell/common
load ../../lib/shell/compaction

setup() {
	enter_own_folder
	new_cluster
}

# damage_middle FILE: overwrites four bytes in the middle of the file.
damage_middle() {
	printf XXXX |
	    dd of="$1" bs=1 seek=$(($(stat -c %s "$1") / 2)) conv=notrunc status=none
}

# is_below N COMMAND...: succeeds if the command prints a number below N.
is_below() {
	local limit=$1
	shift
	[ "$("$@")" -lt "$limit" ]
}

# bats test_tags=memcheck,ci
@test "compaction frees the space of a deleted log and keeps other entries" {
	local before
	start_bookies 1 --memory 4M --gc-interval 200ms
	head -c 15M /dev/urandom | base64 | bk-add -E 1 -W 1 -A 1 gone &
	seq 1 50000 | bk-add -E 1 -W 1 -A 1 kept
	wait $!
	# The last flush may still be running.
	wait_until 60 eval '! is_below 9000000 log_bytes b1'
	before=$(log_bytes b1)
	bk-ledger delete -y gone
	bk-ledger compact
	wait_until 60 is_below $((before / 2)) log_bytes b1
	bk-read kept | cmp - <(seq 1 50000)
	run -66 bk-read gone
	stop b1 KILL
	start_bookie b1
	bk-read kept | cmp - <(seq 1 50000)
	is_below $((before / 2)) log_bytes b1
}

@test "removing an entry log does not harm a backup that links or reads it" {
	local name logs reader
	start_bookies 1
	# A bookie writes an entry log when it stops.
	for name in linked open plain; do
		head -c 3M /dev/urandom | base64 | bk-add -E 1 -W 1 -A 1 $name
		stop b1
		start_bookie b1
	done
	mapfile -t logs < <(find b1 -name '*.log' -size +2M | sort)
	[ "${#logs[@]}" -eq 3 ]
	cp "${logs[0]}" first
	cp "${logs[1]}" second
	ln "${logs[0]}" link
	exec {reader}<"${logs[1]}"
	bk-ledger delete -y linked open plain
	bk-ledger compact
	wait_until 60 is_below 100000 log_bytes b1
	stop b1
	cmp first link
	cmp second - <&"$reader"
}

@test "compact --status prints one line for each bookie, or JSON with -J" {
	start_bookies 2
	echo x | bk-add -E 2 -W 2 -A 2 x
	run -0 --separate-stderr bk-ledger compact
	[ -z "$output" ]
	[ -z "$stderr" ]
	run -0 bk-ledger compact --status
	[ "${#lines[@]}" -eq 2 ]
	[ "$(cut -f 2 <<<"${lines[0]}")" = idle ]
	bk-ledger compact --status -J | jq -e '.damaged == 0 and .logs >= 0'
	id=$(bk-ledger bookies -o '%i\n' | head -n 1)
	[ "$(bk-ledger compact --status --bookie "$id" -o '%b\n')" = "$id" ]
}

# bats test_tags=slow,store:local
@test "compaction resumes by itself when a pause ends" {
	start_bookies 1 --gc-interval 100ms
	head -c 5M /dev/urandom | bk-add --raw -E 1 -W 1 -A 1 gone
	bk-add -E 1 -W 1 -A 1 -m line kept
	stop b1
	start_bookie b1 --gc-interval 100ms
	bk-ledger compact --pause 1h
	bk-ledger delete -y gone
	run ! is_below 1000000 log_bytes b1
	bk-ledger compact --pause 2s
	wait_until 60 is_below 100000 log_bytes b1
	[ "$(bk-read kept)" = line ]
}

# bats test_tags=ci
@test "compact --pause and --rate change the bookie's compaction settings" {
	start_bookies 1
	bk-ledger compact --pause 1h
	[ "$(bk-ledger compact --status -o '%S\n')" = paused ]
	bk-ledger compact --pause 0
	[ "$(bk-ledger compact --status -o '%S\n')" = idle ]
	bk-ledger compact --rate 3M
	[ "$(bk-ledger compact --status -o '%R\n')" = 3145728 ]
	run --separate-stderr -64 bk-ledger compact --pause 1h --status
	[ "${#stderr_lines[@]}" -eq 2 ]
}

@test "a plain compact skips a paused bookie in silence, and --now ends the pause" {
	start_bookies 2
	head -c 1M /dev/urandom | bk-add --raw -E 2 -W 2 -A 2 gone
	bk-add -E 2 -W 2 -A 2 -m line kept
	stop b1
	stop b2
	start_bookies 2
	bk-ledger compact --pause 1h --bookie "127.0.0.1:${port[b1]}"
	bk-ledger delete -y gone
	run -0 bk-ledger compact
	[ -z "$output" ]
	[ "$(bk-ledger compact --status -o '%S\n' | sort | xargs)" = 'idle paused' ]
	wait_until 60 is_below 100000 log_bytes b2
	[ "$(log_bytes b1)" -gt 1000000 ]
	bk-ledger bookie --read-only "127.0.0.1:${port[b1]}"
	wait_until 60 sh -c 'bk-ledger compact 2>&1 | grep -q "now ends the pause"'
	bk-ledger compact --now
	wait_until 60 is_below 100000 log_bytes b1
	[ "$(bk-ledger compact --status -o '%S\n' | xargs)" = 'idle idle' ]
}

# With the embedded store, the command's own session would keep the bookie running.
# bats test_tags=store:zk
@test "a bookie with --idle-exit stays until its recompression has ended" {
	local held
	start_bookie b1 --idle-exit 2s --stay-listed
	exec {held}<>"/dev/tcp/127.0.0.1/${port[b1]}"
	dated_lines 1 20000 | bk-add -E 1 -W 1 -A 1 log
	start slow bash -c "exec bk-ledger compact -v --rate 1k --recompress=5s $held>&-"
	wait_until 60 grep -q 'compact recompress' b1.log
	exec {held}>&-
	await slow
	grep 'recompression: time-limit' slow.log
}

# repair_after ENSEMBLE COMMAND...: damages an entry log of b1 with the command, deletes
# most of the log's data, and repairs the rest.
repair_after() {
	start_bookies "$1"
	head -c 600k /dev/urandom | base64 -w 2000 >lines
	bk-add -E "$1" -W 2 -A 2 kept <lines
	head -c 9M /dev/urandom | bk-add --raw -E "$1" -W "$1" -A "$1" gone
	stop b1
	start_bookie b1
	"${@:2}" b1/data/current/00000001.log
	bk-ledger delete -y gone
	run -1 bk-ledger compact
	bk-ledger replicate --deep
}

zero_blocks() {
	dd if=/dev/zero of="$1" bs=100k seek=1 count=3 conv=notrunc status=none
}

is_compacted_and_whole() {
	wait_until 120 is_below 2000000 log_bytes b1
	bk-ledger check --deep
	[ "$(bk-ledger compact --status -o '%d\n' | sort -u)" = 0 ]
	bk-ledger bookie --scrub "127.0.0.1:${port[b1]}"
	stop b1 KILL
	stop b2
	start_bookie b1
	bk-read kept | cmp - lines
}

@test "compact frees an entry log with repaired damage in a striped ledger" {
	repair_after 3 zero_blocks
	bk-ledger compact
	is_compacted_and_whole
}

@test "compact replaces a truncated entry log after a repair" {
	repair_after 2 truncate -s 300k
	bk-ledger compact
	is_compacted_and_whole
}

# bats test_tags=slow,store:local
@test "a bookie compacts a damaged entry log by itself after a repair" {
	repair_after 2 zero_blocks
	# The bookie waits until the ledger is no longer marked as under-replicated.
	start repair bk-ledger replicate --follow
	is_compacted_and_whole
}

@test "compact --bookie exits 69 for an unknown bookie; -n lists the bookies" {
	start_bookies 1
	run --separate-stderr -69 bk-ledger compact --bookie nobody:1
	[[ $stderr == "bk-ledger: bookie nobody:1: "* ]]
	run -0 bk-ledger compact -n
	[ "$output" = "$(bk-ledger bookies -o '%i\n')" ]
}

@test "bookie --scrub finds a corrupt entry log, and the bookie logs the offset" {
	start_bookies 1
	seq 1 20000 | bk-add -E 1 -W 1 -A 1 numbers
	stop b1
	start_bookie b1
	id=$(bk-ledger bookies -o '%i\n')
	run -0 --separate-stderr bk-ledger bookie --scrub "$id"
	[ -z "$output" ]
	[ -z "$stderr" ]
	log=$(find b1/data/current -name '*.log' | head -n 1)
	damage_middle "$log"
	run --separate-stderr -1 bk-ledger bookie --scrub "$id"
	[[ $stderr == "bk-ledger: bookie $id: the scrub found 1 corrupt location,"* ]]
	grep -q \
	    "scrub: entry log 0*1: offset [0-9]*: cannot read ledger [0-9]* entries" b1.log
	# The reader prints only correct entries and then fails.
	run --separate-stderr bk-read numbers
	[ "$status" -ne 0 ]
	[ "${#lines[@]}" -lt 20000 ]
	seq 1 "${#lines[@]}" | cmp - <(printf '%s\n' "${lines[@]}")
	# The scrub and the reader each meet the damage once. The bookie checks the ledger
	# before and after it marks the ledger for repair.
	[ "$(grep -c 'checksum mismatch' b1.log)" -le 4 ]
}

@test "replicate repairs the entries that a scrub found corrupt" {
	start_bookies 2
	seq 1 20000 | bk-add -E 2 -W 2 -A 2 numbers
	stop b1
	start_bookie b1
	id=127.0.0.1:${port[b1]}
	log=$(find b1/data/current -name '*.log' | head -n 1)
	damage_middle "$log"
	run -1 bk-ledger bookie --scrub "$id"
	run -1 bk-ledger check numbers
	bk-ledger replicate numbers
	run -0 bk-ledger check --deep numbers
	bk-read --bookie "$id" numbers | cmp - <(seq 1 20000)
	stop b1 KILL
	start_bookie b1
	bk-read --bookie "$id" numbers | cmp - <(seq 1 20000)
}

# left_limbo BOOKIE: the bookie has logged that a ledger is complete again.
left_limbo() { grep -q "no longer in limbo" "$1.log"; }

# bats test_tags=slow
@test "replicate --follow repairs a corrupt ledger, which then leaves limbo" {
	start_bookies 2
	seq 1 20000 | bk-add -E 2 -W 2 -A 2 numbers
	stop b1
	start_bookie b1
	start repair bk-ledger replicate --follow --grace 1s
	log=$(find b1/data/current -name '*.log' | head -n 1)
	damage_middle "$log"
	run -1 bk-ledger bookie --scrub "127.0.0.1:${port[b1]}"
	# The bookie checks the ledger about 5, 15, 35 and 75 s after the damage.
	wait_until 120 left_limbo b1
	run -0 bk-ledger check --deep numbers
	bk-read --bookie "127.0.0.1:${port[b1]}" numbers | cmp - <(seq 1 20000)
	stop repair
}

# bats test_tags=slow
@test "a bookie with a corrupt journal is repaired after --accept-damage" {
	start_bookies 3
	for i in 1 2 3 4 5 6; do echo $i | bk-add -E 3 -W 3 -A 3 "x$i"; done
	stop b1 KILL
	segment=$(find b1/journal/current -name 'journal.*' -size +0 | sort | head -n 1)
	printf XXXXXXXX | dd of="$segment" bs=1 seek=8300 conv=notrunc status=none
	launch_bookie b1
	await b1
	[ "$status" -eq 74 ]
	grep -q "error: .*journal" b1.log
	start repair bk-ledger replicate --follow --grace 1s
	start_bookie b1 --accept-damage
	wait_until 120 left_limbo b1
	for i in 1 2 3 4 5 6; do [ "$(bk-read "x$i")" = $i ]; done
	# The ledgers that the bookie kept leave limbo before those copied to
	# it.
	wait_until 60 eval 'bk-ledger check --deep >/dev/null'
	stop repair
	writable() { bk-ledger bookies -o '%i %m\n' |
	    grep -qx "127.0.0.1:${port[b1]} writable"; }
	wait_until 60 writable
	for n in 2 3; do
		bk-ledger bookie --read-only "127.0.0.1:${port[b$n]}"
	done
	echo new | bk-add -E 1 -W 1 -A 1 new
	[ "$(bk-read new)" = new ]
}
