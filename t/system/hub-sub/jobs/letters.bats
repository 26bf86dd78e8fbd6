#!/usr/bin/env bats
# An operator can tell what a dead letter is, keep it, and requeue it under its first id.
# stores: local
# files: in memory

# shellcheck disable=SC2016,SC2154 # the commands expand their own variables
load ../../../lib/shell/common
load ../../../lib/shell/acceptance
load ../../../lib/shell/subs
load ../../../lib/shell/jobs

# reject_all [OPTION...]: makes dead letters of all waiting jobs, and prints their ids.
reject_all() {
	sub -s x --drain --dead-letter dead "$@" t -- sh -c 'echo $HUB_ID $HUB_FIRST_ID; exit 65' 2>log
}

letters() {
	sub -s dead-letter --list "$@" dead
}

# table SUBSCRIBER TOPIC: prints the list as a terminal gets it, with single blanks.
table() {
	script -qec "hub-sub -s $1 --list $2" /dev/null </dev/null | tr -d '\r' | tr -s ' '
}

# keeps_first_id [OPTION...]: job 2 fails and is requeued three times.
keeps_first_id() {
	local round
	sub -s x -c 0 t u
	seq 2 | hub-pub "$@" -H k=v t
	sub -s x -c 1 -J "$@" t | jq -e 'has("first_id") | not'
	for round in 1 2 3; do
		[ "$(reject_all "$@")" = "$((round + 1)) 2" ]
		grep -e " --requeue $round dead\$" log
		[ "$(letters -o '%i %I %O')" = "$round $round 2" ]
		sub --requeue $round "$@" dead
	done
	stop h1 KILL
	start_hub h1
	[ "$(sub -s x --list -o '%i %I %h' t)" = '5 2 k=v' ]
	[ "$(sub -s x --peek "$@" -o '%i %I %h %s' t)" = '5 2 k=v 2' ]
	sub -s x --list -J t | jq -e '.first_id == 2'
	sub -s x --drain "$@" -J t | tee job | jq -e '.first_id == 2'
	hub-pub -J u <job
	[ "$(sub -s x --drain -o '%i %I' u)" = '1 1' ]
}

@test "a requeued job keeps its first id, which a copy does not inherit" {
	minimal_region
	keeps_first_id
}

@test "an encrypted job keeps its first id" {
	minimal_region
	bk-ledger keygen key
	keeps_first_id --seal key
}

# keys SUBSCRIBER TOPIC DEAD STATUS: prints the keys of the waiting jobs, which all fail.
keys() {
	sub -s "$1" --drain --max-tries 1 --dead-letter "$3" "$2" -- \
	    sh -c 'echo "$HUB_JOB_KEY"; exit $0' "$4" 2>log
}

@test "a job has one key on every path, and its reason is that of its first move" {
	local key
	minimal_region
	publish_backlog 3
	sub -s x --skip 1-2 t
	key=$(sub -s x --list -o %K t)
	[[ $key =~ ^t:3\.[0-9]+$ ]]
	[ "$(keys x t dead 3)" = "$key" ]
	[ "$(keys dead-letter dead failed 4)" = "$key" ]
	[ "$(sub -s dead-letter --list -o %K failed)" = "$key" ]
	[ "$(sub -s dead-letter --list -o %E failed)" = 'exit status 3' ]
	sub --requeue all failed
	[ "$(sub -s x --peek -o '%i %K' t)" = "4 $key" ]
	[ "$(sub -s x --list -J t | jq -r .job_key)" = "$key" ]
	[ "$(keys x t dead 5)" = "$key" ]
	[ "$(letters -o %E)" = 'exit status 5' ]
	sub -s dead-letter --drain -J dead | hub-pub -J t
	mkfifo replies
	# shellcheck disable=SC2094 # the file is a FIFO
	sub -s x -c 1 -J --ack=fd:5 t 5<>replies | tee job | jq --unbuffered -r .ack >replies
	[ "$(jq -r .job_key job)" = "$key" ]
}

@test "keys differ between topics, and are printable whatever the name" {
	local topics=(a a:1 $'a\n\xff' 'a\x0a\xff') topic
	minimal_region
	sub -s x -c 0 "${topics[@]}"
	for topic in "${topics[@]}"; do hub-pub -m job -H dead-topic=incomplete "$topic"; done
	sub -s x --drain "${topics[@]}" -- sh -c 'printf "%s\n" "${HUB_JOB_KEY%.*}"' | sort >keys
	printf '%s\n' a:1 a:1:1 'a\x0a\xff:1' 'a\x5cx0a\x5cxff:1' | sort | cmp - keys
}

@test "a dead letter keeps all headers that fit, and reports the others" {
	minimal_region
	sub -s x -c 0 t
	hub-pub -H "large=$(printf %065300d 0)" -H k=v -m fits t
	reject_all
	run -1 grep lacks log
	hub-pub -H "large=$(printf %065480d 0)" -H k=v -m overflows t
	reject_all -q
	grep 't: message 2: its dead letter lacks 1 of its headers' log
	sub --requeue all dead
	sub -s x --drain -J t | jq -es 'sort_by(.first_id) | map(.headers) |
	    (.[0] | .large |= length) == {large: 65300, k: "v"} and
	    .[1] == {k: "v", "dead-lost-headers": "1"}'
}

@test "--list shows where and why a letter failed, and a pipe still gets seven columns" {
	minimal_region
	publish_backlog 3
	[ "$(table x t | sed -n 1p)" = 'id age state tries next try worker exit' ]
	sub -s x --skip 1-2 t
	sub -s dead-letter -c 0 dead
	hub-pub -m plain dead
	reject_all
	table dead-letter dead >shown
	grep 'exit origin job subscriber reason$' shown
	grep '^2 .* t 3 x exit status 65$' shown
	[ "$(letters | awk -F '\t' '{ print NF }' | xargs)" = '7 7' ]
	[ "$(letters -o '%o %O %n %E %s\n' | tail -n 1)" = 't 3 x exit status 65 3' ]
	letters -J | jq -es 'map([.dead_topic, .dead_id, .dead_subscriber, .dead_reason]) ==
	    [[null, null, null, null], ["t", 3, "x", "exit status 65"]]'
}

@test "a letter with a binary reason and an invalid id can be listed and requeued" {
	minimal_region
	sub -s x -c 0 t
	sub -s dead-letter -c 0 dead
	hub-pub -H dead-topic=t -H dead-subscriber=x -H dead-id=7x -H $'dead-reason=a\t\n\e\xff' -m job dead
	table dead-letter dead | grep -F ' t - x a\t\n\x1b\xff'
	letters -J | jq -e '.dead_id == null and .dead_reason_b64 == "YQkKG/8="'
	sub --requeue all dead
	[ "$(sub -s x --drain -o '%i %I' t)" = '1 1' ]
}

# follow_hint: runs the command in the log, in a shell that has none of our settings.
follow_hint() {
	local command
	command=$(sed -n 's/.*to run it again, type: //p' log)
	[ -n "$command" ]
	env -i -C / PATH="$PATH" HOME="$PWD" timeout 60 bash -c "$command"
}

@test "the hint after a move works as typed, whatever the topic, the key and the cluster" {
	local topic long
	long=$(printf %0600d 0)
	minimal_region
	bk-ledger keygen "it's a key"
	sub -s x -c 0 t
	sub -s alert -c 0 alerted
	hub-pub --seal "it's a key" -m job t
	for topic in dead $'it\'s\t$(touch bad) *' -dash "$long" alerted; do
		reject_all --seal "it's a key" --dead-letter="$topic"
		lag_is 0
		follow_hint
		lag_is 1
	done
	[ ! -e bad ]
	reject_all --seal "it's a key" --dead-letter=-dash
	sh -c "$(sed -n 's/.*to run it again, type: //p' log)"
	lag_is 1
	run -64 sub --requeue 1 --topics - <<<$'dead\nalerted'
	reject_all --seal "it's a key" --cluster "$BK_CLUSTER"
	follow_hint
	lag_is 1
}

# bats test_tags=quick
@test "dead letters stay after an alert has seen them, and status counts them" {
	minimal_region
	sub -s alert -c 0 dead
	publish_backlog 3
	reject_all -j 3
	[ "$(sub -s alert --drain dead | wc -l)" = 3 ]
	[ "$(dead_letters)" = 1,2,3 ]
	[[ $(bk-ledger status --strict) = *'; dead letters: 3'* ]]
	bk-ledger status -J | jq -e '.hubs.dead_letters == 3'
	sub --requeue all dead
	lag_is 3
	bk-ledger status -J | jq -e '.hubs | has("dead_letters") | not'
}

@test "--no-keep-dead leaves dead letters to another subscription, if there is one" {
	minimal_region
	run -64 sub -s x --no-keep-dead t -- true
	sub -s second -c 0 dead
	publish_backlog 2
	reject_all --no-keep-dead
	run -1 grep -e --requeue log
	run -66 sub -s dead-letter --lag dead
	[ "$(sub -s second --drain dead | xargs)" = '1 2' ]
	publish_backlog 1
	reject_all --no-keep-dead --dead-letter unread
	[ "$(dead_letters unread)" = 1 ]
}

@test "a library worker keeps its dead letters in the same way" {
	minimal_region
	sub -s alert -c 0 kept passed
	publish_backlog 2
	PYTHONPATH="$top/lib/api/python" LD_LIBRARY_PATH="$build/lib" BK_LOSSY=1 \
	    timeout 60 python3 -B -c '
import bk
for topic in "kept", "passed":
    with bk.connect().work("t", "x", dead_letter=topic,
                           no_keep_dead=topic == "passed") as worker:
        worker.take(30).reject("bad")'
	lag_is 0
	[ "$(dead_letters kept)" = 1 ]
	run -66 sub -s dead-letter --lag passed
	[ "$(sub -s alert --drain passed)" = 2 ]
}
