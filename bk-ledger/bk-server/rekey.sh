#!/bin/bash
# rekey.sh: "bk-server rekey", which replaces all of the servers' secrets after a theft.
# shellcheck disable=SC2154 # variables of the other scripts of bk-server

prepare_rekey() {
	require_installed_keys
	{ uses_gates && [ "$(transport)" = tls ]; } ||
	    die 78 'only a cluster with gates can replace its secrets; replace any lost server,' \
		'and then follow "Converting a cluster to gates" in bk-upgrade(7), which revokes' \
		'all shared secrets of the clients, including those of an unfinished rekey'
	find_own_entry
	has_data || die 78 'run this command on a server whose bk-zookeeper has data'
	lock_keys
}

# Waits until this machine's ZooKeeper is in a quorum. A failed election takes a minute, so
# the time limit allows for a second one.
await_quorum() {
	local end=$((SECONDS + wait_seconds))
	until responds_as_member "127.0.0.1:$client_port"; do
		((SECONDS < end)) || die 69 "this machine's bk-zookeeper is not in a quorum"
		sleep 1
	done
}

# Leaves only the current password in the permissions of all nodes.
reset_permissions() {
	direct_ledger cluster revoke "$keys/zookeeper.auth"
}

# ZooKeeper must be stopped, because a stolen server could join its quorum.
rekey_servers() {
	prepare_rekey
	require_zookeeper_stopped
	make_scratch
	mkdir "$new/server-keys"
	create_program_keys "$new/server-keys"
	create_zookeeper_secrets "$new/server-keys"
	replace_keys "$new" server
}

finish_rekey() {
	local status=0
	prepare_rekey
	await_quorum
	reset_permissions || status=$?
	((status != 77)) || die 77 "ZooKeeper still has the old secrets; restart bk-zookeeper"
	((status == 0)) || exit $status
	say 'these machines are admitted; revoke any that you do not know, and give the others' \
	    'the new server key: bk-server admit NAME | ssh NAME bk-server import --replace --force'
	direct_ledger admit
}
