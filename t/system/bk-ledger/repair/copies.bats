#!/usr/bin/env bats
# "bk-ledger replicate --copies" gives existing ledgers more copies.
# stores: local zk
# files: in memory

# shellcheck disable=SC2154 # variables of bats and common.bash
load ../../../lib/shell/common
load ../../../lib/shell/disks
load ../../../lib/shell/frames

setup() {
	enter_own_folder
	new_cluster
	start_bookie b1
	seq 1 2000 >input
}

# add_single OPTION... NAME [FILE]: writes a ledger with one copy.
add_single() {
	bk-add -q -E 1 -W 1 -A 1 "$@"
}

add_bookies() {
	local b
	for b; do start_bookie "$b"; done
}

# sizes [NAME]: prints the distinct ensemble sizes and write quorums of the ledgers.
sizes() {
	bk-ledger list -o '%E/%W\n' "$@" | sort -u | paste -sd ' '
}

id_of() {
	echo "127.0.0.1:${port[$1]}"
}

# start_writer [OPTION...] LOG: starts the job "writer". The job "pipe" keeps its input
# open, so that later daemons inherit no end of it.
start_writer() {
	mkfifo lines
	start pipe sh -c 'exec tail -f /dev/null >lines'
	start writer sh -c 'exec bk-add -T "$@" <lines' sh "$@"
	wait_until 60 test "/proc/${pid[pipe]}/fd/1" -ef lines
}

has_lines() {
	[ "$(wc -l <"$1.out")" -ge "$2" ]
}

# add FIRST LAST: makes the writer store these numbers.
add() {
	seq "$1" "$2" 1<>lines
	wait_until 60 has_lines writer "$2"
}

end_writer() {
	stop pipe
	await writer
	[ "$status" -eq 0 ]
}

# notes TEXT: the check of the replicas is ok, and its summary contains the text.
notes() {
	bk-ledger status | grep $'^replicas\tok' | grep -F "$1"
}

is_quiet() {
	notes under-replicated | grep -v 'fewer copies'
}

@test "each new bookie gets every entry, and a second run changes nothing" {
	add_single --roll-size 4k app input
	add_single other input
	add_bookies b2 b3
	bk-ledger dump >before
	run -0 --separate-stderr bk-ledger replicate -n --copies 3 other
	[[ $output = *$'\tCLOSED\t1\t6893\tother' ]]
	bk-ledger dump | cmp - before
	run -0 bk-ledger replicate --copies 3 app app
	[ "$(sizes app), $(sizes other)" = '3/3, 1/1' ]
	bk-ledger dump >before
	for n in 3 2 1; do
		run -0 bk-ledger replicate --copies $n app
		[ -z "$output" ]
	done
	bk-ledger dump | cmp - before
	bk-ledger check --deep
	stop b1
	for b in b2 b3; do
		bk-read --bookie "$(id_of $b)" app | cmp - input
	done
	bk-read app | cmp - input
}

# bats test_tags=store:local
@test "encrypted, password-protected and empty ledgers, and several fragments" {
	bk-ledger keygen key
	echo secret >password
	add_single --seal key sealed input
	add_single --password-file password --digest hmac guarded input
	add_single empty /dev/null
	bk-read -o '%T %s\n' --seal key sealed >timed
	start_writer -E 1 -W 1 -A 1 split
	add 1 10
	add_bookies b2 b3 b4
	stop b1
	add 11 20
	end_writer
	start_bookie b1
	grep 'failed at entry 10; replaced by' writer.log
	bk-ledger replicate --copies 2
	bk-ledger replicate --copies 3
	[ "$(sizes)" = 3/3 ]
	bk-ledger check --deep
	stop b1
	stop b2
	bk-read -o '%T %s\n' --seal key sealed | cmp - timed
	bk-read --password-file password guarded | cmp - input
	bk-read split | cmp - <(seq 1 20)
	prints_nothing bk-read empty
}

has_expired() {
	bk-ledger truncate -n --older 5s app 2>&1 | grep 'it has expired'
}

# bats test_tags=store:local
@test "neither new copies nor a move postpone the expiry of a log" {
	add_single app input
	add_bookies b2 b3
	wait_until 60 has_expired
	bk-ledger replicate --copies 2 app
	has_expired
	bk-ledger bookie --retire --wait --force "$(id_of b1)"
	has_expired
}

@test "the new copies go to other racks" {
	stop b1
	for b in b1 b2 b3 b4; do start_bookie $b --rack /one; done
	add_single --roll-size 2k app input
	start_bookie far --rack /two
	bk-ledger replicate --copies 2
	bk-read --bookie "$(id_of far)" app | cmp - input
}

# bats test_tags=store:local
@test "what cannot be raised is refused, and the other ledgers are raised" {
	add_single app input
	run -69 bk-ledger replicate --copies 2
	[[ $output = *'2 copies need as many bookies, but the cluster has 1 running'* ]]
	run -69 bk-ledger replicate -n --copies 2
	add_bookies b2 b3
	bk-ledger bookie --read-only "$(id_of b3)"
	run -69 bk-ledger replicate --copies 3
	[[ $output = *'too few bookies are writable'* ]]
	[ "$(sizes)" = 1/1 ]
	bk-add -q -E 2 -W 1 -A 1 striped input
	run -77 bk-ledger replicate --copies 2
	[[ $output = *'cannot add copies to a striped ledger'* ]]
	[[ $output = *'bk-ledger set -E 2 -W 2 -A 2 app'* ]]
	[ "$(sizes app), $(sizes striped)" = '2/2, 2/1' ]
	run -66 bk-ledger replicate --copies 2 missing
	for options in '--copies 0' '--copies 65' '--copies 2 --follow' '--copies 2 --on'; do
		# shellcheck disable=SC2086 # words
		run -64 bk-ledger replicate $options
	done
}

# bats test_tags=store:local
@test "a bookie without space gets no part of a ledger" {
	head -c 10M /dev/urandom >data
	add_single --raw app data
	small_disk 64m small
	head -c 50M /dev/zero >"${disk%/b1}/small/fill"
	start small with_ready_fd small.ready bk-bookied --ready-fd 5 --ballast 0 \
	    --listen 127.0.0.1:0 --journal "$dir/journal" --data "$dir/small/data"
	await_ready small
	run -69 bk-ledger replicate --copies 2
	[[ $output = *'have disk space for 2 copies'* ]]
	start_bookie b2
	bk-ledger replicate --copies 2
	bk-read --raw --bookie "$(id_of b2)" app | cmp - data
}

@test "a running writer rolls over, and its follower misses nothing" {
	start_writer -E 1 -W 1 -A 1 app
	add 1 10
	add_bookies b2 b3
	bk-ledger set -E 3 -W 3 -A 2 app
	start follower bk-read -f app
	wait_until 60 has_lines follower 10
	# The follower learns of the close only after the ledger has changed its sizes.
	suspend_process follower
	add 11 20
	run -0 bk-ledger replicate --copies 3
	[[ ${#lines[@]} = 1 && $output = *'app: the new ledger '*' has only 1 of 3 copies; restart'* ]]
	[ "$(bk-ledger list -o '%S %W\n' app | head -n 1)" = 'CLOSED 3' ]
	stop b1
	kill -CONT "${pid[follower]}"
	wait_until 60 has_lines follower 20
	start_bookie b1
	add 21 30
	end_writer
	wait_until 60 has_lines follower 30
	seq 1 30 | cmp - follower.out
	run -1 grep -i 'fenced\|deleted' writer.log follower.log
}

# bats test_tags=store:local
@test "a writer that does not roll over is not fenced, but a dead one's ledger is closed" {
	start_writer -E 1 -W 1 -A 1 app
	add 1 10
	add_bookies b2
	suspend_process writer
	run -75 bk-ledger replicate --copies 2 --grace 1s
	[[ $output = *'cannot add copies while it is open'* ]]
	[ "$(bk-ledger list -o '%S %W\n' app)" = 'OPEN 1' ]
	stop writer KILL
	bk-ledger replicate --copies 2 --grace 1h
	stop b1
	bk-read app | cmp - <(seq 1 10)
}

# bats test_tags=quick
@test "an open ledger that a killed writer never listed gains copies beside the next writer" {
	start_writer -E 1 -W 1 -A 1 app
	add 1 10
	chain=$(bk-ledger dump | awk '$1 == "chain" { print $2 }')
	left=$(bk-ledger create -E 1 -W 1 -A 1 --property bk.name=app --property "bk.chain=$chain")
	add_bookies b2
	# A writer that has not moved on may be about to list the ledger.
	suspend_process writer
	run -75 bk-ledger replicate --copies 2 --grace 1s "$left"
	kill -CONT "${pid[writer]}"
	bk-ledger replicate --copies 2 "$left"
	bk-ledger list -o '%l %W\n' | grep -x "$left 2"
	add 11 20
	end_writer
	bk-read app | cmp - <(seq 1 20)
	run -1 grep -i fenced writer.log
}

# bats test_tags=quick
@test "an open ledger of a shard is recovered only if another term has created it" {
	start_hub h1 --shards 1 -E 1 -W 1 -A 1
	hub-sub -s me -c 0 jobs
	hub-pub -m job jobs
	current=$(bk-ledger list -o '%l\n')
	left=$(bk-ledger create -E 1 -W 1 -A 1 --property bk.shard=0 \
	    --property bk.term=1-0123456789abcdef)
	add_bookies b2
	bk-ledger replicate --copies 2 "$left"
	bk-ledger list -o '%l %W\n' | grep -x "$left 2"
	suspend_process h1
	run -75 bk-ledger replicate --copies 2 --grace 1s "$current"
	kill -CONT "${pid[h1]}"
	[ "$(hub-sub -s me -c 1 jobs)" = job ]
}

# bats test_tags=store:local
@test "an open ledger outside any log is left to its writer" {
	start_writer "$(bk-ledger create -E 1 -W 1 -A 1)"
	add 1 10
	add_bookies b2
	run -75 bk-ledger replicate --copies 2 --grace 1h
	add 11 20
	end_writer
	bk-ledger replicate --copies 2
	[ "$(sizes)" = 2/2 ]
}

# bats test_tags=store:local
@test "a reader turns to the new copies when the original bookie fails" {
	head -c 24M /dev/urandom | base64 >large
	add_single app large
	add_bookies b2 b3
	mkfifo output
	start reader sh -c 'exec bk-read app >output'
	exec 8<output
	read -r first <&8
	bk-ledger replicate --copies 3
	stop b1 KILL
	{ echo "$first"; cat <&8; } | cmp - large
	await reader
	[ "$status" -eq 0 ]
}

@test "a running hub's ledgers are raised, and it then does without their first bookie" {
	start_hub hub -E 1 -W 1 -A 1
	hub-sub -s early --drain news
	hub-pub news <input
	add_bookies b2 b3
	is_quiet
	stop hub
	start_hub hub -E 2 -W 2 -A 2
	wait_until 60 notes "of the hubs have fewer copies than new ones; run 'bk-ledger replicate --copies 2'"
	hub-sub -s early --peek news | cmp - input
	hub-pub -m 2001 news
	bk-ledger replicate --copies 3
	is_quiet
	stop b1
	hub-pub -m 2002 news
	hub-sub -s early --drain news | cmp - <(seq 1 2002)
}

@test "a hub that continues with fewer copies because of its options is named" {
	start_hub hub -E 1 -W 1 -A 1
	hub-sub -s early --drain news
	hub-pub news <input
	add_bookies b2
	run -0 bk-ledger replicate --copies 2
	[[ $output = *'has only 1 of 2 copies; restart the hub with -E 2 -W 2'* ]]
}

has_first_entry() {
	frame "$(id_of "$1")" send "$(read2 "$id" 0)" recv 1 >response
	[ "$(wc -c <response)" -gt 150 ]
}

# start_slow_copy: starts the job "copy", and waits until b2 has a part of the log.
start_slow_copy() {
	head -c 150k /dev/urandom | base64 >large
	add_single app large
	id=$(bk-ledger list -o '%l\n' app)
	add_bookies b2
	start copy bk-ledger replicate --copies 2 --rate 15k
	wait_until 60 has_first_entry b2
	suspend_process copy
	[ "$(sizes)" = 1/1 ]
}

# bats test_tags=store:local
@test "garbage collection and a second run leave an unfinished copy alone" {
	start_slow_copy
	bk-ledger compact
	has_first_entry b2
	run -75 bk-ledger replicate --copies 2 --wait 0
	kill -CONT "${pid[copy]}"
	await copy
	[ "$status" -eq 0 ]
	stop b1
	bk-read app | cmp - large
}

# bats test_tags=store:local
@test "the copy of a killed run is freed, and the next run completes it" {
	start_slow_copy
	stop copy KILL
	bk-ledger compact
	run -1 has_first_entry b2
	bk-ledger replicate --copies 2
	stop b1
	bk-read app | cmp - large
}

# bats test_tags=store:local
@test "a log that is deleted during the copy stays deleted" {
	start_slow_copy
	bk-ledger delete -y app
	kill -CONT "${pid[copy]}"
	await copy
	[ "$status" -eq 0 ]
	prints_nothing bk-ledger list
}

# bats test_tags=store:local
@test "status notes the logs whose new ledgers get more copies, and only those" {
	for log in app web scratch; do add_single $log input; done
	bk-ledger set -E 2 -W 2 -A 2 app web
	is_quiet
	add_bookies b2
	notes "2 ledger(s) of app, web have fewer copies than new ones; run 'bk-ledger replicate --copies 2 app web'"
	bk-ledger status -J | jq -e '.healthy and .replicas.few_copies == 2'
	bk-ledger replicate --copies 2 app web
	is_quiet
	bk-ledger set -E 2 -W 2 -A 2 scratch
	notes "'bk-ledger replicate --copies 2 scratch'"
}
