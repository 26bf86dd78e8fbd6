# Helpers for a server whose metadata store is behind gates. Load this file after
# common.bash.
#
# Each machine NAME has the key NAME.key and the configuration NAME.conf. The server's
# programs use server.conf and the store itself, and the others use the gate.
# shellcheck shell=bash disable=SC2154 # variables of common.bash

new_server_key() {
	server_key=$(bk-bookied --keygen "$dir/server.key")
	echo "* $server_key" | tee "$dir/server.peers" >"$dir/client.peers"
	printf '%s\n' "key-file $dir/server.key" "peers-file $dir/server.peers" \
	    >"$dir/server.conf"
	export BK_CONFIG=$dir/server.conf
}

# new_gated_cluster [BOOKIES [OPTION...]]: starts the gate "gate" and the bookies b1 to bN,
# by default one, with these options. Later commands run as the server. If $store is zk, the
# gate serves a ZooKeeper of the test's own, and the server's programs use the gate too.
new_gated_cluster() {
	port[gate]=$(free_port)
	gates=127.0.0.1:${port[gate]}
	new_server_key
	if [ "$store" = zk ]; then
		export BK_CLUSTER=bk://$gates
		# These are the defaults of an embedded cluster.
		printf "%s $((${1:-1} > 1 ? 2 : 1))\n" ensemble write-quorum ack-quorum \
		    >>"$dir/server.conf"
		start_zookeeper && bk-ledger cluster init --cluster "zk://$ZK/ledgers" || return
		start_gate || return
		start_bookies "${1:-1}" "${@:2}"
		return
	fi
	export BK_CLUSTER=local:$dir/cluster
	start_bookies "${1:-1}" "${@:2}" && start_gate
}

# start_gate [OPTION...]: starts the gate, always at the same port, and waits until it is ready.
# shellcheck disable=SC2120 # the options are optional
start_gate() {
	[ "$store" != zk ] || set -- --cluster "zk://$ZK/ledgers" "$@"
	start gate with_ready_fd gate.ready bk-gate --listen "127.0.0.1:${port[gate]}" \
	    --ready-fd 5 "$@"
	await_ready gate && { [ "$store" != zk ] || await_gate gate; }
}

# new_zookeeper_gates [GATES [BOOKIES]]: starts the gates g1 to gN, by default one, and the
# bookies, by default one. The gates take turns among the addresses in the array zookeepers,
# or else use $ZK. That ZooKeeper gets the cluster /ledgers. Later commands run as a server,
# through the gates, whose list is $gates.
new_zookeeper_gates() {
	local i
	[[ -v zookeepers ]] || zookeepers=("$ZK")
	gates=
	for ((i = 1; i <= ${1:-1}; i++)); do
		port[g$i]=$(free_port)
		gates+=${gates:+,}127.0.0.1:${port[g$i]}
	done
	new_server_key
	export BK_CLUSTER=bk://$gates
	bk-ledger cluster init --cluster "zk://${zookeepers[0]}/ledgers" || return
	for ((i = 1; i <= ${1:-1}; i++)); do
		start_zookeeper_gate "g$i" && await_gate "g$i" || return
	done
	start_bookies "${2:-1}"
}

# start_zookeeper_gate gN [OPTION...]: starts that gate, always at the same port.
start_zookeeper_gate() {
	local zookeeper=${zookeepers[(${1#g} - 1) % ${#zookeepers[@]}]}
	start "$1" with_ready_fd "$1.ready" bk-gate --listen "127.0.0.1:${port[$1]}" \
	    --cluster "zk://$zookeeper/ledgers" --ready-fd 5 "${@:2}"
	await_ready "$1"
}

# await_gate NAME: waits until that gate has connected to ZooKeeper.
await_gate() {
	wait_until 60 bk-ledger cluster --cluster "bk://127.0.0.1:${port[$1]}" &>/dev/null
}

# new_machine NAME: creates the machine's key and configuration, and prints its public key.
new_machine() {
	printf '%s\n' "cluster bk://${gates:-127.0.0.1:${port[gate]}}" "key-file $dir/$1.key" \
	    "peers-file $dir/client.peers" >"$dir/$1.conf"
	bk-bookied --keygen "$dir/$1.key"
}

# admit_machine NAME [RIGHT...]: creates a machine and admits it.
admit_machine() {
	bk-ledger admit "$1" "$(new_machine "$1")" "${@:2}"
}

# list_machine NAME [RIGHT...]: creates a machine, lists it in the server's peers file, and
# waits until the daemons have reloaded that. Without rights, the machine has all.
list_machine() {
	local name reloads
	echo "$1 $(new_machine "$1") ${*:2}" >>"$dir/server.peers"
	for name in "${!port[@]}"; do
		[[ -n ${pid[$name]:-} && -s $name.ready ]] || continue
		reloads=$(grep -c reloaded "$name.log") || :
		kill -HUP "${pid[$name]}"
		wait_until 60 has_reloaded "$name" "$reloads" || return
	done
}

has_reloaded() {
	(($(grep -c reloaded "$1.log") > $2))
}

# on NAME COMMAND...: runs a program as that machine. "start JOB exec_on NAME COMMAND..."
# runs it in the background.
on() (
	exec_on "$@"
)

exec_on() {
	unset BK_CLUSTER
	BK_CONFIG=$dir/$1.conf exec "${@:2}"
}
