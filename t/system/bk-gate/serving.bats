#!/usr/bin/env bats
# Programs on other machines use an embedded store through its gate.
# stores: local

# shellcheck disable=SC2154 # variables of common.bash
load ../../lib/shell/common
load ../../lib/shell/gate

# copies LOG: prints the write quorum of the last ledger.
copies() {
	bk-ledger show -J "$(bk-ledger list -J "$1" | jq -s 'last.ledger')" | jq .write_quorum
}

@test "a machine writes and reads a log, with as many copies as the server has bookies" {
	new_gated_cluster
	list_machine web
	seq 1000 | on web bk-add one
	run -0 on web bk-read one
	[ "$output" = "$(seq 1000)" ]
	[ "$(bk-read one)" = "$(seq 1000)" ]
	start_bookie b2
	seq 3 | on web bk-add two
	[ "$(copies one) $(copies two)" = "1 2" ]
}

@test "a machine publishes and subscribes" {
	new_gated_cluster
	start_hub h1 --ensemble 1
	list_machine web
	on web hub-sub -c 0 -s reader news
	on web hub-pub -m hello news
	run -0 on web hub-sub -c 1 -s reader news
	[ "$output" = hello ]
}
