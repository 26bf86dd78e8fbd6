#!/usr/bin/env bats
# The rolling upgrade from the newest release, for servers with gates and admitted machines.
# stores: local zk
# limit: 400 s
# bats file_tags=release
# suite: ops

# shellcheck disable=SC2154 # variables of the loaded files
load ../lib/shell/common
load ../lib/shell/gate
load ../lib/shell/releases
load ../lib/shell/mixed

# The case starts its own ZooKeeper, because a gate's root is fixed.
setup_file() {
	trace_failures_only
	build_release
}

teardown_file() {
	:
}

# Sets $daemons. An embedded store has one gate, and ZooKeeper gets one for each bookie.
start_old_servers() {
	if [ "$store" = zk ]; then
		start_zookeeper
		old new_zookeeper_gates 3 3
		daemons=(g1 b1 hub g2 b2 g3 b3)
	else
		old new_gated_cluster 3
		daemons=(b1 gate hub b2 b3)
	fi
	old start_hub hub --shards 2
}

upgrade_daemon() {
	stop "$1"
	[ "$status" -eq 0 ]
	case $1 in
	gate) start_gate ;;
	g?) start_zookeeper_gate "$1" && await_gate "$1" ;;
	b?) start_bookie "$1" ;;
	hub) start_hub hub ;;
	esac
}

# add_rolling LOG: writes the load into many ledgers, and prints the acknowledged lines.
add_rolling() { load_lines | bk-add --roll-size 2k -o '%s\n' "$1"; }

# as_web COMMAND...: runs a function with the admitted machine's configuration.
as_web() {
	unset BK_CLUSTER
	BK_CONFIG=$dir/web.conf "$@"
}

# is_refused MACHINE: no gate lets the machine read its log.
is_refused() {
	local gate status
	for gate in ${gates//,/ }; do
		status=0
		old on "$1" bk-read --cluster "bk://$gate" "app.$1" || status=$?
		((status == 77)) || return
	done
}

# admits_and_revokes RELEASE OTHER MACHINE: one release admits a new machine and begins its log.
# The other continues the log, and revokes the machine.
admits_and_revokes() {
	$1 admit_machine "$3"
	seq 5 >"$3.txt"
	$1 on "$3" bk-ship --plain "app.$3" "$3.txt"
	seq 6 10 >>"$3.txt"
	$2 on "$3" bk-ship --plain "app.$3" "$3.txt"
	run -77 "$1" on "$3" bk-read app.web
	$2 bk-ledger revoke "$3"
	wait_until 60 is_refused "$3"
	$2 bk-read "app.$3" | cmp - <(seq 10)
}

is_shipped() { bk-read files.web | cmp -s - shipped; }

@test "admitted machines lose nothing and keep their rights during a rolling upgrade" {
	local name step=0
	local -a clients=(web_add server_add web_read server_read publish receive)
	start_old_servers
	old admit_machine web own read=servers publish subscribe
	old admit_machine revoked
	old bk-ledger revoke revoked
	old on web hub-sub -s x -c 0 news
	touch app.log
	old start shipper exec_on web bk-ship -F files.web app.log
	old start web_add as_web add_rolling app.web
	# Current clients also use the old gates, as on the first server that is upgraded.
	new start server_add add_rolling servers
	await_progress web_add server_add
	old start web_read exec_on web bk-read -F servers
	new start server_read bk-read -F app.web
	old start publish as_web publish_load
	old start receive exec_on web hub-sub -s x --ack=write news
	for name in "${daemons[@]}" ''; do
		await_progress "${clients[@]}"
		step=$((step + 1))
		echo "step $step" | tee -a shipped >>app.log
		wait_until 60 is_shipped
		admits_and_revokes old new "a$step"
		admits_and_revokes new old "b$step"
		is_refused revoked
		[ -z "$name" ] || upgrade_daemon "$name"
	done
	finish_load server_add web_read web_add server_read
	# The admitted machine is upgraded last, with a line that is not yet shipped.
	stop shipper KILL
	echo unread | tee -a shipped >>app.log
	mv app.log app.log.1
	echo rotated | tee -a shipped >app.log
	on web bk-ship files.web app.log
	is_shipped
	bk-ledger replicate
	bk-ledger check --deep
}
