#!/usr/bin/env bats
# bk-ship stores a line once although its file moves to a name that has its own log.
# stores: local
# sanitizers
# files: in memory

load ../../../lib/shell/common
load ../../../lib/shell/rotation
load ../../../lib/shell/history

# ship [OPERAND...]: runs bk-ship, which must succeed without a message.
ship() {
	[ $# -gt 0 ] || set -- 'logs/*.log'
	run -0 bk-ship 'x.%f' "$@"
	[ -z "$output" ]
}

# has_once N: all logs together consist of the lines 1 to N.
has_once() {
	bk-read --match 'x.*' | sort -n | cmp -s - <(seq "$1")
}

# log_has NAME LINE...
log_has() {
	[ "$(bk-read "x.$1" | xargs)" = "${*:2}" ]
}

# make_archives: writes the lines 1 to 3 to three numbered archives.
make_archives() {
	for n in 1 2 3; do
		echo $n | older "app.$((4 - n)).log" $((4 - n))
	done
}

# shift_files [DIRECTIVE...]: rotates app.log to app.1.log, and keeps three archives.
shift_files() {
	rotate 'rotate 3' 'extension .log' "${@:-create}"
}

# bats test_tags=quick
@test "numbered archives repeat no line, and their deletion causes no warning" {
	make_archives
	echo 4 >"$file"
	ship
	for n in 5 7 9 11 13; do
		echo $n >>"$file"
		shift_files
		echo $((n + 1)) >>"$file"
		ship
	done
	has_once 14
	log_has app.log {4..14}
	log_has app.1.log 3
}

@test "a file that no run has seen at the current name is stored in that name's log" {
	make_archives
	echo 4 >"$file"
	ship logs/*.log
	for n in 5 6; do
		shift_files
		echo $n >>"$file"
	done
	ship logs/*.log
	has_once 6
	log_has app.log 4 5 6
}

@test "a rotation beyond the last archive still causes a warning" {
	make_archives
	echo 4 >"$file"
	ship
	for n in 5 6 7 8 9 10; do
		shift_files
		echo $n >>"$file"
		((n > 5)) || ship
	done
	run -1 bk-ship 'x.%f' 'logs/*.log'
	[[ $output = *'logs/app.log: lines may be missing'* && ${#lines[@]} = 1 ]]
	log_has app.log 4 5 7 8 9 10
}

@test "archives that are copied or compressed to a shipped name repeat no line" {
	local directives n
	for directives in copytruncate compress 'compress delaycompress'; do
		rm -f logs/*
		for n in 1 2 3 4 5 6 7 8; do
			# shellcheck disable=SC2086
			((n == 1)) || shift_files create $directives
			seq $((10 * n - 9)) $((10 * n - 5)) >>"$file"
			((n < 4)) || ship 'logs/*'
			seq $((10 * n - 4)) $((10 * n)) >>"$file"
		done
		ship 'logs/*'
		has_once 80
		bk-ledger delete -qy --match 'x.*'
	done
}

@test "archives repeat no line if no run ever finds the current file" {
	make_archives
	ship logs/*.log
	for n in 4 5 6 7 8; do
		echo $n >"$file"
		shift_files nocreate
		ship logs/*.log
	done
	echo 9 >"$file"
	ship logs/*.log
	shift_files nocreate
	ship logs/*.log
	has_once 9
}

@test "a run whose only operand is a rotated file stores what the logs lack" {
	make_archives
	echo 4 >"$file"
	ship
	echo 5 >>"$file"
	shift_files
	for name in 3 2 1; do
		ship "logs/app.$name.log"
	done
	has_once 5
	echo 6 >>"$file"
	ship
	has_once 6
}

# ship_late_archive DIRECTIVE...: rotates twice, writes to the newest archive, and ships only
# that file. The lines up to 6 must already be written.
ship_late_archive() {
	shift_files "$@"
	echo 7 >>"$file"
	shift_files "$@"
	echo 8 >>logs/app.1.log
	ship logs/app.1.log
	has_once 8
	echo 9 >>"$file"
	ship
	has_once 9
}

# bats test_tags=quick
@test "a run on one archive does not repeat the older archives of the current file" {
	make_archives
	echo 4 >"$file"
	ship
	shift_files
	echo 5 >>"$file"
	ship
	echo 6 >>"$file"
	ship_late_archive create 'rotate 4'
}

@test "a run on one archive does not repeat a file whose rotation no run has seen" {
	make_archives
	seq 4 5 >"$file"
	ship
	echo 6 >>"$file"
	ship_late_archive
}

@test "a run on one archive does not repeat a compressed archive of the current file" {
	make_archives
	seq 4 5 >"$file"
	ship
	echo 6 >>"$file"
	ship_late_archive create compress delaycompress
}

@test "separate runs on an archive and on the current file repeat no line" {
	make_archives
	seq 4 6 >"$file"
	ship
	shift_files
	echo 7 >>"$file"
	shift_files
	echo 8 >>logs/app.1.log
	echo 9 >>"$file"
	ship logs/app.1.log
	ship "$file"
	has_once 9
}

@test "a run on a program's numbered file does not need the log that rotates past it" {
	echo first >logs/app.1.log
	echo 1 >"$file"
	ship
	rotate_to app.2.log 2
	start ship bk-ship -F 'x.%f' "$file"
	wait_until 60 log_has app.log 1 2
	echo second >>logs/app.1.log
	ship logs/app.1.log
	log_has app.1.log first second
}

@test "a run on a numbered file leaves the log of a similarly named program alone" {
	echo 1 >"$file"
	echo first | tee logs/app.1.log >logs/app.2.log
	ship
	echo 2 >>"$file"
	rotate_to app.log.1 3
	echo second >>logs/app.1.log
	ship logs/app.1.log
	log_has app.1.log first second
	log_has app.log 1
}

@test "a file that moves to an unrelated shipped name is not stored again" {
	echo 1 >logs/previous.log
	echo 2 >logs/current.log
	ship
	echo 3 >>logs/current.log
	mv logs/{current,previous}.log
	ship
	tick
	echo 4 >logs/current.log
	ship
	has_once 4
}

@test "programs with numbered names and one banner keep their own logs" {
	printf 'started\nready\n' | tee logs/worker.log >logs/worker.2.log
	ship
	tick
	printf 'started\nready\none\n' >logs/worker.1.log
	echo two >>logs/worker.2.log
	tick
	echo zero >>logs/worker.log
	ship
	rm logs/worker.2.log
	printf 'started\nready\nagain\n' >logs/worker.2.log
	run -1 bk-ship 'x.%f' 'logs/*.log'
	[[ $output = *'logs/worker.2.log: lines may be missing'* && ${#lines[@]} = 1 ]]
	log_has worker.log started ready zero
	log_has worker.1.log started ready one
	log_has worker.2.log started ready two started ready again
}

@test "logs that already have repeats keep them, and gain no more" {
	echo 1 | older app.1.log 1
	echo 2 >"$file"
	ship
	shift_files
	# Separate processes know nothing of each other's logs.
	bk-ship --plain x.app.log "$file"
	bk-ship --plain x.app.1.log logs/app.1.log
	echo 3 >>logs/app.1.log
	echo 4 >>"$file"
	ship
	shift_files
	echo 5 >>"$file"
	ship
	log_has app.log 2 3 4 5
	log_has app.1.log 1 2
}

@test "-F repeats no line while the archives shift, also after a kill" {
	make_archives
	echo 4 >"$file"
	start ship bk-ship -F 'x.%f' 'logs/*.log'
	for n in 5 6 7 8 9 10; do
		wait_until 60 has_once $((n - 1))
		shift_files
		echo $n >>"$file"
		((n != 7)) || {
			stop ship KILL
			start ship bk-ship -F 'x.%f' 'logs/*.log'
		}
	done
	wait_until 60 has_once 10
	stop ship
	[ ! -s ship.log ]
	log_has app.log {4..10}
}

@test "more archives than can start at once, or than a position records, repeat no line" {
	for n in {1..70}; do
		echo "$n" | older "app.$((71 - n)).log" $((71 - n))
	done
	echo 71 >"$file"
	ship
	for n in {72..106}; do
		rotate 'extension .log' create
		echo "$n" >>"$file"
		((n % 7 != 1)) || ship
	done
	has_once 106
}

@test "an archive waits while the log of the current file is unavailable" {
	echo 1 | older app.1.log 1
	echo 2 >"$file"
	ship
	echo 3 >>"$file"
	start other bk-ship --plain -F x.app.log "$file"
	wait_until 60 has_once 3
	shift_files
	run -75 bk-ship 'x.%f' 'logs/*.log'
	[[ $output = *'app.1.log: not read yet, because it may be a rotated version of logs/app.log'* ]]
	stop other
	ship
	has_once 3
}

@test "an unquoted pattern finishes the files that were compressed or rotated away" {
	echo 1 >logs/day-20261224.log
	echo 2 >"$file"
	ship logs/*.log
	echo 3 >>logs/day-20261224.log
	echo 4 >>"$file"
	gzip logs/day-20261224.log
	rotate nocreate compress
	echo 5 >logs/day-20261225.log
	ship logs/*.log
	has_once 5
	run -0 bk-ship -v 'x.%f' logs/*.log
	[[ $output != *20261224* ]]
}

@test "-F stores a file that is created and compressed between two scans" {
	echo 1 >logs/day-20261224.log
	start ship bk-ship -F 'x.%f' 'logs/*.log'
	wait_until 60 has_once 1
	kill -STOP "${pid[ship]}"
	echo 2 >logs/day-20261225.log
	gzip logs/day-20261225.log
	kill -CONT "${pid[ship]}"
	wait_until 60 has_once 2
	[ ! -s ship.log ]
}

@test "-F stores a file that returns and is rotated away between two scans" {
	echo 1 >"$file"
	echo 2 >logs/other.log
	ship
	rotate nocreate compress
	start ship bk-ship -v -F 'x.%f' 'logs/*.log'
	wait_until 60 grep -q 'x.app.log: .* stored' ship.log
	kill -STOP "${pid[ship]}"
	echo 3 >"$file"
	rotate nocreate compress
	kill -CONT "${pid[ship]}"
	wait_until 60 has_once 3
}

@test "an imported archive shows that the rotations of an empty file have lost nothing" {
	echo 1 >"$file"
	rotate create compress
	ship
	for n in 2 3 4; do
		echo $n >>"$file"
		rotate create compress
	done
	ship
	has_once 4
}

@test "named files do not finish the files of a distant directory, another pattern or process" {
	mkdir -p other/deep
	echo 1 | tee logs/{app.log,b.txt,c.log} >other/deep/d.log
	ship "$file"
	ship 'logs/*.txt'
	ship other/deep/d.log
	start follower bk-ship -F 'x.%f' logs/c.log
	wait_until 60 log_has c.log 1
	echo 2 | tee -a logs/b.txt >>other/deep/d.log
	gzip logs/{b.txt,c.log} other/deep/d.log
	ship "$file"
	log_has b.txt 1
	log_has d.log 1
}

@test "an unquoted pattern finishes a file in a directory that it no longer matches" {
	mkdir other old
	echo 1 >"$file"
	echo 2 >other/b.log
	echo 3 >other/c.log
	ship --rotated old ./*/*.log
	echo 4 >>"$file"
	echo 5 >>other/b.log
	gzip "$file"
	gzip <other/b.log >old/b.log.1.gz
	rm other/b.log
	ship --rotated old ./*/*.log
	has_once 5
}

@test "a new file that takes over the log of a compressed one causes one warning" {
	mkdir other
	echo 1 >"$file"
	ship ./*/*.log
	echo 2 >>"$file"
	gzip "$file"
	echo new >other/app.log
	run bk-ship 'x.%f' ./*/*.log
	[[ $output = *'logs/app.log: lines may be missing'*'quote the pattern' ]]
	echo more >>other/app.log
	ship ./*/*.log
}

@test "a rotation into another directory of the pattern repeats no line" {
	mkdir old
	echo 1 >old/app.1.log
	echo 2 >"$file"
	ship '*/*.log'
	for n in 3 5 7 9 11; do
		((n != 7)) || start ship bk-ship -F 'x.%f' '*/*.log'
		wait_until 60 has_once $((n - 1))
		echo $n >>"$file"
		shift_files create "olddir $PWD/old"
		echo $((n + 1)) >>"$file"
		((n > 5)) || ship '*/*.log'
	done
	wait_until 60 has_once 12
	stop ship
	[ ! -s ship.log ]
	ship --rotated old '*/*.log'
	has_once 12
}

@test "a rotated file in a second directory causes no clash of names" {
	mkdir old
	echo 1 >"$file"
	echo 2 >old/other.log
	ship --rotated old 'logs/*.log' 'old/*.log'
	rotate_to ../old/app.1.log 3
	ship --rotated old 'logs/*.log' 'old/*.log'
	has_once 3
}

@test "a program keeps its log although another one rotates to similar names" {
	echo 1 >"$file"
	echo first >logs/app.2.log
	ship
	rotate_to app.1.log 2
	ship
	rm logs/app.2.log
	echo second >logs/app.2.log
	run -1 bk-ship 'x.%f' 'logs/*.log'
	[[ $output = *'logs/app.2.log: lines may be missing'* && ${#lines[@]} = 1 ]]
	echo third >logs/app.7.log
	ship logs/app.7.log
	log_has app.log 1 2
	log_has app.2.log first second
	log_has app.7.log third
}

@test "a follower of named files releases the log of an absent file that it has finished" {
	echo 1 >"$file"
	echo 2 >logs/b.log
	ship logs/b.log
	echo 3 >>logs/b.log
	gzip logs/b.log
	start follower bk-ship -v -F 'x.%f' "$file"
	wait_until 60 grep -q 'x.b.log: 1 entr' follower.log
	echo 4 >logs/b.log
	ship logs/b.log
	wait_until 60 has_once 4
}

@test "a later program's compressed archive is stored once" {
	echo 1 >logs/other.log
	ship
	tick
	echo 2 >"$file"
	shift_files create compress
	echo 3 >>"$file"
	ship
	shift_files create compress
	ship
	has_once 3
}

@test "an archive with its own log is not imported once the current file appears" {
	echo 1 >logs/app-20261224.log
	ship logs/*.log
	gzip logs/app-20261224.log
	echo 2 >logs/app-20261225.log
	ship logs/*.log
	tick
	echo 3 >"$file"
	ship logs/*.log
	has_once 3
}

# bats test_tags=quick
@test "a file is stored if it is compressed while its log has no position" {
	echo 1 >logs/other.log
	ship
	tick
	echo 2 >logs/day-20261224.log
	# A shipper that is killed while it creates the log leaves it in this state.
	bk-add x.day-20261224.log </dev/null
	gzip logs/day-20261224.log
	echo 3 >logs/new.log
	ship
	ship
	has_once 3
}

# bats test_tags=quick
@test "a run that finishes an absent archive does not store the next one at that name" {
	echo 1 | older app-2.log 1
	echo 2 >"$file"
	echo 3 >logs/other.log
	ship logs/*.log
	rotate_to app-3.log 4
	gzip logs/app-2.log
	ship logs/*.log
	rm logs/app-2.log.gz
	mv logs/app-{3,2}.log
	gzip logs/app-2.log
	run bk-ship 'x.%f' logs/other.log
	has_once 4
	[[ $status = 0 && -z $output ]]
}

@test "an unquoted pattern finishes a numbered file that was empty at the last run" {
	: >logs/worker.1.log
	echo 1 >logs/other.log
	ship logs/*.log
	tick
	echo 2 >>logs/worker.1.log
	gzip logs/worker.1.log
	ship logs/*.log
	has_once 2
}

# bats test_tags=quick
@test "named files do not finish the file of a command with other options" {
	echo 1 >logs/other.log
	echo start >"$file"
	ship --multiline=^start "$file"
	printf '%s\n' start a b >>"$file"
	gzip "$file"
	ship logs/other.log
	ship --multiline=^a logs/other.log
	log_has app.log start
	ship --multiline=^start logs/other.log
	log_has app.log start start a b
}

@test "an archive that was written after its renaming keeps its banner" {
	seq -f 'setting %g of the program is on' 120 >banner
	cat banner <(echo 1) | older app-2.log 1
	ship
	rm logs/app-2.log
	cat banner <(echo 2) | gzip >logs/app-1.log.gz
	cp banner "$file"
	mv "$file" logs/app-2.log
	tick
	echo 3 >>logs/app-2.log
	run bk-ship 'x.%f' 'logs/*.log'
	bk-read x.app-2.log | cmp - <(cat banner <(echo 1) banner <(echo 3))
}

@test "an archive with its own log shows that the rotation of an empty file has lost nothing" {
	echo 1 >logs/other.log
	ship
	for n in 2 3; do
		echo $n >>"$file"
		shift_files create compress
		ship
	done
	has_once 3
}

@test "a rotator may delete an archive that a follower has stored" {
	echo 1 | older app.2.log.gz 2 gzip
	echo 2 | older app.1.log.gz 1 gzip
	start ship bk-ship -F 'x.%f' 'logs/*.log'
	wait_until 60 has_once 2
	stop ship
	echo 3 >"$file"
	rotate 'rotate 2' 'extension .log' create compress
	echo 4 >>"$file"
	ship
	has_once 4
}

@test "a first import omits an archive that the log of a rotated name has" {
	echo 1 >"$file"
	rotate nocreate compress delaycompress
	ship "$file.1"
	echo 2 >"$file"
	rotate nocreate compress delaycompress
	echo 3 >"$file"
	for n in 4 5; do
		ship logs/*.log
		rotate nocreate compress delaycompress
		echo $n >"$file"
	done
	ship logs/*.log
	has_once 5
}

# follow_and_shift: follows a directory with two archives that have their own logs, and
# performs a rotation up to the compression of app.2.log.
follow_and_shift() {
	echo 1 | gzip | older app.2.log.gz 2
	echo 2 | older app.1.log 1
	echo 3 >"$file"
	start ship bk-ship -v -F 'x.%f' 'logs/*.log' 'logs/*.gz'
	wait_until 60 has_once 3
	mv logs/app.2.log.gz logs/app.3.log.gz
	mv logs/app.1.log logs/app.2.log
	rotate_to app.1.log 4
	wait_until 60 has_once 4
}

# stores_next N: appends the line N, and waits until the lines 1 to N are each stored once.
stores_next() {
	echo "$1" >>"$file"
	wait_until 60 has_once "$1"
}

# compress_slowly N: compresses app.2.log, and deletes it only after the follower has stored
# the lines N and N + 1. The first may be stored before the follower examines the copy.
compress_slowly() {
	gzip -k logs/app.2.log
	stores_next "$1"
	stores_next $(($1 + 1))
	rm logs/app.2.log
}

# bats test_tags=quick
@test "a follower does not repeat an archive that it sees before the original is deleted" {
	follow_and_shift
	compress_slowly 5
	# This time the archive has the lines of app.log's own log.
	mv logs/app.2.log.gz logs/app.3.log.gz
	mv logs/app.1.log logs/app.2.log
	rotate_to app.1.log 7
	wait_until 60 has_once 7
	compress_slowly 8
	stores_next 10
	stop ship
	ship 'logs/*.log' 'logs/*.gz'
	has_once 10
	run -1 grep 'may be missing' ship.log
}

@test "a follower stores an archive that has only the time of a known one" {
	follow_and_shift
	echo 5 | gzip >other.gz
	touch -r logs/app.2.log other.gz
	mv other.gz logs/app.2.log.gz
	wait_until 60 has_once 5
}

# bats test_tags=quick
@test "a follower stores an archive that has only the time and the start of a known one" {
	follow_and_shift
	printf '2\nmore\n' | gzip >other.gz
	touch -r logs/app.2.log other.gz
	mv other.gz logs/app.2.log.gz
	wait_until 60 log_has app.2.log.gz 1 2 more
}

# outgrow_position: rotates more often than a position remembers, and keeps all archives.
outgrow_position() {
	echo 1 | older app.1.log 1
	echo 2 >"$file"
	ship
	for n in {3..36}; do
		tick
		rotate create 'rotate 60' 'extension .log'
		echo "$n" >>"$file"
	done
	ship
	has_once 36
}

# bats test_tags=quick
@test "a restored archive is stored although the position has forgotten some files" {
	outgrow_position
	echo 37 | older app.40.log 3
	ship logs/app.40.log
	rm logs/app.40.log
	echo 38 | older app.40.log 2
	ship logs/app.40.log
	has_once 38
}

@test "an archive that the position has forgotten is not repeated under a name with a log" {
	outgrow_position
	echo 37 | older app.37.log 3
	ship logs/app.37.log
	for n in 38 39 40 41; do
		rotate create 'rotate 60' 'extension .log'
		echo "$n" >>"$file"
		ship
	done
	has_once 41
}
