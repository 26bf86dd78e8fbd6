#!/usr/bin/env bats
# A restored server gives new logs the default retention of the lost one.
# stores: local zk
# files: in memory

load ../../lib/shell/common
load ../../lib/shell/gate

setup() {
	enter_own_folder
	new_gated_cluster 1
	admit_machine web7
	printf '%s\n' 'keep-time 1h' 'bk-add.keep-size 5M' >>server.conf
}

# replace_server [SETTING...]: starts an empty server with the same key, and only these limits.
replace_server() {
	stop b1
	stop gate
	sed -i /keep-/d server.conf
	printf '%s\n' "$@" >>server.conf
	rm -rf b1 cluster
	if [ "$store" = zk ]; then
		bk-ledger cluster destroy -y --cluster "zk://$ZK/ledgers" \
		    --id "$(tree-check "zk://$ZK/ledgers" get /INSTANCEID)"
		bk-ledger cluster init --cluster "zk://$ZK/ledgers"
		start_gate
		start_bookie b1
	else
		start_bookie b1
		start_gate
	fi
}

# new_logs_get 'BYTES SECONDS': checks the new logs of a sender and of the server itself.
new_logs_get() {
	local log
	wait_until 60 on web7 bk-add -m 1 "n$((++logs)).web7"
	bk-add -E 1 -W 1 -A 1 -m 1 "n$logs.server"
	for log in "n$logs".{web7,server}; do
		[ "$(bk-ledger show "$log" | awk '/^keep-(size|time)/ { print $2 }' | xargs)" = "$1" ]
	done
}

@test "the defaults are printed, apply again, and outlast a second restore" {
	bk-ledger backup first
	replace_server
	run -0 bk-ledger restore first
	[[ $output = *"'keep-time 1h'; new logs get it"*"'keep-size 5M'; new logs get it"* ]]
	new_logs_get '5242880 3600'
	bk-ledger backup second
	replace_server
	bk-ledger restore second
	new_logs_get '5242880 3600'
	echo 'keep-time none' >>server.conf
	new_logs_get '5242880 0'
}

@test "the new server's setting replaces a default for good" {
	bk-ledger backup saved
	replace_server 'keep-time 2h'
	run -0 bk-ledger restore saved
	[[ $output = *"'keep-time 1h'; new logs get this server's 'keep-time 2h'"* ]]
	new_logs_get '5242880 7200'
	sed -i /keep-/d server.conf
	new_logs_get '5242880 0'
}

# bats test_tags=quick
@test "a backup records the server's defaults, and not those of its user" {
	mkdir -p "$XDG_CONFIG_HOME/bk"
	grep -v keep- server.conf >"$XDG_CONFIG_HOME/bk/config"
	echo 'keep-time 5min' >>"$XDG_CONFIG_HOME/bk/config"
	env -u BK_CONFIG bk-ledger backup saved
	rm "$XDG_CONFIG_HOME/bk/config"
	replace_server
	run -0 bk-ledger restore saved
	[[ $output != *5min* ]]
	[[ $store = local || $output = *"'keep-time 1h'"* ]]
}

@test "a user's own limit does not hide the server's default from a backup" {
	mkdir -p etc/bk "$XDG_CONFIG_HOME/bk"
	cp server.conf etc/bk/config
	echo 'keep-time 5min' >"$XDG_CONFIG_HOME/bk/config"
	env -u BK_CONFIG unshare -Urm sh -c 'mount --bind etc /etc && exec bk-ledger backup saved'
	rm "$XDG_CONFIG_HOME/bk/config"
	replace_server
	run -0 bk-ledger restore saved
	[[ $output = *"'keep-time 1h'"* ]] || fail "the default is lost: $output"
}

@test "a backup ignores a limit that lacks a value" {
	echo keep-time | cat server.conf - >bare.conf
	BK_CONFIG=bare.conf bk-ledger backup saved
	replace_server
	run -0 bk-ledger restore saved
	[[ $output = *"'keep-time 1h'"* ]]
}

@test "an invalid node of defaults limits nothing" {
	replace_server
	bk-ledger admit web7 "$(rm web7.key && new_machine web7)"
	[ "$store" = local ] || local direct=zk://$ZK/ledgers
	printf 'junk\nkeep-size 1%070d\nkeep-time 1' 0 |
	    tree-check "${direct:-$BK_CLUSTER}" put -bk/default-retention
	new_logs_get '0 0'
}
