#!/usr/bin/env bats
# Runs writers, followers, recovery, compaction and repair together for
# $SOAK_SECONDS seconds (60). At random, bookies are killed or suspended, their
# disks are slow, full or failing, and ZooKeeper is suspended. No acknowledged
# entry may be lost or changed, and memory use must not keep growing. In the end all
# copies return, at a bounded cost. A faultless $SEED must cause no warning.
# stores: local zk
# limit: 1500 s
# suite: soak

load ../lib/shell/common
load ../lib/shell/faults

use_small_pages

# t/lib/alarms.c has the same rule.
is_faultless() {
	((${SEED:-1} % 11 == 9))
}

# The file "finished" ends the background loops.
teardown() {
	touch finished
	leave_own_folder
}

# follow NAME: follows the log until its writer closes it. The follower's state
# is recorded in follower.NAME.
follow() {
	local status=0
	echo "is still running" >"follower.$1"
	bk-read -q --wait -f "$1" >"followed.$1" 2>"follower.$1.log" ||
	    status=$?
	echo "exited $status" >"follower.$1"
}

# write_rounds WRITER: writes one new log after another. Each bk-add exits
# normally, is killed or is fenced. Every fourth log has a follower from its
# start.
write_rounds() {
	local writer=$1 round=0 name lifetime
	RANDOM=$((${SEED:-1} + $(printf %d "'$writer")))
	until [ -e finished ]; do
		name=$writer$((round++))
		if [ $((round % 4)) -eq 1 ]; then
			: >"followed.$name"
			follow "$name" &
		fi
		echo "$name" >"current.$writer"
		echo "$name" >>started
		lifetime=$((RANDOM % 4 ? 0 : RANDOM % 2 + 1))
		! is_faultless || lifetime=0
		(
			i=0
			until [ -e finished ] || [ $i -ge 40 ]; do
				seq $((i * 50 + 1)) $((i * 50 + 50))
				i=$((i + 1))
				sleep 0.05
			done
		) | {
			if [ $lifetime -gt 0 ]; then
				timeout -s KILL $lifetime \
				    bk-add -q -E 3 -W 3 -A 2 -o '%s\n' "$name"
			else
				bk-add -q -E 3 -W 3 -A 2 -o '%s\n' "$name"
			fi
		} >"acked.$name" 2>>"$writer.err" || true
		[ -s "acked.$name" ] || rm "acked.$name"
	done
}

# Fences the logs that are being written, at random intervals.
recover_rounds() {
	RANDOM=${SEED:-1}
	until is_faultless || [ -e finished ]; do
		sleep $((RANDOM % 6 + 1))
		for writer in one two; do
			[ $((RANDOM % 2)) -eq 0 ] || [ ! -e "current.$writer" ] ||
			    close_under_writer "$(cat "current.$writer")" || true
		done
	done >closed.out 2>closed.err
}

# Skips a followed log that has no entry yet. If that log were closed just
# before the writer locked it, the follower would correctly exit without output.
close_under_writer() {
	[ ! -e "followed.$1" ] || [ -s "acked.$1" ] || return 0
	bk-ledger close --fence "$1"
}

total_rss() {
	local name sum=0 kb
	for name in b1 b2 b3 b4 b5; do
		kb=$(awk '/VmRSS/ {print $2}' "/proc/${pid[$name]}/status")
		sum=$((sum + kb))
	done
	echo $sum
}

# restart_bookie NAME: starts a bookie that has exited.
restart_bookie() {
	start_bookie "$1" --memory 2M --journal-size 1M
}

# restart_if_exited NAME: a bookie may exit, with status 74, after an I/O error
# on its disk or on the embedded metadata store. In the second case it first
# responds to its pending requests, so the exit can come later.
restart_if_exited() {
	has_ended "${pid[$1]}" || return 0
	await "$1"
	[ "$status" -eq 74 ] || fail "$1 exited $status, expected 74" || return
	restart_bookie "$1"
}

all_are_writable() {
	local b
	for b in b1 b2 b3 b4 b5; do
		restart_if_exited $b || return
	done
	has_bookies 5
}

# The chosen bookie may exit at any moment because of an earlier fault.
inject_random_fault() {
	local b=b$((RANDOM % 5 + 1))
	restart_if_exited $b
	case $((RANDOM % 7)) in
	0)
		stop $b KILL || true
		restart_bookie $b
		;;
	1)
		suspend_process $b
		sleep $((RANDOM % 3))
		kill -CONT "${pid[$b]}" || true
		;;
	2) bk-ledger compact --now --recompress=2s >>compact.out 2>&1 || true ;;
	3)
		[ "$store" != zk ] || {
			kill -STOP "$ZK_PID"
			sleep 1
			kill -CONT "$ZK_PID"
		}
		;;
	4) with_fault $b fdatasync:delay_enter=300000 sleep 1 ;;
	5) with_fault $b pwrite64:error=ENOSPC sleep 1 ;;
	6)
		with_fault $b fdatasync:error=EIO sleep 1
		restart_if_exited $b
		;;
	esac
}

# check_acknowledged NAME: the log has every acknowledged line, in order, and
# its follower saw the same. The last line is ignored, because a killed writer
# may have printed only a part of it.
check_acknowledged() {
	local name=$1
	bk-ledger close "$name" >/dev/null 2>&1 || true
	sed '$d' "acked.$name" >want
	wait_until 60 readable "$name" || return
	head -n "$(wc -l <want)" got | cmp - want ||
	    fail "$name: the log differs from the acknowledged lines"
	awk '$1 != NR {exit 1}' got || fail "$name: lines are missing or duplicated"
	[ ! -e "followed.$name" ] || wait_until 60 cmp -s "followed.$name" got ||
	    fail "$name: the follower's output differs: $(difference "$name")"
}

# difference NAME: describes how the follower's output differs from the log.
difference() {
	echo "$(wc -c <"followed.$1") bytes ending in '$(tail -n 1 "followed.$1")'," \
	    "expected $(wc -c <got) ending in '$(tail -n 1 got)'; the follower" \
	    "$(cat "follower.$1" "follower.$1.log")"
	cmp "followed.$1" got 2>&1
}

readable() {
	bk-read "$1" >got 2>/dev/null
}

# check_costs FAULTS: a bookie counts only the bytes since its last start.
check_costs() {
	local b added=0 logs
	for b in b1 b2 b3 b4 b5; do
		kill -USR1 "${pid[$b]}"
		wait_until 60 grep -q '^{.*}$' $b.log
		added=$((added + $(sed -n 's/.*"add_bytes":\([0-9]*\).*/\1/p' $b.log)))
	done
	logs=$(wc -l <started)
	python3 -B "$top/t/lib/python/costs.py" "$BK_CLUSTER" $added faults="$1" \
	    records=$((logs * 2000)) size=$((logs * 8000)) ledgers=$((logs + $1)) \
	    owners=$((logs + 6))
}

@test "under random faults, no entry is lost or changed and memory use stays bounded" {
	# Limit the freed memory that AddressSanitizer retains.
	ASAN_OPTIONS+=:quarantine_size_mb=16
	new_cluster
	start_bookies 5 --memory 2M --journal-size 1M
	wait_until 60 has_bookies 5
	start repair bk-ledger replicate --follow --grace 5s
	start w1 write_rounds one
	start w2 write_rounds two
	start closer recover_rounds
	local ends=$((SECONDS + ${SOAK_SECONDS:-60})) half=0 faults=0
	local middle=$((SECONDS + ${SOAK_SECONDS:-60} / 2))
	while [ $SECONDS -lt $ends ]; do
		if ! is_faultless; then
			inject_random_fault
			faults=$((faults + 1))
		fi
		sleep "0.$((RANDOM % 9 + 1))"
		[ $SECONDS -lt $middle ] || [ "$half" -ne 0 ] || half=$(total_rss)
	done
	touch finished
	wait_until 60 has_ended "${pid[w1]}"
	wait_until 60 has_ended "${pid[w2]}"
	wait_until 60 has_ended "${pid[closer]}"
	wait_until 60 all_are_writable
	end=$(total_rss)
	echo "# resident memory: $half KB, then $end KB"
	[ "$end" -lt $((half * 2 + 50000)) ]
	rounds=$(find . -name 'acked.*' | wc -l)
	echo "# $rounds logs, $(find . -name 'followed.*' | wc -l) followed"
	[ "$rounds" -ge $((${SOAK_SECONDS:-60} / 10)) ] ||
	    fail "the writers wrote only $rounds logs: $(tail -n 5 one.err two.err)"
	for file in acked.*; do
		check_acknowledged "${file#acked.}"
	done
	wait_until 180 bk-ledger check
	check_costs $faults
	if is_faultless; then
		bk-ledger status
		run -1 grep -Ev ': info: |^\{' b?.log repair.log follower.*.log one.err two.err
	fi
	stop repair
}
