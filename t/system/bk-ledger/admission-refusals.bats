#!/usr/bin/env bats
# What "bk-ledger admit" and "revoke" refuse.

# stores: local zk
# bats file_tags=quick

load ../../lib/shell/common

setup() {
	enter_own_folder
	new_cluster
	key=$(bk-bookied --keygen key)
}

# bats test_tags=store:local
@test "admit and revoke refuse invalid operands, and change nothing" {
	run -64 bk-ledger admit 'web*' "$key"
	run -64 bk-ledger admit web
	run -64 bk-ledger admit web not-a-key
	run -64 bk-ledger admit --rights
	run -64 bk-ledger admit web "$key" nonsense
	run -64 bk-ledger admit web "$key" read=a,b
	run -64 bk-ledger admit web "$key" max-logs=1 max-logs=2
	run -64 bk-ledger admit web "$key" max-growth=1M read max-growth=2M
	run -64 bk-ledger admit web "$key" $'read=a\tadmin'
	run -64 bk-ledger admit web "$key" "read=$(printf 'a%.0s' {1..4000})"
	run -64 bk-ledger revoke web db
	run -64 bk-ledger revoke 'web*'
	prints_nothing bk-ledger admit
}

# bats test_tags=store:local
@test "admit --test names the rights that a writer lacks" {
	prints_nothing bk-ledger admit --test app.web web
	run -77 bk-ledger admit --test log web read=log
	[ "$output" = add=log ]
	run -77 bk-ledger admit --test log web add=log
	[ "$output" = read=log ]
}

# bats test_tags=store:local
@test "a key belongs to one machine, and never returns after its revocation" {
	local other
	other=$(bk-bookied --keygen other)
	bk-ledger admit web "$key" own read=log
	run -73 bk-ledger admit db "$key"
	run -73 bk-ledger admit web.eu "$other"
	run -66 bk-ledger admit --rights db admin
	bk-ledger admit db "$other" own read
	bk-ledger admit --rights db monitor
	[ "$(bk-ledger admit)" = $'db\town monitor\nweb\town read=log' ]
	bk-ledger revoke web
	run -66 bk-ledger revoke mail
	run -73 bk-ledger admit web "$key"
	[ "$(bk-ledger admit)" = $'db\town monitor' ]
}

# bats test_tags=store:local
@test "only the logs of a revoked name keep an overlapping name out" {
	# Only a bookie with a peers file confirms a revocation.
	echo "127.0.0.1:* $(bk-bookied --keygen server.key)" >peers
	printf '%s\n' "key-file $dir/server.key" "peers-file $dir/peers" >config
	export BK_CONFIG=$dir/config
	start_bookie b1
	bk-add --ensemble 1 --write-quorum 1 --ack-quorum 1 -m line app.db
	bk-ledger admit web.eu "$key"
	bk-ledger revoke web.eu
	bk-ledger admit web "$(bk-bookied --keygen other)"
}

# bats test_tags=store:zk
@test "admit refuses a cluster whose daemons use ZooKeeper directly" {
	run -78 bk-ledger admit web "$key"
	prints_nothing bk-ledger admit
}

# bats test_tags=store:local
@test "neither new rights nor a repeated admission add a key" {
	bk-ledger admit web "$key"
	bk-ledger admit --rights web add
	bk-ledger admit web "$key" read
	bk-ledger dump | awk '$1 == "admitted" { print $3 }' | base64 -d >list
	[ "$(grep ^key list)" = "key web $key own read" ]
}
