#!/usr/bin/env bats
# stores: local zk
# sanitizers
# limit: 300 s

# shellcheck disable=SC2016,SC2030,SC2031,SC2154 # variables of bats and of lib
load ../lib/shell/common
load ../lib/shell/acceptance
load ../lib/shell/subs

# kill_all PID...: the very end of them, whoever their parents are.
kill_all() {
	kill -KILL "$@" 2>/dev/null
	local p
	for p; do
		wait_until 60 has_ended "$p"
	done
}

@test "6: read: what the reader took out of the pipe is done, and no more" {
	region
	published 20
	mkfifo pipe
	start sub sh -c 'exec hub-sub -s x t >pipe'
	bash -c 'for i in 1 2 3; do read -r l; echo "$l" >>taken; done
	    exec sleep 60' <pipe 3>&- &
	pid[reader]=$!
	wait_until 60 grep -qx 3 taken
	# Its place is stored within a second; before that it comes again.
	wait_until 60 sh -c '[ "$(hub-sub -s x --lag t)" = 17 ]'
	kill_all "${pid[sub]}" "${pid[reader]}"
	next_is 4 4 --force
}

@test "6: read: nothing is lost when reader and hub-sub are killed at any time" {
	region
	hub-sub -s x -c 0 t
	mkfifo pipe
	touch taken
	local round last=0
	for round in 0 1 2 3 4; do
		seq $((round * 1000 + 1)) $((round * 1000 + 1000)) | hub-pub t
		start sub sh -c 'exec hub-sub --force -s x t >pipe'
		bash -c 'while read -r l; do echo "$l"; done' <pipe >>taken 3>&- &
		pid[reader]=$!
		wait_until 60 grown "$last"
		kill_all "${pid[sub]}" "${pid[reader]}"
		last=$(wc -l <taken)
	done
	echo end | hub-pub t
	hub-sub --force -s x t >>taken 3>&- &
	pid[sub]=$!
	wait_until 60 grep -qx end taken
	stop sub
	# Nothing is passed over, neither at first nor when it goes on, but one
	# line that the reader had read and not written yet when it was killed.
	sed '$d' taken | awk '$1 > last + 2 { exit 1 } $1 > last { last = $1 }
	    END { exit last < 4999 }'
}

grown() {
	[ "$(wc -l <taken)" -gt "$1" ]
}

@test "6: exec: a message is done when its command exits 0" {
	region
	published 20
	start sub hub-sub -s x t -- sh -c 'read -r l || :
	    [ "$l" -lt 4 ] || exec sleep 60; echo "$l" >>taken'
	wait_until 60 grep -qx 3 taken
	wait_until 60 sh -c '[ "$(hub-sub -s x --lag t)" = 17 ]'
	kill_all "${pid[sub]}"
	next_is 4 4 --force
}

@test "6: fd: a message is done when its id comes back, in any order" {
	region
	published 20
	mkfifo out back
	start sub bash -c 'exec 8<back; exec hub-sub -s x --ack=fd:8 \
	    -o "%i %s\n" t >out'
	exec 9>back
	exec 7<out
	local id text ids=()
	for _ in 1 2 3 4 5; do
		read -r id text <&7
		ids[text]=$id
	done
	echo "${ids[3]}" >&9
	echo "${ids[5]}" >&9
	echo "${ids[1]}" >&9
	wait_until 60 sh -c '[ "$(hub-sub -s x --lag t)" = 19 ]'
	echo "${ids[2]}" >&9
	echo nonsense >&9
	wait_until 60 sh -c '[ "$(hub-sub -s x --lag t)" = 17 ]'
	wait_until 60 grep -q "descriptor 8: line 5: 'nonsense'" sub.log
	exec 9>&-
	await sub
	[ "$status" -eq 75 ]
	next_is 4 4
}

@test "6: sync: what is in the file is done, and is there" {
	region
	published 2000
	hub-sub -s x t >file 2>sub.log 3>&- &
	pid[sub]=$!
	wait_until 60 test -s file
	kill_all "${pid[sub]}"
	echo end | hub-pub t
	hub-sub --force -s x t >rest 3>&- &
	pid[sub]=$!
	wait_until 60 grep -qx end rest
	stop sub
	[ "$status" -eq 0 ]
	[ "$(hub-sub -s x --lag t)" = 0 ]
	sort -n -u <(grep . file) <(sed '$d' rest) |
	    cmp - <(seq 1 2000)
}
