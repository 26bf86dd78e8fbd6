#!/usr/bin/env bats
# Writers, followers, recoveries, compaction and repair together, while bookies
# are killed, stand still, and have slow, full and failing disks, and the store
# stands still, at random: for $SOAK_SECONDS (60). Nothing is lost, nothing is
# wrong, and memory stays flat.
# stores: local zk
# limit: 1500 s

# shellcheck disable=SC2154 # variables of lib and faults
load ../lib/shell/common
load ../lib/shell/faults

# What goes on until then ends with it.
teardown() {
	touch over
	leave_own_folder
}

# follow NAME: to the end of its writer. What became of the follower itself is
# in follower.NAME.
follow() {
	local status=0
	echo "still runs" >"follower.$1"
	bk-read -q --wait -f "$1" >"followed.$1" 2>"follower.$1.log" ||
	    status=$?
	echo "ended with $status" >"follower.$1"
}

# Rounds of one writer, killed, ended or fenced, on a name of its own each. Of
# every fourth name there is a follower from the start.
write_rounds() {
	local who=$1 round=0 name
	until [ -e over ]; do
		name=$who$((round++))
		if [ $((round % 4)) -eq 1 ]; then
			: >"followed.$name"
			follow "$name" &
		fi
		echo "$name" >"current.$who"
		(
			i=0
			until [ -e over ] || [ $i -ge 40 ]; do
				seq $((i * 50 + 1)) $((i * 50 + 50))
				i=$((i + 1))
				sleep 0.05
			done
		) | {
			if [ $((RANDOM % 4)) -eq 0 ]; then
				timeout -s KILL $((RANDOM % 2 + 1)) \
				    bk-add -q -E 3 -W 3 -A 2 -o '%s\n' "$name"
			else
				bk-add -q -E 3 -W 3 -A 2 -o '%s\n' "$name"
			fi
		} >"acked.$name" 2>>"$who.err" || true
		[ -s "acked.$name" ] || rm "acked.$name"
	done
}

# Somebody else closes what is being written, now and then.
recover_rounds() {
	until [ -e over ]; do
		sleep $((RANDOM % 6 + 1))
		for who in one two; do
			[ $((RANDOM % 2)) -eq 0 ] || [ ! -e "current.$who" ] ||
			    close_under_writer "$(cat "current.$who")" || true
		done
	done >closed.out 2>closed.err
}

# A follower ends with a name that is closed: if that comes just before the
# writer takes the name, it is right to have seen nothing.
close_under_writer() {
	[ ! -e "followed.$1" ] || [ -s "acked.$1" ] || return 0
	bk-ledger close --fence "$1"
}

resident() {
	local name sum=0 kb
	for name in b1 b2 b3 b4 b5; do
		kb=$(awk '/VmRSS/ {print $2}' "/proc/${pid[$name]}/status")
		sum=$((sum + kb))
	done
	echo $sum
}

# again NAME: a bookie that has ended is started.
again() {
	start_bookie "$1" --memory 2M --journal-size 1M
}

# again_if_ended NAME: a bookie ends, with 74, when its disk fails it, or the
# embedded store; of the latter only once it has answered what it was asked.
again_if_ended() {
	has_ended "${pid[$1]}" || return 0
	await "$1"
	[ "$status" -eq 74 ] || fail "$1 ended with $status" || return
	again "$1"
}

all_serve() {
	local b
	for b in b1 b2 b3 b4 b5; do
		again_if_ended $b || return
	done
	listed 5
}

# What it happens to may be about to end, and gone before.
something_happens() {
	local b=b$((RANDOM % 5 + 1))
	again_if_ended $b
	case $((RANDOM % 7)) in
	0)
		stop $b KILL || true
		again $b
		;;
	1)
		stand_still $b
		sleep $((RANDOM % 3))
		kill -CONT "${pid[$b]}" || true
		;;
	2) bk-ledger compact --now >>compact.out 2>&1 || true ;;
	3)
		[ "$store" != zk ] || {
			kill -STOP "$ZK_PID"
			sleep 1
			kill -CONT "$ZK_PID"
		}
		;;
	4) injected $b fdatasync:delay_enter=300000 sleep 1 ;;
	5) injected $b pwrite64:error=ENOSPC sleep 1 ;;
	6)
		injected $b fdatasync:error=EIO sleep 1
		again_if_ended $b
		;;
	esac
}

# Every line that was acknowledged, in order, from the start; of a writer that
# was killed perhaps all but its last, which may be cut.
is_kept() {
	local name=$1
	bk-ledger close "$name" >/dev/null 2>&1 || true
	sed '$d' "acked.$name" >want
	wait_until 60 readable "$name" || return
	head -n "$(wc -l <want)" got | cmp - want ||
	    fail "$name: what was acknowledged is not what is read"
	awk '$1 != NR {exit 1}' got || fail "$name: lines missing or twice"
	[ ! -e "followed.$name" ] || wait_until 60 cmp -s "followed.$name" got ||
	    fail "$name: a follower saw something else: $(difference "$name")"
}

# difference NAME: between what its follower saw and what is read.
difference() {
	echo "$(wc -c <"followed.$1") bytes to '$(tail -n 1 "followed.$1")'," \
	    "not $(wc -c <got) to '$(tail -n 1 got)'; it" \
	    "$(cat "follower.$1" "follower.$1.log")"
	cmp "followed.$1" got 2>&1
}

readable() {
	bk-read "$1" >got 2>/dev/null
}

@test "a soak: zero lost, zero wrong, memory flat" {
	# A sanitizer is to keep less of what was freed.
	ASAN_OPTIONS+=:quarantine_size_mb=16
	new_cluster
	start_bookies 5 --memory 2M --journal-size 1M
	wait_until 60 listed 5
	start repair bk-ledger replicate --follow --grace 5s
	start w1 write_rounds one
	start w2 write_rounds two
	start closer recover_rounds
	local ends=$((SECONDS + ${SOAK_SECONDS:-60})) half=0
	local middle=$((SECONDS + ${SOAK_SECONDS:-60} / 2))
	while [ $SECONDS -lt $ends ]; do
		something_happens
		sleep "0.$((RANDOM % 9 + 1))"
		[ $SECONDS -lt $middle ] || [ "$half" -ne 0 ] || half=$(resident)
	done
	touch over
	wait_until 60 has_ended "${pid[w1]}"
	wait_until 60 has_ended "${pid[w2]}"
	wait_until 60 has_ended "${pid[closer]}"
	wait_until 60 all_serve
	end=$(resident)
	echo "# resident: $half KB, then $end KB"
	[ "$end" -lt $((half * 2 + 50000)) ]
	rounds=$(find . -name 'acked.*' | wc -l)
	echo "# $rounds names, $(find . -name 'followed.*' | wc -l) followed"
	[ "$rounds" -ge $((${SOAK_SECONDS:-60} / 10)) ] ||
	    fail "writers did little: $(tail -n 5 one.err two.err)"
	for file in acked.*; do
		is_kept "${file#acked.}"
	done
	stop repair
}
