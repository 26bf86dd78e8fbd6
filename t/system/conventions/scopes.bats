#!/usr/bin/env bats
# Several daemons that share one configuration file.
# files: in memory

load ../../lib/shell/common

setup() {
	enter_own_folder
	export BK_CONFIG=$dir/config
}

configure() {
	printf '%s\n' "cluster local:$dir/store" "data $dir/data" 'ballast 0' "$@" >config
}

# start_daemon NAME COMMAND...: starts the daemon and waits until it is ready.
start_daemon() {
	start "$1" with_ready_fd "$1.ready" "${@:2}" --ready-fd 5
	await_ready "$1"
}

# bats test_tags=ci
@test "a line for one daemon overrides the plain line, wherever it stands" {
	local bookie hub
	bookie=127.0.0.1:$(free_port)
	hub=127.0.0.1:$(free_port)
	configure "hub-relay.metrics $hub" "metrics $bookie" 'shards 1' \
	    "hub-relay.listen unix:$dir/hub.socket" "listen unix:$dir/bookie.socket"
	bk-bookied -t
	hub-relay -t
	bk-ledger config -o '%n %v\n' | grep -x "hub-relay.metrics $hub"
	start_daemon bookie bk-bookied
	start_daemon hub hub-relay
	[[ $(curl -fsS "http://$bookie/metrics") = *bk_bookie_* ]]
	[[ $(curl -fsS "http://$hub/metrics") != *bk_bookie_* ]]
	hub-pub --lossy --hub "unix:$dir/hub.socket" -m hello news
}

# bats test_tags=ci
@test "the checks report every clash" {
	configure 'metrics 8000' 'listen 3181' 'advertise host:3181'
	run --separate-stderr -78 hub-relay -t
	[ "$(grep -c 'bk-bookied and hub-relay would both use' <<<"$stderr")" -eq 3 ]
	# Nothing shows that this machine has a hub, until a line is meant for one.
	bk-bookied -t
	echo 'region ams' >>config
	run -78 bk-bookied -t
	run -78 bk-ledger config

	configure 'bk-bookied.listen 127.0.0.1:9000' 'hub-relay.metrics 9000'
	run -78 bk-ledger config
	configure "bk-bookied@b2.journal $dir/data"
	run -78 bk-bookied -t --instance b2
	configure 'listen 127.0.0.1:0' 'advertise host' 'bk-bookied.metrics 127.0.0.1:9000' \
	    'hub-relay.metrics 127.0.0.2:9000'
	hub-relay -t
}

@test "a clash is found under another spelling, and within one daemon" {
	local line
	for line in "bk-bookied@b2.data $dir//data/" 'hub-relay.metrics localhost:9000' \
	    'bk-bookied.metrics 9000'; do
		configure 'bk-bookied.listen 127.0.0.1:9000' "$line"
		run --separate-stderr -78 bk-bookied -t
		[[ $stderr = *'config:5: '*'would both use'* ]]
	done
	mkdir data
	ln -s data link
	configure "bk-bookied@b2.data $dir/link"
	run -78 bk-ledger config
	configure "bk-bookied@b2.data $dir/data2"
	bk-ledger config
}

@test "a daemon of a shared store warns that its TCP port admits everybody" {
	local daemon
	mkdir -m 2770 store
	configure
	for daemon in bk-bookied hub-relay; do
		run -0 "$daemon" -t --listen 127.0.0.1:9000
		[[ $output = *'outside the group'* ]]
		run -0 "$daemon" -t
		[ -z "$output" ]
	done
}

@test "a wrong program or setting in a name exits 78" {
	local line
	for line in 'hub.metrics 1' 'hub-relay.data x' 'hub-relay@a.listen 1' \
	    'bk-bookied@.listen 1' 'bk-bookied.metrix 1' '.metrics 1'; do
		configure "$line"
		run --separate-stderr -78 bk-ledger list
		[[ $stderr = *"config:4: ${line% *}: "* ]]
	done
}

@test "one bookie takes writes, and an instance raises the number of copies" {
	configure "bk-bookied@b2.data $dir/second" 'id first'
	start_daemon first bk-bookied
	bk-add -m one single
	start_daemon second bk-bookied --instance b2
	[ "$(bk-ledger bookies -J | jq -r .bookie | sort | xargs)" = 'b2 first' ]
	stop second
	run --separate-stderr -69 bk-add -m two double
	[[ $stderr = *'2 needed'* ]]
}

@test "config shows every value of a repeated setting that is in effect" {
	printf '%s\n' 'data /small' 'data /large' 'bk-bookied@b2.data /other' >twice
	bk-ledger config -C twice -o '%n %v %w\n' | grep '^data ' >shown
	printf '%s\n' 'data /small twice:1' 'data /large twice:2' | diff - shown
}
