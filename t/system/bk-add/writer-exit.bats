#!/usr/bin/env bats
# However bk-add or hub-pub ends, its exit status is accurate and the stored input
# plus the --unacked file covers all input.
# limit: 300 s
# bats file_tags=slow
# files: in memory

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and common.bash
load ../../lib/shell/common
load ../../lib/shell/acceptance

# keeping_region: every topic has a subscription, so hub-pub stores its input.
keeping_region() {
	region
	hub-sub -s x -c 0 --match '*'
}

# exec_with_input FILE COMMAND...: executes the command with FILE as standard
# input. Restores the signals that the shell ignores in background jobs.
exec_with_input() {
	ulimit -c 0
	exec perl -e '$SIG{$_} = "DEFAULT" for qw(HUP INT QUIT PIPE XFSZ USR2);
	    exec @ARGV' "${@:2}" <"$1" 7>&- 8>&-
}

# start_writer FILE PROGRAM ARG...: returns once the first line is stored. With a
# window of one, a writer is far from finishing the file "input" at that time.
start_writer() {
	start w exec_with_input "$1" "$2" -v -T --window 1 --unacked rest "${@:3}"
	wait_until 60 test -s w.out
}

# make_input: creates the file "input". Long lines come first, so that the
# writer has buffered only a few entries when a signal arrives.
make_input() {
	seq -f %01000g 2000 >input
	seq 1000000 >>input
}

# covers_input: checks that the acknowledged lines followed by the file "rest"
# equal the input. A line that was stored but not acknowledged is in "rest"
# only.
covers_input() {
	cat w.out rest | cmp - input
}

# start_idle ARG...: starts bk-add on a pipe that descriptor 7 keeps open.
start_idle() {
	mkfifo pipe
	exec 7<>pipe
	echo one >&7
	start_writer pipe bk-add "$@"
}

@test "SIGTERM on a named or redirected file exits 75 and saves the rest" {
	keeping_region
	make_input
	for program in bk-add hub-pub; do
		for operand in input -; do
			start_writer input $program --window 8 "t$operand" $operand
			stop w
			[ "$status" -eq 75 ]
			grep -q "unacknowledged input starts at .*line $(($(wc -l <w.out) + 1))$" w.log
			covers_input
		done
	done
}

@test "SIGTERM saves the rest of a process substitution" {
	cluster
	make_input
	start_writer /dev/null bk-add --window 8 t <(cat input 3>&-)
	stop w
	[ "$status" -eq 75 ]
	bk-read t | cat - rest | cmp - input
}

@test "SIGTERM on a pipe exits 75 if a later file is unread" {
	cluster
	echo two >later
	start_idle t - later
	stop w
	[ "$status" -eq 75 ]
	[ "$(cat rest)" = two ]
	grep -q 'standard input: stopped waiting for the end' w.log
}

pipe_is_empty() {
	! read -r -t 0 <&7
}

# terminate_in_flight: the writer handles SIGTERM while "two" is in flight and its
# input is idle. Then "three" arrives. The bookies are left stopped.
terminate_in_flight() {
	suspend_process b1 b2 b3
	echo two >&7
	wait_until 60 pipe_is_empty
	kill "${pid[w]}"
	wait_until 60 grep -q 'received a signal' w.log
	echo three >&7
}

resume_bookies() {
	kill -CONT "${pid[b1]}" "${pid[b2]}" "${pid[b3]}"
}

# leaves_rest_in_pipe STDIN PROGRAM ARG...: checks that after SIGTERM the writer
# exits 0 and leaves the unread input in the FIFO "pipe".
leaves_rest_in_pipe() {
	echo one >&7
	start_writer "$@"
	terminate_in_flight
	resume_bookies
	await w
	[ "$status" -eq 0 ]
	[ "$(cat w.out rest)" = $'one\ntwo' ]
	grep -q 'start another writer' w.log
	read -r -t 60 line <&7
	[ "$line" = three ]
}

@test "SIGTERM leaves unread input in a named FIFO and in a pipe read with --raw" {
	keeping_region
	mkfifo pipe
	exec 7<>pipe
	leaves_rest_in_pipe /dev/null bk-add t pipe
	leaves_rest_in_pipe /dev/null hub-pub t pipe
	leaves_rest_in_pipe pipe bk-add --raw raw
	[ "$(bk-read --raw raw)" = $'one\ntwo' ]
}

@test "SIGTERM saves the content of a named FIFO whose producer has exited" {
	cluster
	mkfifo pipe
	exec 7<>pipe
	echo one >&7
	start_writer /dev/null bk-add t pipe
	terminate_in_flight
	exec 7>&-
	resume_bookies
	await w
	[ "$status" -eq 75 ]
	[ "$(cat rest)" = three ]
}

@test "SIGTERM between two reads of a file loses no input" {
	cluster
	# The writer spends its time on empty lines, so no read ends within a line.
	{ echo one; head -c 50M /dev/zero | tr '\0' '\n'; echo two; } >input
	start_writer input bk-add --skip-empty t
	stop w
	[ "$(bk-read t | cat - rest | tr -s '\n')" = $'one\ntwo' ]
}

@test "SIGTERM on a socket finishes the line and leaves the rest unread" {
	keeping_region
	for program in bk-add hub-pub; do
		run -0 --separate-stderr perl -MSocket -e '
		    alarm 60;
		    socketpair(PRODUCER, INPUT, AF_UNIX, SOCK_STREAM, 0) or die;
		    open(STDIN, "<&INPUT") or die;
		    syswrite(PRODUCER, "one\ntw");
		    $pid = open(WRITER, "-|", "exec @ARGV 2>&1") or die;
		    while (<WRITER>) {
			kill(TERM, $pid) if /^one$/;
			syswrite(PRODUCER, "o\nthree\n") if /received a signal/;
			print "stored $_" if /^\w+$/;
		    }
		    close(WRITER) or die "status $?";
		    close(PRODUCER);
		    print "left $_" while <INPUT>;
		' $program -v -T --unacked rest t
		[ "$output" = $'stored one\nstored two\nleft three' ]
		[ ! -s rest ]
	done
}

@test "other terminating signals save the rest of a file" {
	keeping_region
	make_input
	for program in bk-add hub-pub; do
		for signal in INT HUP QUIT PIPE USR2 ALRM XCPU XFSZ RTMIN; do
			start_writer /dev/null $program "t$signal" input
			stop w $signal
			[ "$status" -eq $((128 + $(kill -l $signal))) ]
			covers_input
		done
	done
}

@test "SIGHUP saves the rest of a pipe, including an unfinished line" {
	cluster
	start_idle t
	suspend_process w
	printf 'two\nthr' >&7
	kill -HUP "${pid[w]}"
	stop w CONT
	[ "$status" -eq 129 ]
	[ "$(cat w.out rest)" = $'one\ntwo\nthr' ]
}

# signal_again: sends SIGTERM and succeeds once the writer has ended.
signal_again() {
	! kill "${pid[w]}" 2>/dev/null || has_ended "${pid[w]}"
}

@test "repeated signals do not shorten the --unacked file" {
	cluster
	make_input
	start_writer input bk-add t
	suspend_process b1 b2 b3
	wait_until 60 signal_again
	await w
	[ "$status" -eq 75 ]
	covers_input
}

@test "a signal while connecting saves files and -m, and leaves a pipe unread" {
	BK_CLUSTER=zk://127.0.0.1:$(free_port)/x
	export BK_CLUSTER
	printf text >input
	mkfifo pipe
	exec 7<>pipe
	for program in bk-add hub-pub; do
		for operand in input -mtext -; do
			rm -f rest
			start w exec_with_input pipe $program --unacked rest t $operand
			wait_until 60 test -e rest
			stop w
			echo "$status:$(cat rest)" >>"$program.ends"
		done
		[ "$(xargs <$program.ends)" = "75:text 75:text 0:" ]
	done
}

@test "the rest is saved when the reader of standard output exits" {
	cluster
	make_input
	run -141 bash -c 'bk-add -T --window 1 --unacked rest t input 2>w.log |
	    head -1 >first; exit ${PIPESTATUS[0]}'
	prints_nothing without_slow_bookies <w.log
	bk-read t | cat - rest | uniq | cmp - input
}

rest_is_saved() {
	[ "$(tail -n 1 rest)" = "$(tail -n 1 input)" ]
}

@test "the rest is saved while the reader of standard output is stalled" {
	cluster
	make_input
	mkfifo out
	exec 8<>out
	start w sh -c 'exec bk-add -T --window 500 --unacked rest t input >out'
	read -r -t 60 _ <&8
	kill "${pid[w]}"
	wait_until 60 rest_is_saved
	wait_until 60 signal_again
	await w
	[ "$status" -eq 74 ]
	bk-read t | cat - rest | cmp - input
}

@test "unacknowledged last lines of several files stay separate" {
	cluster
	printf a >a
	printf b >b
	mkfifo last
	start_idle --window 9 t - a b last
	suspend_process b1 b2 b3
	exec 7>&-
	timeout 60 sh -c 'echo c >last'
	wait_until 60 signal_again
	[ "$(cat rest)" = $'a\nb\nc' ]
}

@test "exactly one delimiter separates files in the --unacked file" {
	printf 'a\n' >a
	printf b >b
	: >empty
	run -66 bk-add --cluster "local:$dir/none" -d '\r\n' --unacked rest \
	    t a b empty b
	printf 'a\n\r\nb\r\nb' | cmp - rest
}

@test "the input is saved when a password or key file is missing" {
	for command in 'bk-add --password-file' {bk-add,hub-pub}' --seal'; do
		# shellcheck disable=SC2086 # a program and an option
		run -66 $command missing --unacked rest t <<<"$command"
		[ "$(cat rest)" = "$command" ]
	done
}

@test "an --unacked file that is a missing input or is full is an error" {
	export BK_CLUSTER=local:$dir/none
	run -73 bk-add --unacked rest t rest
	run -74 bk-add --unacked /dev/full t <<<one
	[[ $output = *"/dev/full: cannot save the unacknowledged input: "* ]]
}

first_ledger_is_closed() {
	bk-ledger list t | grep -q CLOSED
}

# pause_rollover: the writer rolls over while too few bookies are writable.
pause_rollover() {
	cluster
	stop b3
	start_idle -W 2 -A 1 --roll-size 6 t
	stop b2
	echo two >&7
	wait_until 60 first_ledger_is_closed
}

@test "a failed rollover is not an error if no input follows" {
	pause_rollover
	exec 7>&-
	await w
	[ "$status" -eq 0 ]
	[ "$(bk-read t)" = $'one\ntwo' ]
}

@test "the next line retries a failed rollover" {
	pause_rollover
	start_bookie b2 7>&-
	bk-add -m ready other
	echo three >&7
	exec 7>&-
	await w
	[ "$status" -eq 0 ]
	[ "$(bk-read t)" = $'one\ntwo\nthree' ]
}

@test "a pipe may supply the old content of the --unacked file" {
	keeping_region
	seq -f %0100g 20000 >input
	for program in bk-add hub-pub; do
		cp input rest
		sh -c "cat rest | $program -T --unacked rest t >stored"
		cmp stored input
		[ ! -s rest ]
	done
	cmp rest.1 input
	cmp rest.2 input
}

@test "each run renames a non-empty --unacked file, and creates a private one" {
	keeping_region
	umask 022
	echo mine >rest.2
	for program in bk-add hub-pub; do
		run -66 $program --cluster "local:$dir/none" --unacked rest t missing - <<<$program
	done
	run -0 bk-add --unacked rest -m stored t
	[[ $output = *'rest: renamed to rest.3, because'* ]]
	run -0 bk-add --unacked rest -m stored t
	[[ $output != *renamed* ]]
	[ "$(grep -H '' rest* | xargs)" = 'rest.1:bk-add rest.2:mine rest.3:hub-pub' ]
	[ "$(stat -c %a rest rest.1 rest.3 | xargs)" = '600 600 600' ]
}

@test "an --unacked file is appended to through a link, or if it cannot be renamed" {
	export BK_CLUSTER=local:$dir/none
	# No suffix fits after this name, so renaming fails as in an unwritable directory.
	long=$(printf %0255d 0)
	seq 200000 | tee target "$long" >input
	ln -s target symlink
	for file in symlink "$long"; do
		# The limit stops a run that keeps reading what it has appended.
		run -66 sh -c "ulimit -f 20000; cat $file | bk-add --unacked $file t"
		cat input input | cmp - "$file"
	done
	[[ $output = *'cannot be renamed: File name too long; appending to it'* ]]
	printf unended >target
	run -66 bk-add --unacked symlink t <<<next
	[ "$(cat target)" = $'unended\nnext' ]
	[[ $output = *'is a symbolic link; appending to it'* ]]
	[ -L symlink ]
}

@test "--unacked /dev/stderr shares a file with earlier and later diagnostics" {
	export BK_CLUSTER=local:$dir/none
	run -0 sh -c '{ echo before >&2; seq 3 | bk-add --unacked /dev/stderr t
	    echo after >&2; } 2>errors'
	[ "$(grep -v '^bk-add: ' errors | xargs)" = 'before 1 2 3 after' ]
}

@test "a run keeps the lines that an overlapping run has saved in its --unacked file" {
	cluster
	start_idle t
	run -66 bk-add --cluster "local:$dir/none" --unacked rest t <<<other
	exec 7>&-
	await w
	[ "$status" -eq 0 ]
	[ "$(cat rest)" = other ]
}

@test "SIGKILL leaves the old content of the --unacked file" {
	cluster
	echo old >rest
	start_idle t
	stop w KILL
	[ "$(cat rest.1)" = old ]
}

# terminate_piped PROGRAM COMMAND: sends SIGTERM to a writer that reads "input"
# from an unnamed pipe. In the shell command, "$@" stands for the writer.
terminate_piped() {
	rm -f w.out
	start w sh -c "cat input | $2" sh sh -c 'echo $$ >writer; exec "$@"' sh \
	    "$1" -T --window 1 --unacked rest t
	wait_until 60 test -s w.out
	kill "$(cat writer)"
	await w
}

@test "SIGTERM saves the rest of an unnamed pipe only if it has no other reader" {
	keeping_region
	make_input
	for program in bk-add hub-pub; do
		terminate_piped $program '"$@"'
		[ "$status" -eq 75 ]
		covers_input
		grep -q 'saving the rest' w.log
		terminate_piped $program '{ "$@" && cat >successor; }'
		[ "$status" -eq 0 ]
		cat w.out successor | cmp - input
		[ ! -s rest ]
		grep -q 'start another writer' w.log
	done
}

@test "a signal keeps the old --unacked content that a pipe was supplying" {
	cluster
	mkfifo pipe
	exec 7<>pipe
	for signal in TERM INT; do
		printf '%s\n' one $signal >rest
		head -n 1 rest >&7
		start_writer pipe bk-add t
		stop w $signal
		[ ! -s rest ]
	done
	[ "$(cat rest.1 rest.2 | xargs)" = 'one TERM one INT' ]
}

@test "an unreadable input does not destroy the previous --unacked file" {
	keeping_region
	mkdir directory
	for program in bk-add hub-pub; do
		for operand in mistyped directory; do
			seq 5 >rest
			run ! $program -q --unacked rest t $operand
			seq 5 | cmp - rest.1
			rm rest.1
		done
	done
}

@test "an empty pipe does not destroy the previous --unacked file" {
	seq 5 >rest
	false | bk-add --unacked rest t
	[ ! -s rest ]
	seq 5 | cmp - rest.1
}
