#!/usr/bin/env bats
# libbk selects entries by time and count as bk-read does, and lists logs.
# sanitizers
# files: in memory

# shellcheck disable=SC2154 # variables of bats and common.bash
load ../../lib/shell/common
load ../../lib/shell/damage
load ../../lib/shell/scenario

setup() {
	enter_own_folder
	single_copy_cluster
}

# dated DAY...: prints a line for each of these days of June 2020.
dated() { printf '2020-06-%02dT00:00:00Z event\n' "$@"; }

ends_with() { [ "$(bk-read -n 1 log)" = "$1" ]; }

# open_writer OPTION...: starts a writer whose input is descriptor 6.
open_writer() {
	mkfifo input
	exec 6<>input
	start writer bk-add "$@" log input 6>&-
}

# agrees SOURCE DAY LAST [KEY]: compares the two readers. An empty argument is not passed on.
agrees() {
	local since=${2:+2020-06-$2T00:00Z}
	bk-read ${since:+--since "$since"} ${3:+-n "$3"} ${4:+--seal "$4"} "$1" >expected &&
	    libbk_select read "$1" "${since:+since $since}
		${3:+last $3}
		${4:+seal $4}" >got && diff expected got
}

# bats test_tags=ci
@test "since and last agree with bk-read if times step back and the last ledger is open" {
	local day last
	dated 1 2 | bk-add --line-time log
	dated 10 12 14 | bk-add --line-time log
	dated 3 4 | bk-add --line-time log
	bk-add log </dev/null
	dated 9 13 20 | bk-add --line-time log
	open_writer --line-time
	dated 5 15 >&6
	wait_until 60 ends_with "$(dated 15)"
	for day in '' 02 12 16 21; do
		for last in '' 0 4 100; do agrees log "$day" "$last"; done
	done
	agrees log 12 4
	dated 14 13 20 15 | diff - got
	agrees "$(bk-read -c 1 -o %l log)" 01 1
	dated 2 | diff - got
}

@test "since and last select encrypted entries, and need the key" {
	echo "bk-seal-1 $(printf '%064d' 1)" | install -m 600 /dev/stdin key
	dated {1..9} | bk-add --line-time --seal key log
	dated {10..20} | bk-add --line-time --seal key log
	agrees log 07 '' key
	dated {7..20} | diff - got
	agrees log '' 3 key
	run -10 libbk_select read log 'last 3'
}

@test "a follower starts at the selection, and omits new entries that are too old" {
	dated 10 11 12 | bk-add --line-time log
	start_scenario reader libbk_select follow log $'since 2020-06-08T00:00Z\nlast 2'
	await_step reader open
	open_writer --line-time
	dated 1 >&6
	wait_until 60 ends_with "$(dated 1)"
	{ dated 2 8; echo end; } >&6
	finish_scenario reader
	{ echo open; dated 11 12 8; echo end; } | diff - reader.out
}

@test "last gives no more entries than requested while the log grows" {
	# The stream cannot read this ledger ahead, so it reaches the next one late.
	numbered 1 100000 | bk-add log
	open_writer
	echo old >&6
	wait_until 60 ends_with old
	start_scenario reader libbk_select pause log 'last 90000'
	await_step reader open
	echo new >&6
	wait_until 60 ends_with new
	# The stream reuses its first view of the last ledger for 2 s (RECENT in ahead.c).
	# Only after that time could it see the new entry.
	sleep 2.1
	finish_scenario reader
	{ echo open; numbered 10002 100000; echo old; } | cmp - reader.out
}

@test "a loss is reported only within the selection" {
	numbered 1 3000 | bk-add log
	corrupt b1 line0001500
	give_up
	run -0 libbk_select read log 'last 1'
	[ "$output" = "$(numbered 3000 3000)" ]
	run -15 libbk_select read log 'last 2000'
}

@test "since keeps entries without a time, with one warning" {
	add-untimed log x y
	run -0 --separate-stderr libbk_select read log 'since 1d'
	[ "$output" = $'x\ny' ]
	[ "$(grep -c 'log: some entries have no timestamp' <<<"$stderr")" = 1 ]
}

@test "an invalid or contradictory selection is refused" {
	libbk_select starts
	run -13 libbk_select read log 'since 10'
	[[ $output = "since: '10' is ambiguous"* ]]
	run -13 libbk_select read log 'last -1'
	run -7 libbk_select read missing 'last 1'
}

# bats test_tags=ci
@test "logs are listed in order, with or without a pattern" {
	local name
	prints_nothing libbk_select list
	for name in web app.b deleted app.a; do bk-add "$name" </dev/null; done
	bk-ledger delete -y deleted
	[ "$(libbk_select list | xargs)" = 'app.a app.b web' ]
	[ "$(libbk_select list 'app.*' | xargs)" = 'app.a app.b' ]
	prints_nothing libbk_select list app
	prints_nothing libbk_select read web $'last 5\nsince 1h'
	run -13 libbk_select list ''
}
