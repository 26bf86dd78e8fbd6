#!/usr/bin/env bats
# Lagged ledgers store the true times of lines in any order.
# stores: local
# sanitizers
# files: in memory

# shellcheck disable=SC2154 # variables of bats and common.bash
load ../../lib/shell/common

setup() {
	enter_own_folder
	new_cluster
	echo 'ensemble 1' >config
	export BK_CONFIG=$dir/config TZ=UTC
	start_bookie b1
}

# The lines are dated in seconds after this time.
base=1600000000

# dated SECONDS...: prints a line for each time.
dated() { printf '%s\n' "$@" | awk -v base=$base '{ printf "%.3f event\n", base + $1 }'; }

# stored ARGUMENT...: prints the times that bk-read selects, in the form that dated takes.
stored() { bk-read -J "$@" | jq "(.ts - ${base}000) / 1000" | xargs; }

ledgers() { bk-read -o '%l\n' log | uniq; }

# Prints the declared lag of each ledger in seconds.
lags() {
	local id
	for id in $(ledgers); do bk-ledger show -J "$id"; done |
	    jq '(.properties["bk.lag"] // 0 | tonumber) / 1000' | xargs
}

version() { bk-ledger dump | awk '$1 == "chain" { print $3 }' | base64 -d | sed -n 1p; }

has_entries() { [ "$(bk-read log | wc -l)" -eq "$1" ]; }

# bats test_tags=extra
@test "random periods of unsorted logs agree with an independent parser" {
	TMPDIR=$dir "$top/t/random/periods/run" "${SEED:-1}"
}

@test "sorted files keep version 1 in any order, and one late line raises it" {
	dated 30 40 >a
	dated 10 35 >b
	bk-add --line-time log a b
	[ "$(version), $(lags)" = 'bkchain 1, 0 0' ]
	dated 50 49 | bk-add --line-time log
	[ "$(version), $(lags)" = 'bkchain 2, 0 0 0 60' ]
	bk-add -m plain log
	[ "$(version), $(lags)" = 'bkchain 2, 0 0 0 60 0' ]
}

@test "steady disorder adds one ledger, also across rollovers and runs" {
	seq 20000 | awk -v base=$base '{ print base + $1 - ($1 % 50 ? 0 : 301), "event" }' >in
	prints_nothing bk-add --line-time log in
	[ "$(lags)" = '0 1200' ]
	bk-add --line-time --roll-size 120k log in
	[ "$(lags)" = '0 1200 1200 1200 1200' ]
}

@test "reversed input needs few ledgers, and the lag shrinks after sorted input" {
	dated {20000..1} | bk-add --line-time log
	(($(ledgers | wc -l) <= 7))
	dated {20001..22000} | bk-add --line-time log
	dated 22001 | bk-add --line-time log
	[[ $(lags) = *' 60' ]]
}

@test "a claimed ledger keeps its lag and its bounds" {
	local time
	for time in 1000 900 1100 800 1050 750 600; do
		dated $time >>app.log
		bk-ship --plain --line-time log app.log
	done
	[ "$(lags)" = '0 400 2000' ]
	run -0 bk-ledger show "$(ledgers | sed -n 2p)"
	[[ $output = *"$((base + 750))000 $((base + 1100))000 0 350000"* ]]
}

@test "live lines without a time between old lines add only one ledger" {
	local i
	dated 0 >app.log
	start add bk-ship --plain -F --line-time log app.log
	for i in {1..6}; do
		wait_until 60 has_entries $((2 * i - 1))
		printf 'undated\n%s\n' "$(dated "$i")" >>app.log
	done
	wait_until 60 has_entries 13
	(($(ledgers | wc -l) <= 2))
	[ "$(stored --find event log)" = '0 1 2 3 4 5 6' ]
}

@test "--merge orders files that are imported into a lagged log" {
	dated 9000 1000 9001 >wide
	dated 3000 5000 >a
	dated 2000 4000 >b
	bk-add --line-time log wide a b
	[ "$(stored --merge log)" = '1000 2000 3000 4000 5000 9000 9001' ]
	for file in wide a b; do bk-add --line-time --reuse-ledger reused $file; done
	[ "$(stored --merge reused)" = "$(stored --merge log)" ]
}

@test "--merge orders files that are concatenated in any order" {
	local i
	for i in 7 6 1 5 3 4 2 0; do
		dated $(seq $((i * 600)) $((i * 600 + 599)))
	done | bk-add --line-time log
	bk-read --merge log | cmp - <(dated {0..4799})
	[ "$(version)" = 'bkchain 1' ]
	dated {0..900..3} {1..900..3} {2..900..3} >all
	bk-add --line-time hosts all
	bk-read --merge hosts | cmp - <(dated {0..900})
}

@test "buffering workers and a wrong clock do not count as concatenated files" {
	local i
	for i in {0..9000..300}; do
		dated $(seq "$i" 10 $((i + 299))) $(seq $((i + 5)) 10 $((i + 299)))
	done >in
	bk-add --line-time log in
	(($(ledgers | wc -l) <= 3))
	for i in {10000..10200..10}; do
		dated "$i" $((i + 7200)) $((i + 2)) $((i + 7203)) $((i + 7204)) $((i + 5))
	done >in
	bk-add --line-time log in
	(($(ledgers | wc -l) <= 5))
}

@test "a follower and a cursor find the late lines after one that is too new" {
	dated 100 10 60 20 >app.log
	start add bk-ship --plain -F --line-time log app.log
	wait_until 60 has_entries 4
	[ "$(stored -F -n +0 --until @$((base + 50)) log)" = '10 20' ]
	dated 110 30 >>app.log
	wait_until 60 has_entries 6
	[ "$(stored --cursor at --until @$((base + 105)) log)" = '100 10 60 20' ]
	[ "$(stored --cursor at log)" = '110 30' ]
}

@test "a cursor passes the late lines and ledgers that --since excludes" {
	dated 100 10 60 20 | bk-add --line-time log
	[ "$(stored --cursor lines --since @$((base + 50)) log)" = '100 60' ]
	prints_nothing bk-read --cursor lines log
	dated 1 2 | bk-add --line-time log
	[ "$(stored --cursor ledgers --since @$((base + 50)) log)" = '100 60' ]
	prints_nothing bk-read --cursor ledgers log
}

@test "a single ledger stores true times" {
	local id
	id=$(bk-ledger create)
	prints_nothing bk-add --line-time "$id" <(dated 1000 1 1001 2 1002)
	[ "$(stored "$id")" = '1000 1 1001 2 1002' ]
	[ "$(stored --until @$((base + 5)) -n 2 "$id")" = '1 2' ]
}

@test "a sorted, encrypted log keeps its milliseconds, and its bounds in an import" {
	bk-ledger keygen key
	dated {1..500}.25 | bk-add --line-time --seal key log
	[ "$(version)" = 'bkchain 1' ]
	bk-ledger export log | bk-ledger import copy
	[ "$(stored --seal key --since @$((base + 3)) -n +496 copy)" = '499.25 500.25' ]
	[ "$(stored --seal key --until @$((base + 3)) copy)" = '1.25 2.25' ]
}

@test "a lagged log expires, and stays writable" {
	dated 100 10 50 20 | bk-add --line-time --reuse-ledger --keep-time 1d log
	bk-ledger truncate -y --older 1h log
	has_entries 4
	stop b1
	start_bookie b1 --gc-interval 100ms
	bk-ledger set -y --keep-time 200ms log
	wait_until 60 prints_nothing bk-read log
	bk-ledger set --keep-time 1d log
	dated 5 4 | bk-add --line-time log
	[ "$(stored --since @$base log)" = '5 4' ]
}

@test "a period is selected exactly from encrypted batches with several times" {
	bk-ledger keygen key
	dated {1..500}.25 | bk-add --line-time --seal key log
	bk-read --seal key --since @$((base + 3)) --until @$((base + 9)) -n 2 log |
	    cmp - <(dated 7.25 8.25)
}

@test "-F --until waits for a late line, even while the open ledger is sorted" {
	local until tries
	# An attempt counts only if the machine has stored the line within the reader's two seconds.
	for tries in {1..10}; do
		dated 20 10 | bk-add --line-time "log$tries"
		bk-add -m plain "log$tries"
		until=$((EPOCHSECONDS + 2))
		bk-read -F --since @$base --until @$until "log$tries" >out 3>&- &
		{
			until ((EPOCHSECONDS >= until)); do sleep 0.05; done
			echo "$until new"
			sleep 0.5
			echo "$((until - 1)) late"
		} | bk-add --line-time "log$tries"
		((EPOCHSECONDS > until + 1)) || break
		wait $!
	done
	wait $!
	[ "$(awk '{ print $NF }' out | xargs)" = 'event event plain late' ]
}

# bytes_for OPTION...: reads the log into the file "out", and prints the bytes from the bookie.
bytes_for() {
	ASAN_OPTIONS=${ASAN_OPTIONS-}:detect_leaks=0 strace -f -o trace -yy -e read,readv,recvfrom,recvmsg \
	    bk-read "$@" log >out
	awk '/<(TCP|UNIX)/ && $(NF - 1) == "=" { n += $NF } END { print n + 0 }' trace
}

@test "a few lines from the year 2001 do not make a period read the whole log" {
	local options whole bytes
	perl -e 'for (0 .. 59999) {
	    printf "%d switch\n", 1000000000 + $_ if $_ % 1000 == 0;
	    printf "%d %s\n", $ARGV[0] + $_ - ($_ % 7 ? 0 : 3), unpack "H*", pack "L*", map { rand 2**32 } 1 .. 24 }' $base >lines
	for options in '--roll-size 1M' --reuse-ledger ''; do
		# shellcheck disable=SC2086 # The options are split on purpose.
		head -n 30000 lines | bk-add --line-time $options log
		# shellcheck disable=SC2086
		tail -n +30001 lines | bk-add --line-time $options log
		whole=$(bytes_for)
		cmp out lines
		for since in $((base + 10000)) $((base + 45000)); do
			bytes=$(bytes_for --since @$since --until @$((since + 300)))
			echo "$options: $bytes of $whole bytes"
			((bytes * 3 < whole * 2))
			awk -v a=$since '$1 >= a && $1 < a + 300' lines | cmp - out
		done
		bk-read --until @1100000000 log | cmp - <(grep switch lines)
		[ "$(bk-read --since @1000045000 --until @1000045001 log)" = '1000045000 switch' ]
		bk-ledger delete -y log
	done
}
