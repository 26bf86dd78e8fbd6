#!/usr/bin/env bats
# bk-read --tally, --every and --for.
# files: in memory

# shellcheck disable=SC2154 # variables of bats and of common.bash
load ../../lib/shell/common

setup() {
	enter_own_folder
	export TZ=UTC FAKETIME_DONT_FAKE_MONOTONIC=1
	new_cluster
	start_bookie b1
	mkdir -p "$XDG_CONFIG_HOME/bk"
	printf '%s 1\n' ensemble write-quorum ack-quorum >"$XDG_CONFIG_HOME/bk/config"
	day=2020-06-15
}

# add NAME MINUTE ENTRY...: adds a ledger whose entries have that time.
add() {
	printf '%s\n' "${@:3}" | with_clock "$day 01:$2:00" bk-add -q "$1"
}

# prints WANT ARGUMENT...: at 01:15:30, bk-read --tally prints WANT and no warning. In WANT,
# "|" separates rows, a space stands for a tab, and a minute for its time.
prints() {
	local got
	run -0 --separate-stderr with_clock "$day 01:15:30" bk-read --tally "${@:2}"
	got=$(sed -E "s/^${day}T01:(..):00\+00:00/\1/" <<<"$output" | tr '\t' ' ' | paste -sd '|')
	[ "$got" = "$1" ] || fail "${*:2}: got '$got', want '$1'" || return
	[ -z "$stderr" ] || fail "${*:2}: $stderr"
}

# refuses STATUS TEXT ARGUMENT...: bk-read prints only an error that contains TEXT.
refuses() {
	run "-$1" --separate-stderr bk-read "${@:3}"
	[[ -z $output && $stderr = *"$2"* ]] || fail "${*:3}: $output $stderr"
}

# on_terminal COLUMNS COMMAND: prints what a shell command shows on a terminal.
on_terminal() {
	script -qec "stty cols $1; $2" /dev/null </dev/null | tr -d '\r'
}

@test "--tally prints the number of selected entries" {
	add a 10 x y x
	printf 'x\nx\0' | bk-add -0 b
	prints 4 a b
	prints 3 --find x --match '*'
	prints 3 --find x --merge a b
	prints 0 --find z a
	prints 2 -c 2 a b
	prints 0 -c 0 a
	prints 1 -n 1 a
	prints '{"count":3}' -J a
	refuses 66 missing --tally missing
	run -66 --separate-stderr bk-read --tally a missing
	[ "$output" = 3 ]
}

@test "-o counts each distinct output without its final newline, the most frequent first" {
	add a 10 z y z b '' z y a
	add b 11 z
	prints '4 z|2 y|1 |1 a|1 b' -o %s a b
	prints '4 z|2 y|1 |1 a|1 b' -o '%s\n' a b
	prints '8 a\n|1 b\n' -o '%n\n\n' a b
	prints '' -o %s --find none a
	prints '{"count":3,"value":"z"}' -J -o %s --find z a
}

@test "a stored journal is counted as --journal prints it" {
	printf '{"__CURSOR":"c","__REALTIME_TIMESTAMP":"1592182800000000","_HOSTNAME":"h",%s}\n' \
	    '"_COMM":"'{cron,sshd,sshd}'","MESSAGE":"m"' '"_COMM":"hidden"' | bk-add journal
	[ "$(bk-read --journal journal | wc -l)" = 3 ]
	prints 3 --journal journal
	prints '2 Jun 15 01:00:00 h sshd: m|1 Jun 15 01:00:00 h cron: m' --journal -o %s journal
	prints '2 sshd|1 cron' --journal -o '%{_COMM}' journal
	prints '2 sshd|1 cron|1 hidden' -o '%{_COMM}' journal
	prints '{"count":2}' --journal -J --find sshd journal
}

@test "--every includes the empty intervals of the period, or between the matches" {
	add log 10 x y x
	add log 13 x
	prints '10 3|11 0|12 0|13 1' --every 1m log
	prints '10 1' --every 1m --find y log
	prints '' --every 1m --find z log
	prints '12 0|13 1|14 0|15 0' --every 1m --since 3m log
	prints '14 0|15 0' --every 1m --since 01:14 log
	prints '09 0|10 3|11 0' --every 1m --since 01:09 --until 01:12 log
	prints '10 3|11 0' --every 1m --until 01:12 log
	prints '05 0|10 4' --every 5m --since 01:07 --for 7m log
	prints '10 2 x|10 1 y|11 0 |12 0 |13 1 x' --every 1m -o %s log
	prints '10 3|11 0|12 0|13 1' --every 1m --merge log
	run -0 bk-read --tally --every 1m -J -o %s --since "$day 01:12" --for 2m log
	[ "${lines[0]}" = '{"ts":1592183520000,"time":"2020-06-15T01:12:00+00:00","count":0}' ]
	[ "$(jq -c '[.count, .value]' <<<"${lines[1]}")" = '[1,"x"]' ]
	prints "${day}T01:13:00.000+00:00 1|${day}T01:13:00.500+00:00 0" \
	    --every 500ms --since 01:13 --for 1s log
}

@test "--every counts entries that are out of order or dated in the future" {
	add log 14 x
	add log 50 x
	add log 13 x
	add log 14 x
	prints '13 1|14 2|15 0|50 1' --every 1m --since 01:13 log
}

@test "--every includes the empty intervals before --since when a cursor overrides it" {
	add log 09 x
	prints '09 1|10 0' --every 1m --since 01:09 --for 2m --cursor cursor log
	add log 11 x
	prints '11 1|12 0|13 0|14 0|15 0' --every 1m --since 01:14 --cursor cursor log
}

@test "a repeated hour has two rows, and a day of 25 hours has one" {
	printf '2025-10-%s:30:00Z\n' 25T22 26T00 26T01 26T01 26T22 26T23 | bk-add --line-time log
	export TZ=Europe/Berlin
	prints '2025-10-26T02:00:00+02:00 1|2025-10-26T02:00:00+01:00 2' \
	    --every 1h --since 2025-10-26T00:00Z --for 2h log
	prints '2025-10-26T00:00:00+02:00 5|2025-10-27T00:00:00+01:00 1' --every 1d log
	prints '2025-10-20T00:00:00+02:00 5|2025-10-27T00:00:00+01:00 1' --every 7d log
	TZ=Asia/Kathmandu prints '2025-10-26T04:00:00+05:45 1' --every 1h -c 1 log
}

@test "--every warns about entries without a time" {
	add log 10 x
	add-untimed untimed y z
	prints 3 log untimed
	run -0 --separate-stderr bk-read --tally --every 1h log untimed
	[ "$output" = "${day}T01:00:00+00:00"$'\t1' ]
	[[ $stderr = *'entries that have no timestamp: 2' ]]
}

@test "a terminal gets bars that fit its width" {
	add log 10 {1..40}
	add log 12 {1..20}
	add log 13 1
	diff - <(on_terminal 52 'bk-read --tally --every 1m log') <<-END
		${day}T01:10:00+00:00  40  ####################
		${day}T01:11:00+00:00   0
		${day}T01:12:00+00:00  20  ##########
		${day}T01:13:00+00:00   1  #
	END
	add wide 10 日本語 日本語 '' "$(printf '語%.0s' {1..50})" "$(printf 'x%.0s' {1..50})"
	diff - <(on_terminal 26 'bk-read --tally -o %s wide') <<-END
		2  日本語           #####
		1                   ###
		1  xxxxxxxxxxxx...  ###
		1  語語語語語語...  ###
	END
	for columns in 41 42 50 80 200; do
		on_terminal $columns 'bk-read --tally --every 1m -o %s log wide' >chart
		[ "$(LC_ALL=C.UTF-8 wc -L <chart)" -le $columns ]
	done
	[ "$(on_terminal 80 'bk-read --tally --find 1 log')" = 3 ]
	[ "$(on_terminal 80 'bk-read --tally --find 1 -J -o %s log')" = '{"count":3,"value":"1"}' ]
}

@test "a value never breaks its row or controls the terminal" {
	printf '%b\0' 'a\nb\tc\rd' 'a\\nb' '\e[31m\e]0;x\a' '\xc2\x9b' '\x9b' | bk-add -0 log
	printf '%s\n' '\x1b[31m\x1b]0;x\x07' '\x9b' '\xc2\x9b' 'a\\nb' 'a\nb\tc\x0dd' >want
	bk-read --tally -o %s log | cmp - <(sed 's/^/1\t/' want)
	on_terminal 80 'bk-read --tally -o %s --grep . log' | awk '{ print $2 }' | cmp - want
	bk-read --tally -o %s -J log >json
	[ "$(jq -sc '[length, .[1].value, .[3].value_b64]' json)" = '[5,"a\nb\tc\rd","mw=="]' ]
	on_terminal 80 'bk-read --tally -o %s -J log' >shown
	run -1 env LC_ALL=C grep -P '[\x00-\x1f]|\xc2[\x80-\x9f]' shown
	[ "$(jq -c . shown)" = "$(jq -c . json)" ]
	[ "$(jq -sj '.[4].value' json)" = $'\xc2\x9b' ]
}

@test "a tab of the format stays a tab, and the format cannot break a row" {
	printf '%b\0' 'a\tb\n' 'a\tb' 'c\\n' | bk-add -0 log
	[ "$(bk-read --tally -o '%n\t%s' log)" = $'2\tlog\ta\\tb\n1\tlog\tc\\\\n' ]
	[ "$(bk-read --tally -o '\\%n\n\r\t\n%{absent}' log)" = $'3\t\\log\\n\\x0d\t' ]
	[ "$(bk-read --tally -J -o '%n\t' log)" = '{"count":3,"value":"log\t"}' ]
	[ "$(on_terminal 20 "bk-read --tally -o '%n\tx' log")" = '3  log     x  #####' ]
}

@test "--tally refuses to follow, and other options that contradict it" {
	add log 10 x
	refuses 64 'cannot be used with -f or -F' --tally -f log
	refuses 64 'cannot be used with -f or -F' --tally -F log
	for option in -0 -r --raw --delimiter=x --verify --context=1; do
		refuses 64 'cannot be used with' --tally --find x $option log
	done
	refuses 64 '--every needs --tally' --every 1m log
	for time in 0 1500us soon; do
		refuses 64 'option --every' --tally --every $time log
	done
}

@test "a million intervals are allowed, and more are refused" {
	add log 10 x
	add log 50 x
	[ "$(bk-read --tally --every 1s --since "$day" --for 1000000s log | wc -l)" = 1000000 ]
	refuses 64 'at most 1000000 intervals' --tally --every 1s --since "$day" --for 1000001s log
	refuses 65 'at most 1000000 intervals' --tally --every 1ms --cursor cursor log
	[ ! -s cursor ]
}

# bats test_tags=release
@test "a million distinct values are allowed, and 512 MiB of them are refused" {
	seq 1000000 | bk-add log
	bk-read --tally -o "%s $(printf 'x%.0s' {1..200})" log | cut -d ' ' -f 1 |
	    cmp - <(seq -f $'1\t%.0f' 1000000 | LC_ALL=C sort)
	refuses 65 'at most 512 MiB' --tally -o "%s $(printf 'x%.0s' {1..9999})" --cursor cursor log
	[ ! -s cursor ]
}

@test "with --cursor, each entry is counted once" {
	add a 10 x y x
	add b 10 y
	for merge in '' --merge; do
		prints 2 --find x --cursor "c$merge" $merge a b
		prints 0 --find x --cursor "c$merge" $merge a b
	done
	add b 11 x x x
	for merge in '' --merge; do
		prints 2 --find x --cursor "c$merge" $merge -c 2 a b
		prints '1 b' --find x --cursor "c$merge" $merge -o %n a b
		prints '' --find x --cursor "c$merge" $merge -o %n a b
	done
	prints 0 --cursor new -n 0 -c 0 a
	add a 12 x
	prints 1 --cursor new a
}

# bats test_tags=quick
@test "the cursor moves only once the result is written" {
	add a 10 1
	add b 10 1
	prints 2 --cursor cursor a b
	cp cursor before
	add a 11 2
	seq 100000 | bk-add b
	run -74 sh -c 'bk-read --tally --cursor cursor a b >/dev/full'
	cmp before cursor
	[ "$(bk-read --tally -o %s --cursor cursor a b | head -n 1)" = $'2\t2' ]
	cmp before cursor
	# The result is too long for the pipe, which is read only in part.
	mkfifo pipe
	start reader sh -c 'exec bk-read --tally -o %s --cursor cursor a b >pipe'
	exec 7<pipe
	read -r -u 7 _
	stop reader TERM
	exec 7<&-
	cmp before cursor
	prints 100001 --cursor cursor a b
}

@test "--for ends the period that long after --since" {
	add log 10 a
	add log 11 b
	add log 12 c
	[ "$(bk-read --since "$day 01:10" --for 2m log | xargs)" = 'a b' ]
	[ "$(bk-read --for 60001ms --since "$day 01:11" log | xargs)" = 'b c' ]
	[ "$(with_clock "$day 01:15:00" bk-read --since 4m --for 1m log)" = b ]
	[ "$(bk-read -F --since "$day 01:10" --for 1m log)" = a ]
	refuses 64 '--for needs --since' --for 1m log
	refuses 64 'only one of --for and --until' --since 1h --until now --for 1m log
	refuses 64 'option --for' --since 1h --for -1m log
}

@test "random counts agree with an independent checker, also where the UTC offset changes" {
	TMPDIR=$dir "$top/t/random/tally/run" "${SEED:-1}"
}
