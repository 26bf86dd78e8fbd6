#!/usr/bin/env bats
# hub-sub: acknowledgement modes, commands, subscriptions, options and signals.
# stores: local zk
# limit: 400 s
# files: in memory

load ../../lib/shell/common
load ../../lib/shell/acceptance
load ../../lib/shell/subs

@test "--ack=write acknowledges written messages, and --ack=none acknowledges none" {
	minimal_region
	publish_backlog 5
	[ "$(sub -s x --ack=none -c 5 t | cat)" = "$(seq 1 5)" ]
	[ "$(sub -s x --lag t)" = 5 ]
	[ "$(sub -s x --ack=write -c 2 t | cat)" = "$(seq 1 2)" ]
	[ "$(sub -s x --lag t)" = 3 ]
	sub -s x -c 3 t >/dev/null
	[ "$(sub -s x --lag t)" = 0 ]
}

# bats test_tags=store:local
@test "usage errors exit 64" {
	run -64 hub-sub
	run -64 hub-sub --ack=read t
	run -64 hub-sub -s x --ack=sync t
	run -64 hub-sub -s x --ack=fd:77 t
	run --separate-stderr -64 hub-sub -s x --ack=fd:5 t 5</dev/null
	[ "${stderr_lines[0]}" = "hub-sub: option --ack: 'fd:5' is not a pipe, \
socket or terminal that is open for reading" ]
	run -64 hub-sub -s x --ack=exec t
	run -64 hub-sub --lag t
	run -64 hub-sub -s x --lag t -- true
	run -64 hub-sub -j 2 t
	run -64 hub-sub -s x t --
	run -64 hub-sub --create --attach -s x t
	run -64 hub-sub --seek back -s x t
	run -64 hub-sub -s '' t
	run --separate-stderr -64 hub-sub -s x --unsubscribe t </dev/null
	[ "${stderr_lines[0]}" = "hub-sub: unsubscribe x from t: cannot ask for \
confirmation without a terminal; use -y to confirm" ]
}

@test "a command gets the message on standard input and its attributes in HUB_ variables" {
	minimal_region
	sub -s x -c 0 t
	printf 'a\nb' | hub-pub -w -H x.y=1 -H z=' 2' -H x_y=3 -H z=4 t
	HUB_OLD=1 timeout 60 hub-sub -s x -c 1 t -- sh -c 'cat >text; env | grep ^HUB_ |
	    sort >env'
	printf 'a\nb' | cmp - text
	id=$(sed -n 's/^HUB_ID=//p' env)
	[ "$id" -ge 1 ]
	region=$(sed -n 's/^HUB_REGION=//p' env)
	cmp env - <<-END
		HUB_DELIVERY=1
		HUB_FIRST_ID=$id
		HUB_HEADER_x_y=1
		HUB_HEADER_z= 2
		HUB_ID=$id
		HUB_JOB_KEY=t:$id.$(sed -n 's/^HUB_JOB_KEY=.*\.\([0-9]*\)$/\1/p' env)
		HUB_REGION=$region
		HUB_RETRY_FD=$(sed -n 's/^HUB_RETRY_FD=\([3-9]\)$/\1/p' env)
		HUB_TOPIC=t
	END
}

# bats test_tags=memcheck
@test "a failed command is retried with a higher HUB_DELIVERY before the next message" {
	minimal_region
	publish_backlog 3
	sub -s x -c 3 t -- sh -c 'read -r l || :
	    echo "$l $HUB_DELIVERY" >>ran
	    [ "$l" != 2 ] || [ "$HUB_DELIVERY" -ge 3 ] || exit 1' 2>log
	cmp ran <(printf '1 1\n2 1\n2 2\n2 3\n3 1\n')
	[ "$(grep -c 'exit status 1; retrying in 0.2 s' log)" -eq 1 ]
	[ "$(sub -s x --lag t)" = 0 ]
}

# bats test_tags=store:local
@test "a command starts at its first try if vfork() does not wait for the child" {
	minimal_region
	publish_backlog 1
	timeout 60 env LD_PRELOAD="$build/t/preload/plain_fork.so" \
	    hub-sub -s x -c 1 t -- printenv HUB_DELIVERY >ran
	[ "$(<ran)" = 1 ]
}

@test "SIGTERM waits for the running command and starts no other" {
	minimal_region
	publish_backlog 2
	start sub hub-sub -s x t -- sh -c 'cat >began
	    until [ -e go ]; do sleep 0.02; done'
	wait_until 60 test -s began
	kill -TERM "${pid[sub]}"
	[ "$(hub-sub -s x --lag t)" = 2 ]
	touch go
	await sub
	[ "$status" -eq 0 ]
	[ "$(cat began)" = 1 ]
	[ "$(hub-sub -s x --lag t)" = 1 ]
}

@test "a command that exits 65 sends its message to the dead-letter topic" {
	minimal_region
	publish_backlog 3
	sub -s y -c 0 dead
	sub -s x -c 3 --dead-letter dead t -- sh -c 'read -r l || :
	    [ "$l" != 2 ] || exit 65'
	[ "$(sub -s x --lag t)" = 0 ]
	[[ $(sub -s y --peek -o '%s %h\n' dead | cat) =~ \
	    ^2\ dead-topic=t,dead-id=[0-9]+,dead-subscriber=x,dead-reason=exit\ status\ 65,dead-restore=[0-9]+$ ]]

	# A message that is already in the dead-letter topic stays there and is
	# retried.
	sub -s y -c 1 --dead-letter dead dead -- sh -c '
	    [ "$HUB_DELIVERY" -gt 1 ] || exit 65' 2>log
	grep -q 'exit status 65; retrying' log
	[ "$(sub -s y --lag dead)" = 0 ]
}

@test "--once exits with the status of its command" {
	minimal_region
	publish_backlog 2
	run -7 timeout 60 hub-sub -s x --once t -- sh -c 'exit 7'
	run -0 --separate-stderr timeout 60 hub-sub -s x --once t -- cat
	[ "$output" = 1 ]
	[ "$(sub -s x --lag t)" = 1 ]
}

@test "a command that cannot be executed is reported before the subscription is created" {
	minimal_region
	run --separate-stderr -66 timeout 60 hub-sub -s x t -- no-such-command
	[ "$stderr" = "hub-sub: no-such-command: No such file or directory" ]
	: >file
	run -77 timeout 60 hub-sub -s x t -- ./file
	run -77 timeout 60 hub-sub -s x t -- ./
	run -66 hub-sub -s x --lag t
}

# bats test_tags=store:local
@test "a hub name that does not resolve is reported as an unknown host" {
	start sub with-names hub-sub --hub tcp://nobody.invalid:4080 t
	wait_until 60 grep -q '^hub-sub: hub tcp://nobody.invalid:4080: unknown host' \
	    sub.log
}

@test "-j runs commands concurrently, and --in-order runs one per topic at a time" {
	minimal_region
	sub -s x -c 0 a b
	seq 1 10 | sed 's/.*/a &\nb &/' | hub-pub -i '%t %s'
	sub -s x -j 4 --in-order -c 20 a b -- sh -c 'read -r l || :
	    echo "$l" >>"ran.$HUB_TOPIC"'
	cmp ran.a <(seq 1 10)
	cmp ran.b <(seq 1 10)
	# Each command waits for the other three, so they finish only if they
	# run at once.
	seq 1 4 | hub-pub a
	sub -s x -j 4 -c 4 a -- sh -c 'mkdir "at.$HUB_ID"
	    until [ "$(ls -d at.* | wc -l)" -eq 4 ]; do sleep 0.02; done'
	[ "$(sub -s x --lag a)" = 0 ]
}

@test "commands that fail to start for lack of descriptors are retried, with one warning" {
	minimal_region
	sub -s x -c 0 t
	start sub hub-sub -s x -j 4 t -- sh -c 'cat >"ran.$HUB_ID"'
	wait_until 60 eval 'hub-relay --list topic t | grep -q yes'
	prlimit --pid "${pid[sub]}" --nofile=3:1024
	seq 1 4 | hub-pub t
	wait_until 60 grep -q 'sh: Too many open files' sub.log
	prlimit --pid "${pid[sub]}" --nofile=1024
	wait_until 60 eval '[ "$(sub -s x --lag t)" = 0 ]'
	[ "$(cat ran.* | wc -l)" -eq 4 ]
	[ "$(grep -c 'Too many open files' sub.log)" -eq 1 ]
}

@test "an idle hub-sub exits 141 when its reader closes the pipe" {
	minimal_region
	sub -s x -c 0 t
	mkfifo pipe
	start sub sh -c 'exec hub-sub -s x t >pipe'
	exec 7<pipe
	echo one | hub-pub t
	read -r line <&7
	[ "$line" = one ]
	exec 7<&-
	await sub
	[ "$status" -eq 141 ]
	[ "$(sub -s x --lag t)" = 0 ]
	[ -z "$(stderr=$(cat sub.log) said)" ]
}

@test "ids that the reader returns just before it exits are acknowledged" {
	minimal_region
	publish_backlog 5
	mkfifo out back
	start sub bash -c 'exec 8<back; exec hub-sub -s x --ack=fd:8 -o %i\\n t >out'
	exec 9>back
	exec 7<out
	local id ids=()
	for _ in 1 2 3; do
		read -r id <&7
		ids+=("$id")
	done
	kill -STOP "${pid[sub]}"
	exec 7<&-
	printf '%s\n' "${ids[@]}" >&9
	kill -CONT "${pid[sub]}"
	await sub
	exec 9>&-
	[ "$status" -eq 141 ]
	next_message_between 4 4
}

@test "-c exits 0 if the reader closes the pipe after the last message" {
	minimal_region
	publish_backlog 9
	local first
	for first in 1 4 7; do
		run -0 --separate-stderr bash -o pipefail -c '
		    timeout 60 hub-sub -s x -c 3 t |
		    head -n 3'
		[ "${lines[0]}" = "$first" ]
	done
}

@test "unwritable standard output exits 74, and the messages are redelivered" {
	minimal_region
	publish_backlog 3
	run -74 sh -c 'hub-sub -s x --ack=write -c 3 t >/dev/full'
	next_message_between 1 1
}

@test "-o and -J print the attributes of each message" {
	minimal_region
	sub -s x -c 0 t
	printf 'a"b\n\xff\n' | hub-pub -H k=v t
	sub -s x -c 2 --ack=none -o '%t|%S|%s{hex}|%h|%d\n' t >out
	cmp out <(printf 't|3|612262|k=v|1\nt|1|ff|k=v|1\n')
	sub -s x -c 2 -J t >json
	jq -e -s '.[0].payload == "a\"b" and .[1].payload_b64 == "/w==" and
	    .[0].headers.k == "v" and .[0].topic == "t" and .[0].size == 3 and
	    .[1].id > .[0].id and (.[0].time | test("^20.*Z$"))' json
}

@test "a connection that received no message does not increase the delivery count" {
	minimal_region
	sub -s x -c 0 t
	sub -s y -c 0 t
	echo one | hub-pub t
	sub -s x -c 1 t
	for _ in 1 2; do
		start idle hub-sub -v -s x t
		wait_until 60 is_connected
		stop idle
	done
	start idle hub-sub -s x t
	wait_until 60 is_connected
	stop h1 KILL
	start_hub h1
	wait_until 60 is_connected
	stop idle KILL
	echo two | hub-pub t
	[ "$(sub -s x -c 1 --ack=none -o '%d %s\n' t | cat)" = '1 two' ]
	[ "$(sub -s x -c 1 -o '%d %s\n' t | cat)" = '2 two' ]
}

is_connected() {
	hub-relay --list topic t | grep -q '^x.*yes$'
}

@test "without -s, new messages are printed and no subscription is created" {
	minimal_region
	start live hub-sub -c 2 a b
	is_subscribed() {
		echo one | hub-pub a
		echo two | hub-pub b
		has_ended "${pid[live]}"
	}
	wait_until 60 is_subscribed
	await live
	[ "$status" -eq 0 ]
	[ "$(wc -l <live.out)" -eq 2 ]
	run -66 hub-sub -s x --lag a
}

@test "--attach needs an existing subscription, and --create needs a new one" {
	minimal_region
	run --separate-stderr -66 hub-sub -s x --attach -c 0 t
	[ "$(said)" = "hub-sub: t: x: no such subscription" ]
	run -66 timeout 60 hub-sub -s x --attach --wait=300ms -c 0 t
	run --separate-stderr -66 hub-sub -s x --attach -c 0 $'a\nb\e[2J'
	[ "$(said)" = "hub-sub: a?b?[2J: x: no such subscription" ]
	sub -s x --create -c 0 t
	run --separate-stderr -73 hub-sub -s x --create -c 0 t
	[ "$(said)" = "hub-sub: t: x: the subscription already exists" ]
	start first hub-sub -s x t
	echo one | hub-pub t
	wait_until 60 grep -qx one first.out
	run --separate-stderr -73 timeout 60 hub-sub -s x --create -c 0 t
	[ "$(said)" = "hub-sub: t: x: the subscription already exists" ]
	run -73 timeout 60 hub-sub -s x --create t
}

# bats test_tags=slow
@test "a subscription in use exits 75; --force takes it over and --wait waits for it" {
	minimal_region
	sub -s x -c 0 t
	start first hub-sub -s x t
	echo one | hub-pub t
	wait_until 60 grep -qx one first.out
	run --separate-stderr -75 timeout 60 hub-sub -s x t
	[ "$(said)" = "hub-sub: t: x: the subscription is in use by another \
process; use --shared in every process to share it, or --force to take it over" ]
	start stand-by hub-sub -s x --wait t
	start second hub-sub -s x --force t
	await first
	[ "$status" -eq 77 ]
	grep -qx 'hub-sub: t: x: another process took over the subscription' \
	    first.log
	echo two | hub-pub t
	wait_until 60 grep -qx two second.out
	stop second
	[ "$status" -eq 0 ]
	echo three | hub-pub t
	wait_until 60 grep -qx three stand-by.out
	stop stand-by
	[ "$(cat stand-by.out)" = three ]
}

@test "--seek, --lag, --peek and --unsubscribe move, count, show and delete a backlog" {
	minimal_region
	hub-pub --keep 100 t
	publish_backlog 10
	[ "$(sub -s x --lag t)" = 10 ]
	[ "$(sub -s x --lag -J t)" = '{"topic":"t","subscriber":"x","lag":10}' ]
	[ "$(sub -s x --peek t | cat)" = "$(seq 1 10)" ]
	sub -s x --seek +4 -c 0 t
	[ "$(sub -s x --lag t)" = 6 ]
	[ "$(sub -s x --peek t | cat)" = "$(seq 5 10)" ]
	[ "$(sub --peek t | cat)" = "$(seq 1 10)" ]
	id=$(sub --peek -o '%s %i\n' t | sed -n 's/^9 //p')
	[ "$(sub --peek --from "$id" t | cat)" = $'9\n10' ]
	sub -s x --seek "$id" -c 0 t
	[ "$(sub -s x --lag t)" = 2 ]
	sub -s x --seek start -c 0 t
	[ "$(sub -s x --lag t)" = 10 ]
	[ "$(sub -s x --seek end --lag t 2>/dev/null || echo no)" = no ]
	sub -s x --seek end -c 0 t
	[ "$(sub -s x --lag t)" = 0 ]
	sub -s x --unsubscribe -y t
	run -66 hub-sub -s x --unsubscribe -y t
	run -66 hub-sub -s x --lag t
}

@test "--bound drops older messages, and --lag does not count them" {
	minimal_region
	sub -s x --bound 3 -c 0 t
	seq 1 10 | hub-pub t
	[ "$(sub -s x --lag t)" = 3 ]
	[ "$(hub-relay --list topic t | cut -f 1,3)" = $'x\t3' ]
	sub -s x --seek +1 -c 0 t
	[ "$(sub -s x -c 2 t | cat)" = $'9\n10' ]
	# While an unbounded subscription exists, the bounded one also gets
	# every message.
	sub -s y -c 0 t
	seq 11 20 | hub-pub t
	[ "$(sub -s x --lag t)" = 10 ]
	[ "$(sub -s x -c 10 t | cat)" = "$(seq 11 20)" ]
}

@test "--where warns about blanks, quotes and lists, and matches them literally" {
	minimal_region
	for header in 'k = v' ' k=v' 'k="v"' k=v,j=w $'k=v\r'; do
		run -0 sub -s x --where "$header" -c 0 t
		[[ $output = *'is matched literally'* ]]
		hub-pub -H "$header" -m match t
		[ "$(sub -s x -c 1 t | cat)" = match ]
	done
	run -0 sub -s x --where 'k=a, b' --where j= --where i=YQ== -c 0 t
	[[ $output != *literally* ]]
}

# bats test_tags=quick
@test "--where refuses a comparison, and keeps the stored filter" {
	minimal_region
	sub -s x --where k=v -c 0 t
	hub-pub -H k=v -m kept t
	for header in 'status>=500' 'status <= 500' 'level!=debug'; do
		run -64 sub -y -s x --where "$header" -c 0 t
		[[ $output = *'NAME may not end in <, > or !'* ]]
	done
	[ "$(sub -s x -c 1 t | cat)" = kept ]
	sub -s y --where 'a>b=<c>' --where 'd=e!=f' -c 0 t
}

@test "--where delivers only messages that have all the given headers" {
	minimal_region
	sub -s x --where type=a --where n=1 -c 0 t
	printf '%s\n' type=a,n=1:one type=b,n=1:two type=a,n=2:three \
	    type=a,n=1:four type=b:five | hub-pub -i '%h:%s' t
	[ "$(sub -s x --peek t | cat)" = $'one\nfour' ]
	[ "$(sub -s x -c 2 t | cat)" = $'one\nfour' ]
	sub -s x --where '' -c 0 t
	echo any | hub-pub t
	[ "$(sub -s x -c 1 t | cat)" = any ]
}

@test "--topics subscribes to 5000 topics from a file" {
	minimal_region
	seq 1 5000 | sed 's/^/topic-/' >topics
	sub -s x --topics - -c 0 <topics
	sed 's/$/ hello/' topics | hub-pub -i '%t %s'
	sub -s x --topics topics -c 5000 -o '%t\n' | sort |
	    cmp - <(sort topics)
	sub -s x --lag --topics topics >lags
	cmp lags <(sed 's/$/\t0/' topics | sort) ||
	    cmp <(sort lags) <(sed 's/$/\t0/' topics | sort)
	sub -s x --unsubscribe -y --topics topics
	run -66 hub-sub -s x --lag topic-7
}

@test "a subscriber continues without duplicates after its hub is killed and restarted" {
	minimal_region
	publish_backlog 1000
	start sub bash -c 'hub-sub -s x t 2>sub.err | cat >taken'
	wait_until 60 grep -qx 1000 taken
	stop h1 KILL
	start_hub h1
	seq 1001 2000 | hub-pub t
	wait_until 60 grep -qx 2000 taken
	cat sub.err
	cmp taken <(seq 1 2000)
}

# sub_with_fake_clock OPTION...: execs hub-sub with its clock advanced by the
# offset in the file "clock". Its command runs until a file named after the
# message exists.
sub_with_fake_clock() {
	LD_PRELOAD=$(clock_preload) \
	    FAKETIME_TIMESTAMP_FILE=$dir/clock FAKETIME_NO_CACHE=1 \
	    exec hub-sub -v -s x "$@" t -- env -u LD_PRELOAD sh -c 'read -r l
		echo "$l" >>ran
		until [ -e "$l" ]; do sleep 0.02; done'
}

# Kills h1 and advances the clock of hub-sub beyond its 60-second timeout for
# hubs.
outlast_hub_timeout() {
	stop h1 KILL
	wait_until 60 grep -q 'hub tcp:\|no hub is responding' sub.log
	echo +70 >clock.new
	mv clock.new clock
	wait_until 60 grep -q 'timed out waiting for a hub' sub.log
}

# bats test_tags=slow
@test "a message that is processed during a long outage is not redelivered" {
	minimal_region
	publish_backlog 3
	echo +0 >clock
	start sub sub_with_fake_clock
	wait_until 60 grep -qx 1 ran
	outlast_hub_timeout
	touch 1
	start_hub h1
	wait_until 60 grep -qx 2 ran
	wait_until 60 sh -c '[ "$(hub-sub -s x --lag t)" = 2 ]'
	stop sub KILL

	# The acknowledgement is also stored if it is for the last message of
	# -c.
	echo +0 >clock
	start sub sub_with_fake_clock --force -c 1
	wait_until 60 sh -c '[ "$(grep -cx 2 ran)" = 2 ]'
	outlast_hub_timeout
	start_hub h1
	touch 2
	await sub
	[ "$status" -eq 0 ]
	[ "$(hub-sub -s x --lag t)" = 1 ]
}

@test "SIGTERM exits 0 and SIGINT exits 130, both after acknowledging what was read" {
	minimal_region
	publish_backlog 3
	mkfifo pipe
	start reader sh -c 'exec cat <pipe >taken'
	start sub sh -c 'exec hub-sub -s x t >pipe'
	wait_until 60 grep -qx 3 taken
	stop sub
	[ "$status" -eq 0 ]
	start sub hub-sub -s x t
	echo four | hub-pub t
	wait_until 60 grep -qx four sub.out
	stop sub
	[ "$status" -eq 0 ]
	[ "$(sub -s x --lag t)" = 0 ]
	perl -e '$SIG{INT} = "DEFAULT"; exec @ARGV' \
	    hub-sub -s x t >int.out 3>&- &
	pid[sub]=$!
	echo five | hub-pub t
	wait_until 60 grep -qx five int.out
	stop sub INT
	[ "$status" -eq 130 ]
	[ "$(sub -s x --lag t)" = 0 ]
}

@test "hub-sub writes to a socket on standard output, as under inetd, with keepalive" {
	minimal_region
	publish_backlog 3
	local at
	at=$(free_port)
	start inetd socat "TCP-LISTEN:$at,bind=127.0.0.1,reuseaddr,fork" \
	    EXEC:'hub-sub -s x -c 3 t',nofork
	prints_backlog() {
		[ "$(socat -u "TCP:127.0.0.1:$at" -)" = "$(seq 1 3)" ]
	}
	wait_until 60 prints_backlog
	[ "$(sub -s x --lag t)" = 0 ]

	# An idle connection has TCP keepalive enabled, which /proc/net/tcp
	# shows as timer 02.
	has_keepalive_timer() {
		grep -q "$(printf ':%04X .* 01 [^ ]* 02:' "$at")" /proc/net/tcp
	}
	exec 7<>"/dev/tcp/127.0.0.1/$at"
	wait_until 60 has_keepalive_timer
	exec 7>&-
}
