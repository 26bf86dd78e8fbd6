#!/usr/bin/env bats
# A bookie and a hub share one configuration file and an embedded store, as they do
# under bk-cluster.service.
# shellcheck disable=SC2154 # set by run

load ../../lib/shell/common

setup() {
	enter_own_folder
	install -d -m 2770 store
	printf '%s\n' "cluster local:$dir/store" "data $dir/data" 'ballast 0' \
	    "bk-bookied@b2.data $dir/data2" 'shards 1' >config
	export BK_CONFIG=$dir/config
	unset BK_CLUSTER
}

# launch NAME COMMAND...: starts a daemon, and waits until it is ready.
launch() {
	start "$1" with_ready_fd "$1.ready" "${@:2}" --ready-fd 5
	await_ready "$1"
}

# newest_copies: prints the write quorum of the newest ledger.
newest_copies() {
	bk-ledger show -J "$(bk-ledger list -o '%l\n' | tail -n 1)" | jq .write
}

@test "a running writer keeps two copies after a second bookie has joined" {
	launch b1 bk-bookied
	echo line >app.log
	start shipper bk-ship --plain -F app app.log
	bk-read --wait -F -c 1 app
	[ "$(newest_copies)" -eq 1 ]
	bk-ledger status -J | jq -e '.healthy and .replicas.few_copies == null'
	launch b2 bk-bookied --instance b2
	wait_until 60 eval '[ "$(newest_copies)" -eq 2 ]'
	echo more >>app.log
	[ "$(bk-read -F -c 2 app | xargs)" = 'line more' ]
	bk-ledger status | grep -F "run 'bk-ledger replicate --copies 2 app'"
	bk-ledger replicate --copies 2
	[ "$(bk-ledger list -o '%W\n' app | sort -u)" = 2 ]
}

@test "a log that was created with one bookie keeps two copies once there are two" {
	launch b1 bk-bookied
	bk-ledger create --keep-time 30d app
	launch b2 bk-bookied --instance b2
	bk-add -m line app
	[ "$(newest_copies)" -eq 2 ]
}

@test "a running hub keeps two copies after a second bookie has joined" {
	launch b1 bk-bookied
	launch hub hub-relay
	hub-sub -s x -c 0 t
	[ "$(newest_copies)" -eq 1 ]
	launch b2 bk-bookied --instance b2
	wait_until 60 eval 'hub-pub -m job t; [ "$(newest_copies)" -eq 2 ]'
}

@test "status advises a further bookie on this machine, not on another" {
	launch b1 bk-bookied
	bk-ledger create -E 1 app
	bk-ledger set -E 2 -W 2 -A 2 app
	run -1 bk-ledger status
	[[ $output = *$'fix\tsystemctl enable --now bk-bookied@b2'* ]]
	launch b2 bk-bookied --instance b2
	bk-ledger status
}

@test "a hub refuses to advertise the address of the bookie" {
	local address
	address=127.0.0.1:$(free_port)
	echo "advertise $address" >>config
	launch b1 bk-bookied --listen "$address"
	run -78 hub-relay --listen 127.0.0.1:0
	[[ $output = *"cannot advertise $address"*bk-bookied.advertise* ]]
	sed -i 's/^advertise/bk-bookied.&/' config
	launch hub hub-relay --listen 127.0.0.1:0
	hub-pub --lossy -m hello news
}

@test "the programs, the listings and the packages have one version" {
	local version
	version=$(sed -n 's/^VERSION = //p' "$top/Makefile")
	launch b1 bk-bookied
	launch hub hub-relay
	[ "$(bk-bookied --version | head -n 1)" = "bk-bookied $version" ]
	[ "$(bk-ledger bookies -J | jq -r .version)" = "$version" ]
	[ "$(hub-relay -J --list hubs | jq -r .version)" = "$version" ]
	[[ $(head -n 1 "$top/.debian/changelog") = "bk ($version) "* ]]
	grep -qxF "version = \"$version\"" "$top/lib/api/python/pyproject.toml"
}
