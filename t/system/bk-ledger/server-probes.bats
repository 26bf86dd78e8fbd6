#!/usr/bin/env bats
# Checks which port bk-server takes as proof that a ZooKeeper server is stopped.
# files: in memory
# bats file_tags=quick

# shellcheck disable=SC2016,SC2154 # for the inner shell; variables of common.bash
load ../../lib/shell/common

# is_stopped CLUSTER LISTED_PORT ELECTION_PORT
is_stopped() {
	bash -c '. "$0"; cluster=$1 election_port=$3; is_stopped "127.0.0.1:$2"' \
	    "$top/bk-ledger/bk-server/machines.sh" "$@"
}

@test "with gates, only a closed election port proves that ZooKeeper is stopped" {
	local open closed
	open=$(free_port)
	closed=$(free_port)
	start listener socat "TCP-LISTEN:$open,bind=127.0.0.1,reuseaddr,fork" /dev/null
	wait_until 60 socat /dev/null "TCP:127.0.0.1:$open"
	! is_stopped bk://one "$closed" "$open" || fail 'a closed gate hid a running server'
	is_stopped bk://one "$open" "$closed"
	run -1 is_stopped zk://one/ledgers "$open" "$closed"
	is_stopped zk://one/ledgers "$closed" "$open"
}
