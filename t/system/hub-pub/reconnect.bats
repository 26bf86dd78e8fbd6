#!/usr/bin/env bats
# After a restart or takeover, a hub waits for the subscribers without a subscription.
# files: in memory

# shellcheck disable=SC2154 # variables of common.bash and bats
load ../../lib/shell/common
load ../../lib/shell/damage

# suspended_subscriber OPERAND...: starts a subscriber to "news" that cannot reconnect yet.
suspended_subscriber() {
	start sub hub-sub -o '%s\n' "$@"
	wait_until 60 hub-pub -m 0 news
	await_text sub.out 0
	suspend_process sub
}

# Publishes before the subscriber reconnects. The pipe's publisher asks first, and the
# file's does not.
gets_everything() {
	seq 5000 >in
	start file hub-pub news in
	start pipe sh -c 'seq 5001 10000 | hub-pub news'
	hub-pub -m stored durable
	kill -CONT "${pid[sub]}"
	for name in file pipe; do
		await $name
		[ "$status" -eq 0 ]
	done
	wait_until 60 has_lines 10001
	awk '$1 <= 5000' sub.out | cmp - <(seq 0 5000)
	awk '$1 > 5000' sub.out | cmp - <(seq 5001 10000)
}

has_lines() { (($(wc -l <sub.out) >= $1)); }

@test "a subscriber gets every message after an orderly restart" {
	one_shard
	hub-sub -s x -c 0 durable
	suspended_subscriber news
	stop h1
	start_hub h1
	gets_everything
}

@test "a pattern's subscriber gets every message after a takeover" {
	one_shard
	hub-sub -s x -c 0 durable
	start_hub h2
	suspended_subscriber --match 'n*'
	stop h1 KILL
	gets_everything
}

@test "a hub refuses without a warning once its subscriber has failed to return" {
	one_shard
	hub-sub -s x -c 0 durable
	suspended_subscriber news
	stop h1
	stop sub KILL
	start_hub h1
	hub-pub -m stored durable
	run -66 hub-pub -m late news
	[[ $output = *'refuses messages'* && $output != *waiting* ]]
}
