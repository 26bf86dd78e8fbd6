#!/usr/bin/env bats
# hub-pub --delay and --at publish messages later, and --list and --cancel manage them.
# sanitizers
# files: in memory

load ../../lib/shell/common
load ../../lib/shell/damage
load ../../lib/shell/days
load ../../lib/shell/hubs

# queue [OPTION...]: starts a hub whose topics t and u have the subscription x.
queue() {
	one_shard "$@"
	hub-sub -s x -c 0 t u
}

now_ms() { date +%s%3N; }
receive() { timeout 120 hub-sub -s x -c "$@"; }
waiting() { hub-pub --list -o '%s\n' "$1" | xargs; }
has_metric() { [ "$(metric h1 "$1")" = "$2" ]; }
ledger_bytes() { bk-ledger list -J | jq -s 'map(.length // 0) | add'; }

# bats test_tags=ci
@test "a delayed message is never early, keeps its headers, and holds up no other" {
	queue
	hub-pub --delay 400d -m distant t
	hub-pub -m plain t
	due=$(($(now_ms) + 700))
	hub-pub --delay 700ms -H a=1 -m delayed t
	[ "$(receive 2 -o '%i %h %s|' t)" = '1  plain|2 a=1 delayed|' ]
	[ "$(now_ms)" -ge $due ]
	due=$(($(date +%s) + 2))
	hub-pub --at "$(date -Is -d @$due)" -m dated t
	[ "$(receive 1 -o %T t)" -ge ${due}000 ]
	[ "$(now_ms)" -ge ${due}000 ]
	[ "$(waiting t)" = distant ]
	run -0 hub-pub --at 2020-01-01 -m past t
	[[ $output = *'2020-01-01T00:00:00'*'is in the past'* ]]
	[ "$(receive 1 t)" = past ]
}

# bats test_tags=ci
@test "delayed messages can be listed and cancelled, and appear in the metrics" {
	queue
	[ "$(seq 11 15 | hub-pub --delay 1d -o '%i ' t)" = '1 2 3 4 5 ' ]
	hub-pub --at 2200-01-02T03:04:05Z -H a=1 -m $'two\nlines' u
	[ "$(TZ=UTC-1 hub-pub --list u)" = $'6\t2200-01-02T04:04:05+01:00\ttwo\\nlines' ]
	[ "$(hub-pub --list -J u | jq -c '[.topic, .id, .due, .headers, .payload]')" = \
	    '["u",6,"2200-01-02T03:04:05.000Z",{"a":"1"},"two\nlines"]' ]
	[ "$(hub-pub --list -J t | jq '.due_ts - .ts' | uniq)" = 86400000 ]
	hub-pub --cancel 1,3-4 t
	run -66 hub-pub --cancel '6 5 1' t
	[[ $output = *'no delayed message 1 is'*'no delayed message 6 is'* ]]
	has_metric delayed 6
	has_metric delayed_cancelled 4
	stop h1 KILL
	start_hub h1
	has_metric delayed_messages 2
	[ "$(waiting t)" = 12 ]
	run -64 hub-pub --cancel all t </dev/null
	hub-pub --cancel all -y t
	prints_nothing hub-pub --list t
	has_metric delayed_messages 1
	run -66 hub-pub --list missing
}

@test "invalid delays, dates and ids are refused" {
	local ids
	run -64 hub-pub --delay soon -m x t
	run -64 hub-pub --delay -5s -m x t
	run -64 hub-pub --at 25:00 -m x t
	run -64 hub-pub --delay 1h --at 09:00 -m x t
	run -64 hub-pub --delay 1h --keep 1d t
	run -64 hub-pub --list --cancel 1 t
	run -64 hub-pub --list -m x t
	for ids in '' 0 -1 3-2 1- 1-2-3 1x 1,all 99999999999999999999; do
		run -64 hub-pub --cancel "$ids" t
	done
}

@test "many and large messages survive restarts, and arrive once and in order" {
	with_own_clock queue
	{ seq 20000; printf '%01048576d\n\n%01048576d\n' 1 2; } >lines
	hub-pub --delay 400d t lines
	stop h1
	with_own_clock start_hub h1
	seq 3 | hub-pub --delay 399d t
	stop h1 KILL
	with_own_clock start_hub h1
	hub-pub --list -o '%s\n' t | cmp - <(cat lines && seq 3)
	pass_days 401
	[ "$(receive 3 t | xargs)" = '1 2 3' ]
	stop h1 KILL
	with_own_clock start_hub h1
	receive 20003 t | cmp - lines
	prints_nothing hub-pub --list t
	[ "$(hub-sub -s x --lag t)" = 0 ]
}

@test "a jump of the clock reaches a date, but shortens no delay" {
	local signal
	with_own_clock queue
	hub-pub --delay 1d -m delayed t
	hub-pub --at "$(date -Is -d '2 days')" -m dated t
	set_clock 10 0
	[ "$(receive 1 t)" = dated ]
	for signal in KILL TERM; do
		stop h1 $signal
		with_own_clock start_hub h1
		[ "$(waiting t)" = delayed ]
	done
	stop h1
	set_clock 12 2
	with_own_clock start_hub h1
	[ "$(receive 1 t)" = delayed ]
}

@test "deleting a topic deletes its delayed messages, and their ids are not reused" {
	local signal
	queue
	hub-pub --delay 1d -m kept u
	for signal in KILL TERM; do
		hub-pub --lossy --delay 1d -m deleted t
		hub-relay --delete -y t
		has_metric delayed_messages 1
		stop h1 $signal
		start_hub h1
		has_metric delayed_messages 1
	done
	[ "$(hub-pub --lossy --delay 1d -o %i -m new t)" = 4 ]
	[ "$(waiting t) $(waiting u)" = 'new kept' ]
}

@test "delayed messages keep their unused topic, but no space of other messages" {
	local n
	queue --ledger-size 500k
	for n in 1 2 3 4; do
		hub-pub --lossy -q --delay 1d -m $n unused
		numbered 1 600 | hub-pub --delay 1ms t
		numbered 1 300 | hub-pub --delay 1d u
	done
	receive 2400 t >/dev/null
	hub-pub --cancel all -y u
	bk-ledger compact
	stop h1
	[ "$(ledger_bytes)" -lt 100000 ]
	start_hub h1
	[ "$(waiting unused)" = '1 2 3 4' ]
}

@test "a damaged message holds up only its topic's delayed messages, until it is given up" {
	queue
	printf 'ROTTEN %070000d\n' 0 | hub-pub --delay 1d t
	stop h1
	start_hub h1
	printf '%s\n' 't next' 'u other' | hub-pub --delay 2d -i '%t %s'
	stop h1
	corrupt b1 ROTTEN
	with_own_clock start_hub h1
	pass_days 3
	[ "$(receive 1 u)" = other ]
	grep 'cannot read a delayed message that is due: ledger' h1.log
	[ "$(metric h1 delayed_overdue_seconds)" -gt 86400 ]
	run -69 --separate-stderr hub-pub --list -o '%i:%s ' t
	[ "$output" = '1: 2:next ' ]
	give_up
	[ "$(receive 1 t)" = next ]
	grep 'delayed messages in lost ledger entries will not be published: 1' h1.log
}

@test "an encrypted message is listed with its content only if the key is given" {
	queue
	bk-ledger keygen key
	hub-pub --seal key --delay 1d -m secret t
	hub-pub --seal key --delay 1ms -m soon t
	[ "$(receive 1 --seal key t)" = soon ]
	[ "$(hub-pub --seal key --list -o %s t)" = secret ]
	run -77 --separate-stderr hub-pub --list -o %i:%s t
	[ "$output" = 1: ]
}

@test "the local cluster publishes a due message at its next use" {
	local hub
	hub-sub -s x -c 0 t
	hub=$(hub-relay --list hubs | cut -f 3)
	hub-pub --delay 1s -m reminder t
	due=$(($(now_ms) + 1000))
	kill "$hub"
	wait_until 60 has_ended "$hub"
	is_due() { [ "$(now_ms)" -gt "$due" ]; }
	wait_until 60 is_due
	[ "$(receive 1 t)" = reminder ]
}

@test "an idle local hub sets the bookies' alarm for its next delayed message" {
	local hub
	hub-sub -q -s x -c 0 t
	hub-pub -q --delay 2d -m reminder t
	hub=$(hub-relay --list hubs | cut -f 3)
	kill "$hub"
	wait_until 60 has_ended "$hub"
	hub-relay --idle-exit 1s
	due=$(stat -c %Y "$XDG_STATE_HOME/bk/hub.due")
	[ $(((due - EPOCHSECONDS + 1800) / 3600)) -eq 48 ]
}

@test "--cancel may be repeated, and its ranges may overlap" {
	queue
	seq 7 | hub-pub --delay 1d t
	hub-pub --cancel 7 --cancel 1 t
	[ "$(waiting t)" = '2 3 4 5 6' ]
	hub-pub --cancel 3,2-4,3 t
	[ "$(waiting t)" = '5 6' ]
}

@test "--cancel refuses -H, which would not select messages" {
	run -64 hub-pub --cancel all -y -H customer=ann t
	run -64 hub-pub --list -H customer=ann t
}

@test "--cancel and --list create no local cluster" {
	run -66 hub-pub --list t
	[ "$output" = 'hub-pub: t: no such topic' ]
	run -66 hub-pub --cancel 1 t
	[ ! -e "$XDG_STATE_HOME/bk" ]
}

@test "the question before deleting a topic counts its delayed messages" {
	queue
	seq 1000 | hub-pub --delay 1d t
	hub-pub --cancel 1-3 t
	run -64 hub-relay --delete t </dev/null
	[[ $output = *'unacknowledged messages: 0, delayed messages: 997,'* ]]
	run -0 hub-relay --delete u -y
	[[ $output = *'delayed messages: 0,'* ]]
}

@test "-J keeps the due times of listed messages, unless --delay or --at is given" {
	queue
	hub-pub --delay 30d -m a t
	hub-pub --delay 20d -m b t
	hub-pub --list -J t >saved
	prints_nothing hub-pub -J u <saved
	diff <(hub-pub --list -o '%T %s\n' t) <(hub-pub --list -o '%T %s\n' u)
	echo '{"payload":"c","due_ts":"ignored"}' >>saved
	hub-pub -J --delay 0 u <saved
	hub-pub -J --at 2020-01-01 u <saved
	[ "$(receive 6 u | sort | xargs)" = 'a a b b c c' ]
}

@test "-J mixes delayed, overdue and ordinary messages, and refuses a malformed due_ts" {
	local due
	queue
	printf '{"payload":"%s"%s}\n' a ',"due_ts":9000000000000.5' b '' c ',"due_ts":9e12' \
	    d ',"due_ts":null' e ',"due_ts":0' f ',"due_ts":1900000000' | hub-pub -J t 2>log
	[ "$(grep -c 'is in the past' log)" = 1 ]
	[ "$(receive 4 t | xargs)" = 'b d e f' ]
	for due in '"9000000000000"' true '[]' -1 1e18; do
		run -65 hub-pub -J t <<<"{\"payload\":\"g\",\"due_ts\":$due}"
		[[ $output = *'"due_ts" is not a number of milliseconds'* ]]
	done
	[ "$(hub-pub --list -o '%s %T,' t)" = 'a 9000000000001,c 9000000000000,' ]
}
