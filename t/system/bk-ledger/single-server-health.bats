#!/usr/bin/env bats
# "bk-ledger status" and "metrics" agree on the gate and the disk of an embedded store.
# files: in memory

# shellcheck disable=SC2154 # variables of common.bash and gate.bash
load ../../lib/shell/common
load ../../lib/shell/gate

# metric NAME [COMMAND...]: prints the metric's values. The command may precede bk-ledger.
metric() {
	"${@:2}" bk-ledger metrics | awk "/^bk_cluster_$1[{ ]/ { print \$2 }"
}

gate_is_up() {
	run -0 "$@" bk-ledger status --strict
	grep -P '^gate\tok' <<<"$output"
	[ "$(metric gate_up "$@")" = 1 ]
}

gate_is_down() {
	run -1 bk-ledger status
	[[ $output = *$'gate\tproblem\t'"$1"*'systemctl restart bk-gate'* ]]
	[ "$(metric gate_up)" = 0 ]
}

# with_free KIB COMMAND...: the command sees disks of 1,000,000 KiB with this much free.
with_free() {
	FREE_KIB=$1 LD_PRELOAD=$build/t/preload/free_space.so "${@:2}"
}

# bats test_tags=quick
@test "a hung or dead gate is down, until it is retired" {
	new_gated_cluster 2
	list_machine watcher monitor
	gate_is_up
	gate_is_up on watcher
	suspend_process gate
	gate_is_down 'running, but does not respond'
	stop gate KILL
	gate_is_down 'not running'
	rm cluster/gate
	run -0 bk-ledger status --strict
	[[ $output != *$'\ngate'* ]]
	run -0 bk-ledger metrics
	[[ $output != *'gate_up{'* ]]
}

@test "a gate at a wildcard address is up, even if it refuses the key" {
	new_gated_cluster 2
	stop gate
	start gate with_ready_fd gate.ready bk-gate --listen "${port[gate]}" --ready-fd 5
	await_ready gate
	gate_is_up
	[ "$(metric gate_up env BK_CONFIG=/dev/null)" = 1 ]
	suspend_process gate
	[ "$(metric gate_up)" = 0 ]
}

@test "a gate at a Unix socket gets the request there" {
	new_gated_cluster 2
	stop gate
	start gate with_ready_fd gate.ready bk-gate --listen "unix:$dir/gate.sock" --ready-fd 5
	await_ready gate
	gate_is_up
	suspend_process gate
	[ "$(metric gate_up)" = 0 ]
}

# bats test_tags=extra
@test "a gate that starts on demand is not down" {
	new_gated_cluster 2
	stop gate
	start gate systemd-socket-activate -l "127.0.0.1:${port[gate]}" -E BK_CONFIG -E BK_CLUSTER \
	    "$(command -v bk-gate)"
	wait_until 60 grep -q Listening gate.log
	gate_is_up
}

# bats test_tags=root
@test "a gate in another network namespace raises no alarm" {
	new_gated_cluster 2
	run -0 unshare --net bk-ledger metrics
	[[ $output != *'gate_up{'* ]]
}

@test "a nearly full disk under the store is a problem, also through the gate" {
	new_gated_cluster 2
	list_machine watcher monitor
	with_free 110000 bk-ledger status --strict
	[ "$(metric store_nearly_full with_free 110000)" = 0 ]
	run -1 with_free 90000 bk-ledger status
	[[ $output = *"metadata store's disk has only 92160000 bytes"*"df -h $dir/cluster"* ]]
	[ "$(metric store_nearly_full with_free 90000)" = 1 ]
	stop gate
	with_free 90000 start_gate
	run -1 on watcher bk-ledger status
	[[ $output = *"metadata store's disk has only 92160000 bytes"* ]]
	[ "$(metric store_free_bytes on watcher)" = 92160000 ]
}

failed_commits() {
	(($(wc -c <full) >= $1))
}

# A process without a session tries to start one, and to end the dead one, each second. Other
# retries add a few attempts. A slow machine makes fewer, so the bound needs no speed.
# bats test_tags=quick
@test "programs do not make each other retry on a full disk" {
	local name began
	new_cluster
	start_bookie b1
	echo line | bk-add -E 1 -W 1 -A 1 log
	start dead bk-read -F log
	wait_until 60 grep -q line dead.out
	stop b1
	touch full
	for name in r1 r2 r3; do
		LD_PRELOAD=$build/t/preload/full_store.so start $name bk-read -F log
	done
	began=$SECONDS
	wait_until 60 failed_commits 3
	stop dead KILL
	wait_until 120 failed_commits 40
	(($(wc -c <full) <= 3 * 4 * (SECONDS - began + 1)))
	[ "$(grep -c 'No space left' r1.log)" -le $((1 + (SECONDS - began) / 60)) ]
}
