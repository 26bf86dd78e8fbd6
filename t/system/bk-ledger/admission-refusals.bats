#!/usr/bin/env bats
# What "bk-ledger admit" and "revoke" refuse. No daemon runs, so each case takes little time.

# bats file_tags=quick

load ../../lib/shell/common

setup() {
	enter_own_folder
	export BK_CLUSTER=local:$dir/cluster
	key=$(bk-bookied --keygen key)
}

@test "admit and revoke refuse invalid operands, and change nothing" {
	run -64 bk-ledger admit 'web*' "$key"
	run -64 bk-ledger admit web
	run -64 bk-ledger admit web not-a-key
	run -64 bk-ledger admit --rights
	run -64 bk-ledger admit web "$key" nonsense
	run -64 bk-ledger admit web "$key" read=a,b
	run -64 bk-ledger admit web "$key" $'read=a\tadmin'
	run -64 bk-ledger admit web "$key" "read=$(printf 'a%.0s' {1..4000})"
	run -64 bk-ledger revoke web db
	run -64 bk-ledger revoke 'web*'
	prints_nothing bk-ledger admit
}

@test "admit --test names the rights that a writer lacks" {
	prints_nothing bk-ledger admit --test app.web web
	run -77 bk-ledger admit --test log web read=log
	[ "$output" = add=log ]
	run -77 bk-ledger admit --test log web add=log
	[ "$output" = read=log ]
}

@test "a key belongs to one machine, and never returns after its revocation" {
	local other
	other=$(bk-bookied --keygen other)
	bk-ledger admit web "$key" read=log
	run -73 bk-ledger admit db "$key"
	run -73 bk-ledger admit web.eu "$other"
	run -66 bk-ledger admit --rights db admin
	bk-ledger admit db "$other" monitor
	[ "$(bk-ledger admit)" = $'db\town monitor\nweb\town read=log' ]
	bk-ledger revoke web
	run -66 bk-ledger revoke mail
	run -73 bk-ledger admit web "$key"
	[ "$(bk-ledger admit)" = $'db\town monitor' ]
}
