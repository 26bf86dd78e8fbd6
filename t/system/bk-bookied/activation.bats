#!/usr/bin/env bats
# Daemons under a service manager: starts on demand, logging, status and stopping.
# stores: local zk

load ../../lib/shell/common

setup() {
	enter_own_folder
	new_cluster
}

# configure_machine: moves the cluster into a configuration file with one bookie.
configure_machine() {
	port[bookie]=$(free_port)
	port[hub]=$(free_port)
	printf '%s\n' "cluster $BK_CLUSTER" "data $dir/data" 'ballast 0' \
	    "bk-bookied.listen 127.0.0.1:${port[bookie]}" 'shards 1' 'idle-exit 300ms' >config
	[ "$store" = local ] || echo 'ensemble 1' >>config
	export BK_CONFIG=$dir/config
	unset BK_CLUSTER
}

# start_inetd NAME COMMAND...: does what inetd does in wait mode on the port of NAME.
# Each exit of the command adds a line to NAME.out.
start_inetd() {
	start "$1" perl -MIO::Socket::INET -MIO::Select -e '
	    my $s = IO::Socket::INET->new(LocalAddr => shift, Listen => 9, ReuseAddr => 1)
		or die "$!\n";
	    $| = 1;
	    print "listening\n";
	    open STDIN, "<&", $s or die "$!\n";
	    while (IO::Select->new($s)->can_read) { system @ARGV; print "exit $?\n" }
	    ' "127.0.0.1:${port[$1]}" "${@:2}"
	wait_until 60 grep -q listening "$1.out"
}

has_exits() {
	[ "$(grep -c '^exit 0' "$1.out")" -ge "$2" ]
}

# bats test_tags=slow
@test "the first client starts the bookie and the hub, and does so again after their idle exit" {
	configure_machine
	echo "hub-relay.listen 127.0.0.1:${port[hub]}" >>config
	start_inetd bookie bk-bookied
	start_inetd hub hub-relay
	bk-add -m one app
	wait_until 60 has_exits bookie 1
	hub-sub -s me -c 0 news
	wait_until 60 has_exits hub 1

	# Without the addresses, the clients find both daemons in the metadata store.
	grep -v '\.listen' config >client
	hub-pub -C client -m hello news
	[ "$(hub-sub -C client -s me -c 1 news)" = hello ]
	[ "$(bk-read -C client app)" = one ]
	wait_until 60 no_daemons_run
}

# bats test_tags=slow,store:local
@test "administrative commands start the daemons after their idle exit" {
	local exits
	configure_machine
	printf '%s\n' "hub-relay.listen 127.0.0.1:${port[hub]}" 'idle-exit 1s' >>config
	start_inetd bookie bk-bookied
	start_inetd hub hub-relay
	hub-pub --lossy -m hello news
	wait_until 60 no_daemons_run
	bk-ledger compact --status
	wait_until 60 no_daemons_run
	exits=$(grep -c '^exit 0' hub.out)
	bk-ledger compact
	wait_until 60 has_exits hub $((exits + 1))
	wait_until 60 no_daemons_run
	run bk-ledger status
	[[ $output = *$'hubs\tok\t1 of 1 up'* ]]
	wait_until 60 no_daemons_run
	bk-ledger bookie --read-only "127.0.0.1:${port[bookie]}"
	wait_until 60 no_daemons_run
}

no_daemons_run() {
	! pgrep -P "${pid[bookie]},${pid[hub]}" >/dev/null
}

# bats test_tags=store:local
@test "a bookie keeps its id when it changes from its own socket to an inherited one" {
	port[bookie]=$(free_port)
	bk-bookied --data data --ballast 0 --idle-exit 1ms
	start_inetd bookie bk-bookied --data data --ballast 0 --idle-exit 1ms
	socat -u /dev/null "TCP:127.0.0.1:${port[bookie]}"
	wait_until 60 has_exits bookie 1
	grep 'bookie local: serving' bookie.log
}

# bats test_tags=store:local,root,slow
@test "under inetd's wait mode, a daemon logs a configuration error to syslog" {
	local daemon
	echo 'jornal x' >config
	mkdir dev
	start syslog socat -u UNIX-RECV:dev/log -
	wait_until 60 test -S dev/log
	for daemon in bk-bookied hub-relay; do
		port[inetd]=$(free_port)
		start_inetd inetd unshare --mount sh -c \
		    "mount --bind dev /dev; exec $daemon -C config >&0 2>&0"
		socat -u /dev/null "TCP:127.0.0.1:${port[inetd]}"
		wait_until 60 grep -q "$daemon\[[0-9]*\]: error: config:1: jornal" syslog.out
		stop inetd
	done
}

# bats test_tags=store:local
@test "a ready bookie clears its status for systemd, and answers HEAD without a body" {
	local web
	web=$(free_port)
	start systemd socat -u UNIX-RECV:notify -
	wait_until 60 test -S notify
	NOTIFY_SOCKET=$dir/notify start_bookie b1 --metrics "127.0.0.1:$web"
	wait_until 60 grep -q 'STATUS=READY=1$' systemd.out
	printf 'HEAD /ready HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n' |
	    socat -t 60 - "TCP:127.0.0.1:$web,shut-none" >response
	grep -q '^HTTP/1.1 200' response
	[ "$(tail -n 1 response)" = $'\r' ]
}

# bats test_tags=store:local,slow
@test "a hub that stops together with its local bookies starts no new ones" {
	local server servers
	unset BK_CLUSTER
	hub-sub -q -s me -c 0 news
	hub-pub -m hello news
	servers=$(local_servers)
	[ "$(wc -w <<<"$servers")" -eq 4 ]
	# The hub gets its signal when the bookies have already gone.
	server=$(local_servers hub-relay)
	BK_CLUSTER=local:$XDG_STATE_HOME/bk/store wait_until 60 stop_outside_store "$server"
	# shellcheck disable=SC2086 # a list of process ids
	kill -TERM $servers
	wait_until 60 prints_nothing local_servers bk-bookied
	kill -CONT "$server"
	wait_until 60 has_ended "$server"
	prints_nothing local_servers
	[ "$(hub-sub -s me -c 1 news)" = hello ]
}

# local_servers [PROGRAM]: prints the process ids of this test's local cluster.
local_servers() {
	local id
	for id in $(pgrep -x "${1:-bk-bookied|hub-relay}"); do
		! grep -qszxF "XDG_STATE_HOME=$XDG_STATE_HOME" "/proc/$id/environ" || echo "$id"
	done
}

# bats test_tags=store:local
@test "every program ends on SIGTERM as process 1" {
	local command
	mkfifo config
	for command in 'bk-add app' 'bk-read app' 'bk-ledger list' bk-bookied \
	    'hub-pub news' 'hub-sub news' hub-relay; do
		# shellcheck disable=SC2086 # a command with its operands
		start init unshare --user --map-root-user --pid --fork $command -C config
		exec 7>config # The program now waits for its configuration.
		kill -TERM "$(pgrep -P "${pid[init]}")"
		await init
		exec 7>&-
		[ "$status" -eq 143 ]
	done
}

# bats test_tags=store:local,slow
@test "the programs work without the optional system calls" {
	local calls=sync_file_range,preadv2,fallocate,statx,inotify_init1,memfd_create
	local error without
	export ASAN_OPTIONS=$ASAN_OPTIONS:detect_leaks=0 # LeakSanitizer fails under strace.
	head -c 6M /dev/urandom | base64 -w 1000 >input
	for error in ENOSYS EPERM; do
		export BK_CLUSTER=local:$dir/$error
		without=(strace -f --seccomp-bpf -D -o /dev/null -e "trace=$calls"
		    -e "inject=$calls:error=$error")
		start b1 with_ready_fd b1.ready "${without[@]}" bk-bookied \
		    --data "data-$error" --memory 2M --ready-fd 5
		await_ready b1
		"${without[@]}" bk-ship --plain -E 1 app input
		bk-read app | cmp - input
		start_hub h1 -E 1 --shards 1
		hub-sub -s me -c 0 news
		hub-pub -m hello news
		[ "$("${without[@]}" hub-sub -s me -c 1 news -- cat)" = hello ]
		stop h1
		stop b1
		[ "$status" -eq 0 ]
	done
}
