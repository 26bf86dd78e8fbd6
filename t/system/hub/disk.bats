#!/usr/bin/env bats
# Bookies whose disks are full, under a hub: what is stored is delivered, what
# cannot be stored is refused and told why, and it goes on by itself.
# limit: 300 s

# shellcheck disable=SC2154 # variables of lib
load ../../lib/shell/common
load ../../lib/shell/disks

setup() {
	enter_own_folder
	new_cluster
}

# fill_topic: numbered lines until nobody takes any.
fill_topic() {
	exec hub-pub -o '%s\n' t < <(lines 2>/dev/null)
}

# once NAME TEXT: it has said so, and that in one line.
once() {
	[ "$(grep -c "$2" "$1.log")" -eq 1 ]
}

@test "full disks: publishers are told, a backlog is read, and that makes room" {
	local n
	small_disk 48m
	small_bookie
	one_copy
	start_hub h1 --ledger-size 1M
	hub-sub -s x -c 0 t
	start pub fill_topic
	wait_until 120 grep -q 'too few writable bookies.*disks' pub.log
	stop pub KILL
	sed '$d' pub.out >told
	n=$(wc -l <told)
	[ "$n" -gt 10000 ]
	wait_until 60 once h1 'can be read, not written'
	run ! grep 'lost' h1.log

	# Any hub can take over then.
	stop h1 KILL
	start_hub h2 --ledger-size 1M
	[ "$(hub-sub -s x --peek -c 1 t)" = "$(head -n 1 told)" ]
	start sub hub-sub -s x t
	wait_until 60 has_lines sub.out "$n"
	head -n "$n" sub.out | cmp - told

	# What was read is given back, and the hub goes on.
	wait_until 90 mode_is writable
	wait_until 60 once h2 'can be written again'
	hub-pub t -m again
	wait_until 60 grep -qx again sub.out
	[ "$(sort sub.out | uniq -d | wc -l)" -eq 0 ]
	stop sub
	[ "$status" -eq 0 ]
	[ "$(hub-sub -s x --lag t)" -eq 0 ]
}

has_lines() {
	[ "$(wc -l <"$1")" -ge "$2" ]
}
