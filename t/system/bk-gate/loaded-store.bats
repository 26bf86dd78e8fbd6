#!/usr/bin/env bats
# Programs keep running while the gate's store is replaced by a loaded dump.

load ../../lib/shell/common
load ../../lib/shell/gate

has_followed() {
	cmp -s follower.out app.log
}

has_new_ledger() {
	[ "$(bk-ledger list app.web | wc -l)" -eq 2 ]
}

# A load starts the version of each node again, so it is below the one that the programs know.
# bats test_tags=quick
@test "a shipper and a follower of a continued ledger go on after a load" {
	local n
	new_gated_cluster
	admit_machine web
	for n in 1 2 3; do
		echo $n >>app.log
		on web bk-ship app.web app.log
	done
	echo 4 >>app.log
	start shipper exec_on web bk-ship -F app.web app.log
	start follower exec_on web bk-read -F app.web
	wait_until 60 has_followed
	stop b1
	stop gate
	bk-ledger dump >metadata
	rm -r cluster
	bk-ledger load <metadata
	start_bookie b1
	start_gate
	echo 5 >>app.log
	wait_until 30 has_new_ledger
	echo 6 >>app.log
	wait_until 30 has_followed
	stop shipper
	[ "$status" -eq 0 ]
}
