#!/usr/bin/env bats
# The round trips of short commands, and the loss of the responses in each of them.
# stores: zk
# limit: 400 s

load ../../../lib/shell/common
load ../../../lib/shell/lockstep

# takes_at_most N COMMAND...: a timeout on a stalled machine can add requests, so the
# command gets several tries. Each has a new line in "input".
takes_at_most() {
	for _ in 1 2 3; do
		append_line
		lockstep --verbose -- "${@:2}"
		(($(<trips) > $1)) || return 0
	done
	fail "$(<trips) round trips: ${*:2}"
}

@test "one line takes 11 round trips to add, and 6 to read" {
	proxied_cluster 3
	append_line
	unhindered bk-add log input
	takes_at_most 6 bk-read log
	takes_at_most 11 bk-add -m line log
	takes_at_most 11 bk-add --wait -m line log
}

@test "with --line-time, one line takes 11 round trips to add" {
	proxied_cluster 3
	append_line() { echo "2020-01-01T00:00:0$((++second))Z line" >>input; }
	append_line
	head -n 1 input >first
	unhindered bk-add --line-time other first
	takes_at_most 11 bk-add --line-time other first
}

@test "bk-ship takes 17 round trips for a new line, and 28 if the log is named after the file" {
	proxied_cluster 3
	append_line
	unhindered bk-ship log input
	takes_at_most 17 bk-ship log input
	log_equals_input
	unhindered bk-ship 'web.%h.%f' "$PWD/in*"
	takes_at_most 28 bk-ship 'web.%h.%f' "$PWD/in*"
	unhindered bk-read --match 'web.*' -o '%s\n' | diff input -
}

# ship_lines FIRST LAST [OPTION...]: appends numbered ids to 30 files, and ships them.
ship_lines() {
	for n in {10..39}; do seq -f "GET /item/$n id%g.$n" "$1" "$2" >>"in/$n"; done
	unhindered bk-ship "${@:3}" 'web.%f' "$PWD/in/*"
}

# finds_within TRIPS WORD: each try prints the word's one line.
finds_within() {
	takes_at_most "$1" bk-read --match 'web.*' --find "$2" -o '%s\n' >found
	uniq found | diff - <(grep -hwF "$2" in/*)
}

@test "--find takes 35 round trips in 30 parked logs whose newest lines have no index" {
	proxied_cluster 3
	mkdir in
	ship_lines 1 8000
	unhindered bk-ledger index -q --match 'web.*'
	ship_lines 8001 8100
	finds_within 35 id77.25
	# These lines start new ledgers, which no index describes. The budget for prefetches
	# then has no room for some logs.
	ship_lines 8101 8200 -E 2 -W 2 -A 2
	finds_within 60 id8177.39
}

# The proxy also counts the opening and closing of connections. "status" exits 1, because no
# repair service runs.
@test "status takes 30 round trips for a small cluster" {
	proxied_cluster 3
	unhindered bk-add -m line log
	takes_at_most 30 sh -c 'bk-ledger status >report; grep -q "0 of 1 ledger" report'
}

@test "hub-pub takes 7 round trips through ZooKeeper" {
	proxied_cluster 0
	start_bookies 1
	port[h1]=$(free_port)
	add_route "${port[h1]}"
	start_hub h1 --ensemble 1 --shards 1 --advertise "$proxied"
	unhindered hub-sub -s x -c 0 topic
	takes_at_most 7 hub-pub -m line topic
}

has_no_sessions() { ask_zookeeper mntr | grep -x 'zk_global_sessions.0'; }

@test "a session that is not awaited still ends without expiring" {
	start_zookeeper
	proxied_cluster 0
	lockstep -- bk-ledger logs
	run -66 lockstep -- bk-read log
	wait_until 60 has_no_sessions
	ask_zookeeper mntr | grep -x 'zk_stale_sessions_expired.0'
}

dropped_connections() { ask_zookeeper mntr | grep zk_connection_drop_count; }

ends_sessions_cleanly() {
	local before
	before=$(dropped_connections) || return
	for _ in 1 2 3 4 5; do bk-ledger logs || return; done
	[ "$(dropped_connections)" = "$before" ]
}

# On a stalled machine, ZooKeeper can appear distant, so the commands get several tries.
@test "a nearby ZooKeeper has no dropped connections to warn about" {
	new_cluster
	wait_until 120 ends_sessions_cleanly
}

add_with_loss() {
	append_line
	lockstep --at "$trip" --lose "${ZK#*:}" -- bk-add -m "$appended" log
}

resume_with_loss() {
	append_line
	lockstep --at "$trip" --lose all -- bk-ship --plain --wait=60s log input
}

read_with_loss() {
	lockstep --at "$trip" --lose "${ZK#*:}" -- bk-read log >stored
	diff input stored
}

@test "bk-add stores its line once, whichever responses of ZooKeeper are lost" {
	proxied_cluster 3
	append_line
	unhindered bk-add log input
	each_trip add_with_loss
	log_equals_input
	unhindered timeout 60 bk-read -f log
}

@test "bk-ship and bk-read handle each line once, whichever responses are lost" {
	proxied_cluster 3
	append_line
	unhindered bk-ship --plain log input
	each_trip read_with_loss
	each_trip resume_with_loss
	log_equals_input
}

# lose_close RIVAL OPTION...: bk-add succeeds although the response to its last round trip
# is lost, and the shell command RIVAL writes to the log before it reconnects.
lose_close() {
	unhindered bk-add "${@:2}" -m 1 log
	lockstep -- bk-add "${@:2}" -m 2 log
	lockstep --at "$(<trips)" --lose all --run "$1 && touch done" -- \
	    bk-add "${@:2}" -m 3 log
	[ -e "done" ]
}

@test "a close with a lost response succeeds after the next writer claims the ledger" {
	proxied_cluster 3
	lose_close 'bk-add --reuse-ledger -m 4 log' --reuse-ledger
	seq 4 >input
	log_equals_input
}

@test "a close with a lost response succeeds after retention deletes the ledger" {
	proxied_cluster 3
	lose_close 'bk-ledger set -y --keep-count 1 log && bk-add -m 4 log'
	echo 4 >input
	log_equals_input
}

ship_with_loss() {
	append_line
	lockstep --at "$trip" --lose all -- bk-ship --wait=60s log input
}

# bats test_tags=release
@test "bk-ship stores each line once, whichever responses are lost" {
	proxied_cluster 3
	append_line
	unhindered bk-ship log input
	each_trip ship_with_loss
	log_equals_input
}

add_during_change() {
	append_line
	lockstep --at "$trip" --run "bk-ledger set --roll-size ${trip}M log" -- \
	    bk-ship --plain log input
}

@test "a change of the log's settings at any step does not disturb its writer" {
	proxied_cluster 3
	append_line
	unhindered bk-ship --plain log input
	each_trip add_during_change
	log_equals_input
}
