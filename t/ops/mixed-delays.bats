#!/usr/bin/env bats
# Delayed messages and the programs of release 0.3.0, which does not know them.
# limit: 400 s
# bats file_tags=release

# shellcheck disable=SC2034 # for releases.bash
release=673c61b9
load ../lib/shell/common
load ../lib/shell/damage
load ../lib/shell/releases

setup_file() {
	build_release
}

is_refused() {
	run -76 hub-pub "$@"
	[[ $output = *'a running hub does not support delayed messages'* ]]
}

@test "delays are refused while an old hub runs, and the cluster can still go back" {
	local topic
	single_copy_cluster
	old start_hub h1 --shards 4
	hub-sub -s x -c 0 t{1..8}
	is_refused --delay 1ms -m early t1
	is_refused --list t1
	start_hub h2
	kill -USR2 "${pid[h1]}"
	wait_until 120 hub-pub --list t1
	for topic in t{1..8}; do
		is_refused --delay 1ms -m early "$topic"
	done
	stop h1
	hub-pub --cancel all -y t1
	hub-pub -m plain t1
	stop h2
	old start_hub h1
	[ "$(old timeout 120 hub-sub -s x --drain t{1..8})" = plain ]
}

@test "an old hub neither publishes nor drops a delayed message, and old clients get it" {
	local signal
	one_shard
	hub-sub -s x -c 0 t
	hub-pub --delay 400d -m waiting t
	for signal in KILL TERM; do
		stop h1 $signal
		old start_hub "old-$signal"
		await_text "old-$signal.log" 'shard 0: cannot replay .*newer'
		start_hub h1
		[ "$(hub-pub --wait --list -o %s t)" = waiting ]
		is_refused --delay 1ms -m refused t
		stop "old-$signal"
	done
	wait_until 60 hub-pub --delay 1ms -m due t
	[ "$(old timeout 120 hub-sub -s x -c 1 -o '%i %s' t)" = '1 due' ]
}
