#!/usr/bin/env bats
# bk-ship recognizes the generations of a log file by content.
# stores: local

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and common.bash
load ../../../lib/shell/common
load ../../../lib/shell/rotation
load ../../../lib/shell/history

has_sorted() {
	bk-read log | sort -n | cmp -s - <(seq "$1")
}

@test "rotated files are stored in the order of their age, whatever their names" {
	local n=1 name
	echo 1 >"$file"
	resume
	for names in 'app-7.log app-8.log' 'old.31Dec2030 old.01Jan2031'; do
		for name in $names; do
			rotate_to "$name" $((++n))
		done
		resume
	done
	has 5
}

# bats test_tags=ci
@test "the files of other programs are not stored, however similar" {
	file=logs/web1.log
	printf 'header\n' | tee "$file" logs/web2.log >logs/web1-9.log
	tick
	run -0 bk-ship --plain log "$file"
	[[ $output = *'leaving out 1 older file that may belong to another program'* ]]
	for name in web2.log web2-1.log web1-error.log web1-9.log; do
		printf 'header\nother\n' >>"logs/$name"
	done
	echo 1 >>"$file"
	rotate_to web1-1.log 2
	gzip logs/web1-1.log
	resume
	rotate_to web1-2.log 3
	tick
	echo other >logs/web1-3.log
	run -0 bk-ship --plain log "$file"
	[[ $output = *'ignoring '*'/web1-3.log, '* ]]
	resume
	[ "$(bk-read log | xargs)" = 'header 1 2 3' ]
}

# bats test_tags=ci
@test "--rotated names a directory or the files themselves" {
	mkdir logs/old
	echo 1 >"$file"
	resume
	rotate_to old/app.log.2 2
	rotate_to old/app.log.1 3
	resume --rotated logs/old
	rotate_to old/first 4
	rotate_to old/second 5
	resume --rotated 'logs/old/[a-z]*'
	has 5
	run -64 bk-add --rotated logs/old log "$file"
}

@test "a link that has moved twice loses no file" {
	for n in 1 2 3; do
		ln -sfn "access.203101010$n" "$file"
		echo $n >"$file"
		[ $n -eq 2 ] || resume
		tick
	done
	has 3
}

@test "a file that lost its end and grew again repeats no line" {
	seq 9000 >"$file"
	resume --roll-size 10k
	for n in 9000 9010; do
		truncate -s -$((5 * (n == 9000 ? 3000 : 4))) "$file"
		seq $((n + 1)) $((n + 10)) >>"$file"
		run -0 bk-ship --plain log "$file"
		[[ $output = *'shortened or edited'* ]]
	done
	resume
	has 9020
}

# bats test_tags=ci
@test "a file that lost most of its lines repeats none, even after a rotation" {
	seq 20 >"$file"
	resume
	truncate -s 6 "$file"
	seq 21 40 >>"$file"
	run -0 bk-ship --plain log "$file"
	has 40
	file=logs/other.log
	seq 41 60 >"$file"
	resume
	(seq 41 43 && echo 61) >logs/other.0.log
	tick
	echo 62 >"$file"
	run -0 bk-ship --plain log "$file"
	has 62
}

# bats test_tags=slow
@test "a file that was truncated and then renamed is found after an interrupted run" {
	echo 1 >"$file"
	tick
	touch logs/other
	resume
	seq 2 900000 >>"$file"
	for n in 3 2; do
		cp "$file" "$file.$n"
		tick
		echo $((900004 - n)) >"$file"
	done
	# The run ends within the first of the two copies.
	start_import 100
	stop add KILL
	rotate_to app.log.1 900003
	resume
	has 900003
}

# bats test_tags=ci
@test "a run on a rotated file stores only what the log lacks" {
	seq 2 >"$file"
	resume
	rotate_to app.log.1 3
	resume
	echo 4 >>"$file.1"
	bk-ship --plain log "$file.1"
	gzip "$file.1"
	bk-ship --plain log "$file.1.gz"
	echo 5 >>"$file"
	resume
	has 5
}

# bats test_tags=ci
@test "-F repeats no line of a mirrored or edited file" {
	seq 100 >"$file"
	start w bk-ship --plain -F log "$file"
	wait_until 60 has 100
	seq 110 >copy
	mv copy "$file"
	wait_until 60 has 110
	sed -i 50d "$file"
	echo 111 >>"$file"
	wait_until 60 has 111
	(cat "$file" && echo 112) >copy
	mv copy "$file.1"
	echo 113 >copy
	mv copy "$file"
	wait_until 60 has 113
	stop w KILL
	resume
	has 113
}

@test "-F repeats no row if a mirror delivers the rest of a file after its successor" {
	(echo id && seq 10) >"$file"
	start w bk-ship --plain -F log "$file"
	wait_until 60 ends_with 10
	printf 'id\n16\n' >copy
	mv copy "$file"
	wait_until 60 ends_with 16
	(echo id && seq 15) >copy
	mv copy "$file.1"
	wait_until 60 ends_with 15
	bk-read log | grep -vx id | sort -n | cmp - <(seq 16)
}

# bats test_tags=ci
@test "a later file with the same long header is not taken for a shortened file" {
	seq -f 'column %g' 120 >header
	(cat header && echo 1) >"$file"
	resume
	echo lost >>"$file"
	rotate_to app.log.1 "$(cat header && echo 2)"
	rotate_to app.log.2 "$(cat header && echo 3)"
	mv "$file" "$file.1"
	gzip "$file".[12]
	tick
	: >"$file"
	run -1 bk-ship --plain log "$file"
	[[ $output = *'may be missing'* && $output != *shortened* ]]
	resume
	bk-read log | cmp - <(for n in 1 2 3; do cat header - <<<"$n"; done)
}

# bats test_tags=ci
@test "rotated files are stored even if the last known file has expired" {
	echo 1 >"$file"
	resume
	echo other | gzip >logs/app-80.1.log.gz
	touch logs/app-80.log
	rotate_to app-1.log 2
	rotate_to app-2.log 3
	rotate_to app-3.log 4
	mv logs/app-{2,1}.log
	mv logs/app-{3,2}.log
	run -1 bk-ship --plain log "$file"
	[[ $output = *'may be missing'* ]]
	resume
	has 4
}

@test "a file with a rotated name is not stored if it was never renamed" {
	echo 1 >"$file"
	resume
	echo other >logs/app-7.log
	tick
	rotate_to app-1.log 2
	run -0 bk-ship --plain log "$file"
	[[ $output = *'ignoring '*'/app-7.log, '* ]]
	resume
	has 2
}

# bats test_tags=slow
@test "-F stores a busy rotated file and its successor in few ledgers" {
	echo 1 >"$file"
	start w bk-ship --plain -F log "$file"
	wait_until 60 has 1
	mv "$file" "$file.1"
	SECONDS=0
	for ((n = 2; n < 40; n += 2)); do
		echo $n >>"$file.1"
		echo $((n + 1)) >>"$file"
		wait_until 60 ends_with $((n + 1))
	done
	wait_until 60 has_sorted 39
	[ "$(bk-ledger list -o '%l\n' log | wc -l)" -le $((2 * SECONDS + 4)) ]
	stop w KILL
	resume
	has_sorted 39
}

@test "rotated files whose week numbers follow a letter are stored" {
	echo 1 >"$file"
	resume
	rotate_to app.log-2027-W01 2
	rotate_to app.log-2027-W02 3
	resume
	has 3
}

@test "the banner of a restarted program is not taken for a shortened file" {
	local banner
	for banner in 3 40; do
		file=logs/$banner.log
		(seq -f 'option %g' $banner && seq -f 'first run %g' 50) | tee expected >"$file"
		bk-ship --plain "log$banner" "$file"
		(seq -f 'option %g' $banner && seq -f 'second run %g' 5) | tee -a expected >"$file"
		run -1 bk-ship --plain "log$banner" "$file"
		bk-read "log$banner" | cmp - expected
	done
}

@test "a late write does not change the order of renamed files" {
	echo 1 >"$file"
	resume
	rotate_to app.log.3 2
	rotate_to app.log.2 4
	tick
	rotate_to app.log.1 5
	echo 3 >>"$file.2"
	resume
	has 5
}

@test "a first line is stored even if it leaves the time of the empty file unchanged" {
	echo 1 >"$file"
	start add bk-ship --plain -F -vv log "$file"
	wait_until 60 has 1
	mv "$file" "$file.1"
	: >"$file"
	touch -r "$file" time
	wait_until 60 grep -q "up to byte 0, in inode $(stat -c %i "$file") ($file)\$" add.log
	suspend_process add
	echo 2 >>"$file"
	touch -r time "$file"
	mv "$file.1" "$file.2"
	mv "$file.2" "$file.1"
	kill -CONT "${pid[add]}"
	wait_until 60 has 2
}
