#!/usr/bin/env bats
# hub-sub acknowledges only consumed messages, is the only consumer of its
# subscription, and keeps dead letters.
# limit: 400 s
# files: in memory

load ../../lib/shell/common
load ../../lib/shell/acceptance
load ../../lib/shell/subs

# lag_is N [TOPIC]: subscription x has N unacknowledged messages.
lag_is() {
	[ "$(sub -s x --lag "${2:-t}")" = "$1" ]
}

# connected_is true|false: whether the subscription of t has a consumer.
connected_is() {
	hub-relay --list topic t -J | grep -q "\"connected\":$1"
}

# through_socketpair BYTES COMMAND...: prints the first BYTES of the command's
# output, closes the socket, and returns the command's status.
through_socketpair() {
	timeout 60 perl -MSocket -e '
	    my $left = shift;
	    socketpair(my $in, my $out, AF_UNIX, SOCK_STREAM, 0) or die $!;
	    fork or do { open STDOUT, ">&", $out; exec @ARGV };
	    close $out;
	    while ($left > 0) {
		$left -= sysread($in, my $data, $left) || die "early end";
		print $data;
	    }
	    close $in;
	    wait;
	    exit($? & 127 ? 128 + ($? & 127) : $? >> 8)' "$@"
}

# stall_consumer [WRAPPER...]: starts the subscriber "active" on a backlog that
# is larger than its buffers. Descriptor 7 reads its output, and the file "rest"
# has the messages that are still unread.
stall_consumer() {
	sub -s x -c 0 t
	seq -f '%01000g' 5000 >rest
	{ echo first; cat rest; } | hub-pub t
	mkfifo pipe
	start active sh -c 'exec "$@" hub-sub -s x t >pipe' sh "$@"
	exec 7<pipe
	read -r -t 60 _ <&7
	wait_until 60 lag_is 5000
}

receives_rest() {
	timeout 60 head -n 5000 <&7 | cmp - rest
}

# This command logs its message and runs until the file "go" exists.
gated=(sh -c 'printf %s "$(cat)" >>ran; until [ -e go ]; do sleep 0.02; done')

@test "messages left unread in a closed Unix socket are not acknowledged" {
	minimal_region
	publish_backlog 1000
	run -141 through_socketpair 1 hub-sub -s x t
	lag_is 1000
	run -141 through_socketpair 1 hub-sub -s x -c 1000 t
	lag_is 1000
	through_socketpair "$(seq 1000 | wc -c)" hub-sub -s x -c 1000 t >got
	seq 1000 | cmp - got
	lag_is 0
}

# connect_tcp OPTION...: descriptor 7 is a TCP connection to hub-sub's standard
# output and to its descriptor 8.
connect_tcp() {
	local at
	at=$(free_port)
	start server perl -MIO::Socket::INET -e '
	    my $listener = IO::Socket::INET->new(LocalAddr => shift,
		Listen => 1, ReuseAddr => 1) or die $!;
	    syswrite STDOUT, "listening\n";
	    open STDOUT, ">&", scalar $listener->accept;
	    exec @ARGV' "127.0.0.1:$at" \
	    sh -c 'exec hub-sub -s x "$@" t 8<&1' sh "$@"
	wait_until 60 test -s server.out
	exec 7<>"/dev/tcp/127.0.0.1/$at"
}

# bats test_tags=quick
@test "over TCP, --ack=fd acknowledges only returned ids; without it a reset is reported" {
	minimal_region
	publish_backlog 10
	local id
	connect_tcp --ack=fd:8 -o '%i\n'
	read -r -t 60 id <&7
	echo "$id" >&7
	wait_until 60 lag_is 9
	exec 7<&-
	await server
	lag_is 9

	connect_tcp
	wait_until 60 lag_is 0
	exec 7<&-
	await server
	grep -q 'connection reset.*--ack=fd:N' server.log
}

@test "-c does not exit 0 when the reader leaves without returning the ids" {
	minimal_region
	publish_backlog 3
	mkfifo ids
	run -141 bash -o pipefail -c \
	    'timeout 60 hub-sub -s x -c 3 --ack=fd:8 t 8<>ids | head -n 3'
	lag_is 3
}

# bats test_tags=slow
@test "a standby gets no message while the active consumer is merely slow" {
	minimal_region
	stall_consumer
	start standby hub-sub -s x --wait t
	run -75 sub -s x -c 1 t
	receives_rest
	stop active
	hub-pub -m last t
	wait_until 60 grep -qx last standby.out
	[ "$(cat standby.out)" = last ]
}

# bats test_tags=ci
@test "a stalled consumer reattaches after a hub restart and a shard move" {
	minimal_region
	stall_consumer
	stop h1 KILL
	start_hub h1
	wait_until 60 connected_is true
	start_hub h2
	stop h1
	wait_until 60 connected_is true
	receives_rest
}

@test "a full pipe that cannot be reopened does not prevent reconnecting" {
	local unprivileged=()
	[ "$EUID" -ne 0 ] || unprivileged=(setpriv --bounding-set -dac_override)
	minimal_region
	stall_consumer "${unprivileged[@]}" sh -c 'chmod 400 pipe; exec "$@"' sh
	stop h1 KILL
	start_hub h1
	wait_until 60 connected_is true
	receives_rest
}

@test "a stalled consumer stops writing when it is taken over" {
	minimal_region
	stall_consumer
	sub -s x --force -c 5000 t >got
	cmp got rest
	wait_until 60 grep -q 'took over the subscription' active.log
	# A pipe holds 16 pages, and the message in progress is completed.
	[ "$(wc -c <&7)" -le $((16 * $(getconf PAGESIZE) + 1001)) ]
	await active
	[ "$status" -eq 77 ]
}

# bats test_tags=slow
@test "a consumer that reconnects after it was replaced exits 77" {
	minimal_region
	publish_backlog 1
	start old hub-sub -s x t
	wait_until 60 lag_is 0
	suspend_process old
	stop h1
	start_hub h1
	start new hub-sub -s x --wait t
	wait_until 60 connected_is true
	kill -CONT "${pid[old]}"
	await old
	[ "$status" -eq 77 ]
}

@test "a long outage does not repeat --create or --seek" {
	minimal_region
	echo +0 >clock
	start consumer env FAKETIME_TIMESTAMP_FILE="$dir/clock" FAKETIME_NO_CACHE=1 \
	    LD_PRELOAD="$(clock_preload)" \
	    hub-sub -v -s x --create --seek end t
	wait_until 60 connected_is true
	stop h1
	wait_until 60 grep -q 'hub tcp:\|no hub is responding' consumer.log
	echo +70 >clock.new
	mv clock.new clock
	wait_until 60 grep -q 'timed out waiting for a hub' consumer.log
	suspend_process consumer
	start_hub h1
	hub-pub -m meanwhile t
	kill -CONT "${pid[consumer]}"
	wait_until 60 grep -qx meanwhile consumer.out
}

@test "SIGTERM after the last message of -c waits for the running command" {
	minimal_region
	publish_backlog 1
	start consumer hub-sub -v -s x -c 1 t -- "${gated[@]}"
	wait_until 60 test -s ran
	kill "${pid[consumer]}"
	wait_until 60 grep -q 'received a signal; shutting down' consumer.log
	connected_is true
	touch go
	await consumer
	[ "$status" -eq 0 ]
	lag_is 0
}

# bats test_tags=slow
@test "one missing or busy subscription makes hub-sub exit, unless --wait is given" {
	minimal_region
	publish_backlog 1
	sub -s x -c 0 u
	run -66 sub -s x --attach u missing
	start owner hub-sub -s x t
	wait_until 60 lag_is 0
	run -75 sub -s x t u
	start both hub-sub -s x --wait t u
	hub-pub -m free u
	wait_until 60 grep -qx free both.out
	stop owner
	hub-pub -m released t
	wait_until 60 grep -qx released both.out
}

@test "losing one subscription starts no further command and exits 77" {
	minimal_region
	publish_backlog 5
	start old hub-sub -s x -j 2 t u -- "${gated[@]}"
	wait_until 60 grep -qx '12\|21' ran
	sub -s x --force -c 5 t >got
	wait_until 60 grep -q 'took over the subscription' old.log
	touch go
	await old
	[ "$status" -eq 77 ]
	grep -qx '12\|21' ran
}

# bats test_tags=ci
@test "dead letters get a durable subscription that survives a hub restart" {
	minimal_region
	publish_backlog 50
	sub -s filtered --where a=b -c 0 dead
	sub -s bounded --bound 1 -c 0 dead
	hub-pub --keep 1 dead
	sub -s x -j 8 -c 50 --dead-letter dead t -- sh -c 'exit 65'
	stop h1 KILL
	start_hub h1
	lag_is 0
	sub -s dead-letter --attach -c 50 dead >got
	sort -n got | cmp - <(seq 50)
}

# bats test_tags=quick
@test "a message stays unacknowledged until its dead letter is sure to be retained" {
	cluster
	printf '127.0.0.1:%s plain\n' "${port[@]}" >peers
	echo '* plain subscribe=t publish=t publish=dead' >>peers
	bk-bookied --keygen key
	start_hub h1 --key-file key --peers-file peers --listen "unix:$dir/admin"
	export HUB=tcp://127.0.0.1:${port[h1]}
	publish_backlog 1
	run -65 sub -s x --once --dead-letter dead t -- sh -c 'exit 65'
	[[ $output == *"lacks the right 'subscribe'; message "*' stays unacknowledged'* ]]
	lag_is 1

	# Neither another subscription nor a retention policy keeps a letter for good.
	sub --hub "unix:$dir/admin" -s y -c 0 dead
	hub-pub --hub "unix:$dir/admin" --keep 30d dead
	BK_LOSSY=1 run -65 sub -s x --once --dead-letter dead t -- sh -c 'exit 65'
	[[ $output == *"lacks the right 'subscribe'"* ]]
	run -65 sub -s x --once --dead-letter forbidden t -- sh -c 'exit 65'
	[[ $output == *"lacks the right 'publish'"* ]]
	lag_is 1

	# The worker needs no right to subscribe once the subscription exists.
	sub --hub "unix:$dir/admin" -s dead-letter -c 0 dead
	sub -s x -c 1 --dead-letter dead t -- sh -c 'exit 65'
	lag_is 0
	[ "$(sub --hub "unix:$dir/admin" -s dead-letter --peek dead)" = 1 ]
}
