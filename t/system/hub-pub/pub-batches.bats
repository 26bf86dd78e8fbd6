#!/usr/bin/env bats
# hub-pub sends its messages in batches, and warns about a topic that keeps nothing.
# files: in memory

# shellcheck disable=SC2154 # variables of bats and common.bash
load ../../lib/shell/common

setup() {
	enter_own_folder
	new_cluster
	printf 'ensemble 1\nwrite-quorum 1\nack-quorum 1\n' >config
	export BK_CONFIG=$dir/config
	start_bookie b1
	start_hub h1 --shards 2
}

has_lines() { [ "$(wc -l <"$1")" -ge "$2" ]; }

# on_terminal COMMAND...: prints the output of the command on a pseudo-terminal,
# without the warning about slow hubs, which a busy machine can cause.
on_terminal() {
	TERM=dumb expect -c "set timeout 60; spawn -noecho $*
	    expect eof; exit [lindex [wait] 3]" | sed '/: no hub is responding/d'
	return "${PIPESTATUS[0]}"
}

@test "batched messages keep their own topics, headers, sizes and ids" {
	hub-sub -s x -c 0 a b
	perl -e 'for (1 .. 6000) {
		print $_ % 700 < 400 ? "a" : "b", "\t", $_ % 3 ? "n=$_" : "", "\t",
		    "x" x ($_ % 2500 ? $_ % 300 : 200000), "\n";
	}' >in
	hub-pub -i '%t\t%h\t%s' -o '%t %i\n' in >acked
	awk '{print $1, ++n[$1]}' in | cmp - acked
	for topic in a b; do
		grep "^$topic" in >expected
		hub-sub -s x -c "$(wc -l <expected)" -o '%t\t%h\t%s\n' $topic |
		    cmp - expected
	done
}

@test "-H, --seal and a small --window apply to each line of bulk input" {
	hub-sub -s x -c 0 t
	bk-ledger keygen key
	seq 5000 >in
	hub-pub -H a=1 --window 300,2k -T t in | cmp - in
	hub-sub -s x -c 5000 -o '%h %s\n' t | cmp - <(sed 's/^/a=1 /' in)
	hub-pub --seal key t in
	hub-sub -s x -c 5000 --seal key t | cmp - in
}

@test "two publishers get the right id for each line although the hub is killed" {
	local name
	hub-sub -s x -c 0 t
	for name in a b; do
		seq -f "$name%g" 60000 >$name.in
		mkfifo $name.pipe
		start $name sh -c "exec hub-pub -o '%i %s\n' t <$name.pipe"
		start $name-feed sh -c "exec >$name.pipe; head -n 40000 $name.in
		    until [ -e killed ]; do sleep 0.1; done; tail -n +40001 $name.in"
	done
	wait_until 60 has_lines a.out 1
	stop h1 KILL
	touch killed
	start_hub h1
	for name in a b; do
		await $name
		[ "$status" -eq 0 ]
		cut -d ' ' -f 2 $name.out | cmp - $name.in
		sort -nc $name.out
	done
	hub-sub -s x -c 120000 -o '%i %s\n' t | cmp - <(sort -n a.out b.out)
	[ "$(hub-sub -s x --lag t)" = 0 ]
}

@test "bulk input continues while the hub is frozen, and is stored once" {
	hub-sub -s x -c 0 t
	seq -f %099.0f 70000 >in
	mkfifo pipe
	start pub sh -c 'exec hub-pub -T t <pipe'
	start feed sh -c 'exec >pipe; head -n 10000 in
	    until [ -e frozen ]; do sleep 0.1; done; tail -n +10001 in'
	wait_until 60 has_lines pub.out 10000
	suspend_process h1
	touch frozen
	# The feed can end only if hub-pub reads almost 60000 unacknowledged lines.
	await feed
	stop h1 KILL
	start_hub h1
	await pub
	[ "$status" -eq 0 ]
	cmp pub.out in
	hub-sub -s x -c 70000 t | cmp - in
	[ "$(hub-sub -s x --lag t)" = 0 ]
}

@test "a busy hub sends compressed log entries to the bookie" {
	hub-sub -s x -c 0 t
	yes "$(printf 'the same words %.0s' {1..60})" | head -n 8000 >in
	hub-pub t in
	# Only the first and last entries of a burst are too small to compress.
	[ "$(grep -raoh 'the same words' b1* | wc -l)" -lt $((8000 * 60 / 4)) ]
	stop h1 KILL
	start_hub h1
	hub-sub -s x -c 8000 t | cmp - in
}

@test "a subscription, a pattern, a rule or a live subscriber makes a topic accept messages" {
	hub-sub -s x -c 0 subscribed
	hub-sub -s x -c 0 --match 'match*'
	hub-pub --keep 1h retained
	start watcher hub-sub watched
	is_watched() { hub-pub -m x watched && has_lines watcher.out 1; }
	wait_until 60 is_watched
	for topic in subscribed matched retained watched; do
		run -0 on_terminal hub-pub -m x $topic
		[ -z "$output" ]
	done
}
