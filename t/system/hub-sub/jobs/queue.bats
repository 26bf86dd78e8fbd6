#!/usr/bin/env bats
# A subscription as a work queue: one bad job or worker harms nothing else, and
# planned work changes no outcome.
# limit: 400 s
# files: in memory

# shellcheck disable=SC2016,SC2154 # the commands expand their own variables
load ../../../lib/shell/common
load ../../../lib/shell/acceptance
load ../../../lib/shell/subs
load ../../../lib/shell/jobs

# is_listed N PATTERN: N subscriptions or patterns are listed with such a line.
is_listed() {
	[ "$(hub-relay --list subscriptions | grep -c "$2")" -eq "$1" ]
}

# The share of each hub depends on its random id, and may be small.
has_two_owners() {
	[ "$(hub-relay --list hubs | awk '$5 > 0' | wc -l)" -eq 2 ]
}

# bats test_tags=slow
@test "failing jobs occupy no worker, and finished jobs stay finished" {
	minimal_region
	local mode
	for mode in --shared -j2; do
		: >ran
		sub -s x -c 0 "t$mode"
		{ yes bad | head -n 9; echo invalid; seq 20; } | hub-pub "t$mode"
		start a hub-sub -s x $mode --retry-delay 1h --dead-letter "dead$mode" \
		    "t$mode" -- "${record[@]}" 'case $m in bad) exit 1 ;; inv*) exit 65 ;; esac'
		wait_until 60 has_lines 30 ran
		wait_until 60 lag_is 9 "t$mode"
		stop a
		[ "$status" -eq 0 ]
		[ "$(dead_letters "dead$mode")" = invalid ]
	done
	for signal in KILL TERM; do
		stop h1 $signal
		start_hub h1
		lag_is 9 t--shared
		lag_is 9 t-j2
	done
	hub-pub -m last t-j2
	[ "$(sub -s x --drain t-j2 | uniq -c | xargs)" = '9 bad 1 last' ]
	# The retry delay has outlasted both restarts.
	hub-pub -m last t--shared
	[ "$(sub -s x --shared -c 1 t--shared)" = last ]
}

# bats test_tags=ci
@test "only a backward seek repeats finished jobs" {
	minimal_region
	hub-pub --keep 10 t
	publish_backlog 4
	start a hub-sub -s x --shared --retry-delay 1h t -- "${record[@]}" '[ $((m % 2)) = 0 ]'
	wait_until 60 has_lines 4 ran
	wait_until 60 lag_is 2
	stop a
	[ "$(sub -s x -c 2 --ack=none -o '%s/%d ' t)" = '1/2 3/2 ' ]
	sub -s x --seek +1 -c 0 t
	[ "$(sub -s x --peek t)" = 3 ]
	sub -s x --seek start -c 0 t
	stop h1 KILL
	start_hub h1
	[ "$(sub -s x --drain t | xargs)" = '1 2 3 4' ]
}

@test "a seek ends the retry delays" {
	minimal_region
	publish_backlog 1
	start a hub-sub -s x --shared --retry-delay 1h t -- false
	wait_until 60 grep -q retrying a.log
	stop a
	[ "$(sub -s x --shared --seek start --drain t)" = 1 ]
}

# bats test_tags=ci
@test "a retry does not wait for a clock that was set back" {
	minimal_region
	publish_backlog 1
	stop h1
	LD_PRELOAD=$build/t/preload/clock_jump.so start_hub h1
	start a hub-sub -s x --shared --retry-delay 300ms,300ms t -- false
	wait_until 60 grep -q retrying a.log
	stop a
	stop h1
	start_hub h1
	[ "$(sub -s x --shared --drain t)" = 1 ]
}

@test "a retry does not wait for a clock that was wrong only during a later try" {
	minimal_region
	publish_backlog 1
	start a hub-sub -s x --shared --retry-delay 300ms,300ms t -- false
	wait_until 60 grep -q retrying a.log
	stop a
	stop h1
	LD_PRELOAD=$build/t/preload/clock_jump.so start_hub h1
	start a hub-sub -s x --shared --retry-delay 300ms,300ms t -- false
	wait_until 60 grep -q retrying a.log
	stop a
	stop h1
	start_hub h1
	start a hub-sub -s x --shared t
	wait_until 30 grep -qx 1 a.out
}

@test "messages that a filter skips count as finished" {
	minimal_region
	sub -s x -c 0 --where k=1 t
	hub-pub -H k=1 -m bad t
	seq 50 | hub-pub t
	hub-pub -H k=1 -m good t
	seq 50 | hub-pub t
	start a hub-sub -s x --shared --retry-delay 1h t -- "${record[@]}" '[ $m = good ]'
	wait_until 60 lag_is 1
	ran_is 'bad 1,good 1'
}

@test "a job that fails in a broken worker goes to another one, even a busy one" {
	minimal_region
	publish_backlog 1
	local limits=(--max-tries 2 --retry-delay 1ms --dead-letter dead)
	start healthy hub-sub -s x --shared "${limits[@]}" t -- "${record[@]}" "$await_go"
	wait_until 60 has_lines 1 ran
	start broken hub-sub -s x --shared "${limits[@]}" t -- sh -c 'echo >>failed; exit 1'
	seq 2 10 | hub-pub t
	wait_until 60 has_lines 9 failed
	touch go
	wait_until 60 lag_is 0
	ran_is "1 1,$(seq -f '%g 2' 2 10 | paste -sd,)"
}

# bats test_tags=ci
@test "a reader of --ack=fd hands messages back, with the same limits on tries" {
	minimal_region
	local mode
	mkfifo ids
	for mode in --shared --window=1; do
		sub -s x -c 0 "t$mode"
		printf '%s\n' bad invalid flaky good | hub-pub "t$mode"
		sub -s x $mode --drain --ack=fd:7 --max-tries 3 --retry-delay 1ms \
		    --dead-letter "dead$mode" -o '%i %s %d\n' "t$mode" 7<>ids |
		    while read -r id m n; do
			echo "$m $n" >>"ran$mode"
			case $m$n in
			bad? | flaky1) echo "retry $id" ;;
			invalid?) echo "reject $id" ;;
			*) echo "$id" ;;
			esac >ids
		    done
		lag_is 0 "t$mode"
		[ "$(dead_letters "dead$mode")" = bad,invalid ]
	done
	[ "$(paste -sd, ran--window=1)" = 'bad 1,bad 2,bad 3,invalid 1,flaky 1,flaky 2,good 1' ]
	sort ran--shared | cmp - <(sort ran--window=1)
}

# with_reader SCRIPT OPTION...: pipes the ids of the topic t into a script, which
# writes its acknowledgements to standard output. Returns the status of hub-sub.
with_reader() {
	[ -p ids ] || mkfifo ids
	# shellcheck disable=SC2094 # ids is a FIFO
	sub -s x --ack=fd:7 -o '%i\n' "${@:2}" t 7<ids | sh -c "$1" >ids
	return "${PIPESTATUS[0]}"
}

@test "messages that a reader hands back do not fill its window" {
	minimal_region
	publish_backlog 5
	run with_reader 'for n in 1 2 3 4 5; do read -r id; echo "$id" >>ran; echo "retry $id"; done' \
	    --window 2 --retry-delay 1h
	ran_is 1,2,3,4,5
}

@test "a message is set aside even if the reader exits right after rejecting it" {
	minimal_region
	publish_backlog 4
	local reject='read -r id; echo "reject $id"'
	with_reader "$reject" -c 1 --dead-letter dead
	with_reader "$reject" -c 1 --dead-letter dead --shared
	# This reader closes only the descriptor, and leaves message 4 unanswered.
	run -75 with_reader "read -r id; read -r next; echo reject \$id; exec cat >/dev/null" \
	    --dead-letter dead
	[ "$(dead_letters)" = 1,2,3 ]
	wait_until 60 lag_is 1
}

@test "a reader's exit is a try only of a message that it has read" {
	minimal_region
	publish_backlog 2
	local limits=(--shared --max-tries 1 --retry-delay 1ms --dead-letter dead)
	run ! with_reader 'read -r id; echo "$id"; perl -e "vec(\$in, 0, 1) = 1; select \$in, undef, undef, 60"' \
	    "${limits[@]}"
	run ! with_reader 'read -r id; echo "$id" >ran' "${limits[@]}" --drain
	ran_is 2
	with_reader cat "${limits[@]}" --drain
	[[ $(sub -s dead-letter --peek -o '%s %h' dead) = \
	    '2 dead-topic=t,dead-id=2,dead-subscriber=x,dead-reason=its consumer died,dead-restore='+([0-9]) ]]
}

@test "--drain does not exit 0 if the reader stops acknowledging before the end" {
	minimal_region
	publish_backlog 1
	run -75 with_reader 'read -r id; echo "retry $id"; exec cat >/dev/null' \
	    --drain --retry-delay 1h
	lag_is 1
}

# bats test_tags=slow
@test "a job that kills two workers is retried alone, and its neighbours lose no try" {
	minimal_region
	local mode
	for mode in --shared --attach; do
		: >ran
		sub -s x -c 0 "t$mode"
		printf '%s\n' fatal 1 2 | hub-pub "t$mode"
		local worker=(sub -s x "$mode" -j 3 --wait --drain --max-tries 1
		    --retry-delay 1ms --dead-letter "dead$mode" "t$mode" -- "${record[@]}")
		# The first death is no evidence against any job, so all run together again.
		for _ in 1 2; do
			run -137 "${worker[@]}" '[ "$(wc -l <ran)" -lt 3 ] || kill -KILL $PPID; sleep 60'
			: >ran
		done
		run -137 "${worker[@]}" '[ $m != fatal ] || kill -KILL $PPID'
		"${worker[@]}" :
		ran_is '1 1,2 1,fatal 1'
		[ "$(dead_letters "dead$mode")" = fatal ]
	done
}

# bats test_tags=ci
@test "a shutdown or a takeover that cuts a try short does not count it" {
	minimal_region
	publish_backlog 1
	local worker=(perl -e 'setpgrp; exec @ARGV' hub-sub -s x --force --max-tries 1
	    --dead-letter dead t -- "${record[@]}" 'exec sleep 1000')
	start a "${worker[@]}"
	wait_until 60 has_lines 1 ran
	kill -TERM -- "-${pid[a]}"
	await a
	start b "${worker[@]}"
	wait_until 60 has_lines 2 ran
	start c "${worker[@]}"
	wait_until 60 has_lines 3 ran
	stop b KILL
	kill -TERM "${pid[c]}"
	wait_until 60 eval 'kill -INT "${pid[c]}"; has_ended "${pid[c]}"'
	await c
	sub -s x --once t -- "${record[@]}" :
	ran_is '1 1,1 1,1 1,1 1'
}

# bats test_tags=slow
@test "adding and restarting hubs starts no running job again" {
	minimal_region
	sub -s x -c 0 --match 'jobs.*'
	for name in a b; do
		start $name hub-sub -s x --shared -j 16 --max-tries 1 --dead-letter dead \
		    --match 'jobs.*' -- "${record[@]}" "$await_go"
	done
	seq 16 | awk '{ print "jobs." $1, $1 }' | hub-pub -i '%t %s'
	wait_until 60 has_lines 16 ran
	start_hub h2
	wait_until 60 has_two_owners
	stop h1
	start_hub h1
	stop h2
	wait_until 60 is_listed 16 'yes	matched	yes'
	# The jobs end while no hub runs.
	stop h1
	touch go
	start_hub h1
	wait_until 60 is_listed 16 '	x	0	'
	ran_is "$(seq -f '%g 1' 16 | paste -sd,)"
	prints_nothing sub --peek dead
}

# connections_to HUB: prints the local addresses of the hub-sub connections to a hub.
connections_to() {
	ss -Htnp state established "dport = :${port[$1]}" |
	    awk '/hub-sub/ { print $3 }' | sort
}

# bats test_tags=slow,extra
@test "moving shards closes no connection and displaces no pattern's consumer" {
	minimal_region
	start active hub-sub -s x --match 't*'
	seq -f 't%g first' 40 >first
	wait_until 60 is_listed 1 'yes	pattern'
	sub -s x -c 0 free
	hub-pub -i '%t %s' <first
	wait_until 60 has_lines 40 active.out
	start standby hub-sub -s x --wait --match 't*' free
	hub-pub -m waiting free
	wait_until 60 has_lines 1 standby.out
	connections_to h1 >before
	start_hub h2
	wait_until 60 has_two_owners
	seq -f 't%g second' 40 | hub-pub -i '%t %s'
	wait_until 60 has_lines 80 active.out
	has_lines 2 before
	connections_to h1 | cmp - before
	[ "$(cat standby.out)" = waiting ]
}

@test "SIGTERM without a hub exits 0 if every acknowledgement is stored" {
	minimal_region
	publish_backlog 1
	start idle hub-sub -s x u
	start a hub-sub -s x t
	wait_until 60 lag_is 0
	wait_until 60 is_listed 2 'yes	named'
	stop h1
	stop a
	[ "$status" -eq 0 ]
	stop idle
	[ "$status" -eq 0 ]
}

# bats test_tags=ci
@test "a dead letter is set aside once and kept, whatever patterns match its topic" {
	minimal_region
	local name
	for name in billing shipping; do
		sub -s $name -c 0 --match 'orders.*'
	done
	start audit hub-sub -s audit --match 'orders.*'
	wait_until 60 is_listed 1 'audit.*yes	pattern'
	hub-pub -m malformed orders.eu
	for name in billing shipping billing; do
		sub -s $name --drain --match 'orders.*' --dead-letter orders.dead.$name -- \
		    "${record[@]}" 'exit 65'
	done
	ran_is 'malformed 1,malformed 1'
	wait_until 60 has_lines 3 audit.out
	# A pattern that covers only the dead letters does not copy them either.
	sub -s other --seek start --drain --match '*.dead.*' --dead-letter other.dead.x -- \
	    "${record[@]}" 'exit 65'
	has_lines 4 ran
	prints_nothing sub --peek other.dead.x
	[ "$(dead_letters orders.dead.billing)" = malformed ]
	[ "$(dead_letters orders.dead.shipping)" = malformed ]
}

@test "a dead letter keeps its first origin, and can be run again for one subscriber" {
	minimal_region
	local name
	for name in billing shipping; do
		sub -s $name -c 0 t
	done
	hub-pub -H k=v -m order t
	for name in billing shipping; do
		sub -s $name --drain --dead-letter dead t -- sh -c 'exit 65'
	done
	sub -s redo --seek start --where dead-subscriber=shipping --drain \
	    --max-tries 1 --dead-letter worse dead -- false
	[[ $(sub -s dead-letter --peek -o '%h' worse) = \
	    'k=v,dead-topic=t,dead-id=1,dead-subscriber=shipping,dead-reason=exit status 65,dead-restore='+([0-9]) ]]
	[ "$(sub -s shipping --lag t)" = 0 ]
}

@test "--drain waits for retries and for other workers, and then exits 0" {
	minimal_region
	run -64 hub-sub --drain t
	run -64 hub-sub -s x --drain --ack=none t
	prints_nothing sub -s x --drain t
	prints_nothing sub -s y --drain --match 'none.*'
	hub-pub -m slow t
	start a hub-sub -s x --shared t -- "${record[@]}" "$await_go"
	wait_until 60 has_lines 1 ran
	hub-pub -m flaky t
	start b hub-sub -s x --shared --drain --retry-delay 1ms t -- "${record[@]}" :
	wait_until 60 has_lines 2 ran
	wait_until 60 lag_is 1
	run ! has_ended "${pid[b]}"
	touch go
	await b
	[ "$status" -eq 0 ]
	stop a
	hub-pub -m flaky t
	sub -s x --shared --drain --retry-delay 50ms t -- sh -c '[ "$HUB_DELIVERY" = 3 ]'
	lag_is 0
}

resident_kb() {
	awk '/^VmRSS/ { print $2 }' "/proc/${pid[$1]}/status"
}

hub_uses_under() {
	[ "$(resident_kb h1)" -lt "$1" ]
}

# bats test_tags=slow
@test "the hub does not keep a message of every waiting topic in memory" {
	local limit=$(((64 + 100) * 1024)) job
	# The sanitizers keep freed memory.
	[[ $build != */san ]] || limit=$((4 << 20))
	peak_is_low() { [ "$(awk '/^VmHWM/ { print $2 }' "/proc/${pid[h1]}/status")" -lt "$limit" ]; }
	minimal_region
	sub -s x --shared --in-order -c 0 --match 'c.*'
	start a hub-sub -s x --shared --match 'c.*' -- sh -c 'touch began
	    until [ -e go ] || [ ! -e began ]; do sleep 0.05; done'
	job=$(head -c 100000 /dev/zero | tr '\0' x)
	seq -f "c.%g $job" 2000 | hub-pub -i '%t %s'
	wait_until 60 test -e began
	peak_is_low
	stop h1
	start_hub h1
	touch go
	sub -s x --shared --drain -o '%t %S\n' --match 'c.*' >got
	peak_is_low
	run -1 grep -v ' 100000$' got
	[ "$(sub -s x --lag --match 'c.*' -J | jq -s 'map(.lag) | add')" = 0 ]
}

# bats test_tags=slow
@test "idle topics cost the hub no more with shared workers" {
	use_small_pages
	minimal_region
	local before name
	sub -s x -c 0 --match 't*'
	seq -f 't%g x' 30000 | hub-pub -i '%t %s'
	sub -s x --drain --match 't*' >/dev/null
	before=$(resident_kb h1)
	for name in a b c; do
		start $name hub-sub -s x --shared --match 't*'
	done
	wait_until 60 is_listed 30000 'yes	matched	yes'
	# The sanitizers keep freed memory.
	ldd "$(command -v hub-relay)" | grep -q asan ||
	    wait_until 60 hub_uses_under $((before + 30000 * 400 / 1024))
	hub-pub -m woken t777
	wait_until 60 grep -qx woken a.out b.out c.out
}
