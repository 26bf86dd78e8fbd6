# Helpers for a server whose embedded store is behind a gate. Load this file after
# common.bash.
#
# Each machine NAME has the key NAME.key and the configuration NAME.conf. The server's
# programs use server.conf and the store itself, and the others use the gate.
# shellcheck shell=bash disable=SC2154 # variables of common.bash

# new_gated_cluster [BOOKIES [OPTION...]]: starts the gate "gate" and the bookies b1 to bN,
# by default one, with these options. Later commands run as the server.
new_gated_cluster() {
	port[gate]=$(free_port)
	server_key=$(bk-bookied --keygen "$dir/server.key")
	echo "* $server_key" | tee "$dir/server.peers" >"$dir/client.peers"
	printf '%s\n' "key-file $dir/server.key" "peers-file $dir/server.peers" \
	    >"$dir/server.conf"
	export BK_CONFIG=$dir/server.conf BK_CLUSTER=local:$dir/cluster
	start_bookies "${1:-1}" "${@:2}" && start_gate
}

# start_gate [OPTION...]: starts the gate, always at the same port, and waits until it is ready.
# shellcheck disable=SC2120 # the options are optional
start_gate() {
	start gate with_ready_fd gate.ready bk-gate --listen "127.0.0.1:${port[gate]}" \
	    --ready-fd 5 "$@"
	await_ready gate
}

# new_machine NAME: creates the machine's key and configuration, and prints its public key.
new_machine() {
	printf '%s\n' "cluster bk://127.0.0.1:${port[gate]}" "key-file $dir/$1.key" \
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
