#!/usr/bin/env bats
# With too few bookies to confirm the end of a parked ledger, readers deliver its entries up
# to the parking note, and then fail.
# stores: local
# files: in memory

load ../../lib/shell/common

setup() {
	enter_own_folder
	new_cluster
	printf 'ensemble 3\nwrite-quorum 3\nack-quorum 2\n' >config
	export BK_CONFIG=$dir/config
	start_bookies 3
}

# park LOG SECOND...: stores lines that are dated at these seconds of one minute.
park() {
	printf '2021-02-03T12:00:%sZ\n' "${@:2}" |
	    bk-add --reuse-ledger --line-time "$1"
}

at() { echo "2021-02-03T12:00:$1Z"; }
seconds_in() { sed -n 's/.*:\(..\)Z$/\1/p' "$1" | xargs; }
has_printed() { [ "$(seconds_in "$1.out")" = "$2" ]; }

lose_two() {
	stop b1 KILL
	stop b2 KILL
}

# reads SECONDS ARGUMENT...: bk-read prints these lines, and succeeds.
reads() {
	timeout 60 bk-read "${@:2}" >read.out
	has_printed read "$1" || fail "${*:2}: $(<read.out)"
}

# reads_and_fails SECONDS ARGUMENT...: it prints them, and reports the unconfirmed end.
reads_and_fails() {
	run --separate-stderr -69 timeout 60 bk-read "${@:2}"
	echo "$output" >read.out
	has_printed read "$1" || fail "${*:2}: $output"
	[[ $stderr = *'the end of parked ledger '*' is unconfirmed'* ]]
}

@test "every way of reading prints the parked entries, and fails if it needs the end" {
	local id
	at 10 | bk-add --line-time log
	park log 20 30
	park log 40
	park other 15 35
	id=$(bk-ledger list -o '%l\n' log | tail -n 1)
	lose_two
	reads_and_fails '10 20 30 40' log
	reads_and_fails '20 30 40' "$id"
	reads_and_fails '20 30 40' -f "$id"
	reads_and_fails '15 35' -f other
	reads_and_fails '10 20 30 40' --unconfirmed log
	reads_and_fails '30 40' -n 2 log
	reads_and_fails '30 40' -n +2 log
	reads_and_fails '' -n 0 log
	reads_and_fails '30 40' --from "$id:1" log
	reads_and_fails '' --from "$id:9" log
	reads_and_fails '30 40' --range 2:9 log
	reads_and_fails '30 40' --since "$(at 25)" log
	reads_and_fails '' --since "$(at 50)" log
	reads_and_fails '10 20 30 40' --until "$(at 50)" log
	reads_and_fails 30 --grep :30 log
	reads_and_fails 30 --grep ':[23]0' -n 1 log
	reads_and_fails 30 --find "$(at 30)" log
	reads_and_fails '30 40' --grep :40 --context 1 -c 1 log
	reads_and_fails '10 15 20 30 35 40' --merge log other
	reads_and_fails '10 20 30 40 15 35' --match '*'
	# These selections end before the note.
	reads '10 20' -c 2 log
	reads '20 30 40' --range 1:3 log
	reads '10 20' --until "$(at 25)" log
	reads 10 --until "$(at 15)" log
	reads '20 30 40' --grep :30 --context 1 -c 1 log
	run ! bk-ledger export log
}

@test "a lagged ledger is read, and a period within its lag needs the end" {
	park log 30 10
	park log 40 20
	bk-ledger list -o '%S\n' log | tail -n 1 | grep -x PARKED
	lose_two
	reads_and_fails '30 10 40 20' log
	reads_and_fails '10 20' --until "$(at 25)" log
	reads_and_fails 40 --since "$(at 25)" -n 1 log
}

@test "libbk delivers the parked entries, and then fails" {
	park log 10 20
	lose_two
	export CONNECTION_SETTINGS='timeout 2s'
	run --separate-stderr ! libbk_select read log ''
	[ "$output" = "$(at 10 && at 20)" ]
	[[ $stderr = *'position '*':2: '* ]]
}

@test "a ledger that is not parked still needs enough bookies" {
	park log 10
	mkfifo input
	start writer sh -c 'exec bk-add --reuse-ledger --line-time -o "%s\n" log <input'
	exec 6>input
	at 20 >&6
	wait_until 60 has_printed writer 20
	stop writer KILL
	exec 6>&-
	lose_two
	run --separate-stderr -69 bk-read log
	[ -z "$output" ]
}

@test "cursors and followers miss no entry after an outdated note" {
	park log 10
	cp -a cluster older
	park log 20 30
	reads '10 20 30' --cursor ahead log
	lose_two
	stop b3
	rm -r cluster
	mv older cluster
	start_bookie b3
	reads_and_fails 10 --cursor cursor log
	reads_and_fails '' --cursor cursor log
	reads_and_fails '' --cursor ahead log
	start all bk-read -F --match 'l*'
	start one bk-read -f --wait log
	wait_until 60 has_printed all 10
	wait_until 60 has_printed one 10
	start_bookie b1
	await one
	[ "$status" -eq 0 ]
	has_printed one '10 20 30'
	wait_until 60 has_printed all '10 20 30'
	reads '20 30' --cursor cursor log
	reads '' --cursor ahead log
}
