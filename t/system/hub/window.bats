#!/usr/bin/env bats
# The window of hub-sub: how far the hub delivers ahead of the acknowledgements
# across a slow link.

load ../../lib/shell/common
load ../../lib/shell/hubs

# distant_hub: starts the hub h1 with the subscription x to the topic t. $far reaches
# the hub with a round-trip time of 100 ms.
distant_hub() {
	new_cluster
	printf 'ensemble 1\nwrite-quorum 1\nack-quorum 1\n' >config
	export BK_CONFIG=$dir/config
	start_bookies 1
	port[h1]=$(free_port)
	port[wan]=$(free_port)
	start wan wan -d 50 "${port[wan]}" "${port[h1]}"
	wait_until 60 test -s wan.out
	start_hub h1 --advertise "127.0.0.1:${port[wan]}"
	far=tcp://127.0.0.1:${port[wan]}
	hub-sub --hub "$far" -s x -c 0 t
}

# read_part N [OPTION...]: publishes 100,000 messages, of which a consumer reads
# exactly N and then stalls. Returns when the hub has the acknowledgements.
read_part() {
	local n=$1
	shift
	distant_hub
	seq 100001 200000 >lines
	hub-pub --hub "$far" t lines
	mkfifo pipe
	exec 7<>pipe
	start x sh -c 'exec "$@" >pipe 7<&-' sh hub-sub --hub "$far" -s x "$@" t
	timeout 60 head -c $((n * 7)) <&7 | cmp - <(head -n "$n" lines)
	wait_until 60 has_counted consumed "$n"
}

# has_counted METRIC N: the hub's counter has reached N.
has_counted() {
	[ "$(metric h1 "$1")" -ge "$2" ]
}

# bats test_tags=slow
@test "the default window grows across a slow link" {
	read_part 30000
	wait_until 60 has_counted delivered $((30000 + 2 * 4096))
	stop x KILL
	timeout 60 hub-sub --hub "$far" -s x --force --drain t |
	    cmp - <(tail -n +30001 lines)
}

# bats test_tags=slow
@test "an explicit --window is not exceeded across a slow link" {
	read_part 20000 --window 4096
	wait_until 60 has_counted delivered $((20000 + 4096))
	stop x KILL
	[ "$(metric h1 delivered)" -eq $((20000 + 4096)) ]
}

@test "the default window does not grow for a consumer that reads little" {
	read_part 1000
	wait_until 60 has_counted delivered $((1000 + 4096))
	stop x KILL
	[ "$(metric h1 delivered)" -eq $((1000 + 4096)) ]
}
