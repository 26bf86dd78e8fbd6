#!/usr/bin/env bats
# A bookie's signals, logging, startup options and exit statuses.

load ../../lib/shell/common
load ../../lib/shell/frames

setup() {
	enter_own_folder
	new_cluster
}

@test "SIGTERM and SIGINT close client connections cleanly and exit 0" {
	local signal
	for signal in TERM INT; do
		start_bookie b1
		addr=127.0.0.1:${port[b1]}
		start "$signal" frame "$addr" send "$(add2 1 0)" recv 1 end
		wait_until 60 test -s "$signal.out"
		stop b1 "$signal"
		[ "$status" -eq 0 ]
		await "$signal"
		[ "$(cat "$signal.out")" = "$(added2 0 1 0)"$'\n'end ]
	done
}

@test "after SIGTERM the next start does not replay the journal" {
	start_bookie b1
	addr=127.0.0.1:${port[b1]}
	expect "$addr" "$(add2 1 0)" "$(added2 0 1 0)"
	stop b1
	start_bookie b1
	run grep replayed b1.log
	[ "$status" -eq 1 ]
	expect "$addr" "$(read2 1 0)" "$(got2 1 0 "$(entry 1 0)")"
	stop b1 KILL
	start_bookie b1
	expect "$addr" "$(read2 1 0)" "$(got2 1 0 "$(entry 1 0)")"
}

@test "a bookie is listed as down as soon as it has stopped" {
	start_bookie b1
	stop b1
	[ "$(bk-ledger bookies | cut -f 2)" = down ]
}

@test "SIGUSR1 logs the metrics as one line of JSON" {
	start_bookie b1
	expect "127.0.0.1:${port[b1]}" "$(add2 1 0)" "$(added2 0 1 0)"
	kill -USR1 "${pid[b1]}"
	wait_until 60 grep -q '^{' b1.log
	grep '^{' b1.log | jq -e '.adds == 1 and .readonly == 0 and
	    .accepts == 1 and .add_seconds.count == 1 and
	    .disk_size_bytes > 0'
}

@test "--listen may be repeated, and --ports-file lists every socket" {
	start_bookie b1 --listen "[::1]:0" --listen "unix:$dir/here" \
	    --ports-file ports
	[ "$(sed -n 1p ports)" = "127.0.0.1:${port[b1]}" ]
	[[ $(sed -n 2p ports) == '[::1]:'[0-9]* ]]
	[ "$(sed -n 3p ports)" = "unix:$dir/here" ]
	while read -r addr; do
		expect "$addr" "$(add2 1 0)" "$(added2 0 1 0)"
	done <ports
	stop b1
	[ ! -e here ]
}

@test "the --advertise address becomes the bookie id" {
	start_bookie b1 --advertise bookie.example:7000
	grep -q '^bookieHost: "bookie.example:7000"' b1/data/current/VERSION
}

@test "log lines have a level prefix for journald, or a time with --log-time" {
	local day='[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9:]{8}\.[0-9]{3}[+-][0-9]{4}'
	touch b1.log b2.log
	JOURNAL_STREAM=$(stat -c %d:%i b1.log) start_bookie b1
	grep -q '^<6>bk-bookied: info: ' b1.log
	JOURNAL_STREAM=1:1 start_bookie b2 --log-time
	grep -Eq "^$day bk-bookied: info: " b2.log
	run ! grep -Ev "^$day bk-bookied: " b2.log
}

@test "--syslog sends the log to syslog and nothing to standard error" {
	mkdir dev
	touch dev/null dev/urandom
	start system socat -u UNIX-RECV:dev/log -
	wait_until 60 test -S dev/log
	# shellcheck disable=SC2016 # for the inner shell
	start b1 unshare --user --map-root-user --mount sh -c '
	    for d in null urandom; do mount --bind /dev/$d dev/$d; done
	    mount --rbind dev /dev
	    exec "$@"' sh bk-bookied --syslog --data "$dir/b1" --id one \
	    --listen 127.0.0.1:0
	wait_until 60 grep -qa 'bk-bookied\[[0-9]*\]: info: .*serving' system.out
	stop b1
	[ "$status" -eq 0 ]
	[ ! -s b1.log ]
}

# bats test_tags=ci
@test "a port in use exits 71 and names the address, and how to find its owner" {
	start_bookie b1
	start b2 bk-bookied --data "$dir/b2" --listen 127.0.0.1:0 \
	    --listen "127.0.0.1:${port[b1]}"
	await b2
	[ "$status" -eq 71 ]
	grep -q "127.0.0.1:${port[b1]}.*'ss -ltnp'" b2.log
}

# bats test_tags=ci
@test "--daemon returns once the bookie is ready, or with its startup error" {
	run bk-bookied --daemon --data "$dir/b1" --id one --listen 127.0.0.1:0 \
	    --ports-file ports --pidfile pid
	[ "$status" -eq 0 ]
	expect "$(cat ports)" "$(add2 1 0)" "$(added2 0 1 0)"
	run bk-bookied --daemon --data "$dir/b2" --id two --listen 127.0.0.1:0 \
	    --pidfile pid
	[ "$status" -eq 78 ]
	[[ $output == *pid:*locked* ]]
	kill "$(cat pid)"
	wait_until 60 flock -n pid true
}

# bats test_tags=ci
@test "-t validates the configuration and creates no files" {
	echo "data $dir/b1" >config
	bk-bookied -t -C config
	echo 'dta x' >>config
	run bk-bookied -t -C config
	[ "$status" -eq 78 ]
	[[ $output == *config:2* ]]
	run bk-bookied -t --cluster nonsense:// --data "$dir/b1"
	[ "$status" -eq 78 ]
	for addr in 'a b' a: 7000 a:0 '[a]b:1' ::1; do
		run -78 bk-bookied -t --data "$dir/b1" --advertise "$addr"
		[[ $output == *"invalid --advertise address: expected HOST:PORT"* ]]
	done
	for addr in a.example a_b:1 '[::1]:1'; do
		bk-bookied -t --data "$dir/b1" --advertise "$addr"
	done
	[ ! -e b1 ]
}

# bats test_tags=ci
@test "usage errors exit 64" {
	run bk-bookied --data "$dir/b1" operand
	[ "$status" -eq 64 ]
	run bk-bookied --cluster zk://127.0.0.1/l --data d --idle-exit 5s
	[ "$status" -eq 64 ]
	[[ $output == *--stay-listed* ]]
	run bk-bookied --cluster zk://127.0.0.1/l
	[ "$status" -eq 64 ]
	[ "${#lines[@]}" -eq 2 ]
}

# bats test_tags=slow
@test "an unreachable metadata store exits 69 with the reason" {
	run bk-bookied --cluster "zk://127.0.0.1:$(free_port)/l" --data "$dir/b1" \
	    --listen 127.0.0.1:0
	[ "$status" -eq 69 ]
	[[ $output == *'Connection refused'* ]]
}

# bats test_tags=root
@test "-u switches to the given user and refuses an unknown one" {
	install -d -o nobody b1 cluster
	local above=$dir
	until [ "$above" = / ]; do
		chmod o+x "$above"
		above=${above%/*}
		above=${above:-/}
	done
	start_bookie b1 -u nobody
	[ "$(stat -c %U "/proc/${pid[b1]}")" = nobody ]
	grep -q '^Uid:.*65534.*65534.*65534.*65534' "/proc/${pid[b1]}/status"
	run bk-bookied --data "$dir/b2" --id x -u no-such-user
	[ "$status" -eq 78 ]
}
