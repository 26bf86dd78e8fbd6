#!/bin/bash
# grow.sh: turns a machine with the embedded metadata store, which runs bk-cluster or is a
# single server, into one of several servers. Its new keys wait aside until the move, so the
# old cluster works until then.
# shellcheck disable=SC2154 # variables of the other scripts of bk-server

# inherit_single_keys DIR: admitted machines know the single server by its key, so the new
# servers keep that key, and the peers that were added by hand. The groups of a restricted
# server keep their keys too, which its running programs use.
inherit_single_keys() {
	local old=${gate_file%/*} added
	[ -e "$gate_file" ] || return 0
	cp -p "$old/server.key" "$1"
	if keys=$old is_restricted; then
		cp -p "$old"/{users.key,writers.key,peers} "$1"
	else
		added=$(grep -v '^\*' "$1/peers")
		{ grep -v '^client/users[[:blank:]]' "$old/peers" && echo "$added"; } >"$1/peers"
	fi
	keys=$1 merge_revoked "$old"
}

# grow_keys MACHINE...: "bk-server keys" on a single server.
grow_keys() {
	local dir
	read_gate
	parse_machines "$@" || exit 64
	find_own_entry
	[ "$own_port" = "${gate#*:}" ] ||
	    die 78 "admitted machines use the port ${gate#*:}; name this server $own_host:${gate#*:}"
	dir=$(find_store)
	[ "$dir" = "$store" ] ||
	    die 78 "only the store $store can move; stop bk-server, move $dir there, and" \
		"change the setting 'cluster' to local:$store"
	# This setting remains if the user must remove the one in /etc/bk/config.
	add_setting cluster "local:$store"
	keys=$waiting_keys/server-keys
	zookeeper_keys "$@"
}

old_ledger() {
	/usr/local/bin/bk-ledger "$@" -C /etc/bk/config --cluster "local:$store"
}

# Admitted machines write through the old gate, and would take the new cluster for another
# one until it has the metadata.
stop_gate() {
	! has_systemd || systemctl stop bk-gate.socket bk-gate.service
}

# The keys are not installed yet, so the commands do without their settings.
copy_metadata() {
	local states status=0 ledger_options=(-C /dev/null)
	local new_cluster=zk://127.0.0.1:$client_port/ledgers login=(--auth-file "$keys/zookeeper.auth")
	uses_gates || refuse_keys "$keys is for a cluster without gates"
	# A waiting bookie would join the new cluster before it has the metadata.
	! systemctl -q is-active bk-server ||
	    die 75 "only ZooKeeper may run during the move; on all machines, first run" \
		"'systemctl stop bk-server; systemctl start bk-zookeeper'"
	states=$(old_ledger bookies -o '%s\n')
	! grep -qxE 'up|silent' <<<"$states" ||
	    die 75 'a bookie still uses the old cluster; first run' \
		"'systemctl disable --now bk-cluster bk-bookied hub-relay'"
	stop_gate
	create_cluster
	# The other gates may have stored their revocations, in nodes that only they can change.
	set_permissions
	old_ledger dump | direct_ledger load -q "${login[@]}" || status=$?
	((status != 73)) || say 'if the old cluster was used after an interrupted move, remove the' \
	    "stale copy with: bk-ledger cluster destroy --id $(direct_ledger cluster -o %I)" \
	    "${ledger_options[*]} --cluster $new_cluster ${login[*]}"
	((status == 0)) || die $status 'the old cluster is unchanged'
	old_ledger cluster moved "$new_cluster" "${login[@]}"
}

# Moves a single server's keys aside first, and keeps its revocations since "bk-server keys".
install_waiting_keys() {
	if [ -e "$gate_file" ]; then
		stop_gate
		merge_revoked "${gate_file%/*}"
		mv -T "${gate_file%/*}" "$waiting_keys/single-keys"
	fi
	install_keys "$waiting_keys"
}

do_move() {
	[ -e "$store/data.mdb" ] ||
	    die 66 "this machine has no cluster $store; use 'bk-server init'"
	if [ ! -e "$keys" ] || is_single_server; then
		die 78 "run 'bk-server keys MACHINE...' first"
	fi
	read_machines
	find_own_entry
	if has_store; then
		copy_metadata
	else
		await_quorum
	fi
	[ ! -e "$waiting_keys" ] || install_waiting_keys
	keys=/etc/bk/server-keys ledger_options=(-C /etc/bk/config)
	set_permissions
	rm -f /etc/bk/*-keys/moving
	exec /usr/local/share/bk/bk-ledger/prepare-server.sh
}
