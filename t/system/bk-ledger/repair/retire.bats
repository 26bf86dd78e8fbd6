#!/usr/bin/env bats
# An impossible retirement is refused, and a retirement can be cancelled.
# stores: local zk
# files: in memory

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and common.bash
load ../../../lib/shell/common
load ../../../lib/shell/disks

setup() {
	enter_own_folder
	new_cluster
}

id_of() { echo "127.0.0.1:${port[$1]}"; }

# state_is NAME TEXT: the bookie has this mode and these admin flags.
state_is() {
	[ "$(bk-ledger bookie -J "$(id_of "$1")" | jq -r '"\(.mode) \(.ordered)"')" = "$2" ]
}

marked() {
	bk-ledger replicate --status -J | jq '.marked | length'
}

# is_refused STATUS NAME PATTERN [OPTION...]: the retirement fails with a message that
# matches the pattern, and neither the metadata nor the bookie changes.
is_refused() {
	local id
	id=$(id_of "$2")
	bk-ledger dump | grep -v ^shard >before
	run --separate-stderr "-$1" bk-ledger bookie --retire --wait "${@:4}" "$id"
	# shellcheck disable=SC2053 # a pattern
	[[ $stderr == "bk-ledger: bookie $id: cannot be retired: "$3 ]]
	bk-ledger dump | grep -v ^shard | cmp - before
	[ "$(marked)" -eq 0 ]
	[ "$(bk-ledger bookie -J "$id" | jq -r .ordered)" = none ]
	run ! grep read-only "$2.log"
}

# bats test_tags=quick
@test "a retirement is refused if a ledger has no spare bookie" {
	start_bookies 3
	seq 5 | bk-add -E 3 -W 3 -A 2 app
	is_refused 69 b1 'ledger * has no spare bookie*'
	is_refused 69 b1 'ledger * has no spare bookie*' --force
	run -0 --separate-stderr bk-ledger bookie -n --retire "$(id_of b1)"
	[[ $stderr == *'has no spare bookie'* ]]
	bk-add -m more app
}

@test "a retirement is refused if an ensemble size in use needs the bookie" {
	start_bookies 2
	is_refused 69 b1 '1 writable bookie(s) would remain, * of a new log is [23];*'
	bk-ledger create -E 1 -W 1 -A 1 narrow
	echo 'ensemble 2' >config
	is_refused 69 b1 '* of the configuration is 2;*' -C config
	bk-ledger create -E 2 -W 2 -A 2 wide
	is_refused 69 b1 '* of log wide is 2;*'
	bk-ledger bookie --retire --wait --force "$(id_of b1)"
	await b1
}

@test "a retirement is refused if the hubs need the bookie" {
	start_bookies 2
	start_hub h1 -E 2 -W 2 -A 2 --shards 1
	hub-sub -s reader -c 0 topic
	stop h1
	start_bookie b3
	bk-ledger bookie --read-only "$(id_of b2)"
	is_refused 69 b3 '* of the hubs is 2;*'
}

@test "a bookie that is being retired does not count as a spare" {
	start_bookies 3
	seq 5 | bk-add -E 2 -W 2 -A 2 app
	bk-ledger bookie --retire "$(id_of b1)"
	run -69 bk-ledger bookie --retire "$(id_of b2)"
	state_is b2 'writable none'
	bk-add -m more app
}

# bats test_tags=quick
@test "a retirement is refused if the only copy of an entry is on a stopped bookie" {
	start_bookie b1
	seq 5 | bk-add -E 1 -W 1 -A 1 app
	start_bookie b2
	stop b1
	is_refused 75 b1 'ledger * has entries that no running bookie stores;*'
}

# bats test_tags=store:local
@test "a retirement is refused if the spare bookie lacks the disk space" {
	start_bookie b2
	lines | head -n 20000 | bk-add --compression none -E 1 -W 1 -A 1 app
	small_disk 20M
	small_bookie
	is_refused 69 b2 '19M of its data must move, but the other bookies have room for only *'
}

@test "--writable cancels a retirement, and keeps the marks that existed before" {
	start_bookies 2
	seq 100 | bk-add -E 2 -W 2 -A 2 old
	start_bookie b3
	stop b1
	bk-ledger bookie --retire "$(id_of b1)"
	bk-ledger bookie --writable "$(id_of b1)"
	[ "$(marked)" -eq 1 ]
	start_bookie b1
	bk-ledger bookie --read-only "$(id_of b3)"
	seq 100 | bk-add -E 2 -W 2 -A 2 new
	bk-ledger bookie --writable "$(id_of b3)"

	bk-ledger bookie --retire "$(id_of b1)"
	state_is b1 'read-only retire'
	[ "$(marked)" -eq 2 ]
	bk-ledger bookie --writable "$(id_of b1)"
	state_is b1 'writable none'
	[ "$(marked)" -eq 1 ]
	seq 100 | bk-add -E 3 -W 3 -A 3 wide
	bk-ledger check --deep
}

# bats test_tags=ci
@test "a bookie that outlives its retirement stays read-only" {
	start_bookies 4
	bk-ledger dump >backup
	bk-ledger bookie --retire "$(id_of b1)"
	# These are the last steps of a retirement, which a bookie can witness if
	# it has just been restarted or was cut off from ZooKeeper.
	tree-check "$BK_CLUSTER" remove "/cookies/$(id_of b1)"
	tree-check "$BK_CLUSTER" remove "-bk/orders/$(id_of b1)/retire"
	# The bookie reads its flags before it runs an admin command.
	bk-ledger compact --status --bookie "$(id_of b1)"
	run -69 bk-add -E 4 -W 4 -A 4 -m lost app
	run -1 bk-ledger status
	[[ $output == *"$(id_of b1) is read-only because it has no cookie"* ]]
	bk-ledger load <backup
	wait_until 60 state_is b1 'writable none'
}

@test "deleting a ledger removes its mark, and no other" {
	start_bookies 2
	bk-add -E 2 -W 2 -A 2 -m one app
	bk-add -E 2 -W 2 -A 2 -m one other
	start_bookie b3
	bk-ledger bookie --retire "$(id_of b1)"
	bk-ledger delete -y app
	[ "$(bk-ledger replicate --status -J | jq '.marked[].ledger')" = \
	    "$(bk-ledger list other -o '%l\n')" ]
	tree-check "$BK_CLUSTER" get /underreplication/ledgers/0000
	bk-ledger delete -y other
	run ! tree-check "$BK_CLUSTER" get /underreplication/ledgers/0000
}

# Apache's clients and older releases delete only the ledger's node.
@test "replicate removes the marks of deleted ledgers" {
	start_bookies 2
	bk-add -E 2 -W 2 -A 2 -m one app
	start_bookie b3
	bk-ledger bookie --retire "$(id_of b1)"
	tree-check "$BK_CLUSTER" remove /00
	[ "$(marked)" -eq 1 ]
	bk-ledger replicate
	[ "$(marked)" -eq 0 ]
}

# start_blocked_retirement: starts to retire b1 as the job "retire". The job has to
# wait, because a suspended writer keeps a ledger open on b1.
start_blocked_retirement() {
	start_bookies 2
	mkfifo input
	start writer bk-add -T -E 2 -W 2 -A 2 app input
	exec 7<>input
	echo one >&7
	wait_until 60 test -s writer.out
	start_bookie b3 7>&-
	suspend_process writer
	start retire bk-ledger bookie --retire --wait "$(id_of b1)" 7>&-
	# shellcheck disable=SC2016 # evaluated for each attempt
	wait_until 60 eval '[ "$(marked)" -eq 1 ]'
}

# is_back_in_service: b1 is writable, and the suspended writer loses nothing.
is_back_in_service() {
	state_is b1 'writable none'
	[ "$(marked)" -eq 0 ]
	kill -CONT "${pid[writer]}"
	echo two >&7
	exec 7>&-
	await writer
	[ "$status" -eq 0 ]
	[ "$(bk-read app | xargs)" = 'one two' ]
}

# bats test_tags=ci
@test "a signal cancels the retirement" {
	start_blocked_retirement
	stop retire
	[ "$status" -eq 143 ]
	grep 'retirement cancelled' retire.log
	is_back_in_service
}

@test "--writable ends a running --retire --wait, which keeps the bookie" {
	start_blocked_retirement
	bk-ledger bookie --writable "$(id_of b1)"
	await retire
	[ "$status" -eq 75 ]
	grep 'another command cancelled' retire.log
	is_back_in_service
}

@test "a retirement that meets a damaged entry is cancelled" {
	start_bookie b1
	echo precious-line | bk-add -E 1 -W 1 -A 1 app
	stop b1
	grep -rla precious-line b1/data | xargs perl -pi -e 's/precious/worthles/'
	start_bookie b1
	start_bookie b2
	run -1 bk-ledger bookie --retire --wait "$(id_of b1)"
	[[ $output == *'no running bookie has an intact replica'*'retirement cancelled'* ]]
	state_is b1 'writable none'
}

@test "--read-only warns if writers will lack bookies" {
	start_bookies 3
	bk-ledger create -E 2 -W 2 -A 2 app
	run -0 bk-ledger bookie --read-only "$(id_of b1)"
	[ -z "$output" ]
	run -0 bk-ledger bookie --read-only "$(id_of b2)"
	[[ $output == *"writers will fail"*"log app is 2"*"--writable $(id_of b2)'" ]]
}

# start_idle_writer [SETTING...]: starts the job "writer", which has a ledger open on b1
# and b2 and reads descriptor 7.
start_idle_writer() {
	start_bookies 2
	bk-ledger create -E 2 -W 2 -A 2 app
	[ $# -eq 0 ] || bk-ledger set "$@" app
	mkfifo input
	start writer bk-add -T app input
	exec 7<>input
	echo one >&7
	wait_until 60 test -s writer.out
}

writer_has_survived() {
	echo two >&7
	exec 7>&-
	await writer
	[ "$status" -eq 0 ]
	[ "$(bk-read app | xargs)" = 'one two' ]
	bk-ledger check --deep
}

# bats test_tags=ci
@test "an idle writer survives retirements, even if its ledger is empty" {
	start_idle_writer --keep-count 5
	start_bookie b3 7>&-
	bk-ledger bookie --retire --wait "$(id_of b1)"
	start_bookie b4 7>&-
	bk-ledger bookie --retire --wait "$(id_of b2)"
	writer_has_survived
}

# bats test_tags=slow
@test "an idle writer survives a repair, with and without a spare bookie" {
	start_idle_writer
	stop b1
	run -69 bk-ledger replicate --grace 1s app
	start_bookie b3 7>&-
	bk-ledger replicate app
	writer_has_survived
}

# bats test_tags=slow
@test "a bookie can be retired right after a crash, while it is still registered" {
	start_bookies 3
	seq 5 | bk-add -E 3 -W 3 -A 2 app
	start_bookie b4
	stop b1 KILL
	bk-ledger bookie --retire --wait "$(id_of b1)"
	bk-ledger check
	seq 5 | cmp - <(bk-read app)
}
