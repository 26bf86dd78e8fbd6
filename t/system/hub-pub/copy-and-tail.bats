#!/usr/bin/env bats
# hub-pub -J, hub-sub -n and hub-sub --idle-exit.
# files: in memory

# shellcheck disable=SC2016,SC2154 # the commands expand their own variables
load ../../lib/shell/common
load ../../lib/shell/acceptance
load ../../lib/shell/hubs
load ../../lib/shell/subs
load ../../lib/shell/jobs

# --peek and -n read what a topic has stored, even if it has no subscriber.
export BK_LOSSY=1

contents() {
	sub --peek -o '%h|%s{hex}\n' "$1" | sha256sum
}

# bats test_tags=ci
@test "a pipe from hub-sub -J to hub-pub -J copies headers and payloads exactly" {
	minimal_region
	hub-pub -m '' t
	printf 'a\0"\n\xc3\xa4' | hub-pub -w -H k=v -H $'binary=\xff' t
	head -c 1048576 /dev/urandom | hub-pub -w t
	head -c 1048576 /dev/zero | hub-pub -w t
	hub-pub -m ambiguous -H k=1 -H k=2 -H key_b64=/w== -H $'\xfe=x' t
	sub --peek -J t | hub-pub -J copy
	[ "$(sub --peek -o '%S ' copy)" = '0 6 1048576 1048576 9 ' ]
	[ "$(contents copy)" = "$(contents t)" ]
}

# bats test_tags=ci
@test "hub-pub -J copies a header whose name contains a NUL byte" {
	minimal_region
	# The headers are a\0"=\0, \u0000=1 and \0=\xff.
	local pairs='[["YQAi","AA=="],["XHUwMDAw","MQ=="],["AA==","/w=="]]'
	hub-pub -J t <<<'{"payload":"\u0000\":","headers_b64":'"$pairs}"
	sub --peek -J t | hub-pub -J copy
	[[ $(sub --peek -J copy) = *"$pairs"*'"payload":"\u0000\":"}' ]]
	[ "$(contents copy)" = "$(contents t)" ]
	run -65 hub-pub -J t <<<'{"payload":"x","headers":{"\u0000":"1"}}'
	[[ $output = *'requires "headers_b64"'* ]]
	run -65 hub-pub -J t <<<'{"headers":{"\u0000":"1"},"payload":"\u00'
	[[ $output = *'invalid JSON'* ]]
}

@test "hub-pub -J takes the topic from each line, unless an operand gives it" {
	minimal_region
	sub -s x -c 0 $'odd\xff' 'a, b'
	hub-pub -m one $'odd\xff'
	hub-pub -m two 'a, b'
	sub --peek -J $'odd\xff' 'a, b' >saved
	prints_nothing hub-pub -J -H copy=1 <saved
	[ "$(sub --peek -o '%s %h;' $'odd\xff')" = 'one ;one copy=1;' ]
	[ "$(sub --peek 'a, b' | xargs)" = 'two two' ]
	[ "$(hub-pub -J -o '%t %s\n' all saved | sort | xargs)" = 'all one all two' ]
}

@test "hub-pub -J reports a bad line with its number, after storing the earlier ones" {
	minimal_region
	local good='{"topic":"t","payload":"good"}' bad n=0
	for bad in '{' '[]' '{"topic":"t"}' '{"payload":"x"}' '{"topic":"","payload":"x"}' \
	    '{"topic":"t","payload":1}' '{"topic":"t","payload_b64":"?"}' \
	    '{"topic":"t","payload":"x","headers":{"k":1}}' \
	    '{"topic":"t","payload":"x","headers_b64":[["aw=="]]}'; do
		run -65 hub-pub -J < <(printf '%s\n' "$good" "$bad" "$good")
		[[ $output = *'line 2'* || $output = *':2: '* ]]
		[ "$(sub --peek t | wc -l)" -eq $((++n)) ]
	done
	run -64 hub-pub -J -i %s t
	run -65 hub-pub -J u < <(printf '%s\r\n' $'\xef\xbb\xbf'"$good" '' $' \t' "$good" '{')
	[[ $output = *'line 5'* ]]
	[ "$(sub --peek u | xargs)" = 'good good' ]
}

@test "-n begins at the last messages of each topic" {
	minimal_region
	seq 10 | hub-pub t
	seq 21 22 | hub-pub u
	[ "$(sub --peek -n 3 t | xargs)" = '8 9 10' ]
	[ "$(sub --peek -n +8 t | xargs)" = '9 10' ]
	[ "$(sub --peek -n 3 --match '[tu]' | sort -n | xargs)" = '8 9 10 21 22' ]
	prints_nothing sub --peek -n 0 t missing
	run -66 hub-relay --list topic missing
	start a hub-sub -n 1 -c 2 t
	wait_until 60 has_lines 1 a.out
	hub-pub -m 11 t
	await a
	[ "$(xargs <a.out)" = '10 11' ]
	sub -s x -n 4 -c 0 t
	lag_is 4
	[ "$(sub -s x -n 2 --peek t | xargs)" = '10 11' ]
	run sub -ys x -n 1 --drain t
	[[ $output = *'-n skipped the unacknowledged messages 8 to 10;'*11 ]]
	run -64 hub-sub -n 1 --seek start t
	run -64 hub-sub -n many t
}

# bats test_tags=slow
@test "--idle-exit does not take an outage for an empty topic" {
	minimal_region
	seq 5 | hub-pub t
	stop h1
	start_hub h1
	sub --peek -n 0 t
	kill -STOP "${pid[b1]}"
	start a hub-sub -n 5 --idle-exit 100ms t
	run -124 timeout 1 tail -f /dev/null --pid "${pid[a]}" -s 0.05
	kill -CONT "${pid[b1]}"
	await a
	[ "$(xargs <a.out)" = '1 2 3 4 5' ]
	start b hub-sub -s x -n 1 --idle-exit 8s t
	wait_until 60 has_lines 1 b.out
	stop h1
	run -124 timeout 9 tail -f /dev/null --pid "${pid[b]}" -s 0.05
	start_hub h1
	await b
	[ "$status" -eq 0 ]
}

# bats test_tags=slow
@test "--idle-exit does not take a frozen hub for an empty subscription" {
	minimal_region
	publish_backlog 2
	start a hub-sub -s x --window 1 --idle-exit 1s t -- "${record[@]}" "$await_go"
	wait_until 60 has_lines 1 ran
	suspend_process h1
	touch go
	wait_until 60 test -s a.log
	kill -CONT "${pid[h1]}"
	await a
	[ "$status" -eq 0 ]
	ran_is '1 1,2 1'
}

# bats test_tags=slow
@test "--idle-exit does not take a frozen hub for an empty topic" {
	minimal_region
	hub-pub -m 1 t
	mkfifo output
	start a sh -c 'exec hub-sub -n 1 --idle-exit 1s t 1<>output'
	# The unread newline keeps hub-sub busy until the hub is frozen.
	read -r -n 1 <output
	suspend_process h1
	read -r <output
	wait_until 60 test -s a.log
	kill -CONT "${pid[h1]}"
	await a
	[ "$status" -eq 0 ]
}

@test "--idle-exit waits while the hub searches a backlog for --where" {
	local search=(--seek start --where level=error --idle-exit 1ms)
	minimal_region
	sub -s keep -c 0 t
	seq 500000 | hub-pub -H level=info t
	hub-pub -H level=error -m wanted t
	hub-pub -H level=info -m unwanted t
	[ "$(sub "${search[@]}" t)" = wanted ]
	[ "$(sub "${search[@]}" -s sole t)" = wanted ]
	[ "$(sub "${search[@]}" -s command t -- cat)" = wanted ]
	[ "$(sub "${search[@]}" -s worker --shared t)" = wanted ]
	[ "$(sub "${search[@]}" -s pattern --match 't*')" = wanted ]
}

@test "--idle-exit waits neither for new unwanted messages nor behind a full window" {
	minimal_region
	publish_backlog 3
	mkfifo input acks
	sub -s x --ack=fd:3 --window 1 --retry-delay 1h --idle-exit 10ms -o 'retry %i\n' t \
	    3<>acks >&3
	lag_is 3
	start publisher sh -c 'exec hub-pub t <input'
	start source sh -c 'while seq 100; do sleep 0.01; done >input'
	sub -c 1 t
	prints_nothing sub --seek start --where level=error --idle-exit 200ms t
	prints_nothing sub -qs y --seek start --where level=error --idle-exit 200ms t
	run ! has_ended "${pid[publisher]}"
}

@test "--idle-exit waits for running jobs and unread output, but not for a late retry" {
	minimal_region
	prints_nothing sub --idle-exit 10ms t
	prints_nothing sub -s y --idle-exit 10ms --match 'none.*'
	publish_backlog 1
	start a hub-sub -s x --idle-exit 500ms --retry-delay 1h t -- \
	    "${record[@]}" "$await_go; false"
	wait_until 60 has_lines 1 ran
	mkfifo unread
	start b sh -c 'exec hub-sub -s z -n 1 --idle-exit 500ms t 1<>unread'
	# This run starts later, and has a longer time.
	sub --idle-exit 1s u
	run ! has_ended "${pid[a]}"
	run ! has_ended "${pid[b]}"
	touch go
	read -r line <unread
	[ "$line" = 1 ]
	for name in a b; do
		await $name
		[ "$status" -eq 0 ]
	done
	lag_is 1
	run -64 hub-sub --idle-exit 1s --peek t
}

# bats test_tags=ci
@test "--peek waits for no acknowledgements on the descriptor of --ack" {
	minimal_region
	publish_backlog 2
	mkfifo acks
	sub -s x --peek --ack=fd:3 t 3<>acks >out
	[ "$(xargs <out)" = '1 2' ]
	lag_is 2
}

@test "--peek -n counts neither the jobs of other subscriptions nor filtered messages" {
	local options view n
	minimal_region
	hub-pub --keep 1d t
	sub -s x -c 0 t
	for n in 1 2; do
		seq 12 | awk '{ print "k=" $1 % 5, $1 }' | hub-pub -i '%h %s' t
		sub -q -s x -j 4 --drain --dead-letter dead t -- sh -c 'exit 65'
		sub --requeue all dead
	done
	for options in '' '-s x' '--where k=1' '-s x --where k=0' '--where k=none'; do
		read -ra view <<<"$options"
		sub --peek "${view[@]}" --from 1 -o '%i\n' t >all
		for n in 0 1 3 13 24 59 60; do
			sub --peek "${view[@]}" -n $n -o '%i\n' t | diff - <(tail -n $n all)
			sub --peek "${view[@]}" -n +$n -o '%i\n' t | diff - <(tail -n +$((n + 1)) all)
		done
	done
	[ "$(sub -n 2 -c 2 t | xargs)" = '11 12' ]
}

@test "-n with a plus sign does not download the messages that it skips" {
	minimal_region
	hub-pub --keep 1d t
	seq 5000 | hub-pub t
	[ "$(sub -n +4998 -c 2 t | xargs)" = '4999 5000' ]
	[ "$(metric h1 delivered)" -lt 1000 ]
}
