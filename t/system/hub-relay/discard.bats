#!/usr/bin/env bats
# No option of the hub programs discards messages, or is ignored, without saying so.
# stores: local
# files: in memory

# shellcheck disable=SC2016,SC2154 # the commands expand their own variables
load ../../lib/shell/common
load ../../lib/shell/acceptance
load ../../lib/shell/subs
load ../../lib/shell/jobs
load ../../lib/shell/timers

# answer REPLY COMMAND: runs a shell command on a terminal, and replies to any question.
answer() {
	reply=$1 line=$2 TERM=dumb expect -c 'set timeout 60
	    spawn -noecho bash -c $env(line)
	    expect timeout { exit 99 } -ex {[y/N] } {
		send "$env(reply)\r"; exp_continue
	    } eof
	    exit [lindex [wait] 3]'
}

# asks TEXT COMMAND: the question contains the text, and declining it exits 1.
asks() {
	run answer n "$2"
	[[ $status = 1 && $output = *"$1"*'[y/N]'* ]] || fail "$2: $status: $output"
}

asks_nothing() {
	run answer n "$1"
	[[ $status = 0 && $output != *'[y/N]'* ]] || fail "$1: $status: $output"
}

# is_refused COMMAND: the command has no terminal to ask on.
is_refused() {
	run answer y "$1"
	[[ $status = 64 && $output = *'use -y'* && $output != *'[y/N]'* ]] ||
	    fail "$1: $status: $output"
}

@test "-n, --since, --where and --bound ask before they discard a backlog" {
	minimal_region
	publish_backlog 20
	wait_until 60 prints_nothing sub --peek --since 1s t
	asks 'discard 15 of the 20 ' 'hub-sub -s x -n 5 -c 5 t'
	asks 'discard 20 of the 20 ' 'hub-sub -s x --since 1s --wait --drain t -- true'
	asks 'discard 20 of the 20 ' 'hub-sub -qs x --where k=v --shared --drain t'
	asks 'discard 16 of the 20 ' 'hub-sub -s x --bound 4 -c 0 t'
	publish_backlog 10 $'u\e'
	printf 't\n' >topics
	asks 'discard 20 of the 30 ' "hub-sub -s x -n 5 -c 0 --match '*' --topics topics t"
	asks 'x in u\x1b?' "hub-sub -s x -n 5 -c 0 \$'u\\e'"
	asks 'an unknown number' 'hub-sub -s x -n 5 -c 1 --topics <(echo t)'
	hub-relay -J --list subscriptions |
	    jq -es 'map(.lag, .where, .bound | values) + [length] | sort == [2, 10, 20]'
	run -0 answer y 'hub-sub -s x -n 5 -c 0 t'
	lag_is 5
}

@test "hub-sub asks nobody who would lose nothing, and refuses scripts and background jobs" {
	minimal_region
	sub -s x -c 0 t
	seq 20 | hub-pub -H k=v t
	local options
	for options in '-n 20' '--since 1h' '--bound 20' '--where k=v' "--where ''" \
	    '-n 1 --peek' '-s new -n 1 --where a=b' '--bound 1'; do
		asks_nothing "hub-sub -s x -c 0 $options t"
	done
	lag_is 20
	asks '15 messages of other subscribers' 'hub-sub -s new --bound 5 -c 0 t'
	asks_nothing 'hub-sub -s x -c 0 --seek +1 t'
	asks_nothing 'hub-sub -s x -c 0 -n 18 --yes t'
	is_refused 'hub-sub -s x -c 0 -n 17 t </dev/null'
	is_refused 'set -o pipefail; hub-sub -s x -c 0 -n 16 t 2>&1 | cat'
	is_refused 'set -m; hub-sub -s x -c 0 -n 15 t & wait $!'
	lag_is 18
	asks_nothing 'hub-sub -s x -c 0 --seek end --where a=b t'
}

# bats test_tags=quick
@test "a script discards no backlog without -y, and may repeat the stored values" {
	minimal_region
	publish_backlog 20
	local options
	wait_until 60 prints_nothing sub --peek --since 1s t
	for options in '-n 5' '--since 1s' '--where k=v' '--bound 4'; do
		# shellcheck disable=SC2086 # several words
		{
			run -64 sub -qs x $options --drain t
			[[ $output = *' of the 20 unacknowledged messages'*'use -y'* ]]
			run -64 sub -s x $options --wait --shared --drain --match 't*'
			run -75 sub -s x $options --drain --topics <(echo t)
			[[ $output = *'cannot count'*'use -y'* ]]
		}
	done
	hub-relay -J --list subscriptions | jq -es 'map(.lag, .where, .bound | values) == [20]'
	sub -ys x --where k=v --bound 30 -c 0 t
	prints_nothing sub -s x --where k=v --bound 30 --drain t
	seq 3 | hub-pub t
	prints_nothing sub -s x --where k=v --bound 30 --drain --topics <(echo t)
	prints_nothing sub -s x --where k=w --drain t
	run -0 sub -s new -n 1 --drain --topics <(echo t)
}

@test "a script exits 75 if no hub counts its loss, and a standby waits for the hub" {
	minimal_region
	sub -s y --where k=v -c 0 t
	publish_backlog 3
	hub-pub -H k=v -m 4 t
	suspend_process h1
	start same hub-sub -v -s y --where k=v --wait -c 1 t
	start moved hub-sub -s x -n 1 --wait --drain t
	start_skippable script hub-sub -s x -n 1 --drain t
	skip_to_end script
	[ "$status" -eq 75 ]
	grep 'refusing to discard an unknown amount' script.log
	kill -CONT "${pid[h1]}"
	await same
	[ "$status $(<same.out)" = '0 4' ]
	await moved
	[[ $status = 64 || $status = 75 ]]
	lag_is 4
}

@test "a standby with a filter creates the local cluster, like any other run" {
	run -0 sub -s x --wait --where k=v -c 0 t
	lag_is 0
}

@test "with -y, --where says what it discards, and nothing else" {
	minimal_region
	publish_backlog 20
	hub-pub -H k=v -H a=b -m 21 t
	run -0 sub -ys x --where k=v -c 0 t
	[[ $output = *'--where discards 20 of the 21 '* ]]
	run -0 sub -s x --where k=v --where a=b -c 0 t
	[[ $output != *discard* ]]
	run -0 sub -ys x --where k=w --drain --topics <(echo t)
	[[ $output = *'--where discards up to 21 of the 21 '* ]]
}

@test "with -y, --where does not read a large backlog in advance" {
	minimal_region
	publish_backlog 10001
	run -0 sub -ys x --where k=v -c 0 t
	[[ $output = *'--where discards up to 10001 of the 10001 '* ]]
}

@test "with topics from a pipe, only a changed --where asks" {
	minimal_region
	sub -s x -c 0 --where k=v t
	seq 3 | hub-pub -H k=v t
	asks 'an unknown number' 'hub-sub -s x --where k=w --drain --topics <(echo t)'
	asks_nothing 'hub-sub -s x --where k=v --drain --topics <(echo t) >got'
	seq 3 | cmp - got
}

@test "bk-ledger set refuses a background job too" {
	bk-add -m 1 app
	bk-add -m 2 app
	asks 'change the limits of app' 'bk-ledger set --keep-count 1 app'
	is_refused 'set -m; bk-ledger set --keep-count 1 app & wait $!'
}

# In a pipeline, sudo starts the command in the background of a terminal of its own.
# bats test_tags=root,extra
@test "every program asks in a pipeline under sudo, but not in a background job of sudo" {
	minimal_region
	publish_backlog 20
	hub-pub --keep 30d t
	bk-add -m 1 app
	bk-add -m 2 app
	local sudo='set -o pipefail; sudo -E env "PATH=$PATH"'
	asks 'change the limits of app' "$sudo bk-ledger set --keep-count 1 app | cat"
	asks 'change the limits of app' "$sudo sh -c 'bk-ledger set --keep-count 1 app; exit' | cat"
	asks 'discard 15 of the 20 ' "$sudo hub-sub -s x -n 5 -c 0 t | cat"
	asks '' "$sudo hub-pub --keep 1 t | cat"
	[ "$(bk-read app | xargs)" = '1 2' ]
	lag_is 20
	run -0 answer y "$sudo hub-sub -s x -n 18 -c 0 t | cat"
	lag_is 18
	is_refused "set -m; $sudo hub-sub -s x -n 17 -c 0 t | cat & wait \$!"
	is_refused "$sudo bash -c 'set -m; hub-sub -s x -n 16 -c 0 t & wait \$!'"
	is_refused "$sudo hub-sub -s x -n 15 -c 0 t </dev/null | cat"
	lag_is 18
}

@test "the stated number is what the subscriber then misses, for random options" {
	minimal_region
	local round i stated filters=("''" a=0 a=1 b=0) options
	RANDOM=${SEED:-1}
	for round in {1..12}; do
		eval "sub -s x -c 0 --where ${filters[RANDOM % 2]} t$round"
		for i in {1..20}; do
			echo "a=$((RANDOM % 2)),b=$((RANDOM % 2)) $i"
		done >input
		hub-pub -i '%h %s' "t$round" input
		# Finish some jobs, which leaves gaps in the backlog.
		((round % 3)) || sub -qs x -j 20 --retry-delay 1h --idle-exit 200ms \
		    "t$round" -- sh -c 'exit $((HUB_ID % 3))'
		options=('' "-n $((RANDOM % 22))" "-n +$((RANDOM % 22))" "--bound $((RANDOM % 22))")
		options=("${options[RANDOM % 4]}")
		((RANDOM % 3 == 0)) || options+=(--where "${filters[RANDOM % 4]}")
		sub -qs x --peek "t$round" | sort >before
		run -0 answer y "hub-sub -s x -c 0 ${options[*]} t$round"
		stated=0
		[[ ! $output =~ discard\ ([0-9]+)\ of ]] || stated=${BASH_REMATCH[1]}
		echo "round $round: ${options[*]}: $output"
		[[ $output != *'discard 0 '* ]]
		sub -qs x --drain "t$round" | sort >after
		[ "$(comm -23 before after | wc -l)" -eq "$stated" ]
	done
}

@test "a stored filter or bound is listed, and a run that inherits it says so" {
	minimal_region
	local list
	sub -s x -c 0 --where $'k=\e"' --bound 9 t
	sub -s p -c 0 --where k=1 --where k=2 --match 'p.*'
	run -0 sub -s x --drain t
	[[ $output = *'stored setting --where k='*'" --bound 9;'* && $output != *$'\e'* ]]
	prints_nothing sub -s x --drain --where $'k=v' --bound 9 t
	hub-relay -J --list subscriptions | jq -es 'any(.where == {k: "v"} and .bound == 9) and
	    any(.kind == "pattern" and (.where_b64 | length) == 2)'
	hub-relay -J --list topic t | jq -e '.subscriptions[0] | .where.k == "v" and .bound == 9'
	for list in subscriptions 'topic t' 'subscriptions >7' 'topic t >4'; do
		run -0 answer n "hub-relay --list $list"
		[[ $output = *'--where k=v --bound 9'* ]]
	done
	awk -F '\t' 'NF != FILENAME { exit 1 }' 7 4
	sub -s x -c 0 --where '' --bound 0 t
	prints_nothing sub -s x --drain t
}

@test "--peek applies --where and stores nothing" {
	minimal_region
	sub -s x -c 0 --where k=b t
	printf '%s\n' 'k=a 1' 'k=b 2' 'k=a 3' 'k=c 4' | hub-pub -i '%h %s' t
	[ "$(sub --peek --where k=a t | xargs)" = '1 3' ]
	[ "$(sub --peek --where k=a -n 2 --match 't*' | xargs)" = '1 3' ]
	[ "$(sub --peek --where k=c -c 1 t)" = 4 ]
	[ "$(sub -s x --peek --where k=a t | xargs)" = '1 3' ]
	[ "$(sub -s x --peek --where '' t | xargs)" = '1 2 3 4' ]
	prints_nothing sub -s x --peek --where k=none t
	[ "$(sub -s x --peek t)" = 2 ]
	lag_is 4
}

@test "--keep asks only before it gives up stored messages" {
	minimal_region
	asks_nothing 'hub-pub --keep 40d t && hub-pub --keep 1 t && hub-pub --keep 30d t'
	seq -f %1000g 100 | hub-pub t
	wait_until 60 prints_nothing sub --peek --since 1s t
	asks 'delete 93 of the 100 ' 'hub-pub --keep 7 t'
	asks 'delete 100 of the 100 ' 'hub-pub --keep 1s t'
	asks 'delete 100 of the 100 ' 'hub-pub -q --keep none t'
	asks 'delete about 90 of the 100 ' 'hub-pub --keep 10k t'
	[ "$(hub-relay --list retention t)" = 30d ]
	asks_nothing 'hub-pub --keep 7d t && hub-pub --keep 1M t && hub-pub --keep 100 t'
	asks_nothing 'hub-pub --kee 70 --yes t && hub-pub --keep 70 t </dev/null'
	is_refused 'hub-pub --keep none t </dev/null'
	[[ $output != *changes* ]]
	is_refused 'set -m; hub-pub --keep 65 t & wait $!'
	run -0 answer y 'hub-pub --keep 60 t'
	[[ $output = *'delete 10 of the 70 '* ]]
	[ "$(hub-relay --list retention t)" = 60 ]
	publish_backlog 5 queue
	asks_nothing 'hub-pub --keep 1 queue'
}

@test "hub-pub -J fails only if nothing retains the copy" {
	minimal_region
	echo '{"payload":"x"}' >saved
	run -66 hub-pub -J bare saved
	[[ $output = *'bare: '*'no subscriber'* ]]
	hub-pub --keep 1d ruled
	sub -s x -c 0 subscribed --match 'match*'
	prints_nothing hub-pub -J ruled saved
	prints_nothing hub-pub -J subscribed saved
	prints_nothing hub-pub -J matched saved
}

@test "an option that has no effect causes a warning and no failure" {
	minimal_region
	publish_backlog 3
	local words
	while read -ra words; do
		run -0 "${words[@]:1}" </dev/null
		[[ $output = *"--${words[0]} has no effect"* ]] || fail "${words[*]}: $output"
	done <<-'END'
	bound hub-sub -s x --peek --bound 1 t
	format hub-sub -s x --lag -o %t t
	window hub-sub -n 1 -c 1 --window 5 t
	drain hub-sub -s x -c 0 --drain t
	count hub-sub -s x --once -c 2 t -- true
	header hub-pub --probe -H k=v t
	tee hub-pub --keep 1d -T t
	null hub-pub -0 -m x t
	unacked hub-pub -n --unacked rest t
	region hub-relay --list topics --region other
	wipe hub-relay --list hubs --wipe
	json hub-relay --delete -nJ t
	END
	echo 'memory 2M' >>config
	prints_nothing hub-relay --list regions
}

@test "a hub says that it inherits the limits of a region's backlog" {
	minimal_region
	start_hub h2 --peer "far=unix:$dir/far" --peer-keep 2h
	wait_until 60 grep -q 'using --peer-keep 2h' h1.log
	run -1 grep 'using --peer-keep' h2.log
}
