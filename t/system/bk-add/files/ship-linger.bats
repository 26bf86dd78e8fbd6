#!/usr/bin/env bats
# --linger: a follower of files sends a steady flow at intervals.
# stores: local
# sanitizers

# shellcheck disable=SC2154 # variables of bats and of common.bash
load ../../../lib/shell/common
load ../../../lib/shell/lifecycle
load ../../../lib/shell/linger

# follow COMMAND...: follows the file "app.log", and waits until its first line is stored.
follow() {
	echo 1 >app.log
	start add "$@" -vv -F log app.log
	wait_until 60 has_entries 1 "${keys[@]}"
}

# hold [OPTION...]: starts a follower that has stored the lines 1 and 2, and holds 3 and 4.
hold() {
	follow "${skipping[@]}" bk-ship --linger 1h "$@"
	echo 2 >>app.log
	wait_until 60 has_entries 2 "${keys[@]}"
	append_held 3
	append_held 4
	has_entries 2 "${keys[@]}"
}

append_held() {
	echo "$1" >>app.log
	wait_until 60 lingers_after "$1"
}

has_lines() {
	bk-read "${keys[@]}" log 2>/dev/null | cmp -s - <(seq "$1")
}

# metric SOCKET NAME
metric() {
	curl -sS --max-time 60 --unix-socket "$1" http://localhost/metrics |
	    awk -v name="$2" '$1 == name { print $2 }'
}

has_unread_bytes() {
	[ "$(metric http bk_shipper_unread_bytes)" = "$1" ]
}

has_log_count() {
	[ "$(bk-ledger list --names -o '%n\n' | wc -l)" = "$1" ]
}

# has_matches N TEXT: the logs have N lines with this text.
has_matches() {
	[ "$(bk-read "${keys[@]}" --match 'log*' | grep -c "$2")" = "$1" ]
}

count_syncs() {
	stop b1
	start_bookie b1 --metrics "unix:$dir/bookie"
}

# syncs_rarely FILE...: while 400 further lines trickle into the files, the bookie syncs at
# most 12 times for each second that this takes.
syncs_rarely() {
	local before began=$SECONDS syncs
	before=$(metric bookie bk_bookie_sync_seconds_count)
	perl -e 'for my $n (1 .. 400) {
		open my $f, ">>", $ARGV[$n % @ARGV] or die; print $f "flow $n\n"; close $f;
		select undef, undef, undef, 0.005 }' "$@"
	wait_until 60 has_matches 400 flow
	syncs=$(($(metric bookie bk_bookie_sync_seconds_count) - before))
	((syncs > 0 && syncs <= 12 * (SECONDS - began + 1))) ||
	    fail "$syncs syncs in $((SECONDS - began)) s"
}

@test "by default, bk-ship -F causes a few syncs a second for a steady flow" {
	count_syncs
	follow bk-ship
	syncs_rarely app.log
}

@test "the files of one follower share their syncs" {
	count_syncs
	touch logs/{1..20}
	start add bk-ship -F 'log.%f' 'logs/*'
	wait_until 60 has_log_count 20
	for file in logs/*; do echo start >>"$file"; done
	wait_until 60 has_matches 20 start
	syncs_rarely logs/*
}

@test "an encrypted flow with --plain causes a few syncs a second" {
	count_syncs
	bk-ledger keygen key
	keys=(--seal key)
	follow bk-ship --plain --seal key
	syncs_rarely app.log
}

@test "--linger 0 sends each line at once, and the last --linger counts" {
	local n
	follow bk-ship --linger 1h --linger 0
	for n in 2 3 4 5; do
		echo $n >>app.log
		wait_until 60 has_lines $n
	done
	stop_cleanly
	run -1 grep 'lingering after' add.log
}

@test "SIGTERM and SIGINT send the lingering lines" {
	hold
	stop_cleanly
	has_lines 4
	bk-ledger delete -y log
	rm app.log
	skipping=(env --default-signal=INT)
	hold
	stop add INT
	has_lines 4
}

@test "the next run stores the lines that lingered at a SIGKILL" {
	hold
	stop add KILL
	bk-ship --fence log app.log
	has_lines 4
}

@test "a rename sends the lingering lines, and the new file's first lines" {
	hold
	mv app.log app.log.1
	wait_until 60 has_lines 4
	echo 5 >app.log
	wait_until 60 has_lines 5
	append_held 6
	has_lines 5
}

@test "a truncation sends the lingering lines, although no file has them" {
	hold
	: >app.log
	wait_until 60 has_lines 4
}

@test "a rollover sends the lingering lines" {
	hold --roll-size 6
	echo 5 >>app.log
	wait_until 60 lingers_after 5
	echo 6 >>app.log
	wait_until 60 has_lines 6
}

@test "a dormant file's lingering lines are sent, and its log is released" {
	prepare_skips
	echo 1 >logs/g
	start add "${skipping[@]}" bk-ship --linger 100000d -vv -F 'lo%f' 'logs/*'
	wait_until 60 has_lines 1
	echo 2 >>logs/g
	wait_until 60 has_lines 2
	echo 3 >>logs/g
	wait_until 60 lingers_after 3
	skip_time 4000 "${pid[add]}"
	wait_until 60 grep -q 'released the log' add.log
	has_lines 3
}

@test "a full window sends the lingering lines" {
	hold --window 2
	append_held 5
	has_lines 4
}

@test "a backlog does not linger, at the start or later" {
	seq 50000 >app.log
	start add bk-ship --linger 1h -vv -F log app.log
	wait_until 60 has_lines 50000
	echo 50001 >>app.log
	wait_until 60 has_lines 50001
	suspend_process add
	seq 50002 150000 >>app.log
	kill -CONT "${pid[add]}"
	wait_until 60 has_lines 150000
}

@test "lingering lines do not keep many files from being read" {
	local round file
	touch logs/{1..40}
	start add bk-ship --linger 1h --plain -vv -F 'log.%f' 'logs/*'
	wait_until 60 has_log_count 40
	# The queue takes far more memory than these short lines.
	for round in 1 2 3; do
		for file in logs/*; do yes "$round" | head -n 4000 >>"$file"; done
	done
	# The last lines would linger if the shipper kept up with seq.
	seq -f 'last %g' 100000 >last
	mv last logs
	wait_until 60 has_matches 100000 last
}

@test "each lingering line keeps the time at which it was read" {
	local options
	bk-ledger keygen key
	for options in '' '--seal key'; do
		read -ra keys <<<"$options"
		hold --plain "${keys[@]}"
		append_held 5
		stop_cleanly
		has_lines 5
		bk-read "${keys[@]}" -o '%T\n' log | sort -cnu
		bk-ledger delete -y log
		rm app.log
	done
}

@test "a following reader sees a batch while the next one lingers" {
	follow bk-ship --linger 1h --metrics "unix:$dir/http"
	start reader bk-read -F log
	wait_until 60 grep -qx 1 reader.out
	suspend_process b1
	echo 2 >>app.log
	wait_until 60 has_unread_bytes 2
	append_held 3
	kill -CONT "${pid[b1]}"
	wait_until 60 grep -qx 2 reader.out
	wait_until 60 has_lines 2
}

@test "lingering lines are stored once after an outage" {
	hold --wait
	stop b1 KILL
	seq 5 100000 >>app.log
	wait_until 120 grep -q 'failed\|waiting' add.log
	start_bookie b1
	wait_until 120 has_lines 100000
}

@test "a stopped bookie is replaced while lines linger" {
	start_bookie b2
	start_bookie b3
	follow bk-ship -E 2 -W 2 -A 2 --linger 1s
	bookie=$(bk-ledger list -J log | grep -o '127.0.0.1:[0-9]*' | head -n 1)
	for name in b1 b2 b3; do
		[ "$bookie" != "127.0.0.1:${port[$name]}" ] || suspend_process $name
	done
	for n in {2..20}; do echo "$n" >>app.log; done
	wait_until 60 grep -q "bookie $bookie failed" add.log
	wait_until 60 has_lines 20
}

@test "lingering lines cause no alarm, however long they wait" {
	prepare_skips
	hold --metrics "unix:$dir/http"
	skip_time 1000 "${pid[add]}"
	append_held 5
	has_unread_bytes 6
	[ "$(metric http bk_shipper_oldest_unread_age_seconds)" = 0 ]
	run bk-ledger status
	[[ $output != *hipper*app.log* ]]
	stop_cleanly
	has_lines 5
}

@test "--linger refuses bad values, and has no effect without -F" {
	local value
	seq 3 >app.log
	for value in soon -1 '' 5x 99999999999999d; do
		run -64 bk-ship -F --linger="$value" log app.log
		[[ $output = *--linger* ]]
	done
	run -64 bk-listen --linger 1s log
	run -0 bk-ship --linger 1h log app.log
	[ "$output" = 'bk-ship: option --linger has no effect without -F' ]
	has_lines 3
}
