#!/usr/bin/env bats
# Ledger metadata, bookie registrations and named logs on a real metadata store,
# used by several processes at once through t/lib/helper/tree-check.c.
# stores: local zk

load ../../../lib/shell/common

# new_tree bare|initialized: sets $cluster to the URI of an unused cluster, and
# initializes the cluster unless "bare" is given.
new_tree() {
	case $store in
	local) cluster=local:$dir/cluster ;;
	zk) cluster=zk://$ZK/tree-$BATS_TEST_NUMBER-$RANDOM ;;
	esac
	[ "$1" = bare ] || tree-check "$cluster" init
}

# last_line_is FILE TEXT: the last line of FILE equals TEXT.
last_line_is() {
	[ "$(tail -n 1 "$1")" = "$2" ]
}

# bats test_tags=ci
@test "every metadata operation works for a single client" {
	new_tree bare
	[ "$store" = local ] || cluster=zk://$ZK/ledgers
	run tree-check "$cluster" all
	echo "$output" | grep -v '^ok' || true
	[ "$status" -eq 0 ]
}

@test "concurrent clients receive distinct ledger ids" {
	new_tree initialized
	for i in 1 2 3 4; do
		start "c$i" tree-check "$cluster" create 25
	done
	for i in 1 2 3 4; do
		await "c$i"
		[ "$status" -eq 0 ]
	done
	sort -n c?.out >ids
	[ "$(uniq ids | wc -l)" -eq 100 ]
	tree-check "$cluster" list >listed
	cmp ids listed
}

@test "concurrent updates of one ledger's metadata are all applied" {
	new_tree initialized
	[ "$(tree-check "$cluster" create 1)" = 0 ]
	for i in 1 2 3 4; do
		start "u$i" tree-check "$cluster" update 10
	done
	for i in 1 2 3 4; do
		await "u$i"
		[ "$status" -eq 0 ]
	done
	[ "$(tree-check "$cluster" keys 0)" -eq 40 ]
}

# bats test_tags=ci
@test "a watcher sees bookies register and disappear" {
	new_tree initialized
	start watcher tree-check "$cluster" follow 4
	wait_until 60 test -s watcher.out
	start b1 tree-check "$cluster" register b:1
	wait_until 60 last_line_is watcher.out b:1:w
	start b2 tree-check "$cluster" register b:2
	wait_until 60 last_line_is watcher.out "b:1:w b:2:w"
	stop b1 KILL
	wait_until 60 last_line_is watcher.out b:2:w
	stop b2 KILL
	await watcher
	[ "$status" -eq 0 ]
	last_line_is watcher.out ""
}

@test "a bookie that is killed and restarted registers again" {
	new_tree initialized
	start b1 tree-check "$cluster" register b:1
	wait_until 60 last_line_is b1.out registered
	stop b1 KILL
	start b1 tree-check "$cluster" register b:1
	wait_until 60 last_line_is b1.out registered
	[ "$(tree-check "$cluster" follow 0)" = b:1:w ]
}
