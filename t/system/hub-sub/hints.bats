#!/usr/bin/env bats
# hub-sub and hub-pub point out likely mistakes.
# stores: local
# shellcheck disable=SC2154 # variables of bats and of common.bash
# files: in memory

load ../../lib/shell/common
load ../../lib/shell/disks

sub() { timeout 60 hub-sub "$@"; }

one_hub() {
	new_cluster
	one_copy
	start_bookie b1
	start_hub h1 --shards 2
}

# on_terminal ARGUMENT...: runs hub-sub on a pseudo-terminal. If $until is set,
# it terminates hub-sub when that text appears. The output omits the warnings about
# slow hubs, which a busy machine can cause.
on_terminal() {
	TERM=dumb expect -c "set timeout 60; spawn -noecho hub-sub $*
	    expect_after timeout { exit 99 }
	    ${until:+expect -ex \"$until\"; exec kill [exp_pid]}
	    expect eof; exit [lindex [wait] 3]" |
	    sed '/: no hub is responding/d; /: hubs are responding again/d'
	return "${PIPESTATUS[0]}"
}

is_connected() { hub-relay --list topic "$1" | grep -q 'yes$'; }

@test "--peek creates no topic, and says when it can find nothing" {
	one_hub
	run -0 --separate-stderr sub --peek --since 1h typo
	[ "$output$(said)" = 'hub-sub: typo: no such topic' ]
	run -0 --separate-stderr sub --peek typo
	[ -z "$output$(said)" ]
	run -0 on_terminal --peek typo
	[[ $output = *'typo: no such topic'* ]]
	prints_nothing hub-relay --list topics
	hub-pub t --keep 1d
	run -0 on_terminal --peek --since 2200-01-01 t
	[[ $output = *'is in the future'* ]]
	prints_nothing on_terminal --peek --since 1h t
}

@test "--since says on a terminal which unacknowledged messages it skips" {
	one_hub
	prints_nothing on_terminal -s x --since 1h -c 0 t
	seq 3 | hub-pub t
	prints_nothing on_terminal -s x --since 1h -c 0 t
	wait_until 60 prints_nothing sub --peek --since 1s t
	run -0 on_terminal -y -s x --since 1s -c 0 t
	[[ $output = *'t: --since skipped the unacknowledged messages 1 to 3;'* ]]
	[ "$(sub -s x --lag t)" -eq 0 ]
}

@test "a worker that is refused because of --since is told so" {
	one_hub
	start worker hub-sub -s w --shared q
	wait_until 60 is_connected q
	run -75 sub -s w --shared --since 1m q
	[[ $output = *'cannot join others with --since'* ]]
	run -75 on_terminal -s w --shared --since 1m q
}

@test "a standby says once on a terminal that it waits" {
	one_hub
	start consumer hub-sub -s x a b --match 'p.*'
	hub-pub --lossy -m hi p.0
	wait_until 60 eval 'hub-pub --lossy -m hi p.1 && is_connected p.1'
	wait_until 60 is_connected a
	wait_until 60 is_connected b
	until='waiting as a standby' run -0 on_terminal -s x --wait a b
	[ "${#lines[@]}" -eq 1 ]
	until='waiting as a standby' run -0 on_terminal -s x --wait --match 'p.*'
	until='is created' run -0 on_terminal -s y --wait --attach a
	until='is created' run -0 on_terminal -s y --wait --attach --match 'p.*'
}

@test "an operand that looks like a pattern gets one hint, unless it is subscribed" {
	one_hub
	run -0 on_terminal -s x -c 0 'a.*' 'b.*'
	[[ $output = *'use --match'* ]]
	[ "${#lines[@]}" -eq 1 ]
	hub-pub -m hi 'a.*'
	[ "$(on_terminal -s x -c 1 'a.*')" = $'hi\r' ]
	until='use --match' run -0 on_terminal 'c.*'
	run -0 --separate-stderr sub -s y -c 0 'a.*'
	[[ $(said) = *'use --match'* ]]
}

@test "unsubscribing one topic of a pattern is a usage error" {
	one_hub
	sub -s x -c 0 --match 'a.*'
	hub-pub -m hi a.1
	run -64 sub -s x -y --unsubscribe a.1
	[[ $output = *'unsubscribe with --match'* ]]
}

@test "a progress report counts one message in the singular" {
	one_hub
	mkfifo lines
	exec 8<>lines
	hub-sub -s x -c 0 t
	start pub hub-pub -o '%s\n' t lines
	echo one >&8
	wait_until 60 test -s pub.out
	kill -USR1 "${pid[pub]}"
	wait_until 60 grep -q stored pub.log
	grep -q 't: 1 message stored' pub.log
}

@test "--help names the options for workers and for housekeeping" {
	run -0 hub-sub --help
	[[ $output = *'--ack MODE'*'--retry-delay'*'--wait[=TIME]'* ]]
	run -0 hub-relay --help
	[[ $output = *'--delete [-y]'*'--list retention'* ]]
}
