#!/usr/bin/env bats
# Bookies and hubs record the hosts that use the keys that all clients share, for the last
# step of "bk-server convert".

load ../../lib/shell/common

setup() {
	local name
	enter_own_folder
	export BK_CLUSTER=local:$dir/cluster
	mkdir etc keys
	echo "127.0.0.1:* $(bk-bookied --keygen etc/server.key)" >etc/peers
	cp etc/peers keys/peers
	for name in reader writer admin writers; do
		echo "client/$name $(bk-bookied --keygen keys/$name) add read publish subscribe"
	done >>etc/peers
	touch etc/quorum.auth
	printf '%s\n' 'ensemble 1' 'write-quorum 1' 'ack-quorum 1' "key-file $dir/etc/server.key" \
	    "peers-file $dir/etc/peers" >etc/config
	export BK_CONFIG=$dir/etc/config
}

# as KEY PROGRAM ARGUMENT...: runs the program with that key.
as() {
	"$2" --key-file "keys/$1" --peers-file keys/peers "${@:3}"
}

# has_records KIND...: this host has exactly these kinds of record.
has_records() {
	[ "$(bk-ledger cluster conversion | awk -v host="$HOSTNAME" '$2 == host { print $1 }' |
	    uniq | xargs)" = "$*" ]
}

# bats test_tags=quick
@test "a host stays recorded after its connection and a restart, until it uses another key" {
	local name
	start_bookie b1
	for name in reader writer admin; do
		as $name bk-add -m line log
		wait_until 30 has_records latest
		stop b1
		start_bookie b1
		has_records latest
		as writers bk-add -m line log
		wait_until 30 has_records
	done
}

# bats test_tags=quick
@test "an open connection to a hub stays recorded although the host has used a new key since" {
	start_bookie b1
	start_hub h1 --shards 1
	export HUB=tcp://127.0.0.1:${port[h1]}
	start worker hub-sub --key-file keys/writer --peers-file keys/peers -s worker jobs
	wait_until 30 eval 'bk-ledger cluster conversion | grep -q ^open'
	as writers hub-pub -m job jobs
	wait_until 30 has_records open
	as writers hub-pub -m job jobs
	has_records open
	stop worker
	wait_until 30 has_records
}

@test "a cluster that bk-server did not create records nothing" {
	rm etc/quorum.auth
	start_bookie b1
	as writer bk-add -m line log
	stop b1
	prints_nothing bk-ledger cluster conversion
}

@test "the actions that serve bk-server refuse --force, and change nothing" {
	local action
	start_bookie b1
	for action in 'conversion secrets 1234' servers dedicate 'revoke etc/quorum.auth' \
	    'credentials made'; do
		# shellcheck disable=SC2086 # an action and its operands
		run -64 bk-ledger cluster --force $action
		[[ $output = *'--force applies only to protect'* ]] || fail "$output"
	done
	prints_nothing bk-ledger cluster conversion
	[ ! -e made ]
}

@test "a record keeps its first value, and 'end' deletes all records" {
	start_bookie b1
	bk-ledger cluster conversion secrets 1234
	bk-ledger cluster conversion secrets 1234
	run -73 bk-ledger cluster conversion secrets 5678
	bk-ledger cluster conversion -n end
	[ "$(bk-ledger cluster conversion)" = secrets ]
	run -64 bk-ledger cluster conversion secrets
	run -64 bk-ledger cluster conversion a/b c
	bk-ledger cluster conversion end
	bk-ledger cluster conversion end
	prints_nothing bk-ledger cluster conversion
}

# check_old_hosts OPTION...: runs the last step's check without ZooKeeper servers, and gives
# bk-ledger these options.
check_old_hosts() {
	# shellcheck disable=SC2016 # for the inner shell
	bash -c '. "$0/machines.sh"; . "$0/convert.sh"; machines=() options=("$@")
	    ledger() { bk-ledger "$@" "${options[@]}"; }
	    require_no_old_hosts' "$top/bk-ledger/bk-server" "$@"
}

# bats test_tags=quick
@test "the check for old keys fails if it cannot read the records" {
	start_bookie b1
	check_old_hosts -C etc/config --cluster "$BK_CLUSTER"
	! check_old_hosts -C /dev/null --cluster "bk://127.0.0.1:$(free_port)" ||
	    fail 'unreadable records passed for none'
}
