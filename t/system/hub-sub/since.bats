#!/usr/bin/env bats
# hub-sub --since starts at a point in time.
# stores: local
# limit: 300 s
# shellcheck disable=SC2154 # bats sets $stderr
# files: in memory

load ../../lib/shell/common
load ../../lib/shell/disks
load ../../lib/shell/hubs

sub() { timeout 60 hub-sub "$@"; }

one_hub() {
	new_cluster
	one_copy
	start_bookie b1
	start_hub h1 --shards 1 "$@"
}

# iso MS: prints a time in a form that --since accepts.
iso() { date -u -d "@${1%???}.${1: -3}" +%FT%T.%3NZ; }

# time_of TOPIC ID: prints the time of a message in milliseconds.
time_of() { sub --peek --from "$2" -c 1 -o '%T' "$1"; }

# tick TOPIC: publishes to the topic until the hub's clock has advanced, and prints
# a time that lies after all earlier messages.
tick() {
	local id first
	first=$(time_of "$1" "$(hub-pub "$1" -m tick -o %i)")
	until id=$(hub-pub "$1" -m tick -o %i) && [ "$(time_of "$1" "$id")" -gt "$first" ]; do
		:
	done
	iso "$(time_of "$1" "$id")"
}

@test "--since selects the same messages as their times do, with few reads" {
	local id ms before
	one_hub --memory 1M
	hub-pub t --keep 1d
	sub -s x -c 0 other
	perl -e 'printf "%s %01000d\n", $_ % 50 < 40 ? "t" : "other", $_ for 1 .. 40000' |
	    hub-pub -i '%t %s'
	sub --peek -o '%i %T\n' t >stamps
	stop h1
	start_hub h1 --memory 1M
	for id in 20000 1 2 777 16001 31999 32000; do
		ms=$(awk -v id=$id '$1 == id { print $2 }' stamps)
		for ms in "$ms" $((ms + 1)); do
			sub --peek --since "$(iso "$ms")" -c 1 -o '%i\n' t >got 2>warned
			awk -v ms="$ms" '$2 >= ms { print $1; exit }' stamps | cmp - got
			[ -z "$(stderr=$(cat warned) said)" ]
		done
	done

	# The log has more than 600 entries.
	stop h1
	start_hub h1 --memory 1M
	before=$(metric b1 reads)
	sub -s x -c 0 --since "$(iso "$(awk '$1 == 9000 { print $2 }' stamps)")" t
	[ $(($(metric b1 reads) - before)) -lt 150 ]
}

@test "without tzdata, a local time neither discards nor schedules a message" {
	local before
	one_hub
	sub -s x -c 0 t
	hub-pub t -m waiting
	# Read as UTC, this time would lie eight hours after the message.
	before=$(TZ=JST-9 date -d '1 hour ago' '+%F %R')
	export TZ=Asia/Tokyo TZDIR=$dir/none
	run -64 sub -s x -y -c 0 --since "$before" t
	[[ $output = *"TZ='Asia/Tokyo' is not a known time zone"* ]]
	run -64 hub-pub t --at 'tomorrow 09:00' -m late
	[[ $output = *"TZ='Asia/Tokyo' is not a known time zone"* ]]
	run -64 bk-read --until "$before" log
	[[ $output = *"TZ='Asia/Tokyo' is not a known time zone"* ]]
	[ "$(sub -s x -c 1 --since "$before +09:00" t)" = waiting ]
}

@test "--since works with several topics, -s, --peek, --match and --shared" {
	local when
	one_hub
	hub-pub clock --keep 1d
	hub-pub a.1 --keep 1d
	hub-pub a.2 --keep 1d
	sub -s x -c 0 a.1 a.2
	printf 'a.1 old\na.2 old\n' | hub-pub -i '%t %s'
	when=$(tick clock)
	printf 'a.1 one\na.2 two\n' | hub-pub -i '%t %s'
	[ "$(sub --since "$when" -c 2 a.1 a.2 unknown | sort | xargs)" = 'one two' ]
	[ "$(sub --since "$when" --peek --match 'a.*' | sort | xargs)" = 'one two' ]
	[ "$(sub --since 1h --peek a.1 | xargs)" = 'old one' ]
	[ "$(sub --since "$when" --peek -s x a.1)" = one ]
	[ "$(sub -s x --lag a.1)" -eq 2 ]
	[ "$(sub --since "$when" -ys x -c 1 a.1)" = one ]
	[ "$(sub -s x --lag a.1)" -eq 0 ]
	sub --since 1h -s x -c 0 a.1
	[ "$(sub -s x --lag a.1)" -eq 2 ]
	[ "$(sub --since "$when" -s p -c 2 --match 'a.*' | sort | xargs)" = 'one two' ]
	[ "$(sub --since "$when" -s w --shared -c 1 a.2)" = two ]
	prints_nothing sub --since 2200-01-01 --peek a.1
	run -64 sub --since 2200-01-01 a.1
	run -64 sub --since soon a.1
	run -64 sub --since 1h --seek start a.1
}

# bats test_tags=ci
@test "--since warns only if messages of the period may have been removed" {
	local when
	one_hub
	hub-pub clock --keep 1d
	hub-pub t --keep 3
	seq -f '%01000g' 2000 | hub-pub t
	when=$(tick clock)
	hub-pub t -m last
	bk-ledger compact
	run -0 --separate-stderr sub --peek --since 1h -o '%i\n' t
	[ "${lines[0]}" -gt 1 ]
	[ "${lines[-1]}" -eq 2001 ]
	[[ $stderr = *"t: no message before id ${lines[0]} is retained"* ]]
	run -0 --separate-stderr sub --peek --since "$when" t
	[ "$output" = last ]
	[ -z "$(said)" ]

	# The ids of a new topic do not start at 1 after another one was deleted.
	hub-relay --delete t -y
	hub-pub new --keep 1d
	hub-pub new -m first
	run -0 --separate-stderr sub --peek --since 1h -o '%i %s' new
	[ "$output" = '2002 first' ]
	[ -z "$(said)" ]
}
