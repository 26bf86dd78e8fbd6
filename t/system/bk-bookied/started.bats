#!/usr/bin/env bats
# A bookie that is started by systemd, by inetd or by --local.

load ../../lib/shell/common
load ../../lib/shell/frames

setup() {
	enter_own_folder
	new_cluster
}

# activate PORT [OPTION...]: listens on PORT, and starts a bookie by socket
# activation when the first client connects.
activate() {
	start activate systemd-socket-activate -l "127.0.0.1:$1" \
	    --fdname=bookie -E BK_CLUSTER -E HOME -E GLIBC_TUNABLES \
	    "$build/bin/bk-bookied" --data "$dir/b1" --id one "${@:2}"
	wait_until 60 listens "$1"
}

# inherit_listener FD PORT [OPTION...]: like activate, but needs neither systemd
# nor inetd. The bookie inherits the listening socket as descriptor FD: 3 as from
# systemd, or 0 as from a "wait" service of inetd.
inherit_listener() {
	start b1 perl -MIO::Socket::INET -MPOSIX -e '
	    my ($fd, $port) = splice @ARGV, 0, 2;
	    $^F = 3; # keep descriptor 3 open across exec
	    my $socket = IO::Socket::INET->new(LocalAddr => "127.0.0.1:$port",
		Listen => 5, ReuseAddr => 1) or die "listen: $!";
	    vec(my $readable = "", fileno $socket, 1) = 1;
	    select $readable, undef, undef, undef;
	    dup2(fileno $socket, $fd) or die "dup2: $!";
	    @ENV{qw(LISTEN_FDS LISTEN_PID)} = (1, $$) if $fd == 3;
	    exec @ARGV' "$1" "$2" bk-bookied --data "$dir/b1" --id one "${@:3}"
	wait_until 60 listens "$2"
}

# bats test_tags=ci
@test "a bookie serves on a listening socket that is its standard input" {
	local port
	port=$(free_port)
	inherit_listener 0 "$port"
	expect "127.0.0.1:$port" "$(add2 1 0)" "$(added2 0 1 0)"
	stop b1
	[ "$status" -eq 0 ]
}

# bats test_tags=extra
@test "a socket from systemd overrides --listen" {
	local port
	port=$(free_port)
	activate "$port" --listen 127.0.0.1:1
	expect "127.0.0.1:$port" "$(add2 1 0)" "$(added2 0 1 0)"
	grep -q 'ignoring --listen' activate.log
	stop activate
	[ "$status" -eq 0 ]
}

@test "a bookie notifies systemd of readiness, reload and shutdown" {
	start systemd socat -u UNIX-RECVFROM:notify,fork STDOUT
	wait_until 60 test -S notify
	NOTIFY_SOCKET=$dir/notify start_bookie b1
	wait_until 60 grep -q READY=1 systemd.out
	kill -HUP "${pid[b1]}"
	wait_until 60 grep -q RELOADING=1 systemd.out
	stop b1
	wait_until 60 grep -q STOPPING=1 systemd.out
}

# has_pinged NAME N: the daemon has sent at least N watchdog notifications.
has_pinged() {
	[ "$(grep -o WATCHDOG=1 "$1-systemd.out" | wc -l)" -ge "$2" ]
}

# bats test_tags=ci
@test "each daemon pings the watchdog, unless WATCHDOG_PID names another process" {
	local name
	for name in b1 h1 repair other; do
		start $name-systemd socat -u UNIX-RECVFROM:$name.notify,fork STDOUT
		wait_until 60 test -S $name.notify
	done
	export WATCHDOG_USEC=300000
	NOTIFY_SOCKET=$dir/b1.notify start_bookie b1
	NOTIFY_SOCKET=$dir/other.notify WATCHDOG_PID=1 start_bookie other
	NOTIFY_SOCKET=$dir/h1.notify start_hub h1 -E 1 -W 1 -A 1
	NOTIFY_SOCKET=$dir/repair.notify start repair bk-ledger replicate --follow
	for name in b1 h1 repair; do
		wait_until 60 has_pinged $name 5
	done
	run ! has_pinged other 1
}

# start_inetd wait|nowait [OPTION...]: starts inetd with a service on
# $inetd_port that runs a bookie on b1's directory.
start_inetd() {
	inetd_port=$(free_port)
	cat >bookie-of-inetd <<-END
		#!/bin/sh
		HOME='$HOME' BK_CLUSTER='$BK_CLUSTER' exec '$build/bin/bk-bookied' \
		    --data '$dir/b1' --id one ${*:2}
	END
	chmod +x bookie-of-inetd
	echo "127.0.0.1:$inetd_port stream tcp $1 $(id -un) $dir/bookie-of-inetd bookie" \
	    >inetd.conf
	start inetd /usr/sbin/inetd -i "$dir/inetd.conf"
	wait_until 60 listens "$inetd_port"
}

# bats test_tags=extra
@test "inetd wait: a bookie starts on demand, exits when idle and starts again" {
	local i
	start_inetd wait --idle-exit 300ms --gc-interval 1h
	for i in 0 1 2; do
		expect "127.0.0.1:$inetd_port" "$(add2 1 $i)" "$(added2 0 1 $i)"
		wait_until 60 no_bookie_runs
	done
	expect "127.0.0.1:$inetd_port" "$(read2 1 0)" \
	    "$(got2 1 0 "$(entry 1 0)")"
}

no_bookie_runs() {
	! pgrep -f "bk-bookied --data $dir/b1" >/dev/null
}

# bats test_tags=extra
@test "inetd wait: no connection is lost while the bookie exits and restarts" {
	local i
	start_inetd wait --idle-exit 20ms --gc-interval 1h
	for ((i = 0; i < 60; i++)); do
		expect "127.0.0.1:$inetd_port" "$(add2 1 "$i")" \
		    "$(added2 0 1 "$i")"
	done
}

# bats test_tags=extra,slow
@test "inetd wait: a failed start closes waiting connections and delays its exit" {
	start_inetd wait --no-such-option
	local began=$EPOCHREALTIME
	[ "$(frame "127.0.0.1:$inetd_port" end)" = end ]
	wait_until 60 no_bookie_runs
	[ $((${EPOCHREALTIME/[.,]/} - ${began/[.,]/})) -gt 4000000 ]
}

# bats test_tags=extra
@test "inetd nowait: the connection is passed to the running bookie" {
	start b1 bk-bookied --data "$dir/b1" --id one --listen 127.0.0.1:0 \
	    --ports-file ports
	wait_until 60 test -s ports
	start_inetd nowait
	expect "127.0.0.1:$inetd_port" "$(add2 1 0)" "$(added2 0 1 0)"
	expect "$(cat ports)" "$(read2 1 0)" "$(got2 1 0 "$(entry 1 0)")"
	stop b1
	run frame "127.0.0.1:$inetd_port" end
	[[ $output =~ ^(end|reset)$ ]]
}

# bats test_tags=extra
@test "systemd accepts the bookie's unit files" {
	local folder=$top/bk-bookied/units
	sed "s|/usr/local/sbin|$build/bin|" "$folder/bk-bookied.service" \
	    >bk-bookied.service
	cp "$folder/bk-bookied.socket" .
	verify_units ./bk-bookied.service ./bk-bookied.socket
}

@test "the example inetd.conf has one wait service and the crontab two lines" {
	local folder=$top/bk-bookied/units
	[ "$(grep -cv '^#' "$folder/inetd.conf")" -eq 1 ]
	[ "$(awk '!/^#/ { print (NF >= 8 && $4 == "wait") }' \
	    "$folder/inetd.conf")" -eq 1 ]
	[ "$(grep -cv '^#' "$folder/crontab")" -eq 2 ]
}

# The bookie starts only once the client has connected, so it cannot become idle
# first.
# bats test_tags=ci
@test "--idle-exit exits 0 when idle, but not while a client is connected" {
	local port
	port=$(free_port)
	inherit_listener 3 "$port" --idle-exit 1s
	start client frame "127.0.0.1:$port" send "$(add2 1 0)" recv 1 quiet 2500
	await client
	[ "$status" -eq 0 ]
	await b1
	[ "$status" -eq 0 ]
	grep -q 'idle timeout reached' b1.log
}

@test "--local 3 starts three bookies, reports readiness and stops them on SIGTERM" {
	unset BK_CLUSTER
	start local bk-bookied --local 3 --ready-fd 7 7>ready
	wait_until 60 test -s ready
	local state=$XDG_STATE_HOME/bk i
	for i in 1 2 3; do
		expect "unix:$state/b$i/socket" "$(add2 1 0)" "$(added2 0 1 0)"
	done
	stop local
	[ "$status" -eq 0 ]
	[ ! -e "$state/b1/socket" ]
}

# bats test_tags=ci
@test "--local reports a killed bookie and keeps the others running" {
	unset BK_CLUSTER
	start local bk-bookied --local 2 --ready-fd 7 7>ready
	wait_until 60 test -s ready
	local state=$XDG_STATE_HOME/bk
	kill -KILL "$(bk-ledger bookies -o '%p\n' b2)"
	wait_until 60 grep -q 'bookie b2 was killed by signal 9' local.log
	expect "unix:$state/b1/socket" "$(add2 1 0)" "$(added2 0 1 0)"
	stop local
	[ "$status" -eq 0 ]
}

# launch_on_demand NAME: starts a bookie with the options that the tools use for
# on-demand bookies.
launch_on_demand() {
	start "$1" with_ready_fd "$1.ready" bk-bookied --id "$1" \
	    --cluster "local:$dir/state/store" --data "$dir/state/$1" \
	    --listen "unix:$dir/state/$1/socket" --idle-exit 700ms --ready-fd 5
}

# bats test_tags=ci
@test "on-demand bookies stay while the start lock is held, then all exit" {
	local b
	mkdir -p state
	# A starting client holds this lock, which keeps all bookies running.
	start lock flock -s -o state/start.lock sleep infinity
	wait_until 60 grep -q "FLOCK .* ${pid[lock]} " /proc/locks
	for b in b1 b2 b3; do
		launch_on_demand $b
	done
	for b in b1 b2 b3; do
		await_ready $b
	done
	run frame "unix:$dir/state/b2/socket" quiet 1500
	[ "$status" -eq 0 ]
	run frame "unix:$dir/state/b3/socket" quiet 1500
	[ "$status" -eq 0 ]
	for b in b1 b2 b3; do
		expect "unix:$dir/state/$b/socket" "$(add2 1 0)" \
		    "$(added2 0 1 0)"
	done
	stop lock
	for b in b1 b2 b3; do
		await $b
		[ "$status" -eq 0 ]
	done
	[ "$(cat b?.log | grep -c 'idle timeout reached')" -eq 3 ]
}
