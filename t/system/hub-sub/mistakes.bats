#!/usr/bin/env bats
# A refused hub-pub or hub-sub changes nothing, a removal says what it removes, and
# an operand that was probably meant as something else causes a warning.
# shellcheck disable=SC2154 # variables of bats and of common.bash
# files: in memory

load ../../lib/shell/common
load ../../lib/shell/disks

bom=$'\xef\xbb\xbf'

setup() {
	enter_own_folder
	new_cluster
	one_copy
	start_bookie b1
	start_hub h1 --shards 2
}

sub() { timeout 60 hub-sub "$@"; }
topics() { hub-relay --list topics | sort | xargs; }

# bats test_tags=ci
@test "hub-pub stores nothing if a later input file is missing or is a directory" {
	sub -s x -c 0 t
	seq 3 >one
	run -66 hub-pub --unacked rest t one nowhere
	cmp one rest
	run -74 hub-pub t one home
	[ "$(sub -s x --lag t)" -eq 0 ]
}

# bats test_tags=ci
@test "hub-pub -i keeps byte order marks and CRs out of topics, and in bodies" {
	sub -s x -c 0 eu
	printf '%s\r\n' "${bom}eu,1" "${bom}eu,2" | hub-pub -i '%t,%s'
	printf '%s\r\n' "${bom}3,eu" | hub-pub -i '%s,%t'
	printf '%s\r\n' "$bom"'{"t":"eu","s":"4"}' | hub-pub -i '{"t":"%t","s":"%s"}'
	printf '%s\r\n' $'eu\r,35' | hub-pub -i '%t,%s{hex}'
	sub -s x -c 5 eu | cmp - <(printf '%s\n' $'1\r' $'2\r' "${bom}3" 4 5)
	run -65 hub-pub -i '%s,%t' <<<$'1,eu\r2,eu'
	run -65 hub-pub -i '%t,%s' <<<$'\xff\xfee,1'
	[ "$(topics)" = eu ]
	run -0 hub-pub --lossy -i '%t,%s' <<<'"eu",1'
	[[ $output = *'includes blanks, quotes or a column separator'* ]]
	run -0 hub-pub --lossy -i '%s,%t' <<<'1,eu,remark'
	[[ $output = *'includes blanks, quotes or a column separator'* ]]
}

@test "operands from a CRLF script create no topic or pattern with a CR" {
	run -0 sub -s x -c 0 --match $'p.*\r' "${bom}eu" $'us\r'
	[[ $output = *'us: removed a carriage return'* ]]
	hub-pub -m 1 $'us\r'
	hub-pub -m 1 p.1
	[ "$(topics)" = "eu p.1 us" ]
	[ "$(sub -s x --lag p.1)$(sub -s x --lag us)" = 11 ]
	run -64 hub-pub -m 1 $'e\ru'
	run -0 sub -c 0 eu -s $'y\r'
	[[ $output = *'is used with its carriage return'* ]]
	run -66 hub-relay --delete -y $'us\r'
}

@test "an existing topic with a CR in its name can be drained and deleted" {
	# Subscribe x to the topic and publish "kept", as a Hedwig client does.
	frame "127.0.0.1:${port[h1]}" \
	    send '00000014 0801 1001 2001 32046f6c640d aa0305 120178 1802' \
	    recv 1 send '00000017 0801 1000 2002 32046f6c640d a20308 12060a046b657074' recv 1
	[ "$(sub -s x --attach -c 1 $'old\r')" = kept ]
	sub -s x -y --unsubscribe $'old\r'
	hub-relay --delete -y $'old\r'
	prints_nothing hub-relay --list topics
}

# bats test_tags=ci
@test "hub-sub changes no subscription if one topic is refused" {
	sub -s x -c 0 a --match 'p.*'
	hub-pub -m 1 a
	printf 'new\n"unclosed\n' >list
	run -65 sub -s x -c 0 --topics list
	run -65 sub -s x -c 0 --topics - < <(cat list)
	run -66 sub -s x -c 0 new --topics nowhere --match 'q.*'
	run -73 sub -s x -c 0 --create new a
	run -73 sub -s x -c 0 --create new --match 'p.*'
	run -66 sub -s x -c 0 --attach --seek end a typo
	run -64 sub -s x -y --unsubscribe a p.1
	[ "$(hub-relay --list subscriptions | cut -f 1,3 | xargs)" = "p.* - a 1" ]
}

# bats test_tags=ci
@test "--unsubscribe reports a missing subscription and removes the others" {
	sub -s x -c 0 a b c d
	run -64 sub -s x -y --unsubscribe a 30d
	run -64 sub -s x -qy --force --unsubscribe $'\xe2\x80\x94lag' a
	sub -s x --lag a
	sub -s x -c 0 30d
	sub -s x -y --unsubscribe 30d
	run -66 sub -s x -y --unsubscribe a typo b
	[ "$(grep -c typo <<<"$output")" -eq 1 ]
	run -66 sub -s x -y --unsubscribe c --match 'typo.*'
	run -66 sub -s x -y --force --unsubscribe typo d
	prints_nothing hub-relay --list subscriptions
}

# bats test_tags=ci
@test "removing a pattern names exactly the subscriptions that it removes" {
	sub -s x -c 0 o.named
	sub -s x -c 0 --match 'o.*' --match 'o.k*'
	seq 5 | hub-pub o.named
	hub-pub -m 1 o.kept
	run -64 sub -s x --unsubscribe --match 'o.*' </dev/null
	[[ $output = *'(subscriptions: 1, unacknowledged messages: 5)'* ]]
	run -0 --separate-stderr sub -s x -y --unsubscribe --match 'o.*'
	[ -z "$output" ]
	[[ $stderr = *'o.named: removing the pattern also removes'*': 5'* ]]
	[[ $stderr != *o.kept* ]]
	[ "$(sub -s x --lag o.kept)" -eq 1 ]
	run -0 sub -s x -qy --unsubscribe --match 'o.k*'
	[ -z "$output" ]
}

@test "looking at a topic that a pattern matches does not create it" {
	sub -s x -c 0 --match 'p.*'
	[ "$(sub -s x --lag p.1)" -eq 0 ]
	run -66 sub -s y --lag p.2
	prints_nothing sub -s x --peek p.3
	prints_nothing sub --peek p.4
	hub-pub --keep none typo
	prints_nothing hub-relay --list topics
	sub -s x --attach -c 0 p.5
	[ "$(topics)" = p.5 ]
}

# bats test_tags=ci
@test "skipping a backlog, lowering retention and deleting say what is lost" {
	sub -s x -c 0 t
	hub-pub --keep 7d t
	seq 9 | hub-pub t
	run -0 sub -s x -c 0 --seek +2 t
	[[ $output = *'--seek skipped the unacknowledged messages 1 to 2;'* ]]
	run -0 sub -s x -c 0 -y --bound 4 t
	[[ $output = *'--bound skipped the unacknowledged messages 3 to 5;'* ]]
	run -0 --separate-stderr hub-pub --keep 8d t
	[ -z "$(said)" ]
	run -0 hub-pub --keep 8min t
	[[ $output = *'changes from 8d to 8min;'* ]]
	run -64 hub-relay --delete t </dev/null
	[[ $output = *'subscriptions: 1, unacknowledged messages: 4,'* ]]
	run -0 sub -s x -y --unsubscribe t
	[[ $output = *'unacknowledged messages: 4'* ]]
}

@test "a file, a text, a glob or a command in place of a topic causes a warning" {
	seq 3 | tee a.log >b.log
	run -66 hub-pub ./*.log
	[[ $output = *'./a.log: the first operand is the topic'* ]]
	run -0 hub-pub 'hello world' </dev/null
	[[ $output = *"'hello world' is taken as the topic"* ]]
	run -0 hub-pub --keep 7d 'o.*'
	[[ $output = *'not a wildcard'* ]]
	run -0 hub-pub --keep 30 t
	[[ $output = *'keeps 30 messages; for days, add the unit d'* ]]
	for operand in a.log ./charge jq; do
		run -0 sub -s x -c 0 t "$operand"
		[[ $output = *"$operand: the operand is taken as a topic"* ]]
	done
	hub-pub --keep 1d a.log
	run -0 --separate-stderr sh -c 'hub-pub a.log a.log && cat a.log | hub-pub a.log &&
	    hub-pub --keep 1000 users && hub-sub -s x -c 0 orders users'
	[ -z "$(said)" ]
}
