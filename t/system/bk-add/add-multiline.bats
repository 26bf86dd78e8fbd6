#!/usr/bin/env bats
# --multiline stores a stack trace with the line that it belongs to.
# stores: local
# sanitizers

# shellcheck disable=SC2154 # variables of bats and common.bash
load ../../lib/shell/common

setup() {
	enter_own_folder
	new_cluster
	printf 'ensemble 1\nwrite-quorum 1\nack-quorum 1\n' >config
	export BK_CONFIG=$dir/config
	start_bookie b1
}

# records N...: prints a record of three lines for each number, with one write.
records() {
	printf '2020-01-01 10:00:00 failure %s\nError: bad\n\tat main\n' "$@" >records.tmp
	cat records.tmp
}

# has_shape TEXT: these are the numbers of lines in the entries.
has_shape() {
	[ "$(bk-read -0 log | perl -0ne 'print 1 + tr/\n//, " "')" = "$1 " ]
}

# bats test_tags=ci
@test "a record starts at each line with a time, and the bytes are unchanged" {
	{ seq 2; records 1; echo; records 2; } >in
	bk-add --multiline -T log <in >copy
	cmp copy in
	has_shape '1 1 4 3'
	bk-read log | cmp - in
}

@test "an expression selects other starts, and a wrong one is refused" {
	records 1 2 | bk-add --multiline='^\S' log
	has_shape '1 2 1 2'
	run -64 bk-add --multiline='(' log
	run -64 bk-add --multiline -w log
}

@test "an oversized record is cut at a line" {
	{ records 1; seq -f '%10000g' 600; } >in
	run -0 bk-ship --plain --multiline log in
	[ -z "$output" ]
	bk-read log | cmp - in
	[ "$(bk-read -o '%e\n' log | xargs)" = '0 1' ]
}

@test "the last record of a pipe is stored when it is idle, and at SIGTERM" {
	mkfifo pipe
	start add bk-add --multiline -T log pipe
	exec 7>pipe
	records 1 >&7
	wait_until 60 has_shape 3
	records 2 3 >&7
	wait_until 60 grep -q 'failure 2' add.out
	stop add
	[ "$status" -eq 0 ]
	has_shape '3 3 3'
}

@test "the last record of a file is stored when it is idle, and at SIGTERM" {
	records 1 >app.log
	start add bk-ship --plain -F --multiline log app.log
	wait_until 60 has_shape 3
	env printf '\tlate\n\tlines\n' >>app.log
	wait_until 60 has_shape '3 2'
	records 2 3 >>app.log
	wait_until 60 eval "bk-read log | grep -q 'failure 2'"
	stop add
	[ "$status" -eq 0 ]
	has_shape '3 2 3 3'
	bk-ship --plain log app.log
	bk-read log | cmp - app.log
}

@test "a crash after a pause stays with its trace" {
	records 1 >app.log
	start add bk-ship --plain -F --multiline log app.log
	wait_until 60 has_shape 3
	run -1 python3 -c 'raise OSError'
	env printf '%s\n' "$output" >>app.log
	wait_until 60 has_shape "3 ${#lines[@]}"
}

# crash [FRAMES]: appends a trace whose message has a date, and ships it with a new run.
crash() {
	{ echo 'Error: expired on 2019-01-01 10:00:00'; seq -f '  at %99g' "${1:-1}"; echo End; } >>app.log
	prints_nothing bk-ship --plain --line-time --multiline log app.log
}

@test "a crash stays with its trace after a restart, a long trace and a rotation" {
	records 1 >app.log
	bk-ship --plain --line-time --multiline log app.log
	crash 500
	crash
	mv app.log app.log.1
	gzip app.log.1
	: >app.log
	bk-ship --plain --line-time --multiline log app.log
	crash
	has_shape '3 502 3 3'
	prints_nothing bk-read --until 2019-06-01 log
}

@test "an input without times is not joined after a restart" {
	for _ in 1 2; do
		printf 'one\n two\n' >>app.log
		bk-ship --plain --multiline log app.log
	done
	has_shape '1 1 1 1'
}

@test "records of over 1,000 lines stay whole, with one warning" {
	{ records 1; seq 997; } >app.log
	prints_nothing bk-ship --plain --multiline log app.log
	{ records 2 3; seq 998; records 4; seq 998; } >>app.log
	run -0 bk-ship --plain --multiline log app.log
	[[ ${#lines[@]} = 1 && $output = *'app.log: joined 1001 lines'*--multiline* ]]
	has_shape '1000 3 1001 1001'
	run -0 bk-add --multiline other app.log app.log
	[ ${#lines[@]} = 1 ]
}

@test "a record ends with its rotated file, even without a newline" {
	records 1 >app.log
	bk-ship --plain --multiline log app.log
	records 2 | head -c -1 >>app.log
	mv app.log app.log.1
	gzip app.log.1
	records 3 >app.log
	run -0 bk-ship --plain --multiline log app.log
	[ -z "$output" ]
	has_shape '3 3 3'
	bk-read log | cmp - <(records 1 2 3)
}

@test "no line is repeated after a power cut in the middle of a record" {
	records {1..200} >app.log
	bk-ship --plain --multiline log app.log
	truncate -s "$(head -n 500 app.log | wc -c)" app.log
	records 201 >>app.log
	bk-ship --plain --multiline log app.log
	bk-read log | cmp - <(records {1..201})
}

@test "hub-pub publishes a record as one message" {
	start_hub h1
	hub-sub -s x -c 0 topic
	records 1 2 | hub-pub --multiline topic
	timeout 60 hub-sub -s x -c 1 topic | cmp - <(records 1)
	run -64 hub-pub --multiline -J topic
}
