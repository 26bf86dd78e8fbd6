#!/usr/bin/env bats
# bk-read --match and --merge.
# files: in memory

# shellcheck disable=SC2154 # variables of bats and of common.bash
load ../../lib/shell/common

use_small_pages

setup() {
	enter_own_folder
	export TZ=UTC FAKETIME_DONT_FAKE_MONOTONIC=1
	new_cluster
	start_bookie b1
	mkdir -p "$XDG_CONFIG_HOME/bk"
	printf '%s 1\n' ensemble write-quorum ack-quorum >"$XDG_CONFIG_HOME/bk/config"
}

# at MINUTE COMMAND...: runs the command with its clock stopped at that minute.
at() {
	with_clock "2020-06-15 01:$(printf %02d "$1"):00" "${@:2}"
}

# add NAME MINUTE...: adds an entry at each minute, with the minute as its payload.
add() {
	local minute
	for minute in "${@:2}"; do
		at "$minute" bk-add -m "$minute" "$1"
	done
}

# prints WANT ARGUMENT...: bk-read prints the words of WANT and no warning.
prints() {
	run -0 --separate-stderr at 59 bk-read "${@:2}"
	[ "${lines[*]}" = "$1" ] || fail "${*:2}: got '${lines[*]}', want '$1'" || return
	[ -z "$stderr" ] || fail "${*:2}: $stderr"
}

@test "--match selects logs, and --merge sorts their entries by time" {
	add app.b 2 3 6
	add app.a 1 3 5
	add web 4
	prints '1 3 5 2 3 6' --match 'app.*'
	prints '2 3 6 4 1 3 5' --match '*.[ab]' --match 'app.?' app.b web
	prints 'app.a1 app.b2 app.a3 app.b3 app.a5 app.b6' --match 'app.*' --merge \
	    -o '%n%s\n'
	prints '1 3 4 5' --merge web app.a web
	prints '3 3 4' --match '*' --merge --since 01:03 --until 01:05
	prints '4 5 6' --match '*' --merge -n 1 -f
	for count in '1 2 3' '3 4 5' 6 ''; do
		prints "$count" --match '*' --merge --cursor c -c 3
	done
	[ "$(bk-read --merge -o '%b\n' web app.a | uniq)" = "$(bk-read -o %b web)" ]
	[ "$(bk-read -J -n 1 web app.a | jq -r .name | xargs)" = 'web app.a' ]
	[ "$(bk-read -J --match web | jq -r .name)" = web ]
}

@test "--exclude leaves logs out of --match, but not out of the operands" {
	add app.a 1 4
	add app.b 2
	add app.debug 3
	add web 5
	prints '1 4 2' --match '*' --exclude '*.debug' --exclude web
	prints '5 1 4' --match '*' --exclude '*[b-z]' web
	prints '1 2 4' --match 'app.*' --exclude '*.debug' --merge --cursor c
	prints 3 --match 'app.*' --merge --cursor c
	run -66 bk-read --match 'app.*' --exclude '*'
	[[ $output = *'app.*: no log matches'*--exclude* ]]
	run -64 bk-read --exclude web app.a
	run -64 bk-read --match '*' --exclude ''
	run -0 bk-read --match web --exclude 'app.#'
	[[ $output = *'option --exclude'*'shell pattern'* ]]
	start reader bk-read -F -c 2 --match 'w*' --exclude '*.debug'
	wait_until 60 grep -qx 5 reader.out
	add web.debug 6
	add web.new 7
	await reader
	[ "$(<reader.out)" = $'5\n7' ]
}

@test "a pattern in place of a name gets a hint about --match" {
	run -64 bk-read 'app.*'
	[[ $output = *'use --match'* ]]
}

@test "a missing or unreadable log does not stop the merge of the others" {
	add app.a 1 3
	add app.c 2
	bk-ledger keygen key
	bk-add --seal key -m secret app.b
	run -77 --separate-stderr bk-read --match 'app.*' --merge
	[ "${lines[*]}" = '1 2 3' ]
	[[ $stderr = *app.b:* ]]
	run -66 --separate-stderr bk-read --match 'web.*' --merge app.a app.c
	[ "${lines[*]}" = '1 2 3' ]
	[[ $stderr = *'web.*: no log matches this pattern' ]]
	run -66 bk-read --match 'web.*'
	run -64 bk-read --match ''
	run -64 bk-read --match 'app.*' --recover
	run -64 bk-read --merge --raw app.a app.c
	run -64 bk-read --merge --verify app.a app.c
}

# bats test_tags=ci
@test "entries without a time are merged by their ledger's time, with a warning" {
	add a 1 5
	at 3 add-untimed b x y
	run -0 --separate-stderr bk-read --merge a b
	[ "${lines[*]}" = '1 x y 5' ]
	[[ $stderr = *'b: some entries have no timestamp'* && $stderr != *$'\n'* ]]
}

@test "-F picks up new and recreated logs, despite a quiet log" {
	add app.quiet 1
	start reader bk-read -F --match 'app.*' --merge -c 4
	wait_until 60 grep -qx 1 reader.out
	bk-add -m other web
	bk-add -m new app.new
	wait_until 60 grep -qx new reader.out
	bk-ledger delete -y app.new
	wait_until 60 grep -q 'app.new: the log was deleted' reader.log
	add app.new 2 3
	await reader
	[ "$status" = 0 ]
	[ "$(xargs <reader.out)" = '1 new 2 3' ]
}

# while_blocked COMMAND ARGUMENT...: runs the shell command while the output of bk-read, which
# gets the arguments, is blocked. Prints the last line and the exit status.
while_blocked() {
	{ bk-read "${@:2}" 2>errors && echo 0 || echo $?; } | {
		read -r
		sh -c "$1" </dev/null >/dev/null
		tail -n 2 | cut -c 1-4 | xargs
	}
}

# bats test_tags=quick
@test "a log of --match that is deleted meanwhile is no error, but a truncation is" {
	local options log
	seq -f %0999.0f 3000 >lines
	for options in '' -f --merge '--cursor c' '--grep .'; do
		bk-add a.first <lines
		for log in a.first a.next; do bk-add -m more $log; done
		[ -n "$options" ] || for log in a.other{1..40}; do bk-add -m more "$log"; done
		bk-add -m last z
		# shellcheck disable=SC2086 # a list of words
		[[ $(while_blocked "bk-ledger delete -y --match 'a.*'" --match '*' $options) = *' 0' ]]
		prints_nothing cat errors
	done
	bk-add a <lines
	for _ in {1..40}; do bk-add -m more a; done
	[ "$(while_blocked 'bk-ledger truncate -y --count 1 a' --match '*')" = 'last 1' ]
}

@test "--wait and -F wait for the first matching log" {
	start once bk-read --wait --match 'app.*'
	start follower bk-read -F -n 0 -c 1 -v --match 'app.*'
	wait_until 60 grep -q 'no log matches' follower.log
	add app.a 1
	await follower
	[ "$status.$(cat follower.out)" = 0.1 ]
	await once
	[ "$status" = 0 ]
}

# bats test_tags=slow
@test "a merge of random logs equals a stable sort, also when resumed" {
	RANDOM=${SEED:-26}
	local sizes=(1 1 20 300 40000 1500000) size log minute
	for log in app.{a..h}; do
		for ((minute = RANDOM % 9; minute < 30; minute += RANDOM % 9)); do
			size=${sizes[RANDOM % ${#sizes[@]}]}
			head -c $((size * (size > 300 ? 3 : RANDOM % 6000))) /dev/zero |
			    tr '\0' x | fold -b -w "$size" | at "$minute" bk-add "$log"
		done
	done
	local format=(-o '%T %n %l %e %s\n')
	bk-read "${format[@]}" app.{a..h} | sort -s -n -k1,1 >sorted
	[ "$(cut -d' ' -f2 sorted | uniq | wc -l)" -gt 20 ]
	bk-read "${format[@]}" --match 'app.*' --merge | cmp - sorted
	bk-read "${format[@]}" --match 'app.*' --merge -F --until 1h | cmp - sorted
	for _ in 1 2 3 4; do
		bk-read "${format[@]}" --match 'app.*' --merge --cursor c \
		    -c $(($(wc -l <sorted) / 4 + 1))
	done >resumed
	cmp resumed sorted
	bk-read "${format[@]}" --match 'app.*' --merge --since '2020-06-15 01:10' \
	    --until '2020-06-15 01:20' |
	    cmp - <(awk '$1 >= 1592183400000 && $1 < 1592184000000' sorted)
}

# bats test_tags=slow
@test "a merge does not hold a large entry of each log" {
	head -c 4000000 /dev/zero | tr '\0' x >large
	for i in {1..60}; do
		bk-add "app.$i" large
	done
	measure() {
		ASAN_OPTIONS=${ASAN_OPTIONS-}:quarantine_size_mb=0 \
		    /usr/bin/time -f %M -o "$1" bk-read --match 'app.*' "${@:2}" | cksum
	}
	[ "$(measure merged --merge)" = "$(measure in-turn)" ]
	(($(cat merged) - $(cat in-turn) < 100000))
}

# import NAME LABEL MINUTE...: adds a ledger whose lines have these times.
import() {
	printf "2020-06-15T01:%s:00Z $2\n" "${@:3}" | bk-add -q --line-time "$1"
}

# merged ARGUMENT...: prints the minute and the label of each merged line.
merged() {
	bk-read --merge "$@" | cut -c 15,16,22 | xargs
}

@test "--merge sorts older lines that were imported after newer ones" {
	import app a 30 40
	import app b 10 30
	import app c 50
	import app d 20 30
	import web e 15 30
	[ "$(merged app)" = '10b 20d 30a 30b 30d 40a 50c' ]
	[ "$(merged app web)" = '10b 15e 20d 30a 30b 30d 30e 40a 50c' ]
	[ "$(merged --until 2020-06-15T01:25 app web)" = '10b 15e 20d' ]
	[ "$(merged --since 2020-06-15T01:35 app web)" = '40a 50c' ]
	[ "$(merged -n 3 --grep '[ad]' app)" = '20d 30d 40a' ]
	[ "$(merged -c 2 app)" = '10b 20d' ]
	[ "$(merged --cursor cursor app)" = '30a 40a 10b 30b 50c 20d 30d' ]
}

# add_and_crash NAME MINUTE LABEL: leaves a ledger that has no summary of its times.
add_and_crash() {
	mkfifo "$3.in"
	start "$3" env LD_PRELOAD="$(clock_preload)" FAKETIME="2020-06-15 01:$2:00" \
	    sh -c 'exec bk-add -T "$0" <"$1"' "$1" "$3.in"
	exec 7>"$3.in"
	echo "2020-06-15T01:$2:00Z $3" >&7
	wait_until 60 test -s "$3.out"
	stop "$3" KILL
	exec 7>&-
	bk-ledger close "$1"
}

@test "--merge sorts an import among ordinary, empty and crashed writers" {
	at 30 bk-add -m '2020-06-15T01:30:00Z a' app
	import app b 10
	at 40 bk-add -m '2020-06-15T01:40:00Z c' app
	[ "$(merged app)" = '10b 30a 40c' ]
	add_and_crash app 45 d
	add_and_crash app 46 e
	[ "$(merged app)" = '10b 30a 40c 45d 46e' ]
	bk-add -q app </dev/null
	import app f 20
	at 50 bk-add -m '2020-06-15T01:50:00Z g' app
	[ "$(merged app)" = '10b 20f 30a 40c 45d 46e 50g' ]
}
