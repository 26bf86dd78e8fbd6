#!/usr/bin/env bats
# bk-ship tells a file that repeats earlier output from a copy, and stores each copy once.
# stores: local
# sanitizers
# files: in memory

load ../../../lib/shell/common
load ../../../lib/shell/rotation

# job [RUNS]: appends the same 5 kB for each run.
job() {
	for _ in $(seq "${1:-1}"); do seq -f 'checking table %g ... ok' 200; done >>"$file"
}

# rotate DIRECTIVE...: runs logrotate once.
rotate() {
	printf '%s\n' "$PWD/$file {" 'rotate 9' "$@" '}' >rotate.conf
	chmod 644 rotate.conf
	tick
	PATH=$PATH:/usr/sbin logrotate -f -s state rotate.conf
	tick
}

count() { bk-read --match "$1" | wc -l; }
has_count() { [ "$(count "$1")" -eq "$2" ]; }
is_quiet() { [ "$status" -eq 0 ] && [ -z "$output" ]; }

# repeat_job FIRST SECOND THIRD DIRECTIVE...: ships a file with FIRST runs. Two rotations
# and further runs then precede the next shipment, which must store every line.
repeat_job() {
	rm -f logs/*
	n=$((${n:-0} + 1))
	job "$1"
	bk-ship --plain "job$n" "$file"
	rotate "${@:4}"
	job "$2"
	rotate "${@:4}"
	job "$3"
	run bk-ship --plain "job$n" "$file"
	[ "$(count "job$n")" -eq $((200 * ($1 + $2 + $3))) ]
}

# bats test_tags=quick
@test "an archive that equals the start of another generation is stored" {
	repeat_job 2 1 0 create compress
	is_quiet
	repeat_job 2 1 2 create compress
	is_quiet
	repeat_job 2 1 1 copytruncate
	is_quiet
	repeat_job 1 2 0 create
	is_quiet
}

@test "a rotated file that equals the previous one is stored, with a warning if it may be a copy" {
	repeat_job 1 1 0 create
	is_quiet
	repeat_job 1 1 0 copytruncate
	[[ $output = *'lines may be repeated in the log: '*'app.log.1 begins like another version'* ]]
}

# bats test_tags=quick
@test "an archive with which the truncated file begins again is stored, with a warning" {
	repeat_job 3 1 2 copytruncate
	[[ $output = *'lines may be repeated in the log: '*'app.log.1 begins like another version'* ]]
}

@test "copies that a run has seen are not stored after the file is emptied or replaced" {
	local total=0
	for restart in 'truncate -s 0' rm; do
		seq -f "$restart, line %g of the file" 300 >>"$file"
		resume
		for _ in 1 2 3; do
			rotate copy
			resume
		done
		$restart "$file"
		echo "after $restart" >>"$file"
		resume
		[ "$(count log)" -eq $((total += 301)) ]
	done
}

@test "copies of a job's output are stored once" {
	job
	resume
	rotate copy compress
	job
	rotate copy compress
	rotate copy compress
	resume
	[ "$(count log)" -eq 400 ]
	rotate create compress
	resume
	echo last >"$file"
	resume
	cp "$file.1.gz" "$file.0.gz"
	resume
	[ "$(count log)" -eq 401 ]
}

@test "one copy of a file that has only its header causes no warning" {
	echo header >"$file"
	resume
	rotate copytruncate
	echo header >>"$file"
	resume
	[ "$(count log)" -eq 2 ]
}

@test "several copies of a file that had only its header cause a warning" {
	echo header >"$file"
	resume
	echo lost >>"$file"
	for _ in 1 2 3; do
		rotate copytruncate 'rotate 2'
		echo header >>"$file"
	done
	run -1 bk-ship --plain log "$file"
	[[ $output = *'only a header identifies'* ]]
}

@test "a pattern does not import a rotated file that has its own log" {
	seq 10 >"$file"
	rotate_to app.log.2 11
	rotate_to app.log.1 12
	bk-ship 'x.%f' "$file.1"
	run -0 bk-ship 'x.%f' 'logs/*.log'
	[ -z "$output" ]
	rotate create
	echo 13 >"$file"
	bk-ship 'x.%f' 'logs/*.log'
	bk-read --match 'x.*' | sort -n | cmp - <(seq 13)
}

@test "the rotated files of app.log are not reported as left out for app.log.err" {
	mkdir logs/old
	echo 1 >logs/old/app.log.1
	tick
	echo 2 >"$file"
	echo 3 >"$file.err"
	run -0 bk-ship --rotated logs/old 'x.%f' 'logs/app.log*'
	[ -z "$output" ]
	bk-read --match 'x.*' | sort -n | cmp - <(seq 3)
}

@test "-F gives no log to a compressed copy that it selects only later" {
	seq -f 'line %g' 100 >"$file"
	start w bk-ship -F 'x.%f' 'logs/*.log'
	wait_until 60 has_count x.app.log 100
	suspend_process w
	tick
	gzip <"$file" >copy.gz
	mv copy.gz logs/app.0.log.gz
	echo 'line 101' >>"$file"
	kill -CONT "${pid[w]}"
	wait_until 60 has_count x.app.log 101
	# A file that is compressed unseen makes the shipper select all such archives.
	suspend_process w
	echo other >logs/web.log
	gzip logs/web.log
	kill -CONT "${pid[w]}"
	wait_until 60 has_count 'x.web*' 1
	stop w
	[ "$(count 'x.*')" -eq 102 ]
}
