#!/usr/bin/env bats
# libbk uses the tools' local cluster, settings and keys, and leaves the process that
# links it alone.
# sanitizers
# files: in memory

# shellcheck disable=SC2030,SC2031,SC2034,SC2154 # variables of bats and common.bash
load ../../lib/shell/common
load ../../lib/shell/damage
load ../../lib/shell/scenario

# bats test_tags=ci
@test "a first program needs no set-up, and gets no output, handler or child" {
	run -0 libbk_process traces
	[ -z "$output" ]
	[ "$(bk-read log)" = one ]
}

# bats test_tags=ci
@test "an interrupted start of the local cluster leaves the program no child" {
	libbk_interrupt start
}

# bats test_tags=ci
@test "a shortage of descriptors is an error and no exit" {
	bk-add -m one log
	run -0 libbk_process shortage
	[ -z "$output" ]
}

# bats test_tags=ci
@test "the library does not reuse closed standard descriptors" {
	libbk_process closed
	[ "$(bk-read log)" = one ]
}

# bats test_tags=ci
@test "an open connection restarts the local bookies after they were killed" {
	start_scenario writer libbk_process revival
	await_step writer connected
	for bookie in b1 b2 b3; do
		kill_local "$bookie"
	done
	finish_scenario writer
	[ "$(bk-read log)" = one ]
}

# bats test_tags=ci
@test "two connections use two clusters with their own keys" {
	for name in a b; do
		echo "client $(bk-bookied --keygen "$name-client.key")" >"$name-bookie.peers"
		echo "127.0.0.1:* $(bk-bookied --keygen "$name-bookie.key")" >"$name-client.peers"
		printf '%s\n' "cluster local:$dir/$name-store" "key-file $dir/$name-client.key" \
		    "peers-file $dir/$name-client.peers" 'ensemble 1' >"$name.conf"
		start_bookie "$name" --cluster "local:$dir/$name-store" \
		    --key-file "$name-bookie.key" --peers-file "$name-bookie.peers"
	done
	libbk_process clusters 'config a.conf' "$(<b.conf)"
	[ "$(bk-read -C a.conf log)" = first ]
	[ "$(bk-read -C b.conf log)" = second ]
}

# bats test_tags=ci
@test "unacknowledged messages are delivered again, also after a takeover" {
	libbk_topic acknowledge
}

# bats test_tags=ci
@test "a connection can take over or delete a subscription that it has open" {
	libbk_topic displace
}

# bats test_tags=ci
@test "a subscription that is not read does not hold up another one" {
	start_scenario subscriber libbk_topic stall
	await_step subscriber stalled
	finish_scenario subscriber
	prints_nothing hub-sub -s me --peek bulk
}

# bats test_tags=ci
@test "a busy topic appender does not starve another one" {
	libbk_topic fairness
}

# bats test_tags=ci
@test "the library and the tools exchange encrypted messages" {
	echo "bk-seal-1 $(printf '%064d' 1)" | install -m 600 /dev/stdin key
	hub-sub -s me -c 0 in out
	hub-pub --seal key -m hello in
	run -1 libbk_topic relay
	[[ $output = *"got 'access denied'"* ]]
	libbk_topic relay 'seal key'
	[ "$(hub-sub --seal key -s me -c 1 out)" = hello ]
}
