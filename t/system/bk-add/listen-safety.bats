#!/usr/bin/env bats
# bk-listen confirms nothing while the sync of a sender's last line is held back.
# sanitizers
# shellcheck disable=SC2154,SC2030,SC2031,SC2034 # variables of bats and of common.bash

load ../../lib/shell/common
load listen-http

# Starts a receiver that stores the first line of $two_lines, and cannot store the second one,
# because they go to different bookies. release_last ends that state.
hold_back_last() {
	# A shorter line would share a batch with the first one.
	printf -v two_lines 'first\n%0140000d' 0
	start_bookie b2
	metrics=$(free_port) plain=$(free_port)
	start_receiver "tcp://127.0.0.1:$plain" --metrics "127.0.0.1:$metrics" -E 2 --wait=1h "$@"
	held=b2
	[[ $(bk-ledger show "$(bk-ledger list -o '%l\n')") = *":${port[b1]},"* ]] || held=b1
	suspend_process "$held"
}

release_last() {
	kill -CONT "${pid[$held]}"
}

has_stored_first() {
	curl -s -m 60 "127.0.0.1:$metrics/metrics" | grep -qx 'bk_shipper_stored_lines_total 1'
}

# The receiver sends any reply that is due before it responds to a later request.
await_first() {
	wait_until 60 has_stored_first
	curl -s -m 60 -o /dev/null "$url"
}

# post FD BODY: sends a request on an open connection.
post() {
	printf 'POST / HTTP/1.1\r\nContent-Length: %d\r\n\r\n%s' ${#2} "$2" >&"$1"
}

# end_input FD: shuts down the sending side, as "nc -N" does.
end_input() {
	perl -e 'shutdown STDIN, 1 or die' <&"$1"
}

is_unconfirmed() {
	! read -r -t 0 -u "$1" || fail 'the receiver has confirmed unstored input'
}

# replies FD STATUS
replies() {
	local got
	read -r -t 60 -u "$1" _ got _
	[ "$got" = "$2" ] || fail "the status is $got, not $2"
}

# The second signal makes a receiver give up.
ends_after_signal() {
	! kill "${pid[$1]}" 2>/dev/null || has_ended "${pid[$1]}"
}

is_reset() {
	[[ $(timeout 60 cat <&"$1" 2>&1) = *'reset by peer' ]] ||
	    fail 'an orderly close has confirmed unstored input'
}

# bats test_tags=quick
@test "a confirmed body survives a kill" {
	hold_back_last
	exec 6<>"/dev/tcp/127.0.0.1/$at"
	post 6 "$two_lines"
	await_first
	is_unconfirmed 6
	release_last
	replies 6 200
	stop receiver KILL
	bk-ledger recover in
	[ "$(bk-read in)" = "$two_lines" ]
}

# bats test_tags=quick
@test "a connection with an unstored line stays open, and a kill resets it" {
	hold_back_last
	exec 6<>"/dev/tcp/127.0.0.1/$plain"
	printf %s "$two_lines" >&6
	end_input 6
	await_first
	is_unconfirmed 6
	stop receiver KILL
	is_reset 6
	release_last
}

# bats test_tags=quick
@test "a receiver that gives up confirms neither a body nor a connection" {
	start_receiver --wait=1h "tcp://127.0.0.1:${plain:=$(free_port)}"
	stop b1 KILL
	exec 6<>"/dev/tcp/127.0.0.1/$plain" 7<>"/dev/tcp/127.0.0.1/$at"
	echo '<13>unstored' >&6
	end_input 6
	post 7 unstored
	curl -s -m 60 -o /dev/null "$url"
	wait_until 60 ends_after_signal receiver
	replies 7 503
	is_reset 6
	await receiver
	[ "$status" -ne 0 ]
}

# bats test_tags=quick
@test "a stop resets a connection whose last line is incomplete" {
	start_receiver "tcp://127.0.0.1:${plain:=$(free_port)}"
	exec 6<>"/dev/tcp/127.0.0.1/$plain"
	printf 'incomplete' >&6
	has_stored 'incomplete|'
	is_reset 6
}

# bats test_tags=quick
@test "input beyond the writer's window is not confirmed, even during a stop" {
	hold_back_last --window 1
	exec 6<>"/dev/tcp/127.0.0.1/$at"
	post 6 "$two_lines"$'\nbeyond\nthe window'
	await_first
	is_unconfirmed 6
	stop receiver KILL
	release_last

	start_receiver "tcp://127.0.0.1:$plain" --window 1 --wait=1h
	suspend_process b1 b2 receiver
	exec 6<>"/dev/tcp/127.0.0.1/$plain"
	printf '<13>%s\n' 1 2 3 >&6
	end_input 6
	kill "${pid[receiver]}"
	kill -CONT "${pid[receiver]}"
	# A stop half-closes other syslog senders within a quarter of a second.
	read -r -t 1 -u 6 || :
	is_unconfirmed 6
	kill -CONT "${pid[b1]}" "${pid[b2]}"
	await receiver
	[ "$status" -eq 0 ]
	[ "$(bk-read in | tail -n 3 | xargs)" = '<13>1 <13>2 <13>3' ]
}

# bats test_tags=quick
@test "a receiver that exits with unread input fails" {
	start_receiver
	plain=$(free_port)
	STATE_DIRECTORY=/dev/null start second bk-listen --wait=1h in "udp://127.0.0.1:$plain"
	wait_until 60 grep -q waiting second.log
	echo unread >"/dev/udp/127.0.0.1/$plain"
	wait_until 60 ends_after_signal second
	await second
	grep 'received input that is not stored' second.log || fail 'the loss is not reported'
	[ "$status" -ne 0 ]
}
