#!/usr/bin/env bats
# A log as a write-ahead log: bk-add reports its takeover, and bk-read resumes at
# a position and finds the end that a crashed writer left unconfirmed.
# files: in memory

load ../../lib/shell/common
load ../../lib/shell/frames

setup() {
	enter_own_folder
	new_cluster
	start_bookies 1
}

add() {
	bk-add -E 1 -W 1 -A 1 -o '%l:%e\n' "$@"
}

# open_writer OPTION...: starts a writer that reads descriptor 6 and prints
# positions to descriptor 7, and waits for its takeover.
open_writer() {
	rm -f input output
	mkfifo input output
	start writer sh -c 'exec bk-add --ready-fd 1 -o "%l:%e\n" "$@" <input >output' \
	    sh "$@"
	exec 6>input 7<output
	read -r -t 60 -u 7
}

# store TEXT: stores an entry with that writer, and sets $position.
store() {
	echo "$1" >&6
	read -r -t 60 -u 7 position
}

# store_unconfirmed LEDGER ENTRY: sends the bookie an entry as the ledger's writer
# would. The ledger has the digest "dummy" and the empty password.
store_unconfirmed() {
	local body
	body=$(i64 "$1")$(i64 "$2")$(i64 $(($2 - 1)))$(i64 $(($2 + 1)))78
	expect "127.0.0.1:${port[b1]}" "$(v3 2 1 101 "08$(varint "$1")10$(
	    varint "$2")1a14$(printf ledger | sha1sum | cut -c1-40)$(field 4 "$body")")" \
	    "$(added3 1 0 "$1" "$2")"
}

@test "--from starts at every position that bk-add printed" {
	seq 1 3 | add log >positions
	seq 4 6 | add log >>positions
	n=0
	while read -r position; do
		n=$((n + 1))
		[ "$(bk-read --from "$position" log)" = "$(seq $n 6)" ]
	done <positions
	[ $n = 6 ]
	position=$(sed -n 2p positions)
	id=${position%:*}
	[ "$(bk-read --from "$position" "$id")" = $'2\n3' ]
	[ "$(bk-read --from "$id:3" log)" = "$(seq 4 6)" ]
	[ "$(bk-read -f --since 1d --from "$position" log)" = "$(seq 2 6)" ]
	[[ $(bk-read -J -c 1 --from "$position" log) = "{\"ledger\":$id,\"entry\":1,"* ]]
	prints_nothing bk-read -c 0 --cursor cursor --from "$position" log
	[ "$(bk-read -c 2 --cursor cursor log)" = $'2\n3' ]
	[ "$(bk-read --cursor cursor --from "$position" log)" = "$(seq 4 6)" ]
}

@test "--from refuses a position that is malformed, foreign or truncated" {
	foreign=$(add -m x other)
	old=$(add -m 1 log)
	new=$(add -m 2 log)
	for position in '' 5 5: :5 a:0 1:-1 1:2:3 1:99999999999999999999; do
		run -64 bk-read --from "$position" log
		[[ $output = *'is not LEDGER:ENTRY'* ]]
	done
	run -64 bk-read --from "$old" -n 1 log
	run -64 bk-read --from "$old" log other
	bk-ledger truncate -y --before "$new" log
	run -66 bk-read --from "$old" log
	[[ $output = *"position $old was deleted by truncation"* ]]
	for position in "$foreign" "${new%:*}:2" 999999:0; do
		run -66 bk-read -F --from "$position" log
		[ "$output" = "bk-read: log: position $position is not in this log or ledger" ]
	done
	run -66 bk-read --from "$foreign" "${new%:*}"
}

# bats test_tags=ci
@test "--ready-fd reports a takeover before any input, and only a takeover" {
	open_writer -E 1 -W 1 -A 1 log
	store one
	run -75 bk-add --ready-fd 5 -m refused log 5>ready
	[ ! -s ready ]
	run -66 bk-read --recover --from 999999:0 log
	store two
	start second sh -c 'exec bk-read -f --from "$0" log 6>&- 7<&-' "$position"
	store three
	wait_until 60 grep -qx three second.out
	[ "$(cat second.out)" = $'two\nthree' ]
	mkfifo more
	start next sh -c 'exec bk-add --fence --ready-fd 5 log 5>ready <>more'
	wait_until 60 test -s ready
	[ "$(bk-read log)" = $'one\ntwo\nthree' ]
	exec 6>&-
	await writer
	[ "$status" = 77 ]
	# The process that waits for the takeover may have exited.
	mkfifo unread
	sh -c 'exec 6<>unread 5>unread 6<&-; exec bk-add --ready-fd 5 -m x "$0"' \
	    "$(bk-ledger create -E 1 -W 1 -A 1)"
	run -64 bk-add --ready-fd 19 -m x log
	[[ $output = *'descriptor 19 is not open for writing'* ]]
}

# bats test_tags=ci
@test "the unconfirmed end of a crashed writer is printed, but reported by libbk" {
	open_writer -E 1 -W 1 -A 1 --digest dummy log
	store a
	id=${position%:*}
	run -0 bk-read log
	[[ $output != *unconfirmed* ]]
	stop writer KILL
	store_unconfirmed "$id" 1
	for options in log "$id" '-n 2 log' "--from $position log"; do
		# shellcheck disable=SC2086 # options are split into words
		run -0 bk-read $options
		[ "$output" = $'a\nx' ]
	done
	run -3 --separate-stderr libbk_select read log 'last 1'
	[ "$output" = a ]
	run -0 bk-read --range 0:0 log
	[ "$output" = a ]
	run -0 bk-read --recover --from "$id:1" log
	[ "$output" = x ]
}

# bats test_tags=slow
@test "the unconfirmed end of a stopped writer is reported" {
	open_writer -E 1 -W 1 -A 1 --digest dummy log
	store a
	id=${position%:*}
	suspend_process writer
	store_unconfirmed "$id" 1
	run -0 --separate-stderr bk-read log
	kill -CONT "${pid[writer]}"
	[ "$output" = a ]
	[[ $stderr = *"ledger $id is unconfirmed"*--recover ]]
}
