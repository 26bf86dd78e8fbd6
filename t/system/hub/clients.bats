#!/usr/bin/env bats
# hub-pub and hub-sub while their hubs are killed, stopped and started anew.
# stores: local zk
# limit: 300 s

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and of lib
load ../../lib/shell/common
load ../../lib/shell/hubs

TOPICS=20

region() {
	new_cluster
	printf 'ensemble 2\nwrite-quorum 2\nack-quorum 2\n' >config
	export BK_CONFIG=$dir/config
	start_bookies 3
	start_hub h1
	all=$(shards) # later some may be on their way from hub to hub
	start_hub h2
	start_hub h3
	seq -f 't%.0f' 0 $((TOPICS - 1)) >topics
	hub-sub -s x -c 0 --topics topics
}

# numbers_to FILE N: writes 200 lines "TOPIC NUMBER" every 0.05 s, until there
# are at least N and the file "enough" exists. Prints the number of lines.
numbers_to() {
	local from
	for ((from = 1; ; from += 200)); do
		[[ $from -le $2 || ! -e enough ]] || break
		awk -v n=$TOPICS -v i="$from" 'BEGIN {
		    for (to = i + 200; i < to; i++) print "t" i % n "\t" i }'
		sleep 0.05
	done >"$1"
	echo $((from - 1))
}

# is_in_order FILE: of each topic, every number comes behind the one before it;
# what comes again does not count.
is_in_order() {
	awk -v n=$TOPICS '
	    BEGIN { for (i = 1; i <= n; i++) last["t" i % n] = i - n }
	    $2 <= last[$1] { next }
	    $2 != last[$1] + n { print "gap: " last[$1], $0; bad = 1 }
	    { last[$1] = $2 }
	    END { exit bad }' "$1"
}

has_lines() {
	[ "$(sort -u "$1" | wc -l)" -ge "$2" ]
}

# begin_load N: a subscriber of all topics, and a publisher of N or more numbers.
begin_load() {
	mkfifo lines
	start sub hub-sub -s x --topics topics --ack write -o '%t %s\n'
	start pub sh -c 'exec hub-pub -i "%t\t%s" <lines'
	start feeder numbers_to lines "$1"
}

# moves: a thousand messages more have come.
moves() {
	local more
	more=$(($(wc -l <sub.out) + 1000))
	wait_until 60 has_lines sub.out $more
}

# end_load: the publisher is content, and the subscriber has it all, in order.
end_load() {
	touch enough
	wait_until 60 has_ended "${pid[feeder]}"
	await feeder
	await pub
	[ "$status" = 0 ]
	wait_until 60 has_lines sub.out "$(cat feeder.out)"
	is_in_order sub.out
}

@test "hubs die one after the other: everything comes, in order" {
	region
	begin_load 20000
	for h in h1 h2 h3 h1; do
		moves
		stop $h KILL
		start_hub $h
	done
	end_load
}

# shards: how many hubs there are, and the shards that they have.
shards() {
	hub-relay --list hubs | awk '{ n += $5 } END { print NR, n }'
}

others_have_all() {
	[ "$(shards)" = "2 ${all#1 }" ]
}

@test "a hub is stopped for long, and goes on: no harm" {
	local hub=h1
	region
	begin_load 40000
	moves
	# Who has which shard is drawn anew each time: one may have no topics.
	[ "$(figure h1 .topics)" -gt 0 ] || hub=h2
	stand_still "$hub"
	if [ "$store" = zk ]; then
		wait_until 60 others_have_all
	else
		# It has its topics still: who publishes waits for it.
		wait_until 60 test -s pub.log
	fi
	kill -CONT "${pid[$hub]}"
	moves
	end_load
}

@test "all hubs die at once: everything comes, in order" {
	region
	begin_load 10000
	moves
	for h in h1 h2 h3; do
		stop $h KILL
	done
	for h in h1 h2 h3; do
		start_hub $h
	done
	end_load
}
