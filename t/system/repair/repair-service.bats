#!/usr/bin/env bats
# bk-ledger replicate --follow: lost bookies are found and mended by itself;
# several at once; switched off and on; what is told of it.
# stores: local zk
# limit: 400 s

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and of lib
load ../../lib/shell/common

setup() {
	enter_own_folder
	new_cluster
	start_bookies 4 --session-timeout 5s
	for n in a b c; do seq 1 500 | bk-add -E 3 -W 3 -A 2 $n; done
}

# serve NAME [OPTION...]: a repair service.
serve() {
	local name=$1
	shift
	start "$name" with_ready_fd "$name.ready" bk-ledger replicate --follow \
	    --grace 1s --ready-fd 5 "$@"
	wait_until 60 test -s "$name.ready"
}

name_of() {
	local name
	for name in "${!port[@]}"; do
		[[ $1 != *":${port[$name]}" ]] || echo "$name"
	done
}

# used: a bookie that ledger a names.
used() {
	bk-ledger list a -o '%b\n' | cut -d, -f1
}

whole() {
	bk-ledger check >/dev/null
}

unmarked() {
	local all
	all=$(bk-ledger replicate --status) && ! grep -q ^ledger <<<"$all"
}

says() {
	grep -q -- "$2" "$1.log"
}

@test "a lost bookie is found and mended by itself" {
	serve one
	wait_until 60 says one 'now the auditor'
	b=$(used)
	stop "$(name_of "$b")" KILL
	wait_until 60 says one '1 bookie is away'
	wait_until 60 says one 'need repair'
	wait_until 60 whole
	wait_until 60 unmarked
	for n in a b c; do
		bk-ledger list $n -o '%b\n' | grep -qv "$b"
		bk-read --verify $n
		[ "$(bk-read $n)" = "$(seq 1 500)" ]
	done
	stop one
	[ "$status" -eq 0 ]
}

@test "two services: one is killed in the middle, the other one goes on" {
	serve one --rate 1k
	wait_until 60 says one 'now the auditor'
	serve two --rate 1k
	stop "$(name_of "$(used)")" KILL
	at_work() { bk-ledger replicate --status | grep -q '	by '; }
	wait_until 90 at_work
	stop one KILL
	serve three
	wait_until 90 whole
	wait_until 60 unmarked
	bk-read --verify a
}

@test "switched off for a time, nothing is mended; on again, it is" {
	serve one
	bk-ledger replicate --off=1h
	bk-ledger replicate --status | grep -q '^repair	off until 20'
	bk-ledger cluster -J | jq -e '.repair == "off"'
	b=$(used)
	stop "$(name_of "$b")" KILL
	wait_until 60 says one '1 bookie is away'
	run -1 bk-ledger check
	bk-ledger replicate --on
	bk-ledger replicate --status | grep -qx 'repair	on'
	wait_until 90 whole
	run -64 bk-ledger replicate --off
	run -64 bk-ledger replicate --on --status
}

@test "what needs repair and who repairs is told, also as JSON" {
	run -0 bk-ledger replicate --status
	[ "${lines[0]}" = "repair	on" ]
	serve one
	wait_until 60 says one 'now the auditor'
	bk-ledger replicate --status | grep -q "^auditor	.* pid ${pid[one]}$"
	bk-ledger cluster -J | jq -e '.auditor | contains("pid")'
	bk-ledger replicate --status -J | jq -e '.marked == [] and .off == false'
}

@test "an audit is asked for; the delay is set for the whole cluster" {
	run -69 bk-ledger check --now
	bk-ledger cluster set lost-delay=10m
	[ "$(bk-ledger cluster -o '%d\n')" = 600 ]
	serve one
	wait_until 60 says one 'now the auditor'
	wait_until 60 says one '^bk-ledger: info: audit: '
	b=$(used)
	stop "$(name_of "$b")" KILL
	wait_until 60 says one '1 bookie is away'
	bk-ledger check --now
	wait_until 60 whole
	run -64 bk-ledger cluster set lost-delay=soon
	run -64 bk-ledger cluster set no-such=1
}

@test "its unit file is one that systemd takes" {
	sed "s|/usr/local/bin|$build/bin|" "$top/bk-ledger/etc/bk-replicate.service" \
	    >bk-replicate.service
	verify_units ./bk-replicate.service
}
