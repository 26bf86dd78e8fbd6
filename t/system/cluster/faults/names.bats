#!/usr/bin/env bats
# Host names that only a module in nsswitch.conf knows, and a name service that is
# slow, fails or hangs. t/lib/preload/mock_names.c lists the names.
# stores: local zk

load ../../../lib/shell/common

setup() {
	enter_own_folder
	new_cluster
	printf 'ensemble 1\nwrite-quorum 1\nack-quorum 1\n' >config
	export BK_CONFIG=$dir/config
}

# start_named_hub NAME HOST: starts a hub that advertises HOST.
start_named_hub() {
	port[$1]=$(free_port)
	start "$1" with_ready_fd "$1.ready" with-names hub-relay --shards 1 \
	    --listen "127.0.0.1:${port[$1]}" --advertise "$2" --ready-fd 5
	await_ready "$1"
}

has_line() {
	with-names bk-read "$1" | grep -qx "$2"
}

# bats test_tags=store:local
@test "a bookie and a hub are found by names that only a name service module knows" {
	start_bookie b1 --advertise b1.good.test
	start_named_hub h1 h1.good.test
	with-names bk-add -m line t
	[ "$(with-names bk-read t)" = line ]
	with-names hub-pub --probe news
}

# bats test_tags=slow,store:local
@test "programs wait for a lookup that takes longer than their timeouts" {
	local name
	start_bookie b1 --advertise b1.good.test
	start_named_hub h1 h1.slow.test
	start publisher with-names hub-pub --lossy -m line news
	start status with-names bk-ledger status

	export BK_CLUSTER=local:$dir/second
	start_bookie b2 --advertise b2.slow.test
	start writer with-names bk-add -m line t
	for name in publisher status writer; do
		await "$name"
		[ "$status" -eq 0 ]
	done
	[ "$(with-names bk-read t)" = line ]
}

# bats test_tags=store:local
@test "a hung lookup delays neither the other bookies nor the exit" {
	start_bookie b1 --advertise b1.good.test
	start_bookie b2 --advertise b2.good.test
	start_bookie b3 --advertise b3.hung.test
	seq 100 | with-names bk-add -E 3 -W 3 -A 2 t 2>add.log
	[ -e lookup.hung ]
	with-names bk-read t 2>read.log | cmp - <(seq 100)
	# A program that had waited for the end of the lookup would report it.
	run -1 grep 'cannot resolve' add.log read.log
}

# bats test_tags=store:local
@test "a reader whose first bookie's lookup hangs asks another bookie" {
	local n
	start_bookie b1 --advertise b1.good.test
	start_bookie b2 --advertise b2.hung.test
	start_bookie b3 --advertise b3.hung.test
	with-names bk-add -E 3 -W 3 -A 1 -m line t
	# Each reader begins with a random bookie.
	for n in {1..8}; do start "reader$n" has_line t line; done
	for n in {1..8}; do
		await "reader$n"
		[ "$status" -eq 0 ]
	done
	run -1 grep 'cannot resolve' reader?.log
}

# bats test_tags=store:local
@test "a signal ends a program whose lookup hangs" {
	local command
	for command in "hub-sub --hub tcp://h.hung.test:1 t" \
	    "bk-read --cluster zk://zk.hung.test/ledgers t" \
	    "bk-bookied --data b --listen b.hung.test:0"; do
		rm -f lookup.hung
		# shellcheck disable=SC2086 # a program and its arguments
		start program with-names $command
		wait_until 60 test -e lookup.hung
		stop program
		[[ $status = @(0|143) ]]
	done
}

# bats test_tags=store:local
@test "a running writer reconnects while the name service hangs" {
	start_bookie b1 --advertise b1.good.test
	echo one >app.log
	start writer with-names bk-ship --plain -F t app.log
	wait_until 60 has_line t one
	touch names.hang
	stop b1
	start_bookie b1 --advertise b1.good.test
	echo two >>app.log
	wait_until 60 test -e lookup.hung
	mkdir elsewhere
	cd elsewhere
	wait_until 60 has_line t two
}

# bats test_tags=store:local
@test "a program names the cause when a lookup fails" {
	start_bookie b1 --advertise b1.failing.test
	start writer with-names bk-add -m line t
	start publisher with-names hub-pub --hub tcp://h.failing.test:1 -m line t
	wait_until 60 grep -q 'cannot resolve its host name: no response from the DNS' writer.log
	wait_until 60 grep -q 'h.failing.test:1: no response from the DNS' publisher.log
}

# in_network ADDRESS COMMAND...: runs the command on a machine that has only this
# address besides loopback, and on which the name zk has an IPv4 and an IPv6 address.
# Port 2181 there leads to the Unix socket zk.sock.
in_network() {
	printf '%s zk\n' 127.0.0.1 2001:db8::5 >hosts
	unshare --user --map-root-user --net --mount --pid --fork bash -ec '
	    ip link set lo up
	    ip address add "$1" dev lo
	    mount --bind hosts /etc/hosts
	    socat TCP4-LISTEN:2181,fork UNIX-CONNECT:zk.sock &
	    with-names "${@:2}"' bash "$@"
}

# bats test_tags=store:zk,extra
@test "ZooKeeper is reached from a machine that has only one address family" {
	local address
	start relay socat UNIX-LISTEN:zk.sock,fork "TCP:$ZK"
	wait_until 60 test -S zk.sock
	for address in 192.0.2.1/32 2001:db8::1/128; do
		# A client begins with a random address of the name.
		in_network $address sh -ec 'for _ in 1 2 3 4 5 6; do
		    bk-ledger list --cluster "zk://zk/${BK_CLUSTER#zk://*/}"; done'
	done
}
