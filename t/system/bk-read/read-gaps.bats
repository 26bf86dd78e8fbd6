#!/usr/bin/env bats
# bk-read reports every gap, and its cursor never passes unconsumed output.
# stores: local zk
# files: in memory

load ../../lib/shell/common
load ../../lib/shell/damage
load ../../lib/shell/timers

setup() {
	enter_own_folder
	new_cluster
	start_bookies 1
}

add() {
	bk-add -E 1 -W 1 -A 1 "$@" log
}

# backlog: prints more than a pipe and the buffers of bk-read can hold.
backlog() {
	seq -f %0999.0f 3000
}

# open_writer N: adds N entries; the writer keeps reading from descriptor 6.
open_writer() {
	mkfifo input
	start writer sh -c 'exec bk-add -E 1 -W 1 -A 1 log <input'
	exec 6>input
	seq "$1" >&6
	wait_until 60 ends_with "$1"
}

ends_with() {
	[ "$(bk-read -n 1 log)" = "$1" ]
}

# piped_reader OPTION...: starts a reader whose output is on descriptor 7, and
# copies its first line to the file "got".
piped_reader() {
	local line
	[ -p pipe ] || mkfifo pipe
	start reader sh -c 'exec bk-read "$@" log >pipe 6>&-' sh "$@"
	exec 7<pipe
	read -r line <&7
	echo "$line" >got
}

ledger() {
	bk-ledger list -o '%l\n' log | sed -n "$1p"
}

@test "without -f, entries added after the start are not printed" {
	backlog | add
	open_writer 1
	for option in --unconfirmed -q; do
		bk-read log >expected
		piped_reader $option
		echo "after $option" >&6
		wait_until 60 ends_with "after $option"
		cat <&7 >>got
		cmp expected got
	done
}

@test "a signal in the backlog saves the cursor" {
	backlog | add
	for signal in TERM KILL; do
		piped_reader -F --cursor $signal
		head -c 100000 <&7 >>got
		[ $signal = TERM ] || wait_until 60 test -s $signal
		kill -$signal "${pid[reader]}"
		cat <&7 >>got
		await reader
		[ "$status" -eq $((128 + $(kill -l $signal))) ]
		next=$(bk-read -c 1 -o %e --cursor $signal log)
		[ "${next:-3000}" -gt 0 ]
		[ "${next:-3000}" -le "$(wc -l <got)" ]
	done
}

@test "SIGTERM with a stalled consumer saves the position that was consumed" {
	backlog | add
	piped_reader --cursor cursor
	stop reader
	[ "$status" -eq 143 ]
	[ "$(bk-read -c 1 -o %e --cursor cursor log)" = 1 ]
}

@test "a consumer that goes on after SIGTERM gets no entry twice" {
	backlog | add
	piped_reader --cursor cursor
	stop reader
	cat <&7 >>got
	bk-read --cursor cursor log >>got
	backlog | cmp - got
}

@test "a stop leaves another writer's line in the pipe, even if it equals the last entry" {
	add -m same
	piped_reader -F --cursor cursor
	is_saved() { cp cursor copy && prints_nothing bk-read --cursor copy log; }
	wait_until 60 is_saved
	echo same >pipe
	stop reader
	[ "$(cat <&7)" = same ]
}

@test "entries left unread in a pipe are printed by the next run" {
	seq 5 | add
	piped_reader -F --cursor cursor
	wait_until 60 test -s cursor
	exec 7<&-
	await reader
	[ "$status" -eq 141 ]
	run -0 bash -o pipefail -c 'bk-read -c 2 --cursor cursor log | head -n 2'
	[ "$output" = $'2\n3' ]
	[ "$(bk-read --cursor cursor log)" = $'4\n5' ]
}

# bats test_tags=quick
@test "a cursor stays before the entries that a waiting parent has not read" {
	seq 5 | add
	piped_reader --cursor cursor "$(ledger 1)"
	wait_until 60 test -s cursor
	exec 7<&-
	await reader
	[ "$(bk-read --cursor cursor "$(ledger 1)" log)" = "$(seq 2 5; seq 5)" ]
}

@test "entries left unread in a socket are printed by the next run" {
	seq 5 | add
	perl -MSocket -e '
	    socketpair(my $in, my $out, AF_UNIX, SOCK_STREAM, 0) or die;
	    if (!fork) { open STDOUT, ">&", $out; exec @ARGV }
	    close $out;
	    sysread $in, my $byte, 1 or die;
	    close $in;
	    wait' bk-read --cursor cursor log
	[ "$(bk-read --cursor cursor log)" = "$(seq 5)" ]
}

@test "a follower exits 74 when its cursor cannot be saved" {
	seq 3 | add
	run -74 timeout 60 bk-read -F --cursor missing/cursor log
}

@test "a cursor beyond the end of a closed or open ledger is reported" {
	seq 7 8 | add
	open_writer 2
	echo "log $(ledger 1) 50" >cursor
	run -1 --separate-stderr bk-read --cursor cursor log
	[ "$output" = $'7\n8\n1\n2' ]
	[[ $stderr = *"entry 50, beyond the end of ledger $(ledger 1);"* ]]
	echo "log $(ledger 2) 2" >cursor
	run -1 --separate-stderr bk-read --cursor cursor log
	[ "$output" = $'1\n2' ]
	prints_nothing bk-read --cursor cursor log
	echo "log $(ledger 1) 99999999999999999999" >cursor
	run -65 bk-read --cursor cursor log
}

@test "a cursor taken on an unwritten log detects truncation and deletion" {
	bk-ledger create -E 1 -W 1 -A 1 log
	for cursor in intact truncated deleted; do
		prints_nothing bk-read -n 0 --cursor $cursor log
	done
	prints_nothing bk-read -n 0 --cursor intact log
	add -m 1
	add -m 2
	run -0 bk-read -n 0 --cursor intact log
	[ "$output" = $'1\n2' ]
	bk-ledger truncate -y --count 1 log
	run -1 --separate-stderr bk-read --cursor truncated log
	[ "$output" = 2 ]
	bk-ledger delete -y log
	add -m 3
	for cursor in intact deleted; do
		run -1 --separate-stderr bk-read --cursor $cursor log
		[ "$output" = 3 ]
		[[ $stderr = *"the ledger recorded in cursor $cursor no longer exists"* ]]
	done
}

@test "truncating a ledger is a gap only for cursors that had not finished it" {
	open_writer 2
	bk-read --cursor open log
	echo 3 >&6
	exec 6>&-
	await writer
	bk-read -c 2 --cursor partial log
	bk-read -c 3 --cursor counted log
	bk-read -n 0 --cursor tail log
	bk-read --cursor shared log "$(ledger 1)"
	cp shared late
	add -m 4
	bk-ledger truncate -y --count 1 log
	for cursor in counted tail shared; do
		run -0 bk-read --cursor $cursor log
		[ "$output" = 4 ]
	done
	run -1 bk-read --cursor open log
	run -1 bk-read --cursor partial log
	add -m 5
	bk-ledger truncate -y --count 1 log
	run -1 bk-read --cursor late log
}

# polls STATUS WANT CURSOR...: a copy of each cursor yields this status and output.
polls() {
	local cursor
	for cursor in "${@:3}"; do
		cp "$cursor" copy
		run "-$1" --separate-stderr bk-read --cursor copy log
		[ "$output" = "$2" ]
		[ "$(grep -c 'may be missing' <<<"$stderr")" = "$1" ]
	done
}

keep_last() {
	bk-ledger truncate -y --count 1 log
}

@test "a change of writer is a gap only if the truncated ledger had grown" {
	add --reuse-ledger -m 1
	bk-read --cursor grown log
	add --reuse-ledger -m 2
	bk-read --cursor parked log
	open_writer 3
	keep_last
	polls 1 "$(seq 3)" grown
	polls 0 "$(seq 3)" parked
	bk-read --cursor open log
	stop writer KILL
	add -m 4
	keep_last
	polls 1 4 parked
	polls 0 4 open
}

@test "truncated ledgers after a cursor are a gap only if they had entries" {
	add </dev/null
	bk-read --cursor first log
	add --reuse-ledger -m 1
	bk-read --cursor parked log
	add </dev/null
	bk-read --cursor closed log
	bk-read -n 0 --cursor tail log
	add </dev/null
	add </dev/null
	add -m 2
	keep_last
	polls 1 2 first
	polls 0 2 parked closed tail
	add </dev/null
	keep_last
	polls 1 '' parked closed tail
	prints_nothing bk-read --cursor copy log
	add -m 3
	keep_last
	polls 1 3 parked closed tail
}

@test "a run that fails leaves the status of a gap to the next run" {
	add -m 1
	bk-read --cursor cursor log
	add -m 2
	add -m 3
	keep_last
	run -74 sh -c 'bk-read --cursor cursor log >/dev/full'
	polls 1 3 cursor
	stop b1
	run -69 bk-read --cursor cursor log
	start_bookie b1
	polls 1 3 cursor
}

@test "a log that was created again is a gap, even if only empty ledgers were truncated" {
	add -m 1
	add </dev/null
	bk-read --cursor read log
	bk-read -n 0 --cursor tail log
	bk-ledger delete -y log
	add </dev/null
	add </dev/null
	add -m 2
	keep_last
	polls 1 2 read tail
}

@test "an empty ledger whose end was lost is a gap after its truncation" {
	add -m 0
	bk-read --cursor cursor log
	open_writer 3
	stop writer KILL
	stop b1
	start_bookie b2
	bk-ledger recover -y --lose-entries "$(ledger 2)"
	add </dev/null
	add -m 4
	keep_last
	polls 1 4 cursor
}

@test "a follower reports no gap for empty ledgers that were truncated while it was suspended" {
	add -m 1
	start reader bk-read -F -c 2 --cursor cursor log
	wait_until 60 grep -qs '^ ' cursor
	suspend_process reader
	add </dev/null
	add -m 2
	keep_last
	kill -CONT "${pid[reader]}"
	await reader
	[ "$status" -eq 0 ]
	[ "$(<reader.out)" = $'1\n2' ]
}

@test "deleting a ledger that a cursor has finished is no gap" {
	add -m 1
	add -m 2
	bk-read -c 1 --cursor behind log
	bk-read --cursor cursor log
	add -m 3
	bk-ledger delete -y --force "$(ledger 2)"
	run -1 bk-read --cursor behind log
	polls 0 3 cursor
}

@test "truncation under a running reader is reported" {
	backlog | add
	# The reader may already hold the entries of the next few ledgers.
	seq 30 | add --roll-size 1
	add -m kept
	piped_reader
	bk-ledger truncate -y --count 1 log
	[ "$(tail -n 1 <&7)" = kept ]
	await reader
	[ "$status" -eq 1 ]
	grep -q 'entries because their ledger was deleted' reader.log
}

@test "-F reports a deleted log and follows a new log of the same name" {
	add -m old
	start reader bk-read -F -c 2 log
	wait_until 60 grep -qx old reader.out
	bk-ledger delete -y log
	add -m new
	await reader
	[ "$(<reader.out)" = $'old\nnew' ]
	[ "$status" -eq 0 ]
	grep -q 'the log was deleted' reader.log
}

@test "--wait -n 0 -f prints all of a log that is created later" {
	start reader bk-read -v --wait -n 0 -f log
	wait_until 60 grep -q 'waiting for it' reader.log
	seq 3 | add
	await reader
	[ "$(<reader.out)" = "$(seq 3)" ]
}

@test "--verify --unconfirmed stops at the end of an open ledger" {
	open_writer 3
	prints_nothing timeout 60 bk-read --verify --unconfirmed log
}

@test "entries that were declared lost are reported and skipped in every mode" {
	start_bookie b2
	seq 0 5 | bk-add -E 2 -W 1 -A 1 log
	id=$(ledger 1)
	lost=b1
	[[ $(bk-read --range 1:1 -o %b log) = *:${port[b1]} ]] || lost=b2
	stop $lost
	start_bookie b3
	run -69 --separate-stderr bk-read --cursor early log
	[ "$output" = 0 ]
	bk-ledger recover -y --lose-entries "$id"
	run -1 --separate-stderr bk-read "$id"
	[ "$output" = $'0\n2\n4' ]
	add -m 6
	for options in -f '-F -c 4' '-n 7' '--range 0:6' --unconfirmed \
	    '--cursor cursor'; do
		# shellcheck disable=SC2086 # options are split into words
		run -1 --separate-stderr bk-read $options log
		[ "$output" = $'0\n2\n4\n6' ]
		[ "${#stderr_lines[@]}" -eq 3 ]
		[[ ${stderr_lines[2]} = *"ledger $id entries 5-5 were given up"* ]]
	done
	prints_nothing bk-read --cursor cursor log
	run -1 --separate-stderr bk-read --cursor early log
	[ "$output" = $'2\n4\n6' ]
	run -1 bk-read --verify log
	[[ $output != *bookie* ]]
	run -0 bk-read --range 2:2 log
	run -66 bk-read absent log
}

# bats test_tags=slow
@test "the lost end of an open ledger is reported once per cursor" {
	open_writer 3
	bk-read -c 1 --cursor cursor log
	stop writer KILL
	stop b1
	start_bookie b2
	bk-ledger recover -y --lose-entries "$(ledger 1)"
	run -1 bk-read --cursor cursor log
	[[ $output = *"any entries from 0 on were given up"* ]]
	prints_nothing bk-read --cursor cursor log
	add -m 4
	run -0 bk-read --cursor cursor log
	[ "$output" = 4 ]
	run -1 --separate-stderr bk-read log
	[ "$output" = 4 ]
	run -0 bk-read -n 1 log
}

@test "a cursor that was first used on an empty log detects truncation" {
	bk-ledger create -E 1 -W 1 -A 1 --keep-count 1 log
	prints_nothing bk-read --cursor prompt log
	prints_nothing bk-read --cursor late log
	for n in 1 2 3; do
		add -m $n
		run -0 bk-read --cursor prompt log
		[ "$output" = $n ]
	done
	run -1 --separate-stderr bk-read --cursor late log
	[ "$output" = 3 ]
}

@test "a cursor in an open ledger survives truncation once it saw the close" {
	open_writer 2
	bk-read --cursor cursor log
	exec 6>&-
	await writer
	prints_nothing bk-read --cursor cursor log
	add -m 3
	bk-ledger truncate -y --count 1 log
	run -0 bk-read --cursor cursor log
	[ "$output" = 3 ]
}

@test "--range and -n +N count from the oldest retained entry" {
	seq 0 4 | add
	seq 5 9 | add
	bk-ledger truncate -y --count 1 log
	[ "$(bk-read --range 1:2 log)" = "$(seq 6 7)" ]
	[ "$(bk-read -n +3 log)" = "$(seq 8 9)" ]
}

@test "a damaged entry exits 74 and names the command that prints the remedy" {
	stop b1
	start_bookie b1 --compression none
	numbered 1 499 | add --compression none
	numbered 500 500 | add
	corrupt b1 line0000250
	run -74 sh -c 'bk-read log >/dev/null'
	[[ $output = *"run: bk-ledger check --deep $(ledger 1)" ]]
	give_up "${output##* }"
	run -1 sh -c 'bk-read log >got'
	[ "$(tail -n 1 got)" = "$(numbered 500 500)" ]
}

# skip_minute: advances the clocks of the process "reader" by another 61 seconds.
skip_minute() {
	skipped=$((skipped + 61))
	perl -e 'print pack "q2", 1, shift' $skipped 1<>reader.skips
}

# bats test_tags=ci
@test "a cursor waits without a limit for a slow script, and says so once" {
	local skipped=0 line
	seq 5 | add
	mkfifo pipe
	start_skippable reader sh -c 'exec bk-read --cursor cursor log >pipe'
	exec 7<pipe
	read -r line <&7
	has_warned() { skip_minute && grep -q 'log: waiting until standard output' reader.log; }
	wait_until 60 has_warned
	has_left() { skip_minute && cp cursor copy && [ "$(bk-read --cursor copy log)" = "$1" ]; }
	for line in 2 3 4; do
		wait_until 60 has_left "$(seq $line 5)"
		read -r _ <&7
	done
	[ "$(cat <&7)" = 5 ]
	await reader
	[ "$status" -eq 0 ]
	[ "$(wc -l <reader.log)" -eq 1 ]
	prints_nothing bk-read --cursor cursor log
}

@test "-c 0 saves the position that -n selects" {
	seq 5 | add
	prints_nothing bk-read --cursor cursor -n 1 -c 0 log
	add -m 6
	[ "$(bk-read --cursor cursor -n 0 log)" = "$(seq 5 6)" ]
}

# with_own_clock COMMAND...: execs the command with a clock that time_out advances.
with_own_clock() {
	echo +0 >clock
	LD_PRELOAD=$(clock_preload) FAKETIME_TIMESTAMP_FILE=$dir/clock \
	    FAKETIME_NO_CACHE=1 exec "$@"
}

# Makes the requests in flight time out, which takes 1 s with the embedded store.
time_out() {
	echo "+$((skipped += 2))" >clock.new
	mv clock.new clock
}

# bats test_tags=store:local
@test "a slow save of the cursor does not fail the reads in flight" {
	seq 500000 | tee expected | add --compression none
	exec 8>cursor.new
	flock 8
	start reader with_own_clock bk-read --cursor cursor log
	await_text /proc/locks "-> FLOCK .* ${pid[reader]} "
	time_out
	flock -u 8
	await reader
	[ "$status" -eq 0 ]
	cmp expected reader.out
	prints_nothing bk-read --cursor cursor log
}

# bats test_tags=store:local
@test "a reader that is suspended and resumed completes its output" {
	seq -f %09.0f 1000000 | tee expected | add --compression none
	mkfifo pipe
	start reader with_own_clock sh -c 'exec bk-read log >pipe'
	exec 7<pipe
	for _ in 1 2; do
		# Read more than bk-read buffers, and signal before the pipe fills.
		perl -e 'while ($n < 1.5e6) {
			$n += sysread(STDIN, $data, 4096) || die "early end";
			print $data;
		    }
		    kill STOP => shift' "${pid[reader]}" <&7 >>received
		wait_until 60 is_stopped "${pid[reader]}"
		time_out
		kill -CONT "${pid[reader]}"
	done
	cat <&7 >>received
	await reader
	[ "$status" -eq 0 ]
	cmp expected received
}

@test "an operand that -c leaves unread detects truncation, even if it is new" {
	bk-add -E 1 -W 1 -A 1 -m m other
	bk-read --cursor absent -c 1 other log
	cp absent prompt
	add -m 1
	bk-read --cursor piped -c 1 other log | head -n 1
	prints_nothing bk-read --cursor zero -c 0 log
	add -m 2
	run -0 bk-read --cursor prompt other log
	[ "$output" = $'1\n2' ]
	bk-ledger truncate -y --count 1 log
	for cursor in absent piped zero; do
		run -1 --separate-stderr bk-read --cursor $cursor log
		[ "$output" = 2 ]
		prints_nothing bk-read --cursor $cursor log
	done
}

@test "--recover does not fence an operand that -c leaves unread" {
	bk-add -E 1 -W 1 -A 1 -m m other
	open_writer 1
	bk-read --recover --cursor cursor -c 1 other log
	grep -q ^log cursor
	echo 2 >&6
	exec 6>&-
	await writer
	[ "$status" -eq 0 ]
}
