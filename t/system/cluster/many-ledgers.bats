#!/usr/bin/env bats
# The metadata requests of everyday commands do not grow with a log's number of ledgers.
# t/system/cluster/aged-cluster.bats has a cluster of full size.
# stores: zk
# files: in memory

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and common.bash
load ../../lib/shell/common
load ../../lib/shell/aged

setup() {
	enter_own_folder
	start_quiet_cluster
}

# fill: makes a log of the lines 100 to 139, with a ledger for each and a stored total.
fill() {
	seq 100 139 | bk-add --roll-size 1B --keep-size 1M log
	bk-ledger compact -q
}

# keeps_from LINE BYTES: with this size limit, the log starts at LINE.
keeps_from() {
	bk-ledger set -qy --keep-size "$2B" log
	bk-ledger compact -q
	[ "$(bk-read -c 1 log)" = "$1" ]
}

ledger_of() {
	bk-read --find "$1" -o %l log
}

delete_line() {
	bk-ledger delete -y --force "$(ledger_of "$1")"
}

@test "--keep-size reads few ledgers, both below the limit and at it" {
	seq 100 299 | bk-add --roll-size 1B log
	keeps_from 100 615
	for i in {300..311}; do
		measure bk-add -m "$i" log
		((requests < 200))
	done
	bk-ledger compact -q
	bk-read log | cmp - <(seq 107 311)
}

@test "the size limit stays exact after truncations and changes of the limits" {
	fill
	keeps_from 100 118
	keeps_from 101 117
	bk-ledger truncate -qy --before "$(ledger_of 104)" log
	keeps_from 105 105
	bk-ledger set -qy --keep-count $(($(bk-ledger logs -o %N log) - 5)) log
	keeps_from 110 105
	keeps_from 111 87
	keeps_from 139 1
}

@test "a ledger that was deleted by force no longer counts towards the size" {
	fill
	delete_line 130
	keeps_from 109 90
	keeps_from 119 60
}

@test "a loaded log is measured again" {
	fill
	kept=$(ledger_of 109)
	delete_line 130
	bk-ledger dump >saved
	export BK_CLUSTER=local:$dir/loaded
	bk-ledger load <saved
	bk-ledger truncate -qy --size 90B log
	[ "$(bk-ledger list -o '%l\n' | head -n 1)" = "$kept" ]
}

@test "a restored log is measured again" {
	fill
	delete_line 130
	bk-ledger backup -q saved
	new_cluster
	start_bookie b2
	bk-ledger restore -q saved
	keeps_from 109 90
}

@test "shipping and reading recent lines cost at most twice as much as with new logs" {
	make_logs new 5 1
	make_logs old 5 70
	compare_with_new_logs
}

@test "indexing one log does not read the ledgers of other indexed logs" {
	seq 150 | bk-add --roll-size 1B long
	bk-ledger index -q long
	bk-add -m line short
	measure bk-ledger index -q short
	((requests < 150))
}

# index_is_cheap [WRAPPER...]: indexing takes far fewer requests than the log has ledgers.
index_is_cheap() {
	measure "$@" bk-ledger index -q log
	((requests < 150))
}

@test "indexing reads only the ledgers that are new or are merged" {
	seq 220 | bk-add --roll-size 1B log
	bk-ledger index -q log
	index_is_cheap
	for _ in 1 2; do
		seq 3 | bk-add --roll-size 1B log
		index_is_cheap
		bk-ledger logs -J log | jq -e '.indexed == .size'
	done
	bk-ledger truncate -qy --before "$(ledger_of 10)" log
	index_is_cheap
	[ "$(bk-read --find 2 log | xargs)" = '2 2' ]
}

@test "indexing reads all ledgers once a day, and once after the clock was set back" {
	seq 200 | bk-add --roll-size 1B log
	bk-ledger index -q log
	index_is_cheap with_clock +20h
	for offset in +25h -25h; do
		measure with_clock $offset bk-ledger index -q log
		((requests > 200))
		index_is_cheap with_clock $offset
	done
}

@test "logs reads the ledgers only for the columns that depend on them" {
	seq 150 | bk-add --roll-size 1B --keep-time 1d log
	bk-ledger index -q log
	for letter in n r h S N a s c I e L f l F T i; do
		measure bk-ledger logs -o "%$letter\n"
		bk-ledger logs -o "%e %$letter\n" | cut -d ' ' -f 2- | cmp - out
		[[ $letter == [eLflFTi] ]] || ((requests < 100))
	done
}

@test "compact leaves it to the bookies to read the ledgers of a log without an index" {
	seq 150 | bk-add --roll-size 1B --keep-time 1d log
	stop b1
	measure bk-ledger compact -q
	((requests < 100))
}

# ship_unsorted LOG DAYS: stores three lines for each day, two of them out of order, with a
# ledger for each day. The last ledger is parked, and has one recent line.
ship_unsorted() {
	perl -MPOSIX -e 'for $day (reverse 1 .. shift) {
	    print strftime("%FT%T", gmtime($^T - $day * 86400)), ".${_}Z id$day\n"
		for 100, 203, 200 }' "$2" >"$1"
	bk-ship --plain --line-time --roll-size 80B "$1" "$1"
	bk-ledger set -qy --roll-size 0 "$1"
	date -u '+%FT%T.000Z recent' >>"$1"
	bk-ship --plain --line-time "$1" "$1"
}

explain_empty_period() {
	script -qec "bk-read --until @1600000000 $1" /dev/null
}

# costs_little_more COMMAND...: the log "old" needs few more requests than the log "new".
costs_little_more() {
	local limit
	measure "$@" new
	limit=$((requests + 20))
	measure "$@" old
	((requests <= limit))
}

@test "periods, merges, logs and du skip the old ledgers of a slightly unsorted log" {
	ship_unsorted new 10
	ship_unsorted old 150
	for _ in whole truncated; do
		bk-read old >lines
		costs_little_more bk-read --since 10m
		tail -n 1 lines | cmp - out
		costs_little_more bk-read --since 121h --until 119h
		grep -w id5 lines | cmp - out
		costs_little_more bk-ledger du -o '%L %N'
		[ "$(<out)" = "$(tr -d '\n' <lines | wc -c) $(bk-ledger list old | wc -l)" ]
		measure bk-ledger du
		((requests < 70))
		bk-ledger index -q new old
		costs_little_more bk-read --merge --find id5
		grep -w id5 lines | cmp - out
		costs_little_more bk-ledger logs -o %e
		[ "$(<out)" -eq "$(wc -l <lines)" ]
		costs_little_more bk-ledger logs -o %i
		(($(<out) >= $(head -n -1 lines | tr -d '\n' | wc -c)))
		bk-ledger truncate -qy --count 113 old
	done
	bk-ledger close -q new old
	costs_little_more explain_empty_period
	grep -F 'ends before the oldest entry' out
}

@test "a merge of the first lines of many logs does not visit their later ledgers" {
	for n in 1 2 3 4; do ship_unsorted "old.$n" 120; done
	measure bk-read --merge -c 10 --match 'old.*'
	# A few logs may open their next ledgers ahead, up to 128 in all.
	((requests < 250))
	[ "$(grep -c 'id120$' out)" -eq 10 ]
}

@test "logs and du omit a summarized ledger that was deleted by force, also after a restore" {
	seq 100 139 | bk-add --roll-size 1B log
	delete_line 110
	bk-ledger backup -q saved
	for _ in original restored; do
		[ "$(bk-ledger logs -o '%e %L')" = '39 117' ]
		[ "$(bk-ledger du -o %L)" = 117 ]
		new_cluster
		start_bookie "b$((++bookies + 1))"
		bk-ledger restore -q saved
	done
}
