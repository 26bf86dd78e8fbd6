#!/usr/bin/env bats
# A dormant file gives up its log, which must cause no silent loss, repetition or false alarm.
# stores: local

load ../../../lib/shell/common
load ../../../lib/shell/lifecycle

# follow_dormant PATTERN FILE: ships the file, whose only line is 1, until it is dormant.
follow_dormant() {
	touch -d '2 hours ago' "$2"
	start add bk-ship --plain -vv -F 'a.%f' "$1"
	wait_until 60 has 1
	wait_until 60 grep -q 'released the log' add.log
	holds /x.log
}

@test "a file that wakes during an outage keeps its deleted versions" {
	echo 1 >logs/x.log
	follow_dormant 'logs/*.log' logs/x.log
	suspend_process b1
	for n in 2 3 4; do
		echo "$n" >>logs/x.log
		wait_until 60 grep -q 'active again' add.log
		wait_until 60 holds /x.log
		rm logs/x.log
	done
	echo 5 >logs/x.log
	kill -CONT "${pid[b1]}"
	wait_until 60 has 5
}

@test "a dormant file that is rotated into an unknown directory is finished there" {
	echo 1 >logs/x.log
	follow_dormant 'logs/*.log' logs/x.log
	mv logs/x.log elsewhere
	echo 2 >logs/x.log
	wait_until 60 has 2
	echo 3 >>elsewhere
	wait_until 60 has 3
	run -1 grep -E 'missing|repeated' add.log
}

@test "a late write to a deleted dormant file is stored" {
	echo 1 >logs/x.log
	follow_dormant 'logs/*.log' logs/x.log
	# shellcheck disable=SC2094 # The file is deleted while it is open.
	{
		rm logs/x.log
		wait_until 60 grep -q '(no name)$' add.log
		echo 2
	} >>logs/x.log
	wait_until 60 has 2
}

@test "the unterminated last line of a dormant file is stored when the file is deleted" {
	printf '1\n2' >logs/x.log
	follow_dormant 'logs/*.log' logs/x.log
	rm logs/x.log
	wait_until 60 has 2
}

has_released() {
	[ "$(grep -c 'released the log' add.log)" -ge "$1" ]
}

@test "with --reuse-ledger, a file that wakes continues its ledger" {
	echo 1 >logs/x.log
	touch -d '2 hours ago' logs/x.log
	start add bk-ship --plain -vv -F 'a.%f' 'logs/*.log'
	wait_until 60 has_released 1
	echo 2 >>logs/x.log
	wait_until 60 has 2
	[ "$(bk-read -o '%e ' a.x.log)" = '0 1 ' ]
}

@test "at the descriptor limit, a dormant file gives its descriptor to a busy one" {
	for n in {1..60}; do
		echo "$n" >"logs/old$n-file"
	done
	touch -d '2 hours ago' logs/*
	start add prlimit --nofile=100 bk-ship --plain -vv -F 'a.%f' 'logs/*'
	wait_until 120 has_released 60
	suspend_process b1
	touch a{1..5}
	echo 61 >new
	mv a{1..5} new logs
	wait_until 60 holds /logs/new
	kill -CONT "${pid[b1]}"
	wait_until 60 has 61
	# shellcheck disable=SC2094 # The file is deleted while it is open.
	{
		rm logs/new
		wait_until 60 grep -q '(no name)$' add.log
		echo 62
	} >>logs/new
	for n in {1..60}; do
		echo $((62 + n)) >>"logs/old$n-file"
	done
	wait_until 120 has 122
}

@test "a run reports a file that was emptied, unless an earlier run saw it idle for four days" {
	echo 1 >logs/weekend
	echo 2 >logs/Mon
	touch -d '95 hours ago' logs/weekend
	touch -d '97 hours ago' logs/Mon
	resume 'logs/*'
	echo 3 >logs/weekend
	echo 4 >logs/Mon
	run -1 bk-ship --plain 'a.%f' 'logs/*'
	[[ $output == *'weekend: lines may be missing'* && $output != *Mon* ]]
	has 4
}

# bats test_tags=quick
@test "newer rotated files with known names show that an idle file may have lost its end" {
	copy_and_truncate() {
		cp logs/x.log logs/x.1.log
		echo "$1" >logs/x.log
	}
	echo 1 >logs/x.log
	touch -d '99 hours ago' logs/x.log
	bk-ship --plain log logs/x.log
	copy_and_truncate 2
	touch -d '98 hours ago' logs/x.1.log
	touch -d '97 hours ago' logs/x.log
	bk-ship --plain log logs/x.log
	echo lost >>logs/x.log
	copy_and_truncate 3
	copy_and_truncate 4
	run -1 bk-ship --plain log logs/x.log
	[[ $output == *'lines may be missing'*'cannot resume at byte 2 '* ]]
	[ "$(bk-read log | xargs)" = '1 2 3 4' ]
}

@test "nightly runs are silent about files that are named after weekdays" {
	local days=(Mon Tue Wed Thu Fri Sat Sun)
	prepare_skips
	for n in {1..16}; do
		echo "$n" >"logs/${days[n % 7]}"
		run -0 "${skipping[@]}" bk-ship --plain 'a.%f' 'logs/*'
		[ -z "$output" ]
		skip_time 86400
	done
	has 16
}

# has_more_ledgers LOG N
has_more_ledgers() {
	[ "$(count_ledgers "$1")" -gt "$2" ]
}

count_ledgers() {
	bk-ledger list -o '%n\n' | grep -cx "$1"
}

@test "an old file gets only one ledger" {
	echo 1 >logs/old.log
	touch -d '30 days ago' logs/old.log
	echo 2 >logs/x.log
	start add bk-ship --plain -v -F 'a.%f' 'logs/*.log'
	wait_until 60 has 2
	wait_until 60 has_released 1
	# A renewal for the old file would be due before the one for this rotation.
	mv logs/x.log{,.1}
	wait_until 60 has_more_ledgers a.x.log 1
	[ "$(count_ledgers a.old.log)" -eq 1 ]
}

@test "a rotation without a line neither revives a deleted log nor waits for another writer" {
	echo 1 | tee logs/{deleted,locked}.log
	touch -d '2 hours ago' logs/*
	start add bk-ship --plain -v -F 'a.%f' 'logs/*.log'
	wait_until 60 has_released 2
	bk-ledger delete -y a.deleted.log
	mkfifo input
	start other sh -c 'exec bk-add --ready-fd 1 a.locked.log <>input'
	wait_until 60 test -s other.out
	mv logs/deleted.log{,.1}
	mv logs/locked.log{,.1}
	wait_until 60 has_released 4
	has_logs a.locked.log
}

@test "-F records that a file was idle for four days, so its reuse after a stop is silent" {
	echo 1 >logs/Mon
	touch -d '2 hours ago' logs/Mon
	prepare_skips
	start add "${skipping[@]}" bk-ship --plain -v -F 'a.%f' 'logs/*'
	wait_until 60 has_released 1
	skip_time $((4 * 86400)) "${pid[add]}"
	wait_until 60 has_more_ledgers a.Mon 1
	stop add
	echo 2 >logs/Mon
	run -0 "${skipping[@]}" bk-ship --plain 'a.%f' 'logs/*'
	[[ $output != *missing* ]]
	has 2
}

# has_position LOG FILE: the position in the log's last ledger has the inode of the file.
has_position() {
	bk-ledger show "$(bk-ledger list -o '%l\n' "$1" | tail -n 1)" |
	    grep -q "bk.file.* $(stat -c %i "$2") "
}

@test "-F records a rotation that brings no line, so a restart after a kill is silent" {
	echo 1 >logs/x.log
	follow_dormant 'logs/*.log' logs/x.log
	echo 2 >logs/busy.log
	wait_until 60 has 2
	for name in x busy; do
		: >empty
		suspend_process add
		mv "logs/$name.log"{,.1}
		mv empty "logs/$name.log"
		kill -CONT "${pid[add]}"
		wait_until 60 has_position "a.$name.log" "logs/$name.log"
	done
	stop add KILL
	rm logs/*.1
	resume 'logs/*.log'
	has 2
}

@test "a dormant file is still read after the link to its directory has moved" {
	mkdir logs/v{1,2}
	ln -s v1 logs/current
	echo 1 >logs/v1/x.log
	follow_dormant 'logs/current/*.log' logs/v1/x.log
	echo 3 >logs/v2/x.log
	ln -sfn v2 logs/current
	echo 2 >>logs/v1/x.log
	wait_until 60 has 3
	run -1 grep missing add.log
}

@test "a dormant file of one line continues in a longer copy that replaces it" {
	echo 1 >logs/x.log
	follow_dormant 'logs/*.log' logs/x.log
	seq 2 >copy
	mv copy logs/x.log
	wait_until 60 sh -c 'bk-read a.x.log | grep -qx 2'
	has 2
}

@test "a preallocated file becomes dormant, and wakes" {
	head -c 65536 /dev/zero >logs/x.log
	echo 1 1<>logs/x.log
	follow_dormant 'logs/*.log' logs/x.log
	seq 2 1<>logs/x.log
	wait_until 60 has 2
}

@test "no rule of logrotate causes a warning if a run follows each rotation of a quiet file" {
	local rule name n=0 names=()
	chmod 755 logs
	for rule in {create,nocreate,copytruncate},{nocompress,compress,compress\,delaycompress}; do
		for name in logs/{empty,filled}-"${rule//,/-}"-file.log; do
			names+=("$name")
			: >"$name"
			[[ $name == *empty* ]] || echo $((++n)) >"$name"
			printf '%s\n' "$dir/$name {" missingok 'rotate 3' "${rule//,/$'\n'}" '}'
		done
	done >conf
	chmod 644 conf
	resume 'logs/*.log'
	for _ in {1..12}; do
		for name in "${names[@]}"; do
			((RANDOM % 4)) || echo $((++n)) >>"$name"
		done
		PATH=$PATH:/usr/sbin logrotate -f -s logrotate.state conf
		resume 'logs/*.log'
	done
	has "$n"
}
