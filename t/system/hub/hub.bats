#!/usr/bin/env bats
# One hub: how it is started and ended, what it says to odd input, its options.
# limit: 300 s

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and of lib
load ../../lib/shell/common
load ../../lib/shell/hubs

# Frames of Hedwig's clients, as they were captured, and the answers.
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

# expect AT REQUEST ANSWER: what a hub says to one frame.
expect() {
	[ "$(frame "$1" send "$2" recv 1)" = "$3" ]
}

# is_well: the hub still serves.
is_well() {
	expect "$at" "$start_delivery" "$refused"
}
@test "the frames of Hedwig's clients get Hedwig's answers" {
	region
	expect "$at" "$subscribe" "$subscribed"
	expect "$at" "$publish" "$published"
	expect "$at" "$close" "$closed"
	is_well
	expect "$at" "$unsubscribe" "$unsubscribed"
}

@test "bytes that are no request end their connection, and no other" {
	local odd
	region
	start other frame "$at" send "$start_delivery" recv 1 quiet 3000 \
	    send "$start_delivery" recv 1
	wait_until 60 test -s other.out
	# No message, no protobuf, lengths that cannot be, TLS, HTTP, a request
	# without its topic, an operation that nobody knows.
	for odd in 00000000 00000001ff 7fffffff00 ffffffff 160301020001 \
	    474554202f '00000006 0801 1000 2001' \
	    '0000000a 0801 1009 2001 32027431'; do
		[ "$(frame "$at" send "$odd" end)" = end ]
	done
	is_well
	await other
	[ "$status" -eq 0 ]
	[ "$(uniq other.out)" = "$refused" ]
	[ "$(grep -c 'not a request of this protocol' h1.log)" -eq 1 ]
}

@test "a hub believes the store, and no client, that it has lost a shard" {
	local shard
	region
	start sub hub-sub -s x t
	wait_until 60 eval 'hub-relay --list topic t | grep -q yes'
	for shard in 0{0..9} 0{a..f}; do
		# Question 5: it is mine since epoch 127.
		[[ $(frame "$at" send "00000015 0801 1000 2001 2800
		    32027431 d03e05 883f$shard 903f7f" recv 1) == *08011000* ]]
	done
	[ "$(figure h1 .shards_lost)" -eq 0 ]
	[ "$(figure h1 .subscribers)" -eq 1 ]
	echo hello | hub-pub t
	wait_until 60 grep -qx hello sub.out
}

@test "half a frame and a silent peer hold up nobody" {
	region
	start half frame "$at" send "${publish:0:18}" quiet 5000
	start silent frame "$at" quiet 5000
	expect "$at" "$publish" "$published"
	stop half KILL
	stop silent KILL
	is_well
}

@test "a subscriber that does not read holds up nobody, and costs little" {
	local most=300000 # KiB; sanitizers keep what was freed
	[[ $build != */san ]] || most=1000000
	region
	hub-sub -s other -c 0 t1
	start deaf sh -c "(echo '$subscribe' | xxd -r -p; sleep infinity) |
	    socat -u - TCP:$at"
	wait_until 60 is_connected s1
	# 100 MB, far more than sockets and caches hold.
	perl -e 'print "x" x 9999, "\n" for 1 .. 10000' | hub-pub t1
	[ "$(hub-sub -s other -c 10000 t1 | wc -c)" -eq 100000000 ]
	[ "$(awk '/VmRSS/ { print $2 }' "/proc/${pid[h1]}/status")" -lt "$most" ]
	is_connected s1
}

# is_connected SUBSCRIBER: to t1.
is_connected() {
	hub-relay --list topic t1 | grep -q "^$1	.*yes$"
}

@test "a ledger that somebody closes under the hub costs a moment" {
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

# Forty messages of 100 kB to t1, and behind them a request that is refused.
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

@test "a shard that is lost while its log is full stops no connection" {
	local b
	region
	echo hi | hub-pub t1
	stand_still b1 b2 b3
	start flood flood
	wait_until 60 log_is_full
	for b in b1 b2 b3; do
		stop $b KILL
	done
	wait_until 60 is_refused
	start_bookies 3
	echo hi | timeout 60 hub-pub t1
}

# Four entries are on their way, and more than 1 MB waits.
log_is_full() {
	[ "$(figure h1 .published)" -ge 16 ]
}

is_refused() {
	xxd -p flood.out | tr -d '\n' | grep -q "$refused"
}

@test "TERM and INT: exit status 0, and the hub is off the list" {
	local signal
	start_bookies 3
	for signal in TERM INT; do
		start_hub h1
		[ "$(hub-relay --list hubs | cut -f 1)" = \
		    "tcp://127.0.0.1:${port[h1]}" ]
		echo "$signal" | hub-pub t
		stop h1 "$signal"
		[ "$status" -eq 0 ]
		prints_nothing hub-relay --list hubs
	done
}

@test "no signal ends it that does not mean to" {
	local signal
	region
	for signal in HUP USR1 USR2 PIPE WINCH ALRM VTALRM PROF IO PWR STKFLT \
	    XFSZ RTMIN RTMAX CONT CHLD URG; do
		kill -$signal "${pid[h1]}"
	done
	is_well
	stop h1
	[ "$status" -eq 0 ]
}

@test "USR1 writes one line of JSON" {
	region
	seq 1 5 | hub-pub t
	kill -USR1 "${pid[h1]}"
	wait_until 60 grep -q '^{.*}$' h1.log
	grep '^{' h1.log | jq -e '.published == 5 and .topics == 1 and
	    .hubs == 1 and .shards == .shards_taken'
}

@test "HUP: a bad file is refused and the old settings stay" {
	start_bookies 3
	cp config ours
	start_hub h1 -C ours
	at=127.0.0.1:${port[h1]}
	echo 'no-such-name 1' >>ours
	kill -HUP "${pid[h1]}"
	wait_until 60 grep -q 'error: .*ours:4' h1.log
	is_well
	sed -i '$d' ours
	kill -HUP "${pid[h1]}"
	wait_until 60 grep -q 'configuration read again' h1.log
	is_well
}

@test "HUP: another limit of connections counts at once" {
	start_bookies 3
	cp config ours
	start_hub h1 -C ours
	at=127.0.0.1:${port[h1]}
	echo 'max-connections 1' >>ours
	kill -HUP "${pid[h1]}"
	wait_until 60 grep -q 'configuration read again' h1.log
	start guest frame "$at" limit 60000 end
	wait_until 60 grep -q '1 connections: no more are accepted' h1.log
	start next frame "$at" limit 60000 send "$start_delivery" recv 1
	sed -i '$d' ours
	kill -HUP "${pid[h1]}"
	await next
	[ "$(cat next.out)" = "$refused" ]
	stop guest KILL
}

@test "without descriptors it accepts as others leave, and says so once" {
	local i fds
	region
	is_well
	fds=("/proc/${pid[h1]}/fd"/*)
	prlimit --pid "${pid[h1]}" --nofile=$((${#fds[@]} + 4))
	for i in {1..12}; do
		start "c$i" frame "$at" send "$start_delivery" recv 1 \
		    quiet 600000
	done
	wait_until 60 grep -q 'accepting pauses' h1.log
	for i in {1..12}; do
		wait_until 60 one_is_served
		stop "$served" KILL
	done
	is_well
	[ "$(grep -c 'accepting pauses' h1.log)" -eq 1 ]
}

one_is_served() {
	for served in "${!pid[@]}"; do
		[[ $served != c* || ! -s $served.out ]] || return 0
	done
	return 1
}

@test "USR2: with no other hub it keeps its topics" {
	region
	kill -USR2 "${pid[h1]}"
	wait_until 60 grep -q 'drained: other hubs' h1.log
	echo hi | timeout 60 hub-pub t
	[ "$(hub-relay --list hubs | cut -f 5)" -eq 16 ]
}

@test "--ports-file names every socket, --listen takes several" {
	region --listen "[::1]:0" --listen "unix:$dir/here" --ports-file ports
	[ "$(sed -n 1p ports)" = "$at" ]
	[[ $(sed -n 2p ports) == '[::1]:'[0-9]* ]]
	[ "$(sed -n 3p ports)" = "unix:$dir/here" ]
	while read -r at; do
		is_well
	done <ports
	stop h1
	[ ! -e here ]
}

@test "a port in use: 71, with the address" {
	region
	start h2 hub-relay --listen "$at"
	await h2
	[ "$status" -eq 71 ]
	grep -q "$at.*process ${pid[h1]}" h2.log
}

@test "the region keeps its name and its shards" {
	region --region ams --shards 4
	stop h1
	start h2 hub-relay --listen 127.0.0.1:0 --region fra
	await h2
	[ "$status" -eq 78 ]
	grep -q 'region fra: the cluster is region ams' h2.log
	start_hub h1 --shards 5
	grep -q 'region ams has 4 shards since it was made' h1.log
	hub-sub -s x -c 0 t
	echo hi | hub-pub t
	[ "$(hub-sub -s x -c 1 -o '%r %s' t | cat)" = "ams hi" ]
}

@test "--wipe ends a region once no hub runs, and the next hub makes another" {
	region --region ams --shards 4
	hub-sub -s x -c 0 t
	echo hi | hub-pub t
	run --separate-stderr -77 hub-relay --wipe -y
	[[ $stderr = *"a hub is running: process ${pid[h1]} on "* ]]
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

@test "messages have as many copies as the hub is told" {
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

@test "-t tests the configuration" {
	run -0 hub-relay -t
	run -78 hub-relay -t --cluster nonsense
	run -78 hub-relay -t --advertise 'a b'
	run -64 hub-relay -t -E 2 -W 3
	run -64 hub-relay -t -W 2 -A 3
	run -78 hub-relay --listen 127.0.0.1:0 --peer-address 'a b:1'
	run -64 hub-relay --no-such-option
	run -64 hub-relay --list nothing
}

@test "--list tells of topics and of their subscriptions" {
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

@test "--list of a hub that does not answer is 69" {
	region
	stand_still h1
	local lib
	lib=$(ls /usr/lib/*/faketime/libfaketimeMT.so.1)
	run --separate-stderr -69 env LD_PRELOAD="$lib" FAKETIME='+0 x60' \
	    hub-relay --list topics --hub "tcp://127.0.0.1:${port[h1]}"
	[[ $stderr = *$'\nhub-relay: error: hubs: not reachable' ]]
}

# activate OPTION...: systemd-socket-activate waits for a connection to $at before
# it becomes h1.
activate() {
	start_bookies 3
	port[h1]=$(free_port)
	at=127.0.0.1:${port[h1]}
	start h1 systemd-socket-activate -l "$at" --fdname=hub \
	    -E BK_CLUSTER -E BK_CONFIG -E HOME "$build/bin/hub-relay" "$@"
	wait_until 60 listens "${port[h1]}"
}

# The guest is there before the hub, so that it cannot come too late.
@test "idle-exit: it leaves with 0 when unused, not while connected" {
	activate --idle-exit 1s
	start guest frame "$at" send "$start_delivery" recv 1 quiet 2500
	await guest
	[ "$status" -eq 0 ]
	await h1
	[ "$status" -eq 0 ]
	grep -q unused h1.log
}

@test "systemd hands in the socket" {
	activate --listen 127.0.0.1:1
	is_well
	grep -q -- '--listen is overridden' h1.log
	expect "$at" "$publish" "$published"
	[ "$(hub-relay --list hubs | cut -f 1)" = "tcp://$at" ]
	stop h1
	[ "$status" -eq 0 ]
}

@test "systemd is told of readiness, reload and the end" {
	start told socat -u UNIX-RECVFROM:notify,fork STDOUT
	wait_until 60 test -S notify
	start_bookies 3
	NOTIFY_SOCKET=$dir/notify start_hub h1
	wait_until 60 grep -q READY=1 told.out
	kill -HUP "${pid[h1]}"
	wait_until 60 grep -q RELOADING=1 told.out
	stop h1
	wait_until 60 grep -q STOPPING=1 told.out
}

# begin_inetd HOW OPTION...: a real inetd in front of a hub, at $at.
begin_inetd() {
	at=127.0.0.1:$(free_port)
	cat >hub-of-inetd <<-END
		#!/bin/sh
		HOME='$HOME' BK_CLUSTER='$BK_CLUSTER' BK_CONFIG='$BK_CONFIG' \
		    exec '$build/bin/hub-relay' ${*:2}
	END
	chmod +x hub-of-inetd
	echo "$at stream tcp $1 $(id -un) $dir/hub-of-inetd hub" >inetd.conf
	start inetd /usr/sbin/inetd -i "$dir/inetd.conf"
}

@test "inetd wait: a hub comes, leaves when unused, and comes again" {
	local i
	start_bookies 3
	begin_inetd wait --idle-exit 200ms
	wait_until 60 is_well
	for i in 1 2 3; do
		wait_until 60 nobody_listed
		echo "$i" | HUB=tcp://$at hub-pub t
	done
}

nobody_listed() {
	prints_nothing hub-relay --list hubs
}

@test "inetd nowait: the connection is passed on to a hub that runs" {
	region
	begin_inetd nowait
	wait_until 60 is_well
	expect "$at" "$publish" "$published"
	stop h1
	run frame "$at" end
	[[ $output =~ ^(end|reset)$ ]]
}

@test "the shipped unit files and inetd line are sound" {
	local folder=$top/hub-relay/etc
	sed "s|/usr/local/sbin|$build/bin|" "$folder/hub-relay.service" \
	    >hub-relay.service
	cp "$folder/hub-relay.socket" .
	verify_units ./hub-relay.service ./hub-relay.socket
	[ "$(grep -cv '^#' "$folder/inetd.conf")" -eq 1 ]
	[ "$(awk '!/^#/ { print (NF >= 8 && $4 == "wait") }' \
	    "$folder/inetd.conf")" -eq 1 ]
}

@test "with nothing configured a hub is started, and leaves by itself" {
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
