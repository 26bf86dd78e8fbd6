#!/usr/bin/env bats
# "bk-ledger status" and the metrics name a dead shipper, and no other one.
# stores: local zk
# limit: 240 s
# files: in memory

load ../../lib/shell/common
load ../../lib/shell/stored
load ../../lib/shell/journal

# All programs, including ZooKeeper, share a clock that the tests can set.
setup_file() {
	export CLOCK_OFFSET_FILE=$BATS_FILE_TMPDIR/offset
	head -c 16 /dev/zero >"$CLOCK_OFFSET_FILE"
	LD_PRELOAD=$build/t/preload/clock_jump.so start_store
}

setup() {
	enter_own_folder
	export LD_PRELOAD=$build/t/preload/clock_jump.so
	mkdir -p logs "$XDG_CONFIG_HOME/bk"
	echo 'ensemble 1' >"$XDG_CONFIG_HOME/bk/config"
	new_cluster
	start_bookies 1
	: >logs/x
}

teardown() {
	unset LD_PRELOAD
	leave_own_folder
}

# pass SECONDS: moves the clock.
pass() {
	perl -e 'open F, "+<", $ENV{CLOCK_OFFSET_FILE} or die; read F, $_, 8; seek F, 0, 0;
	    print F pack "q", $ARGV[0] + unpack "q"' -- "$1"
}

# ship ARGUMENT...: starts a shipper, and waits until it has stored a new line of logs/x.
ship() {
	echo "line $((++shipped))" >>logs/x
	start add env --default-signal=HUP bk-ship --plain -vv -F --metrics unix:http --host web1 "$@"
	wait_until 60 grep -q 'registered with logs\|cannot register' add.log
	wait_until 60 has_stored '[1-9][0-9]*'
}

# are_dead NAME...: the metrics name exactly these shippers.
are_dead() {
	bk-ledger metrics >metrics.txt &&
	    [ "$(sed -n 's/^bk_cluster_shipper_dead{shipper="\(.*\)"} 1$/\1/p' metrics.txt |
		sort | paste -sd ' ')" = "$*" ]
}

# A bookie may respond too late on a busy machine, so callers repeat this.
status_succeeds() {
	output=$(bk-ledger status)
}

has_no_record() {
	run -66 bk-ledger cluster -n dismiss web1
}

# bats test_tags=ci
@test "a killed shipper is named after a minute, until it is dismissed" {
	[ "$store" = local ] || start repair bk-ledger replicate --follow
	ship app logs/x
	pass 3600
	are_dead
	wait_until 60 status_succeeds
	[[ $output != *shipper* ]]
	has_no_record
	stop add KILL
	pass 61
	are_dead "app@web1:$dir/logs/x"
	wait_until 60 status_succeeds
	[[ $output = *$'shippers\twarning\t1 dead\n'*$'warning\tshipper app@web1:'* ]]
	run bk-ledger status -J
	jq -e '.shippers.dead == 1 and all(.problems[]; .check != "shippers")' <<<"$output"
	run -66 bk-ledger cluster dismiss web2
	bk-ledger cluster -n dismiss web1
	[ "$(bk-ledger cluster dismiss web1)" = "app@web1:$dir/logs/x" ]
	are_dead
	bk-read app | cmp - logs/x
}

@test "a shipper has a minute to return, and a clock that is set back does not hide it" {
	local began=$SECONDS
	ship app logs/x
	stop add KILL
	are_dead || ((SECONDS - began >= 59))
	pass -86400
	are_dead "app@web1:$dir/logs/x"
	ship app logs/x
	are_dead
	stop add
	has_no_record
}

@test "SIGTERM, SIGINT and SIGHUP leave no record, but another signal does" {
	for signal in TERM INT HUP; do
		ship 'a.%f' 'logs/*'
		stop add "$signal"
		has_no_record
	done
	ship 'a.%f' 'logs/*'
	stop add ALRM
	pass 61
	are_dead "a.*@web1:$dir/logs/*"
}

@test "a pattern of dormant files has one record, which only its own single run clears" {
	mkdir other
	echo 1 | tee logs/{x,y,z} other/w
	touch -d '2 days ago' logs/*
	start add bk-ship --plain -v -F --host web1 'a.%f' 'logs/*'
	wait_until 60 sh -c '[ "$(grep -c "released the log" add.log)" = 3 ]'
	pass 61
	are_dead
	stop add KILL
	pass 61
	bk-ship --plain --host web1 'a.%f' 'other/*'
	bk-ship --plain -n --host web1 'a.%f' 'logs/*'
	bk-add -m note a.x
	are_dead "a.*@web1:$dir/logs/*"
	bk-ship --plain --host web1 'a.%f' "$dir/logs/*"
	has_no_record
}

@test "a later writer or the deletion of the log clears the finding, but a recovery does not" {
	local remedy
	for remedy in 'bk-add -m note app' 'bk-ship --host web2 app logs/x' \
	    'bk-ledger delete -y app'; do
		ship app logs/x
		stop add KILL
		pass 61
		bk-ledger close app
		are_dead "app@web1:$dir/logs/x"
		$remedy
		are_dead
	done
	wait_until 60 eval 'are_dead && ! bk-ledger cluster -n dismiss web1'
}

@test "a process that only locks the log hides the finding, but does not clear it" {
	ship app logs/x
	stop add KILL
	pass 61
	mkfifo input
	start idle sh -c 'exec bk-add --ready-fd 1 app <>input'
	wait_until 60 test -s idle.out
	are_dead
	stop idle
	are_dead "app@web1:$dir/logs/x"
}

@test "a shipper without files is named, and special characters in its name are escaped" {
	start add bk-ship --plain -vv -F --host web1 'a.%f' $'logs/"\'\n\xff$(touch run)*'
	wait_until 60 grep -qa 'registered without logs' add.log
	stop add KILL
	pass 61
	are_dead "a.*@web1:$dir/logs/\\\"'\\\\x0a\\\\xff\$(touch run)*"
	bk-ledger status -J | jq -r '.warnings[].fix' | bash
	are_dead
	[ ! -e run ]
}

is_registered() {
	ask_zookeeper dump | grep "/${BK_CLUSTER##*/}-bk/shippers/.*/running"
}

# A run that takes 10 s on a busy machine ends the crash loop, so this is repeated.
crash_is_reported() {
	ship app logs/x
	stop add KILL
	pass 20
	[[ $(bk-ledger status) = *'app@web1:'*' has been failing'* ]]
}

@test "a crash loop is named once, until a run is steady" {
	wait_until 180 crash_is_reported
	are_dead "app@web1:$dir/logs/x"
	ship app logs/x
	wait_until 60 are_dead
}

@test "a command that fails at once leaves no record" {
	run -66 bk-ship --plain -F --host web1 app logs
	has_no_record
}

@test "a service that fails at once is named, even if it has no log" {
	SYSTEMD_EXEC_PID=1 run -66 bk-ship --plain -F --host web1 app logs
	has_no_record
	run -66 sh -c 'SYSTEMD_EXEC_PID=$$ exec bk-ship --plain -F --host web1 app logs'
	pass 61
	are_dead "app@web1:$dir/logs"
	ship app logs/x
	are_dead
}

@test "a listener is named after a kill, and not after a stop" {
	for signal in TERM KILL; do
		has_no_record
		start add bk-listen -vv --metrics unix:http --host web1 app "unix:$dir/socket"
		wait_until 60 grep -q 'registered with' add.log
		echo line | socat -u - "UNIX-CONNECT:$dir/socket"
		wait_until 60 has_stored '[1-9][0-9]*'
		stop add "$signal"
	done
	pass 61
	bk-ledger close app
	are_dead app@web1:listen
}

@test "a shipper that fails at once is named if its log exists" {
	ship app logs/x
	stop add
	rm logs/x
	mkdir logs/x
	run -66 bk-ship --plain -F --host web1 app logs/x
	pass 61
	are_dead "app@web1:$dir/logs/x"
}

# bats test_tags=root
@test "the shipper of the journal is named after a kill, and not after a stop" {
	start_journald
	for signal in TERM KILL; do
		has_no_record
		journal_say "$signal"
		start add with_journal bk-journal -vv -F --host web1 log
		wait_until 60 grep -q 'registered with logs' add.log
		stop add "$signal"
	done
	pass 61
	are_dead log@web1:journal
	(with_journal bk-journal log)
	are_dead
}

# bats test_tags=store:zk
@test "a shipper whose session has expired registers again, even after a dismissal" {
	ship app logs/x
	suspend_process add
	wait_until 60 eval '! is_registered'
	pass 61
	# This program's clock is behind the store's.
	LD_PRELOAD='' are_dead "app@web1:$dir/logs/x"
	bk-ledger cluster dismiss web1
	kill -CONT "${pid[add]}"
	wait_until 60 is_registered
	pass 61
	are_dead
}

# bats test_tags=store:zk
@test "a stop during an outage ends with a warning" {
	start add bk-ship --plain -F 'a.%f' 'none/*'
	wait_until 60 is_registered
	kill -STOP "$ZK_PID"
	wait_until 60 is_stopped "$ZK_PID"
	stop add || :
	kill -CONT "$ZK_PID"
	[ "$status" = 0 ]
	grep -q 'cannot record the stop' add.log
}

# bats test_tags=store:zk
@test "a shipper that may not write its record warns and ships" {
	bk-add -m first other
	LD_PRELOAD='' java -XX:+UseSerialGC -XX:TieredStopAtLevel=1 \
	    -cp /usr/share/java/zookeeper.jar:/usr/share/java/commons-cli.jar \
	    org.apache.zookeeper.ZooKeeperMain -server "$ZK" \
	    create "/${BK_CLUSTER##*/}-bk/shippers" x world:anyone:a
	ship app logs/x
	wait_until 60 grep -q 'cannot register the shipper' add.log
	are_dead
	stop add
	[ "$status" = 0 ]
}
