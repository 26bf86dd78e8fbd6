#!/usr/bin/env bats
# A single hub: its protocol, invalid input, signals, options and socket
# activation.
# limit: 300 s
# files: in memory

load ../../lib/shell/common
load ../../lib/shell/hubs

# Requests that were captured from Hedwig's clients, each followed by its
# response.
subscribe='0000001b 0801 1001 2001 2800 32027431 aa030c 12027331 1802 2001 3200 3800'
subscribed=0000000c080110001801420412021200
publish='00000018 0801 1000 2001 2800 32027431 a20309 1207 0a0568656c6c6f'
published=0000000e08011000180142060a040a020801
close='00000013 0801 1006 2002 2800 32027431 d20304 12027331'
closed=00000006080110001802
unsubscribe='00000013 0801 1003 200b 2800 32027431 ba0304 12027331'
unsubscribed=0000000608011000180b
start_delivery='00000011 0801 1004 200d 32027431 ca0304 12027331'
refused=0000001f0801109103180d2216526571756573742074797065203420756e6b6e6f776e

setup() {
	enter_own_folder
	new_cluster
	printf 'ensemble 2\nwrite-quorum 2\nack-quorum 2\n' >config
	export BK_CONFIG=$dir/config
}

region() {
	start_bookies 3
	start_hub h1 "$@"
	at=127.0.0.1:${port[h1]}
}

# expect ADDRESS REQUEST RESPONSE: the hub sends this response to the request.
expect() {
	[ "$(frame "$1" send "$2" recv 1)" = "$3" ]
}

# is_serving: the hub still responds to requests.
is_serving() {
	expect "$at" "$start_delivery" "$refused"
}

@test "requests captured from Hedwig's clients get the same responses as from Hedwig" {
	region
	expect "$at" "$subscribe" "$subscribed"
	expect "$at" "$publish" "$published"
	expect "$at" "$close" "$closed"
	is_serving
	expect "$at" "$unsubscribe" "$unsubscribed"
}

# The hub responds to a request on descriptor 7.
open_connection_is_served() {
	xxd -r -p <<<"$start_delivery" >&7
	timeout 60 head -c $((${#refused} / 2)) <&7 |
	    cmp - <(xxd -r -p <<<"$refused")
}

@test "an invalid request closes its own connection and no other" {
	local bytes
	region
	exec 7<>"/dev/tcp/127.0.0.1/${port[h1]}"
	open_connection_is_served
	# An empty frame, invalid protobuf, two impossible lengths, TLS, HTTP, a
	# request without a topic, and an unknown operation.
	for bytes in 00000000 00000001ff 7fffffff00 ffffffff 160301020001 \
	    474554202f '00000006 0801 1000 2001' \
	    '0000000a 0801 1009 2001 32027431'; do
		[ "$(frame "$at" send "$bytes" end)" = end ]
	done
	is_serving
	open_connection_is_served
	exec 7<&-
	[ "$(grep -c 'not a valid Hedwig request' h1.log)" -eq 1 ]
}

@test "a client's claim to own a shard does not make the hub release it" {
	local shard
	region
	start sub hub-sub -s x t
	wait_until 60 eval 'hub-relay --list topic t | grep -q yes'
	for shard in 0{0..9} 0{a..f}; do
		# Query 5 claims that the sender has owned the shard since epoch
		# 127.
		[[ $(frame "$at" send "00000015 0801 1000 2001 2800
		    32027431 d03e05 883f$shard 903f7f" recv 1) == *08011000* ]]
	done
	[ "$(metric h1 shards_lost)" -eq 0 ]
	[ "$(metric h1 subscribers)" -eq 1 ]
	echo hello | hub-pub t
	wait_until 60 grep -qx hello sub.out
}

@test "an incomplete frame and a silent connection do not block other clients" {
	region
	start half frame "$at" send "${publish:0:18}" quiet 600000
	start silent frame "$at" quiet 600000
	expect "$at" "$publish" "$published"
	stop half KILL
	stop silent KILL
	is_serving
}

# bats test_tags=slow
@test "a subscriber that does not read blocks no other and uses bounded memory" {
	use_small_pages
	local max_rss=300000 # In KiB. Sanitizers retain freed memory.
	[[ $build != */san ]] || max_rss=1000000
	region
	hub-sub -s other -c 0 t1
	start stalled sh -c "(echo '$subscribe' | xxd -r -p; sleep infinity) |
	    socat -u - TCP:$at"
	wait_until 60 is_connected s1
	# 100 MB is more than the socket buffers and the hub's cache can hold.
	perl -e 'print "x" x 9999, "\n" for 1 .. 10000' | hub-pub t1
	[ "$(hub-sub -s other -c 10000 t1 | wc -c)" -eq 100000000 ]
	[ "$(awk '/VmRSS/ { print $2 }' "/proc/${pid[h1]}/status")" -lt "$max_rss" ]
	is_connected s1
}

# is_connected SUBSCRIBER: the subscriber is connected to topic t1.
is_connected() {
	hub-relay --list topic t1 | grep -q "^$1	.*yes$"
}

@test "the hub continues after another process closes its open ledger" {
	local ledger
	region
	hub-sub -s x -c 0 t
	echo one | hub-pub t
	bk-ledger list --open | cut -f 1 >open
	[ -s open ]
	while read -r ledger; do
		bk-ledger close "$ledger"
	done <open
	echo two | timeout 60 hub-pub t
	echo three | timeout 60 hub-pub t
	[ "$(hub-sub -s x -c 3 t | cat)" = $'one\ntwo\nthree' ]
}

# Publishes 40 messages of 100 kB to t1, and then sends an unsupported request
# on the same connection.
flood() {
	perl -e 'sub number {
		my ($n, $s) = (@_, "");
		for (; $n > 127; $n >>= 7) { $s .= chr($n & 127 | 128) }
		$s . chr $n;
	}
	sub field { pack("H*", $_[0]) . number(length $_[1]) . $_[1] }
	my $r = pack("H*", "0801100020012800") . field("32", "t1") .
	    field("a203", field("12", field("0a", "x" x 100000)));
	print pack("N/a*", $r) x 40, pack("H*", $ARGV[0])' \
	    "${start_delivery// /}" | socat -t 60 - "TCP:$at"
}

# bats test_tags=slow
@test "a connection under backpressure resumes when its shard fails" {
	local b
	region
	echo hi | hub-pub --lossy t1
	suspend_process b1 b2 b3
	start flood flood
	wait_until 60 log_is_full
	for b in b1 b2 b3; do
		stop $b KILL
	done
	wait_until 60 is_refused
	start_bookies 3
	echo hi | timeout 60 hub-pub --lossy t1
}

# The shard applies backpressure: four entries are in flight and over 1 MB is
# queued.
log_is_full() {
	[ "$(metric h1 published)" -ge 16 ]
}

is_refused() {
	xxd -p flood.out | tr -d '\n' | grep -q "$refused"
}

@test "SIGTERM and SIGINT make the hub unregister and exit 0" {
	local signal
	start_bookies 3
	for signal in TERM INT; do
		start_hub h1
		[ "$(hub-relay --list hubs | cut -f 1)" = \
		    "tcp://127.0.0.1:${port[h1]}" ]
		echo "$signal" | hub-pub --lossy t
		stop h1 "$signal"
		[ "$status" -eq 0 ]
		prints_nothing hub-relay --list hubs
	done
}

@test "signals that do not request termination leave the hub running" {
	local signal
	region
	for signal in HUP USR1 USR2 PIPE WINCH ALRM VTALRM PROF IO PWR STKFLT \
	    XFSZ RTMIN RTMAX CONT CHLD URG; do
		kill -$signal "${pid[h1]}"
	done
	is_serving
	stop h1
	[ "$status" -eq 0 ]
}

@test "SIGUSR1 logs the metrics as one line of JSON" {
	region
	seq 1 5 | hub-pub --lossy t
	kill -USR1 "${pid[h1]}"
	wait_until 60 grep -q '^{.*}$' h1.log
	grep '^{' h1.log | jq -e '.published == 5 and .topics == 1 and
	    .hubs == 1 and .shards == .shards_taken'
}

@test "SIGHUP rejects an invalid configuration file, and the hub keeps serving" {
	start_bookies 3
	cp config ours
	start_hub h1 -C ours
	at=127.0.0.1:${port[h1]}
	echo 'no-such-name 1' >>ours
	kill -HUP "${pid[h1]}"
	wait_until 60 grep -q 'error: .*ours:4' h1.log
	is_serving
	sed -i '$d' ours
	kill -HUP "${pid[h1]}"
	wait_until 60 grep -q 'configuration reloaded' h1.log
	is_serving
}

@test "a hub with --idle-exit survives SIGHUP at every moment of its start" {
	start_bookies 3
	trap '' HUP
	launch_hub h1 --idle-exit 1h
	trap - HUP
	for _ in {1..1000}; do
		ready_or_dead h1 && break
		kill -HUP "${pid[h1]}"
		read -r -t 0.001 <>"$idle_pipe" || :
	done
	await_ready h1
}

@test "SIGHUP applies a new connection limit at once" {
	start_bookies 3
	cp config ours
	start_hub h1 -C ours
	at=127.0.0.1:${port[h1]}
	echo 'max-connections 1' >>ours
	kill -HUP "${pid[h1]}"
	wait_until 60 grep -q 'configuration reloaded' h1.log
	start client frame "$at" limit 60000 end
	wait_until 60 grep -q 'connection limit of 1 reached' h1.log
	start next frame "$at" limit 60000 send "$start_delivery" recv 1
	sed -i '$d' ours
	kill -HUP "${pid[h1]}"
	await next
	[ "$(cat next.out)" = "$refused" ]
	stop client KILL
}

@test "a hub without free descriptors warns once and accepts clients as others leave" {
	local i fds
	region
	is_serving
	fds=("/proc/${pid[h1]}/fd"/*)
	prlimit --pid "${pid[h1]}" --nofile=$((${#fds[@]} + 4))
	for i in {1..12}; do
		start "c$i" frame "$at" send "$start_delivery" recv 1 \
		    quiet 600000
	done
	wait_until 60 grep -q 'unable to accept connections' h1.log
	for i in {1..12}; do
		wait_until 60 one_is_served
		stop "$served" KILL
	done
	is_serving
	[ "$(grep -c 'unable to accept connections' h1.log)" -eq 1 ]
}

one_is_served() {
	for served in "${!pid[@]}"; do
		[[ $served != c* || ! -s $served.out ]] || return 0
	done
	return 1
}

@test "a drained hub keeps its topics if there is no other hub" {
	region
	kill -USR2 "${pid[h1]}"
	wait_until 60 grep -q 'draining: handing all shards' h1.log
	echo hi | timeout 60 hub-pub --lossy t
	[ "$(hub-relay --list hubs | cut -f 5)" -eq 16 ]
}

@test "--listen can be repeated, and --ports-file lists every socket" {
	region --listen "[::1]:0" --listen "unix:$dir/here" --ports-file ports
	[ "$(sed -n 1p ports)" = "$at" ]
	[[ $(sed -n 2p ports) == '[::1]:'[0-9]* ]]
	[ "$(sed -n 3p ports)" = "unix:$dir/here" ]
	while read -r at; do
		is_serving
	done <ports
	stop h1
	[ ! -e here ]
}

@test "a port in use exits 71 and names the address, and how to find its owner" {
	region
	start h2 hub-relay --listen "$at"
	await h2
	[ "$status" -eq 71 ]
	grep -q "$at.*'ss -ltnp'" h2.log
}

@test "the name and shard count of an existing region cannot be changed" {
	region --region ams --shards 4
	stop h1
	start h2 hub-relay --listen 127.0.0.1:0 --region fra
	await h2
	[ "$status" -eq 78 ]
	grep -q 'region fra does not match the cluster, whose region is ams' h2.log
	start_hub h1 --shards 5
	grep -q 'ignoring --shards: region ams was created with 4 shards' h1.log
	hub-sub -s x -c 0 t
	echo hi | hub-pub t
	[ "$(hub-sub -s x -c 1 -o '%r %s' t | cat)" = "ams hi" ]
}

@test "--wipe deletes the region only when no hub runs, and a new one can be created" {
	region --region ams --shards 4
	hub-sub -s x -c 0 t
	echo hi | hub-pub t
	run --separate-stderr -77 hub-relay --wipe -y
	[[ $stderr = *"a hub is running; stop process ${pid[h1]} on "* ]]
	stop h1
	run --separate-stderr -64 hub-relay --wipe </dev/null
	[ "$(hub-relay --wipe -n)" = ams ]
	[ -n "$(bk-ledger list)" ]
	[ "$(hub-relay --wipe -y)" = ams ]
	prints_nothing bk-ledger list
	run -66 hub-relay --wipe -y
	start_hub h1 --region fra --shards 5
	prints_nothing hub-relay --list topics
	hub-relay --list hubs -J | jq -e '.shards == 5'
}

@test "-E, -W and -A set the quorum, and an invalid quorum exits 64" {
	start_bookies 1
	start_hub h1 -E 1 -W 1 -A 1
	hub-sub -s x -c 0 t
	echo hi | hub-pub t
	[ "$(hub-sub -s x -c 1 t | cat)" = hi ]
	start h2 hub-relay --listen 127.0.0.1:0 -E 2 -W 3
	await h2
	[ "$status" -eq 64 ]
	grep -q 'ensemble 2, write quorum 3' h2.log
}

@test "-t checks the configuration, and invalid options are rejected" {
	run -0 hub-relay -t
	run -78 hub-relay -t --cluster nonsense
	run -78 hub-relay -t --advertise 'a b'
	run -64 hub-relay -t -E 2 -W 3
	run -64 hub-relay -t -W 2 -A 3
	run -78 hub-relay --listen 127.0.0.1:0 --peer-address 'a b:1'
	run -64 hub-relay --no-such-option
	run -64 hub-relay --list nothing
}

@test "--list shows hubs, topics and subscriptions" {
	region
	prints_nothing hub-relay --list topics
	hub-sub -s x -c 0 a b
	seq 1 3 | hub-pub a
	[ "$(hub-sub -s x -c 1 a | cat)" = 1 ]
	[ "$(hub-relay --list topics | sort)" = $'a\nb' ]
	[ "$(hub-relay --list topics -J | jq -r .topic | sort)" = $'a\nb' ]
	[ "$(hub-relay --list topic a)" = $'x\t1\t2\tno' ]
	hub-relay --list topic a -J |
	    jq -e --arg hub "tcp://$at" '.last == 3 and .hub == $hub and
		.subscriptions[0].lag == 2'
	[ "$(hub-relay --list hubs | cut -f 3,5)" = "${pid[h1]}	16" ]
	hub-relay --list hubs -J | jq -e '.shards == 16'
	run -66 hub-relay --list topic c
	run -74 sh -c 'hub-relay --list topics >/dev/full'
}

@test "--list exits 69 if the hub does not respond" {
	region
	suspend_process h1
	run --separate-stderr -69 with_clock '+0 x60' \
	    hub-relay --list topics --hub "tcp://127.0.0.1:${port[h1]}"
	[[ $stderr = *$'\nhub-relay: error: cannot list topics: server not reachable' ]]
}

# activate OPTION...: starts systemd-socket-activate, which execs the hub h1
# when the first client connects to $at.
activate() {
	start_bookies 3
	port[h1]=$(free_port)
	at=127.0.0.1:${port[h1]}
	start h1 systemd-socket-activate -l "$at" --fdname=hub -E GLIBC_TUNABLES \
	    -E BK_CLUSTER -E BK_CONFIG -E HOME "$build/bin/hub-relay" "$@"
	wait_until 60 listens "${port[h1]}"
}

# The client's connection starts the hub, so the hub cannot become idle before
# it.
# bats test_tags=extra
@test "--idle-exit exits 0 when the hub is idle, but not while a client is connected" {
	activate --idle-exit 1s
	start client frame "$at" send "$start_delivery" recv 1 quiet 2500
	await client
	[ "$status" -eq 0 ]
	await h1
	[ "$status" -eq 0 ]
	grep -q 'no clients for the --idle-exit time' h1.log
}

# bats test_tags=extra
@test "a socket from systemd replaces --listen" {
	activate --listen 127.0.0.1:1
	is_serving
	grep -q 'ignoring --listen' h1.log
	expect "$at" "$publish" "$published"
	[ "$(hub-relay --list hubs | cut -f 1)" = "tcp://$at" ]
	stop h1
	[ "$status" -eq 0 ]
}

@test "the hub notifies systemd of readiness, reloading and shutdown" {
	start systemd socat -u UNIX-RECVFROM:notify,fork STDOUT
	wait_until 60 test -S notify
	start_bookies 3
	NOTIFY_SOCKET=$dir/notify start_hub h1
	wait_until 60 grep -q READY=1 systemd.out
	kill -HUP "${pid[h1]}"
	wait_until 60 grep -q RELOADING=1 systemd.out
	stop h1
	wait_until 60 grep -q STOPPING=1 systemd.out
}

# start_inetd wait|nowait [OPTION...]: starts inetd, which listens on $at and
# runs a hub with these options.
start_inetd() {
	at=127.0.0.1:$(free_port)
	cat >run-hub <<-END
		#!/bin/sh
		HOME='$HOME' BK_CLUSTER='$BK_CLUSTER' BK_CONFIG='$BK_CONFIG' \
		    exec '$build/bin/hub-relay' ${*:2}
	END
	chmod +x run-hub
	echo "$at stream tcp $1 $(id -un) $dir/run-hub hub" >inetd.conf
	start inetd /usr/sbin/inetd -i "$dir/inetd.conf"
}

# bats test_tags=extra
@test "inetd in wait mode starts the hub again after each idle exit" {
	local i
	start_bookies 3
	start_inetd wait --idle-exit 200ms
	wait_until 60 is_serving
	for i in 1 2 3; do
		wait_until 60 no_hub_is_listed
		echo "$i" | HUB=tcp://$at hub-pub --lossy t
	done
}

no_hub_is_listed() {
	prints_nothing hub-relay --list hubs
}

# bats test_tags=extra
@test "under inetd in nowait mode, the connection is forwarded to a running hub" {
	region
	start_inetd nowait
	wait_until 60 is_serving
	expect "$at" "$publish" "$published"
	stop h1
	run frame "$at" end
	[[ $output =~ ^(end|reset)$ ]]
}

# bats test_tags=extra
@test "the shipped systemd units and inetd.conf line are valid" {
	local folder=$top/hub-relay/units
	sed "s|/usr/local/sbin|$build/bin|" "$folder/hub-relay.service" \
	    >hub-relay.service
	cp "$folder/hub-relay.socket" .
	verify_units ./hub-relay.service ./hub-relay.socket
	[ "$(grep -cv '^#' "$folder/inetd.conf")" -eq 1 ]
	[ "$(awk '!/^#/ { print (NF >= 8 && $4 == "wait") }' \
	    "$folder/inetd.conf")" -eq 1 ]
}

@test "without configuration, clients start a local hub and replace it if it is killed" {
	unset BK_CLUSTER
	hub-sub -s x -c 0 t
	echo hi | hub-pub t
	[ "$(hub-sub -s x -c 1 t | cat)" = hi ]
	[ "$(hub-relay --list hubs | cut -f 1)" = \
	    "unix:$XDG_STATE_HOME/bk/hub/socket" ]
	kill -KILL "$(hub-relay --list hubs | cut -f 3)"
	echo again | hub-pub t
	[ "$(hub-sub -s x -c 1 t | cat)" = again ]
}
