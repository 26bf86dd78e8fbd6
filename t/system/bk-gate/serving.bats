#!/usr/bin/env bats
# Programs on other machines use an embedded store through its gate.
# stores: local

# shellcheck disable=SC2154 # variables of common.bash
load ../../lib/shell/common
load ../../lib/shell/gate

# copies LOG: prints the write quorum of the log's only ledger.
copies() {
	bk-ledger list -o '%W\n' "$1"
}

@test "a machine writes and reads a log, with as many copies as the server's programs" {
	new_gated_cluster
	list_machine web
	seq 1000 | on web bk-add one
	run -0 on web bk-read one
	[ "$output" = "$(seq 1000)" ]
	[ "$(bk-read one)" = "$(seq 1000)" ]
	start_bookie b2
	seq 3 | on web bk-add two
	[ "$(copies one) $(copies two)" = '1 2' ]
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

@test "a client without a key, or with an unknown one, is refused" {
	new_gated_cluster
	new_machine stranger
	run -77 on stranger bk-ledger list
	[[ $output = *"gate 127.0.0.1:${port[gate]}: the peer rejected this program's key"* ]]
	[[ $output = *'bk-server admit'* && $output != *'peers file'* ]]
	run -78 bk-ledger list -C /dev/null --cluster "bk://127.0.0.1:${port[gate]}"
	[[ $output = *'needs the settings key-file and peers-file'* ]]
}

@test "a key with too many sessions is told so, also over a distant link" {
	new_gated_cluster
	admit_machine web max-sessions=1
	echo line >input
	start shipper exec_on web bk-ship -F log.web input
	wait_until 60 bk-ledger logs -q log.web
	far=$(free_port)
	start link wan -d 50 "$far" "${port[gate]}"
	wait_until 60 grep -q listening link.out
	run -75 on web bk-read --cluster "bk://127.0.0.1:$far" log.web
	[[ $output = *'limit of sessions'*'max-sessions=1'* ]]
}

@test "a client tries the next address" {
	new_gated_cluster
	list_machine web
	on web bk-add --cluster "bk://127.0.0.1:$(free_port),127.0.0.1:${port[gate]}" -m line log
}

# bats test_tags=ci
@test "a gate refuses another root, missing keys, and a store that has a gate" {
	new_gated_cluster
	run -78 bk-gate -t --cluster zk://127.0.0.1/other
	[[ $output = *'local:DIR or zk://HOST/ledgers'* ]]
	run -78 bk-gate -t --cluster bk://127.0.0.1
	run -78 bk-gate -C /dev/null --listen 127.0.0.1:0
	[[ $output = *'needs the settings key-file and peers-file'* ]]
	run -75 bk-gate --listen 127.0.0.1:0
	[[ $output = *'another gate already serves'* ]]
	bk-gate -t
}

@test "status shows the gate, on the server and on a client" {
	new_gated_cluster 2
	list_machine web
	run -0 bk-ledger status
	grep -E "^gate\s+ok\s+running at 127.0.0.1:${port[gate]}" <<<"$output"
	run -0 on web bk-ledger status
	grep -E '^gate\s+ok' <<<"$output"
	stop gate
	[ "$status" = 0 ]
	run -1 bk-ledger status
	[[ $output = *'the gate is down'*'systemctl restart bk-gate'* ]]
	run -1 on web bk-ledger status
	[[ $output = *'Connection refused'*'systemctl restart bk-gate'* ]]
}

@test "status needs the right read or monitor, and then logs no refusal" {
	local right
	new_gated_cluster
	start_hub h1 --ensemble 1 --shards 1
	admit_machine web
	on web bk-add -m line app.web
	run -77 on web bk-ledger status
	[[ ${#lines[@]} = 1 && $output = *"lacks the right 'read' or 'monitor'"*'on the server'* ]]
	run -77 on web bk-ledger list
	[[ $output = *'bk-ledger list --names'* ]]
	on web bk-ledger list --names | grep app.web
	run -77 on web bk-ledger du
	[[ $output = *"bk-ledger du --match '*'" ]]
	[ "$(on web bk-ledger du --match '*' -o '%n\n')" = app.web ]
	for right in read monitor; do
		admit_machine "$right" "$right"
		run -0 on "$right" bk-ledger status
		[[ $output != *'bk-ledger: '* ]]
	done
}

@test "a command that the key may not run names bk-server admit" {
	local command
	new_gated_cluster
	admit_machine web
	bk-add -E 1 -W 1 -A 1 -m line app.db
	for command in 'delete -y app.db' create 'create app.db' compact; do
		# shellcheck disable=SC2086 # a list of words
		run -77 on web bk-ledger $command
		[[ $output = *'bk-server admit'* && $output != *'peers file'* ]]
	done
}

@test "a follower of a pattern exits 77 when it loses the right to read" {
	new_gated_cluster
	admit_machine web
	admit_machine laptop read
	mkfifo pipe
	exec 7<>pipe
	start writer exec_on web bk-add app.web pipe 7>&-
	echo 1 >&7
	start follower exec_on laptop bk-read -F --match 'app.*'
	wait_until 60 test -s follower.out
	bk-ledger admit --rights laptop
	echo 2 >&7
	wait_until 30 has_ended "${pid[follower]}"
	await follower
	[ "$status" = 77 ]
}

@test "commands for ZooKeeper refuse a gate" {
	new_gated_cluster
	list_machine web
	run -64 on web bk-ledger cluster destroy -y --id any
	[[ $output = *'does not apply to an embedded cluster'* ]]
	run -64 on web bk-ledger cluster protect
	[[ $output = *'applies only to a cluster in ZooKeeper'* ]]
}

@test "a bookie that uses the gate does not retire the store beside its data" {
	new_gated_cluster
	list_machine other
	mkdir b2
	ln -s ../cluster b2/store
	BK_CLUSTER=bk://127.0.0.1:${port[gate]} start_bookie b2
	bk-add -m line log
}

@test "systemd starts the gate through its socket, and the gate serves metrics" {
	new_gated_cluster
	list_machine web
	stop gate
	metrics=127.0.0.1:$(free_port)
	start gate systemd-socket-activate -l "127.0.0.1:${port[gate]}" -E BK_CONFIG -E BK_CLUSTER \
	    -E ASAN_OPTIONS bk-gate --metrics "$metrics"
	wait_until 60 listens "${port[gate]}"
	on web bk-add -m line log
	curl -sf "http://$metrics/ready"
	curl -sf "http://$metrics/metrics" | grep -E '^bk_gate_requests_total [1-9]'
}

@test "a slow link is not taken for a failed gate" {
	new_gated_cluster
	list_machine web
	slow=$(free_port)
	# The list of names is one response, which takes longer than the session's timeout.
	mkdir in
	for n in {100..199}; do echo line >"in/$(printf "$n%0150d" 0)"; done
	bk-ship -E 1 -W 1 -A 1 %f "$PWD/in/*"
	start link wan -r 1200 -w 600 "$slow" "${port[gate]}"
	wait_until 60 grep -q listening link.out
	run -0 --separate-stderr on web bk-read -v --cluster "bk://127.0.0.1:$slow" \
	    --match '199*' -o '%s\n'
	[ "$output" = line ]
	[[ $stderr != *'metadata store'* ]]
}

# t/system/bk-gate/zookeeper.bats shows what revoke does with two such gates.
# bats test_tags=quick
@test "gates whose hosts have the same name confirm the admitted keys separately" {
	load rules
	new_gated_cluster
	admit_machine web
	first=$(raw_as server 'list -bk/admitted')
	stop gate KILL
	start_gate
	bk-ledger revoke web
	second=$(raw_as server 'list -bk/admitted')
	[[ $first = *gate* && $second = *gate* ]]
	[ "$first" != "$second" ] || fail "both gates confirm as: $first"
}
