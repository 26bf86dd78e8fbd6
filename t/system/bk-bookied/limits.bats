#!/usr/bin/env bats
# A bookie with malformed, slow and silent clients. Such a client uses few
# resources, causes at most one log line and does not delay other clients.
# bats file_tags=slow

load ../../lib/shell/common
load ../../lib/shell/frames

use_small_pages

setup() {
	enter_own_folder
	new_cluster
	start_bookie b1
	addr=127.0.0.1:${port[b1]}
}

still_serves() {
	expect "$addr" "$(add2 99 "$1")" "$(added2 0 99 "$1")"
}

# closes_after HEX: checks that after these bytes the bookie closes the
# connection with a FIN and sends no response.
closes_after() {
	[ "$(frame "$addr" send "$1" end)" = end ] ||
	    fail "the bookie did not close the connection cleanly after $1"
}

@test "a malformed frame closes the connection" {
	closes_after 00000000
	closes_after 00502bfd
	closes_after ffffffff
	closes_after 474554202f20485454502f312e310d0a486f73743a20780d0a0d0a
	closes_after 16030100050100000100
	closes_after 0000000c9f3c00ff1122334455667788
	closes_after 000000090aff00112233445566
	closes_after 0000000102
	closes_after 00000003020100
	for opcode in 00 04 05 06 08 7f ff; do
		closes_after "0000001402${opcode}0000$(i64 1)$(i64 0)"
	done
	closes_after "$(v2 1 0000 "$key$(i64 1)")"
	closes_after "$(v2 2 0000 "$(i64 1)")"
	closes_after "$(v2 2 0000 "$(i64 1)$(i64 0)01020304")"
	closes_after "$(v2 2 0001 "$(i64 1)$(i64 0)")"
	closes_after "$(v2 2 0001 "$(i64 1)$(i64 0)${key:2}")"
	closes_after "$(v2 3 0000 '')"
	closes_after 000000110a0608041001186da2060608e09d251000
	closes_after 000000110a060803100c1871a2060608e09d251000
	closes_after 000000110a06080310631874a2060608e09d251000
	closes_after 00000009a2060608e09d251000
	closes_after 0000000f0a0408031001a2060608e09d251000
	closes_after 0000000f0a0608031001187fa2060408e09d25
	closes_after 000000130a0708031001188801a2060608e09d25100000
	[ "$(grep -c 'closing the connection' b1.log)" -eq 1 ]
	still_serves 0
}

@test "responses to earlier requests are sent before a connection is closed" {
	local bad
	for bad in "0000001402090000$(i64 1)$(i64 0)" 474554202f204854 \
	    ffffffff; do
		run frame "$addr" send "$(add2 1 0)$(add3 7 1 1)$bad$(read2 1 0)" \
		    recv 2 end
		[ "$status" -eq 0 ]
		[ "${lines[0]}" = "$(added2 0 1 0)" ]
		[ "${lines[1]}" = "$(added3 7 0 1 1)" ]
		[ "${lines[2]}" = end ]
	done
	run frame "$addr" send "$(add2 1 2)" shut recv 1 end
	[ "$output" = "$(added2 0 1 2)"$'\n'end ]
}

@test "a frame may arrive in pieces, or together with the next frame" {
	local frame
	frame=$(add2 1 0)
	run frame "$addr" send "${frame:0:6}" quiet 50 send "${frame:6:60}" \
	    quiet 50 send "${frame:66}$(read2 1 0)" recv 2
	[ "$status" -eq 0 ]
	[ "${lines[1]}" = "$(got2 1 0 "$(entry 1 0)")" ]
}

@test "v2 and v3 frames may follow each other on one connection" {
	expect "$addr" "$(add2 1 0)$(add3 5 1 1)$(add2 1 2)" \
	    "$(added2 0 1 0)" "$(added3 5 0 1 1)" "$(added2 0 1 2)"
}

# write_large_add LEDGER ENTRY SIZE: prints a v2 add of SIZE bytes, in binary.
write_large_add() {
	printf '%08x02010000%s%016x%016x%016x' $((24 + $3)) "$key" "$1" "$2" -1 |
	    xxd -r -p
	head -c $(($3 - 24)) /dev/zero
}

@test "100 silent connections and 100 partial frames use little memory" {
	local i fd before after
	stop_for_memory_test
	start_bookie b1
	before=$(resident_kib)
	for ((i = 0; i < 100; i++)); do
		exec {fd}<>"/dev/tcp/127.0.0.1/${port[b1]}"
		exec {fd}<>"/dev/tcp/127.0.0.1/${port[b1]}"
		printf '\0\117\0\0\2\1\0\0' >&"$fd"
	done
	still_serves 0
	after=$(resident_kib)
	[ $((after - before)) -lt 4000 ] ||
	    fail "resident memory grew from $before KiB to $after KiB"
}

# Stops the bookie, and disables the allocator checks that keep unused memory resident.
stop_for_memory_test() {
	stop b1
	stop_filling_memory
	ASAN_OPTIONS+=:quarantine_size_mb=0
}

resident_kib() {
	awk '/^VmRSS:/ { print $2 }' "/proc/${pid[b1]}/status"
}

@test "a client that reads no responses is throttled and delays no other client" {
	local i fd
	add_big 1 1048576
	exec {fd}<>"/dev/tcp/127.0.0.1/${port[b1]}"
	yes "$(read2 1 0)" | head -n 500 | xxd -r -p >&"$fd"
	still_serves 0
	for ((i = 1; i < 20; i++)); do
		still_serves $i
	done
	[ "$(resident_kib)" -lt 200000 ]
	# Every response arrives eventually. Each has 28 bytes of header and an
	# entry of 1 MiB.
	[ "$(timeout 300 head -c $((500 * (1048576 + 28))) <&"$fd" | wc -c)" -eq \
	    $((500 * (1048576 + 28))) ]
}

# add_big LEDGER SIZE: adds entry 0 with SIZE bytes.
add_big() {
	local fd
	exec {fd}<>"/dev/tcp/127.0.0.1/${port[b1]}"
	write_large_add "$1" 0 "$2" >&"$fd"
	[ "$(timeout 60 head -c 28 <&"$fd" | xxd -p)" = "$(added2 0 "$1" 0)" ]
}

@test "at --max-connections a new client waits until a connection closes" {
	local i
	stop b1
	start_bookie b1 --max-connections 5
	for ((i = 0; i < 5; i++)); do
		start "hold$i" frame "$addr" quiet 60000
	done
	wait_until 60 grep -q 'connection limit of 5 reached' b1.log
	start sixth frame "$addr" send "$(add2 1 0)" recv 1
	run frame "$addr" send "$(add2 1 0)" limit 200 recv 1
	[ "$status" -eq 1 ]
	stop hold0
	await sixth
	[ "$(cat sixth.out)" = "$(added2 0 1 0)" ]
}

# bats test_tags=slow
@test "a bookie with few file descriptors serves many files and connections" {
	local pids=() i
	stop b1
	ulimit -n 100
	start_bookie b1 --memory 2M --compression none
	for i in {0..9}; do
		head -c 2500000 /dev/zero | tr '\0' "$i" >"input$i"
	done
	# Each input exceeds the bookie's memory, so it starts a new entry log.
	for i in $(seq 60); do
		bk-add --compression none -E 1 -W 1 -A 1 --raw=100k "x$i" \
		    "input$((i % 10))"
	done
	[ "$(find b1/data -name '*.log' | wc -l)" -gt 40 ]
	for i in $(seq 60); do
		bk-read --raw "x$i" | cmp - "input$((i % 10))"
	done
	for i in $(seq 100); do
		# On a slow machine a reader may time out on the metadata
		# store's lock or on the bookie. It then tries again.
		until bk-read "x$((i % 60 + 1))" -c 1 >"r$i"; do
			[[ $? = @(69|75) ]] || exit
		done &
		pids+=($!)
	done
	for i in "${pids[@]}"; do wait "$i"; done
	stop b1
	[ "$status" -eq 0 ]
}

# open_readers N REQUEST: opens N connections that each send the request twice and
# read nothing. It returns once the bookie has served the first requests.
open_readers() {
	local i fd
	xxd -r -p <<<"$2$2" >requests
	for ((i = 0; i < $1; i++)); do
		exec {fd}<>"/dev/tcp/127.0.0.1/${port[b1]}"
		cat requests >&"$fd"
	done
	timeout 60 head -c 1 <&"$fd" >/dev/null
}

# blocks_no_reads REQUEST: other clients can read small and large entries although
# 150 connections wait with unread responses to REQUEST.
blocks_no_reads() {
	local peak
	head -c 4000000 /dev/zero >input
	bk-add -E 1 -W 1 -A 1 --raw=4M large input
	still_serves 0
	open_readers 150 "$1"
	expect "$addr" "$(read2 99 0)" "$(got2 99 0 "$(entry 99 0)")"
	bk-read --raw large | cmp - input
	wait_until 30 grep -q "the peer does not read its responses" b1.log
	# Responses may use 256M (262144 KiB). The rest is for the bookie's other memory.
	peak=$(awk '/^VmHWM:/ { print $2 }' "/proc/${pid[b1]}/status")
	[ "$peak" -lt 340000 ] || fail "resident memory reached $peak KiB"
}

# bats test_tags=slow
@test "many clients that do not read large entries block no other reader" {
	stop_for_memory_test
	start_bookie b1
	add_big 77 5000000
	blocks_no_reads "$(read2 77 0)"
}

# start_with_send_buffer BYTES: starts b1 with a listening socket, as systemd does. The
# kernel buffers BYTES of output for each connection.
start_with_send_buffer() {
	start b1 with_ready_fd b1.ready python3 -c 'import os, socket, sys
SO_SNDBUFFORCE = 32  # Unlike SO_SNDBUF, it may exceed wmem_max.
listener = socket.create_server(("127.0.0.1", int(sys.argv[1])), backlog=200)
# The kernel doubles the value.
listener.setsockopt(socket.SOL_SOCKET, SO_SNDBUFFORCE, int(sys.argv[2]) // 2)
os.dup2(listener.fileno(), 3)
os.set_inheritable(3, True)
os.environ.update(LISTEN_PID=str(os.getpid()), LISTEN_FDS="1")
os.execvp(sys.argv[3], sys.argv[3:])' "${port[b1]}" "$1" bk-bookied \
	    --journal "$dir/b1/journal" --data "$dir/b1/data" --ready-fd 5
	await_ready b1
}

# The kernel accepts all but the last 512 KiB or less of each client's first response.
# The bookie then serves the second request, and keeps both responses in memory.
# bats test_tags=slow,root
@test "partly sent responses count in full towards the memory limit" {
	stop_for_memory_test
	start_with_send_buffer 4600000
	add_big 77 5000000
	blocks_no_reads "$(read2 77 0)"
}

# bats test_tags=slow
@test "many clients that do not read batches block no other reader" {
	local fd i
	stop_for_memory_test
	start_bookie b1
	exec {fd}<>"/dev/tcp/127.0.0.1/${port[b1]}"
	for i in {0..9}; do
		write_large_add 77 "$i" 500000 >&"$fd"
	done
	timeout 60 head -c 280 <&"$fd" >/dev/null
	blocks_no_reads "$(v2 7 0000 "$(i64 77)$(i64 0)$(i64 1)0000000a$(i64 5242880)")"
}

# read_slowly READERS IDLE RATE: runs slow-reader.py.
read_slowly() {
	read2 77 0 | xxd -r -p >request
	python3 "$BATS_TEST_DIRNAME/slow-reader.py" "${port[b1]}" "$@"
}

# The kernel lets the bookie write again only after a large part of the socket's buffer
# has been sent, which takes this client several seconds.
# bats test_tags=slow
@test "near the memory limit, a client that reads slowly stays connected" {
	add_big 77 5000000
	until read_slowly 1 47 250000; do
		[ $? -eq 75 ]
		stop b1
		start_bookie b1
	done
	grep -q "the peer does not read its responses" b1.log
}

# Otherwise slow clients could make the bookie refuse the reads of all others. The last
# of 54 responses exceeds the limit.
# bats test_tags=slow
@test "above the memory limit, a client that reads slowly is disconnected" {
	add_big 77 5000000
	run ! read_slowly 54 0 100000
	[[ $output == *'were disconnected'* ]]
	grep -q "the peer does not read its responses" b1.log
}

# Together, the responses exceed the bookie's limit on unsent bytes.
@test "responses that idle clients have read do not count as unsent" {
	local fd i
	add_big 77 1000000
	read2 77 0 | xxd -r -p >request
	for ((i = 0; i < 280; i++)); do
		exec {fd}<>"/dev/tcp/127.0.0.1/${port[b1]}"
		cat request >&"$fd"
		timeout 20 head -c 1000028 <&"$fd" >/dev/null
	done
	run ! grep 'closing the connection' b1.log
}
