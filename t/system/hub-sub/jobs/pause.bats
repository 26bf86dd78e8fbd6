#!/usr/bin/env bats
# hub-sub --pause and --resume.
# limit: 300 s
# files: in memory
# shellcheck disable=SC2016,SC2154

load ../../../lib/shell/common
load ../../../lib/shell/acceptance
load ../../../lib/shell/hubs
load ../../../lib/shell/subs
load ../../../lib/shell/jobs

# gets_nothing OPERAND...: a consumer is told of the pause, and receives no message.
gets_nothing() {
	run -0 --separate-stderr sub -s x --idle-exit 200ms "$@"
	[ -z "$output" ]
	[ "$(grep -c 'the subscription is paused' <<<"$stderr")" = 1 ]
}

paused_topics() {
	sub --list -J | jq -r 'select(.paused) | .topic' | sort | paste -sd' '
}

# bats test_tags=ci
@test "--pause and --resume reject bad command lines" {
	run -64 hub-sub --pause t
	run -64 hub-sub --resume t
	run -64 hub-sub -s x --pause
	run -64 hub-sub -s x --pause=0 t
	run -64 hub-sub -s x --pause=soon t
	run -64 hub-sub -s x --pause 2h t
	run -64 hub-sub -s x --pause --resume t
	run -64 hub-sub -s x --pause t -- true
}

@test "a pause survives a crash, concerns one subscription, and is shown everywhere" {
	minimal_region
	sub -s y -c 0 t
	publish_backlog 2
	run -66 sub -s z --pause t
	sub -s x --pause t
	stop h1 KILL
	start_hub h1
	hub-pub -m 3 t
	gets_nothing t
	gets_nothing --shared --bound 50 t
	[ "$(sub -s y --drain t | xargs)" = '1 2 3' ]
	[ "$(sub -s x --peek t | xargs)" = '1 2 3' ]
	[ "$(paused_topics)" = t ]
	[ "$(sub -s x --list -J t | jq .paused | xargs)" = 'true true true' ]
	[ "$(sub --list | awk -F '\t' '{ print NF }' | xargs)" = '7 7' ]
	script -qec 'hub-sub --list' /dev/null | grep -q ' paused'
	script -qec 'hub-sub -s x --list t' /dev/null | grep -q 'is paused'
	[[ $(bk-ledger status) = *'paused: t for x'* ]]
	[ "$(metric h1 subscriptions_paused)" = 1 ]
	sub -s x --resume t
	sub -s x --resume t
	[ "$(sub -s x --drain -o '%s/%d\n' t | xargs)" = '1/1 2/1 3/1' ]
	[ "$(metric h1 subscriptions_paused)" = 0 ]
}

@test "a running try finishes, and jobs that a consumer already has wait for the end" {
	local mode
	minimal_region
	for mode in --attach --shared; do
		rm -f go ran
		publish_backlog 3
		start a hub-sub -s x $mode --window 3 t -- "${record[@]}" "$await_go"
		wait_until 60 test -s ran
		sub -s x --pause t
		wait_until 60 grep -q 'is paused' a.log
		touch go
		wait_until 60 lag_is 2
		hub-pub -m 4 t
		stop h1
		start_hub h1
		ran_is '1 1'
		sub -s x --resume t
		wait_until 60 lag_is 0
		ran_is '1 1,2 1,3 1,4 1'
		[ "$(grep -c 'is paused' a.log)" = 1 ]
		stop a
	done
}

# bats test_tags=quick
@test "a pause holds back retries, and a last try still makes its dead letter" {
	minimal_region
	publish_backlog 2
	start a hub-sub -s x -j 2 --retry-delay 1ms --dead-letter dead t -- \
	    "${record[@]}" "$await_go"'; [ $m = 1 ] || exit 65; [ -e fixed ]'
	wait_until 60 has_lines 2 ran
	sub -s x --pause t
	wait_until 60 grep -q 'is paused' a.log
	touch go
	wait_until 60 lag_is 1
	wait_until 60 grep -q retrying a.log
	[ "$(dead_letters)" = 2 ]
	ran_is '1 1,2 1'
	touch fixed
	sub -s x --resume t
	wait_until 60 lag_is 0
	ran_is '1 1,1 2,2 1'
}

@test "a consumer drops the waiting jobs of a topic that is deleted in a pause" {
	minimal_region
	sub -s x -c 0 --match 'c.*'
	seq 2 | hub-pub c.1
	start a hub-sub -s x --window 2 --match 'c.*' -- "${record[@]}" "$await_go"
	wait_until 60 test -s ran
	sub -s x --pause c.1
	wait_until 60 grep -q 'is paused' a.log
	touch go
	wait_until 60 lag_is 1 c.1
	hub-relay --delete -y c.1
	wait_until 60 grep -q 'c.1: message 2: skipped' a.log
	ran_is '1 1'
}

@test "a pause with a time ends by itself, and only then" {
	minimal_region
	sub -s x -c 0 --match 'c.*'
	publish_backlog 1
	sub -s x --pause=1h t
	sub --list -J t | jq -e '.paused_until.ts / 1000 - now | . > 3000 and . < 3700'
	sub -s x --pause=1s --match 'c.*'
	hub-pub -m late c.1
	[ "$(sub -s x --drain --match 'c.*')" = late ]
	only_t() { [ "$(paused_topics)" = t ]; }
	wait_until 60 only_t
}

@test "--match pauses existing and future topics" {
	minimal_region
	sub -s x -c 0 --match 'c.*'
	sub -s x -c 0 c-named other
	hub-pub -m 1 c.1
	run -66 sub -s x --pause --match 'none.*'
	sub -s x --pause --match 'c*'
	stop h1 KILL
	start_hub h1
	hub-pub -m 2 c.2
	[ "$(LC_ALL=C paused_topics)" = 'c-named c.* c.1 c.2' ]
	[ "$(metric h1 subscriptions_paused)" = 4 ]
	gets_nothing --shared --match 'c.*'
	start a hub-sub -s x --shared --match 'c.*'
	sub -s x --resume c.2
	wait_until 60 test -s a.out
	[ "$(cat a.out)" = 2 ]
	sub -s x --resume --match 'c.*'
	hub-pub -m 3 c.3
	wait_until 60 has_lines 3 a.out
	[ "$(paused_topics)" = c-named ]
}

@test "a library worker hands back the jobs that it has not taken" {
	minimal_region
	publish_backlog 3
	run -0 env PYTHONPATH="$top/lib/api/python" LD_LIBRARY_PATH="$build/lib" \
	    timeout 60 python3 -B -c '
import bk, contextlib, subprocess
def sub(*words):
    return subprocess.check_output(["hub-sub", "-s", "x", *words, "t"], text=True)
with bk.connect().work("t", "x", window=3) as worker:
    first = worker.take(30)
    sub("--pause")
    while "assigned" in sub("--list", "-o", "%e\n").split()[1:]:
        pass
    first.finish()
    with contextlib.suppress(bk.AgainError):
        raise SystemExit(f"job {worker.take(0.2).id} starts during the pause")
    sub("--resume")
    for _ in range(2):
        with worker.take(30) as job:
            assert job.tries == first.tries'
	[ "$(grep -c 'is paused' <<<"$output")" = 1 ]
	lag_is 0
}

@test "a pattern pauses nothing beyond the client's permission" {
	minimal_region
	sub -s x -c 0 a.1 b.1
	sub -s y -c 0 --match '*'
	stop h1
	echo '* plain monitor subscribe=a.*' >hub.peers
	start_hub h1 --peers-file hub.peers
	export HUB=tcp://127.0.0.1:${port[h1]}
	run -77 sub -s x --pause b.1
	run -77 sub -s y --pause --match '*'
	sub -s x --pause --match '*'
	[ "$(paused_topics)" = a.1 ]
	sub -s y --pause --match '*.2'
	stop h1
	start_hub h1
	unset HUB
	printf '%s m\n' a.2 b.2 | hub-pub -i '%t %s'
	[ "$(paused_topics)" = 'a.1 a.2' ]
}

@test "--match pauses and resumes the future topics of a part of a stored pattern" {
	minimal_region
	sub -s x -c 0 --match 'c.*'
	sub -s x --pause --match 'c.eu.*' --match '*.slow'
	[[ $(bk-ledger status) = *'paused: c.eu.* for x'* ]]
	sub -s x --resume --match 'c.eu.vip*'
	printf '%s m\n' c.eu.1 c.us.1 | hub-pub -i '%t %s'
	stop h1 KILL
	start_hub h1
	printf '%s m\n' c.eu.2 c.eu.vip c.us.slow d.slow | hub-pub --lossy -i '%t %s'
	[ "$(paused_topics)" = 'c.eu.1 c.eu.2 c.us.slow' ]
	run -66 sub -s x --lag d.slow
	sub -s x --resume --match 'c.eu.*'
	sub -s x --pause=1s --match '*.slow'
	none_paused() { [ "$(metric h1 subscriptions_paused)" = 0 ]; }
	wait_until 60 none_paused
	printf '%s m\n' c.eu.3 c.eu.slow | hub-pub -i '%t %s'
	none_paused

	sub -s x --pause --match 'c.*'
	sub -s x --resume --match 'c.us.*'
	printf '%s m\n' c.eu.4 c.us.4 | hub-pub -i '%t %s'
	[[ $(paused_topics) = *c.eu.4* && $(paused_topics) != *c.us.* ]]
	sub -s x --pause --match 'c.eu.*'
	sub -s x --resume --match 'c.*'
	none_paused
}

@test "a new topic gets the pause of one pattern and the limit of another" {
	minimal_region
	sub -s x -c 0 --per-topic 1 --match '*.eu'
	sub -s x -c 0 --match 'c.*'
	sub -s x --pause --match 'c.*'
	hub-pub -m 1 c.eu
	sub --list -J c.eu | jq -se 'any(.topic == "c.eu" and .paused and .per_topic == 1)'
}

@test "a pattern has room for a limited number of paused parts" {
	local i parts=()
	minimal_region
	sub -s x -c 0 --match 'c.*'
	for i in {1..140}; do
		parts+=(--match "$(printf 'c.%0490d*' "$i")")
	done
	run -76 sub -s x --pause "${parts[@]}"
	[[ $output = *'pause or resume the whole pattern'* ]]
	sub -s x --resume --match 'c.*'
	[ "$(metric h1 subscriptions_paused)" = 0 ]
}
