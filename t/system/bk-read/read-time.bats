#!/usr/bin/env bats
# bk-read: the times of entries, and selection with --since and --until.
# stores: local zk
# files: in memory

# shellcheck disable=SC2154 # variables of bats and of common.bash
load ../../lib/shell/common

setup() {
	enter_own_folder
	export TZ=UTC FAKETIME_DONT_FAKE_MONOTONIC=1
	new_cluster
	start_bookie b1 --metrics "unix:$dir/web"
	mkdir -p "$XDG_CONFIG_HOME/bk"
	printf '%s 1\n' ensemble write-quorum ack-quorum >"$XDG_CONFIG_HOME/bk/config"
}

# at TIME COMMAND...: runs the command with its clock stopped at that time on the day
# of these tests.
at() {
	with_clock "2020-06-15 $1:00" "${@:2}"
}

# open_writer NAME OPTION...: starts a writer whose clock and input add_at controls.
open_writer() {
	echo "2020-06-15 ${first:-00:00}:00" >clock
	rm -f input
	mkfifo input
	exec 6<>input
	start writer env LD_PRELOAD="$(clock_preload)" FAKETIME_NO_CACHE=1 \
	    FAKETIME_TIMESTAMP_FILE="$dir/clock" bk-add -T "$@" input 6>&-
}

# add_at TIME...: adds an entry at each time, with that time as its payload.
add_at() {
	local time
	for time; do
		echo "2020-06-15 $time:00" >clock.new
		mv clock.new clock
		echo "$time" >&6
		wait_until 60 grep -qx "$time" writer.out
	done
}

close_writer() {
	exec 6>&-
	await writer
	[ "$status" = 0 ]
}

# ledger NAME TIME...: appends a ledger with an entry for each time.
ledger() {
	first=$2 open_writer "$1"
	add_at "${@:2}"
	close_writer
}

three_ledgers() {
	ledger app 01:00 02:00 03:00
	ledger app 04:00 05:00 06:00
	ledger app 07:00 08:00 09:00
}

# prints WANT ARGUMENT...: at 12:00, bk-read prints the words of WANT and no warning.
prints() {
	run -0 --separate-stderr at 12:00 bk-read "${@:2}"
	[ "${lines[*]}" = "$1" ] || fail "${*:2}: got '${lines[*]}', want '$1'" || return
	[ -z "$stderr" ] || fail "${*:2}: $stderr"
}

ledger_ids() {
	bk-read -o '%l\n' "$@" | uniq
}

@test "--since is inclusive and --until is exclusive, in logs and ledgers" {
	three_ledgers
	prints '05:00 06:00 07:00' --since 05:00 --until 08:00 app
	prints '06:00 07:00 08:00' --since 05:00:00.001 --until 08:00:00.001 app
	prints '04:00' --since 03:30 --until 04:30 app
	prints '01:00' --until 02:00 app
	prints '' --since 09:30 app
	prints '' --until today app
	prints '' --since 03:10 --until 03:20 app
	prints '08:00 09:00' --since '4 hours ago' app
	prints '09:00' --since 180m app
	prints '01:00' --since yesterday --until @1592184600 app
	prints '09:00' --since 2020-06-15T11:00:00+02:00 app
	prints '09:00' --since '2020-06-15 09:00' app
	[ "$(TZ=EET-2 bk-read --since '2020-06-15 11:00' app)" = 09:00 ]
	mapfile -t ids < <(ledger_ids app)
	prints '05:00' --since 05:00 --until 06:00 "${ids[1]}"
	prints '07:00 03:00 03:00 04:00 05:00 06:00 07:00' --since 03:00 \
	    --until 08:00 "${ids[2]}" "${ids[0]}" app
	prints '' --verify --since 03:00 --until 08:00 app

	bk-ledger truncate -y --before "${ids[1]}" app
	prints '04:00' --since 02:00 --until 05:00 app
	run -0 at 12:00 bk-read --since 23:00 app
	[[ $output = *'--since is in the future'* ]]
}

# bats test_tags=ci
@test "an ambiguous time or an inverted window is a usage error" {
	run -64 bk-read --since 01/02/2026 app
	[[ $output = *"--since: '01/02/2026' is ambiguous: the day or the month"* ]]
	TZ=CET-1CEST,M3.5.0,M10.5.0/3 run -64 bk-read --until '2026-10-25 02:30' app
	[[ $output = *'--until: '*'repeats this local time'* ]]
	run -64 bk-read --since 1h --until 2h app
	[[ $output = *"--since '1h' is later than --until '2h'"* ]]
	[ "$(bk-read --complete -- --since y)" = $'yesterday\t' ]
}

@test "an error that is due to an unquoted time suggests quotes" {
	bk-add -m hello app
	run -64 bk-read --since 2 hours ago app
	[[ $output = *"needs quotes, as in --since '2 hours ago'"* ]]
	run -64 bk-read --since today --until=2020-06-15 03:00 app
	[[ $output = *"needs quotes, as in --until '2020-06-15 03:00'"* ]]
	run -64 bk-read --since 2020-06-15 03:00 app
	[[ $output = *"needs quotes, as in --since '2020-06-15 03:00'"* ]]
	run -66 --separate-stderr bk-read app --since 2h ago
	[ "$output" = hello ]
	[[ $stderr = *"needs quotes, as in --since '2h ago'" ]]
	run -64 --separate-stderr bk-read app -c 1 --since yesterday 23:00
	[ -z "$output" ]
	[[ $stderr = *"needs quotes, as in --since 'yesterday 23:00'"* ]]
	run -0 --separate-stderr bk-read app -c 1 --since 2h ago
	[[ $stderr = *"needs quotes, as in --since '2h ago'" ]]
	run -64 bk-read --since 2 app
	[[ $output != *quotes* ]]
	run -66 bk-read --since 2h absent
	[[ $output != *quotes* ]]
	bk-add -m lunch noon
	run -0 bk-read --since yesterday noon
	[ "$output" = lunch ]
}

@test "only a future time of day without a date gets the advice to add one" {
	at 11:00 bk-add -m hello app
	for when in 23:00 11PM '23:00 UTC'; do
		run -0 at 12:00 bk-read --since "$when" app
		[[ $output = *"in the future; for an earlier day, add a date"* ]]
	done
	for when in tomorrow +30s 9999-12-31 'today 23:00' @9999999999; do
		run -0 at 12:00 bk-read --since "$when" app
		[[ $output = *'--since is in the future' ]]
	done
}

@test "-n and -c count the matching entries, and --range counts all" {
	three_ledgers
	prints '06:00 07:00' --until 08:00 -n 2 app
	prints '03:00 04:00' --since 03:00 --until 05:00 -n 9 app
	prints '' --since 03:00 --until 05:00 -n 0 app
	prints '05:00 06:00' --since 02:00 -n +3 -c 2 app
	prints '' --since 08:00 -n +3 app
	prints '05:00 06:00' --since 05:00 --range 1:5 app
	prints '07:00' --since 05:00 --until 08:00 --range 6: app
}

@test "a cursor overrides --since and never passes --until" {
	three_ledgers
	prints '02:00' --cursor c --since 02:00 --until 03:00 app
	prints '' --cursor c --since 02:00 --until 03:00 app
	prints '03:00 04:00' --cursor c --since 04:00 --until 05:00 app
	prints '' --cursor c --until 02:00 app
	prints '05:00' --cursor c -c 1 app
	prints '' --cursor none --since 06:10 --until 06:20 app
	prints '07:00' --cursor none -c 1 app
	prints '' --cursor unread --since 05:00 -c 0 app
	prints '05:00' --cursor unread -c 1 app
	prints '' --cursor end --since 1h app
	prints '' --cursor future --since 13:00 -q app
	ledger app 12:30 13:30
	prints '12:30 13:30' --cursor end app
	prints '13:30' --cursor future --since 13:00 app
}

@test "a writer's wrong clock hides no entries, not even from a cursor" {
	ledger app 01:00 06:00
	ledger app 20:00
	ledger app 02:00 07:00
	ledger app 03:00
	prints '06:00 20:00 07:00' --since 05:00 app
	prints '01:00 02:00 03:00' --until 05:00 app
	prints '01:00' --cursor c --until 05:00 app
	prints '06:00' --cursor c -c 1 app
}

# bats test_tags=ci
@test "a follower starts at --since and ends at an entry after --until" {
	open_writer app
	add_at 01:00 02:00
	local clock=(env LD_PRELOAD="$(clock_preload)" FAKETIME='2020-06-15 02:30:00')
	start one "${clock[@]}" bk-read -f --since 02:00 --until 05:00 app 6>&-
	start two "${clock[@]}" bk-read -F --since 04:00 --until 07:00 app 6>&-
	wait_until 60 grep -q 02:00 one.out
	add_at 03:00 04:00 05:00
	await one
	[ "$status" = 0 ]
	[ "$(xargs <one.out)" = '02:00 03:00 04:00' ]
	close_writer
	ledger app 06:00 07:00
	await two
	[ "$status" = 0 ]
	[ "$(xargs <two.out)" = '04:00 05:00 06:00' ]
}

@test "--until ends the followers of idle, finished and missing logs" {
	ledger closed 01:00
	open_writer open
	add_at 02:00
	wait_until 60 prints 02:00 open
	prints 02:00 -f --until 03:00 open
	prints 01:00 -F --until 03:00 closed
	run -0 timeout 60 bk-read -F --until +100ms open closed
	[ "$(sort <<<"$output" | xargs)" = '01:00 02:00' ]
	run -66 timeout 60 bk-read -F --wait --until 1m missing
}

@test "a follower that is blocked past --until still prints all earlier entries" {
	open_writer app
	seq 500000 >&6
	wait_until 60 grep -qx 500000 writer.out
	mkfifo pipe
	exec 7<>pipe
	start reader sh -c 'exec bk-read -F --until 2020-06-16 app >pipe' 6>&- 7>&-
	read -r -u 7
	add_at 01:00
	close_writer
	ledger app 02:00
	[ "$(timeout 60 head -n 500001 <&7 | tail -n 3 | xargs)" = '500000 01:00 02:00' ]
	await reader
	[ "$status" = 0 ]
}

@test "%T and -J print the time, or nothing if it is unknown" {
	ledger app 03:00
	add-untimed app old
	prints '1592190000000,2020-06-15T03:00:00.000Z,1592190000000 ,,null' \
	    -o '%T,%T{iso},%T{json}\n' app
	bk-read -J app | jq -es '.[0].ts == 1592190000000 and
	    .[0].time == "2020-06-15T03:00:00.000Z" and
	    (.[1] | keys) == ["entry", "ledger", "payload", "size"]'
}

# bats test_tags=ci
@test "entries without a time are printed when in doubt, with one warning" {
	ledger app 01:00
	at 02:00 add-untimed app a b
	at 04:00 add-untimed app c
	ledger app 06:00
	run -0 --separate-stderr at 12:00 bk-read --since 03:00 --until 05:00 app app
	[ "${lines[*]}" = 'a b c a b c' ]
	[[ $stderr = *'app: some entries have no time'* && $stderr != *$'\n'* ]]
	prints '01:00' --until 02:00 app
	prints 'c 06:00' -q --since 05:00 app
	prints '' --since 07:00 app

	# The last ledger of a log is bounded by the time at which it was closed.
	add-untimed old a
	[ "$(bk-read -q --since 1h old)" = a ]
	prints_nothing bk-read --since +1h old
	prints_nothing bk-read --until 1h old
}

@test "an encrypted log is searched without the keys of other entries" {
	bk-ledger keygen old.key
	bk-ledger keygen new.key
	at 01:00 bk-add --seal old.key -m old app
	at 02:00 bk-add --seal new.key -m new app
	prints new --seal new.key --since 01:30 app
	prints old --seal old.key --until 01:30 app
	run -77 at 12:00 bk-read --since 01:30 app
}

# requests: prints how many requests the bookie and ZooKeeper have received.
requests() {
	{
		curl -sSf --noproxy '*' --unix-socket web http://localhost/metrics
		[ "$store" != zk ] || ask_zookeeper mntr
	} | awk '/^(bk_bookie_read_seconds_count|zk_packets_received)/ { n += $2 }
	    END { print n }'
}

# seconds MS: prints a time in milliseconds as @SECONDS.
seconds() {
	echo "@${1%???}.${1: -3}"
}

# search_cost NAME N: prints the requests that it takes to find entry N by its time. Other
# entries of the same millisecond are part of the result, so their reads do not count.
search_cost() {
	local ms before
	ms=$(bk-read --range "$2:$2" -o %T "$1")
	before=$(requests)
	bk-read --since "$(seconds "$ms")" --until "$(seconds $((ms + 1)))" \
	    -o '%T\n' "$1" >found || return
	[ "$(uniq found)" = "$ms" ] || return
	echo $(($(requests) - before - $(wc -l <found) + 1))
}

# bats test_tags=slow
@test "a search among 1000 ledgers takes less than twice the requests of 100" {
	seq 100 | bk-add --roll-size 1 small
	seq 1000 | bk-add --roll-size 1 large
	[ "$(ledger_ids large | wc -l)" = 1000 ]
	small=$(search_cost small 65)
	large=$(search_cost large 650)
	echo "$small and $large requests"
	((small > 0 && large < 2 * small && large < 200))
}
