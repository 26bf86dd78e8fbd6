#!/usr/bin/env bats
# Pattern subscriptions: hub-sub --match.
# stores: local zk
# limit: 300 s
# shellcheck disable=SC2154 # common.bash sets pid and port
# files: in memory

load ../../lib/shell/common
load ../../lib/shell/hubs

sub() { timeout 60 hub-sub "$@"; }

# publish TOPIC...: publishes the topic's name to each topic.
publish() {
	local topic
	for topic; do
		echo "$topic $topic"
	done | hub-pub --lossy -i '%t %s'
}

has_line() { grep -qxF -e "$2" "$1.out"; }

has_topic() { hub-relay --list topics | grep -qxF -e "$1"; }

lacks_topic() { hub-relay --list topics >listed && ! grep -qxF -e "$1" listed; }

# await_watching NAME PREFIX: waits until the subscriber NAME has begun to watch
# its pattern. The region must have only one shard.
await_watching() {
	wait_until 60 probe "$@"
}

probe() {
	publish "$2.probe"
	has_line "$1" "$2.probe"
}

@test "a stored pattern keeps the first message of later topics across restarts" {
	region 2
	hub-sub -s other -c 0 a.old
	hub-pub a.old -m 'before the subscription'
	sub -s p -c 0 --match 'a.*'
	publish a.old a.{1..40} b.1
	stop h1 KILL
	publish a.{41..80}
	start_hub h1
	stop h2
	stop h1
	start_hub h1
	publish a.{81..120}
	sub -s p -c 121 --match 'a.*' | sort >got
	printf '%s\n' a.old a.{1..120} | sort | cmp - got
	[ "$(sub -s p --lag --match 'a.*' | grep -c '^a\..*	0$')" -eq 121 ]
	run -66 sub -s p --lag b.1
}

@test "a running subscriber gets each new topic from its first message" {
	region 1 --shards 1
	hub-pub --keep 10 a.old
	hub-pub a.old -m 'before the subscription'
	sub -s p -c 0 --match 'a.*'
	start stored hub-sub -s p --match 'a.*' --match '*.1'
	start live hub-sub --match 'a.*'
	await_watching live a
	publish a.old a.{1..200} b.2
	wait_until 60 has_line live a.200
	stop h1 KILL
	start_hub h1
	publish a.{201..300}
	printf '%s\n' a.old a.{1..300} | sort >expected
	for name in stored live; do
		wait_until 60 has_received_all $name
		stop $name
		[ "$status" -eq 0 ]
	done
}

has_received_all() { grep -vx a.probe "$1.out" | sort | cmp -s - expected; }

@test "an operand is a literal name, and a pattern must not be empty" {
	region 1
	sub -s p -c 0 'a.*'
	publish a.1 'a.*'
	[ "$(sub -s p --peek 'a.*')" = 'a.*' ]
	run -66 sub -s p --lag a.1
	run -66 sub -s p --lag --match 'a.*'
	run -64 sub --match ''
}

@test "--peek, --seek, --where and commands apply to every matching topic" {
	region 1
	sub -s p -c 0 --where kind=good --match 'a.[12]'
	for topic in a.1 a.2 a.3; do
		hub-pub --lossy -H kind=bad $topic -m bad
		seq 2 | hub-pub --lossy -H kind=good $topic
	done
	[ "$(sub -s p --peek --match 'a.[12]' | sort | xargs)" = '1 1 2 2' ]
	sub -s p -c 0 --seek +2 --match 'a.[12]'
	# shellcheck disable=SC2016 # The command expands the variable.
	sub -s p -c 2 --match 'a.[12]' -- sh -c 'echo "$HUB_TOPIC=$(cat)"' >got
	[ "$(sort got | xargs)" = 'a.1=2 a.2=2' ]
}

@test "each pattern of a name lasts until it is unsubscribed" {
	region 1
	sub -s p -c 0 --create --match 'a.*'
	run -73 sub -s p -c 0 --create --match 'a.*'
	run -66 sub -s p -c 0 --attach --match '*.1'
	sub -s p -c 0 --match '*.1'
	publish a.1 a.2 b.1
	run ! sub -s p -y --unsubscribe a.2
	[[ $output = *'unsubscribe with --match'* ]]
	start p hub-sub -s p --ack=none --match 'a.*'
	wait_until 60 has_line p a.2
	sub -s p -y --unsubscribe --match 'a.*'
	await p
	[ "$status" -eq 66 ]
	run -66 sub -s p -y --unsubscribe --match 'a.*'
	stop h1 KILL
	start_hub h1
	publish a.3
	[ "$(sub -s p --lag --match '*.1' | sort | xargs)" = 'a.1 1 b.1 1' ]
	run -66 sub -s p --lag a.2
	run -66 sub -s p --lag a.3
}

@test "one process at a time consumes a pattern, and a standby takes over" {
	region 1 --shards 1
	sub -s p -c 0 --match 'a.*'
	start first hub-sub -s p --match 'a.*'
	publish a.1
	wait_until 60 has_line first a.1
	run -75 sub -s p --match 'a.*'
	start second hub-sub -s p --force --match 'a.*'
	await first
	[ "$status" -eq 77 ]
	start standby hub-sub -s p --wait --match 'a.*'
	publish a.{2..20}
	wait_until 60 has_line second a.20
	[ ! -s standby.out ]
	stop second KILL
	publish a.21
	wait_until 60 has_line standby a.21
}

# bats test_tags=store:local
@test "a standby takes no shard from a consumer that reconnects after a failover" {
	region 1 --shards 1
	sub -s p -c 0 --match 'a.*'
	start first hub-sub -s p --match 'a.*'
	await_watching first a
	start standby hub-sub -s p --wait --where k=v --match 'a.*' --match ready
	await_standby() { hub-pub -H k=v ready -m ready && has_line standby ready; }
	wait_until 60 await_standby
	suspend_process first
	stop h1 KILL
	# The hub's slow clock extends the time that the consumer has to reconnect.
	with_clock '+0 x0.1' start_hub h1
	hub-pub -H k=v ready -m again
	wait_until 60 has_line standby again
	kill -CONT "${pid[first]}"
	publish a.new
	wait_until 60 has_line first a.new
}

@test "a consumer whose pattern was taken while it was disconnected exits 77" {
	region 1 --shards 1
	start first hub-sub -s p --match 'a.*' --match ready
	wait_until 60 sub -s p --lag --match 'a.*' --match ready
	publish ready
	wait_until 60 has_line first ready
	suspend_process first
	stop h1 KILL
	start_hub h1
	start second hub-sub -s p --match 'a.*'
	await_watching second a
	# Without a topic in common, only the pattern can show the takeover.
	kill -CONT "${pid[first]}"
	await first
	[ "$status" -eq 77 ]
	grep -qF 'a.*: p: another process took over' first.log
}

@test "a process that is refused leaves the pattern's filter unchanged" {
	region 1 --shards 1
	sub -s p -c 0 --match 'a.*'
	start first hub-sub -s p --match 'a.*'
	await_watching first a
	run -75 sub -s p --where k=v --match 'a.*'
	publish a.new
	wait_until 60 has_line first a.new
}

@test "an operand that a pattern matches is handled once" {
	region 1
	sub -s p -c 0 --create --match 'a.*' a.1 b
	publish a.1 a.1 a.1 b
	sub -s p -c 0 --seek +1 --match 'a.*' a.1
	[ "$(sub -s p --lag --match 'a.*' a.1)" = 'a.1	2' ]
	[ "$(sub -s p --lag --match 'a.*' b | sort | xargs)" = 'a.1 2 b 1' ]
	sub -s p -y --unsubscribe --match 'a.*' a.1 b
	run -66 --separate-stderr sub -s p --lag a.1 b
	[ -z "$output" ]
}

@test "a pattern does not pass the dead-letter topic to the command" {
	region 1 --shards 1
	sub -s p -c 0 --match 'a.*'
	# shellcheck disable=SC2016 # The command expands the variable.
	start p hub-sub -s p --match 'a.*' --dead-letter a.dead -- \
	    sh -c 'echo "$HUB_TOPIC"; [ "$(cat)" != a.bad ] || exit 65'
	publish a.bad
	is_moved() { [ "$(sub -s p --lag a.bad)" = 0 ]; }
	wait_until 60 is_moved
	publish a.good
	wait_until 60 has_line p a.good
	stop p
	[ "$(xargs <p.out)" = 'a.bad a.good' ]
	[ "$(sub -s dead-letter --peek a.dead)" = a.bad ]
}

@test "a pattern that only some shards have can be completed or removed" {
	local name before
	region 2 --shards 32
	has_two_owners() {
		[ "$(hub-relay --list hubs | awk '$5 > 0' | wc -l)" -eq 2 ]
	}
	wait_until 60 has_two_owners
	sub -s p -c 0 --match 'a.*'
	sub -s q -c 0 --match 'a.*'
	publish a.old{1..100}
	# The command finishes only if h1 has already taken the shards of h2.
	has_removed_some() {
		[ "$(metric h1 subscriptions)" -lt "$before" ] ||
		    has_ended "${pid[$name]}"
	}
	suspend_process h2
	for name in p q; do
		before=$(metric h1 subscriptions)
		start $name hub-sub -s $name -qy --force --unsubscribe --match 'a.*' \
		    --hub "tcp://127.0.0.1:${port[h1]}"
		wait_until 60 has_removed_some
		stop $name KILL
	done
	stop h2 KILL
	sub -s p -c 0 --match 'a.*'
	# If h1 took the shards of h2 early, the first command removed everything.
	sub -s q -y --unsubscribe --match 'a.*' || [ $? -eq 66 ]
	publish a.{1..40}
	[ "$(sub -s p --lag --match 'a.*' | grep -c '^a\.[0-9]*	1$')" -eq 40 ]
	run -66 --separate-stderr sub -s q --lag a.{1..40}
	[ -z "$output" ]
}

@test "a pattern neither delivers, lists nor retains a topic beyond the peer's rights" {
	local as_reader=(--key-file reader.key --peers-file reader.peers)
	local hub_key reader_key
	region 1
	stop h1
	hub_key=$(bk-bookied --keygen hub.key)
	reader_key=$(bk-bookied --keygen reader.key)
	printf '%s\n' "reader $reader_key subscribe=a.* subscribe=b.1" '* plain' >hub.peers
	echo "127.0.0.1:* $hub_key" >reader.peers
	start_hub h1 --key-file hub.key --peers-file hub.peers
	sub -s all -c 0 --match 'secret.*'
	sub "${as_reader[@]}" -s p -c 0 --match '*'
	run -77 sub "${as_reader[@]}" -s p -c 0 --match 'secret.*'
	publish a.1 b.1 b.2 secret.1
	run -66 sub -s p --lag secret.1
	run -66 sub -s p --lag b.2
	[ "$(sub "${as_reader[@]}" -s p --lag --match '*' | sort | xargs)" = 'a.1 1 b.1 1' ]
	[ "$(sub "${as_reader[@]}" --peek --match '*' | sort | xargs)" = 'a.1 b.1' ]

	# A peer cannot read or remove what a peer with more rights has added.
	sub -s p -c 0 --match '*'
	publish secret.2
	[ "$(sub "${as_reader[@]}" -s p --peek --match '*' | sort | xargs)" = 'a.1 b.1' ]
	run -77 sub "${as_reader[@]}" -s p -y --unsubscribe --match '*'
	[ "$(sub -s p --lag secret.2)" -eq 1 ]
}

@test "a running subscriber does not learn of new topics for which it has lost the right" {
	region 1 --shards 1
	stop h1
	echo '* plain publish subscribe=a.* subscribe=b.*' >hub.peers
	start_hub h1 --peers-file hub.peers
	export HUB=tcp://127.0.0.1:${port[h1]}
	start live hub-sub --match '*'
	await_watching live a
	echo '* plain publish subscribe=a.*' >hub.peers
	kill -HUP "${pid[h1]}"
	is_refused() { ! sub --peek --match 'b.*'; }
	wait_until 60 is_refused
	publish b.secret a.new
	wait_until 60 has_line live a.new
	stop live
	[ "$status" -eq 0 ]
	run -1 grep secret live.out live.log
}

# with_own_clock NAME COMMAND...: runs the command with a clock that speed_up can change.
with_own_clock() {
	echo +0 >"$1.clock"
	LD_PRELOAD=$(clock_preload) FAKETIME_TIMESTAMP_FILE=$dir/$1.clock \
	    FAKETIME_NO_CACHE=1 "${@:2}"
}

# speed_up NAME: makes the clock run 20 times too fast. Call this only after the
# program has started, because a timeout during its start is fatal.
speed_up() {
	echo '+0 x20' >clock.new
	mv clock.new "$1.clock"
}

# bats test_tags=slow,store:local
@test "idle matching topics are removed, and are matched again when they return" {
	region 1 --shards 1
	sub -s p -c 0 --match 'a.*'
	sub -s slow -c 0 --match 'a.unread'
	start stored hub-sub -s p --match 'a.*'
	with_own_clock worker start worker hub-sub -s workers --shared --match 'a.*'
	start live hub-sub --match 'a.*'
	echo >line
	start library sh -c "exec libbk_message follow 'a.*' <line"
	await_watching library a
	await_watching worker a
	await_watching live a
	publish a.unread
	# A publisher would keep the topic for ten more minutes.
	sub -c 0 a.idle
	has_topic a.idle
	# The worker must send its heartbeats by the fast clock that the hub gets below.
	speed_up worker
	stop h1
	with_own_clock h1 start_hub h1
	speed_up h1
	wait_until 120 lacks_topic a.idle
	publish a.idle
	wait_until 60 has_line stored a.idle
	wait_until 60 has_line live a.idle
	wait_until 60 has_line worker a.idle
	wait_until 60 has_line library a.idle
	[ "$(sub -s slow -c 1 --match a.unread)" = a.unread ]
}

# bats test_tags=slow,release
@test "a pattern loses no message when hubs, bookies and clients are killed in random order" {
	local victim
	# No topic exists before its first message.
	subscribe() {
		seq -f 't%g' 0 $((TOPICS - 1)) >topics
		hub-sub -s x -c 0 --match 't*'
		hub-sub -s y -c 0 --match 't*'
	}
	receive() {
		exec hub-sub -s "$1" --force --match 't*' --ack=write \
		    -o '%t %i %s\n' >"$2.got"
	}
	region 3
	sub -s new -c 0 --match 'new.*'
	start creator create_topics
	start new hub-sub -s new --match 'new.*'
	begin_load
	for victim in $(shuffled h1 h2 h3 b1 b2 b3 a b x y new); do
		await_messages $((RANDOM % 1000))
		echo "killing $victim"
		stop "$victim" KILL
		case $victim in
		h?) start_hub "$victim" ;;
		b?) start_bookie "$victim" ;;
		a | b) begin_publisher "$victim" ;;
		x | y) begin_subscriber "$victim" ;;
		new)
			mv new.out earlier
			start new hub-sub -s new --force --match 'new.*'
			;;
		esac
	done
	await_messages 600
	end_load
	await creator
	[ "$status" -eq 0 ]
	[ -s creator.out ]
	wait_until 60 has_every_first_message
}

# Publishes one message to a new topic every 10 ms, and prints those that are
# acknowledged.
create_topics() {
	exec hub-pub -i '%t %s' -o '%s\n' < <(perl -e '$| = 1;
		for (my $i = 1; !-e "enough"; $i++) {
			print "new.$i $i\n";
			select undef, undef, undef, 0.01;
		}')
}

has_every_first_message() {
	[ -z "$(sort -u earlier new.out | comm -13 - <(sort creator.out))" ]
}
