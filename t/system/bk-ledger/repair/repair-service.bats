#!/usr/bin/env bats
# The repair service, bk-ledger replicate --follow: detection and repair of lost
# bookies, failover between services, --off and --on, and --status.
# stores: local zk
# limit: 400 s
# bats file_tags=slow
# files: in memory

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and common.bash
load ../../../lib/shell/common

setup() {
	enter_own_folder
	new_cluster
	start_bookies 4 --session-timeout 5s
	for n in a b c; do seq 1 500 | bk-add -E 3 -W 3 -A 3 $n; done
}

# start_service NAME [OPTION...]: starts a repair service and waits until it is
# ready.
start_service() {
	local name=$1
	shift
	start "$name" with_ready_fd "$name.ready" bk-ledger replicate --follow \
	    --grace 1s --ready-fd 5 "$@"
	wait_until 60 test -s "$name.ready"
}

# name_of ID: prints the name under which the test started that bookie.
name_of() {
	local name
	for name in "${!port[@]}"; do
		[[ $1 != *":${port[$name]}" ]] || echo "$name"
	done
}

# first_member: prints the id of the first bookie in the ensemble of log "a".
first_member() {
	bk-ledger list a -o '%b\n' | cut -d, -f1
}

fully_replicated() {
	bk-ledger check >/dev/null
}

# none_marked: no ledger is marked as under-replicated.
none_marked() {
	local all
	all=$(bk-ledger replicate --status) && ! grep -q ^ledger <<<"$all"
}

has_logged() {
	grep -q -- "$2" "$1.log"
}

@test "the service detects a lost bookie and restores its replicas" {
	start_service one
	wait_until 60 has_logged one 'now the auditor'
	b=$(first_member)
	stop "$(name_of "$b")" KILL
	wait_until 60 has_logged one '1 bookie is down'
	wait_until 60 has_logged one 'need repair'
	wait_until 60 fully_replicated
	wait_until 60 none_marked
	for n in a b c; do
		bk-ledger list $n -o '%b\n' | grep -qv "$b"
		bk-read --verify $n
		[ "$(bk-read $n)" = "$(seq 1 500)" ]
	done
	stop one
	[ "$status" -eq 0 ]
}

# start_writer: starts a writer of log "live" that reads descriptor 7 and uses
# all four bookies, so that it has no spare.
start_writer() {
	mkfifo input
	exec 7<>input
	start writer sh -c 'exec bk-add -E 4 -W 4 -A 2 live <input 7>&-'
}

has_lines() {
	[ "$(bk-read live)" = "$(seq 1 "$1")" ]
}

# write_lines FIRST LAST: appends the numbers and waits until they can be read.
write_lines() {
	seq "$1" "$2" >&7
	wait_until 60 has_lines "$2"
}

@test "a bookie that returns gets the entries it missed, and the writer continues" {
	bk-ledger cluster set lost-delay=1h
	start_service one
	wait_until 60 has_logged one 'audit: '
	start_writer
	write_lines 1 100
	ledger=$(bk-ledger list live -o '%l\n')
	stop b1
	write_lines 101 200
	start_bookie b1 7>&-
	wait_until 60 has_logged one "ledger $ledger: restored missing replicas"
	write_lines 201 300
	none_marked
	exec 7>&-
	await writer
	[ "$status" -eq 0 ]
	[ "$(bk-ledger list live -o '%l\n')" = "$ledger" ]
	wait_until 60 fully_replicated
}

@test "a new service restores the entries that a bookie missed before it started" {
	# The first service performs the weekly check of all ledgers.
	start_service one
	wait_until 60 has_logged one 'check: '
	start_writer
	write_lines 1 100
	stop one
	stop b1
	write_lines 101 200
	exec 7>&-
	await writer
	start_bookie b1
	run -1 bk-ledger check
	start_service two
	wait_until 60 fully_replicated
}

@test "the service does not warn of a bookie that has yet to start" {
	bk-ledger cluster set lost-delay=1h
	stop b1
	start_service one --grace 1h
	wait_until 60 has_logged one 'check: '
	run -1 has_logged one 'is down'
	stop b2
	wait_until 60 has_logged one '2 bookies are down'
}

@test "another service finishes the repair when the first is killed" {
	start_service one --rate 1k
	wait_until 60 has_logged one 'now the auditor'
	start_service two --rate 1k
	stop "$(name_of "$(first_member)")" KILL
	repair_is_running() { bk-ledger replicate --status | grep -q '	by '; }
	wait_until 90 repair_is_running
	stop one KILL
	start_service three
	wait_until 90 fully_replicated
	wait_until 60 none_marked
	bk-read --verify a
}

@test "--off suspends repairs and --on resumes them" {
	start_service one
	bk-ledger replicate --off=1h
	bk-ledger replicate --status | grep -q '^repair	off until 20'
	bk-ledger cluster -J | jq -e '.repair == "off"'
	b=$(first_member)
	stop "$(name_of "$b")" KILL
	wait_until 60 has_logged one '1 bookie is down'
	run -1 bk-ledger check
	bk-ledger replicate --on
	bk-ledger replicate --status | grep -qx 'repair	on'
	wait_until 90 fully_replicated
	run -64 bk-ledger replicate --off
	run -64 bk-ledger replicate --on --status
}

@test "--status prints the repair state and the auditor, also as JSON" {
	run -0 bk-ledger replicate --status
	[ "${lines[0]}" = "repair	on" ]
	start_service one
	wait_until 60 has_logged one 'now the auditor'
	bk-ledger replicate --status | grep -q "^auditor	.* pid ${pid[one]}$"
	bk-ledger cluster -J | jq -e '.auditor | contains("pid")'
	bk-ledger replicate --status -J | jq -e '.marked == [] and .off == false'
}

@test "check --now starts an audit before the cluster's lost-delay has passed" {
	run -69 bk-ledger check --now
	bk-ledger cluster set lost-delay=10m
	[ "$(bk-ledger cluster -o '%d\n')" = 600 ]
	start_service one
	wait_until 60 has_logged one 'now the auditor'
	wait_until 60 has_logged one '^bk-ledger: info: audit: '
	b=$(first_member)
	stop "$(name_of "$b")" KILL
	wait_until 60 has_logged one '1 bookie is down'
	bk-ledger check --now
	wait_until 60 fully_replicated
	run -64 bk-ledger cluster set lost-delay=soon
	run -64 bk-ledger cluster set no-such=1
}

# bats test_tags=extra
@test "systemd accepts the unit file of the repair service" {
	sed "s|/usr/local/bin|$build/bin|" "$top/bk-ledger/units/bk-replicate.service" \
	    >bk-replicate.service
	verify_units ./bk-replicate.service
}
