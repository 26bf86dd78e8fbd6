#!/usr/bin/env bats
# hub-relay --list with topics, subscriptions and retention.
# stores: local zk
# limit: 300 s
# shellcheck disable=SC2034,SC2154 # variables of hubs.bash and common.bash
# files: in memory

load ../../lib/shell/common
load ../../lib/shell/hubs

TOPICS=1

list() { timeout 60 hub-relay --list subscriptions "$@"; }

has_shards() {
	hub-relay --list hubs -J | jq -es --argjson pid "${pid[$1]}" \
	    'any(.pid == $pid and .shards > 0)'
}

# lists_exactly: the list, without the times, equals the file "expected".
lists_exactly() { list | cut -f 1-3,5,6 | tr '\t' ' ' | sort | cmp -s - <(sort expected); }

# bats test_tags=ci
@test "the list has the lag, oldest message and state of every kind of subscription" {
	local second
	region 2
	hub-pub t0 -m one
	hub-pub t0 -m two
	hub-pub t0 -m three
	timeout 60 hub-sub -s x -c 1 t0
	hub-sub -s p -c 0 --match 'a.*' --match 'none.*'
	hub-pub a.1 -m one
	start idle hub-sub -s idle quiet
	start worker hub-sub -s w --shared jobs
	start watcher hub-sub -s q --match 'qui*'
	cat >expected <<-'END'
	t0 x 2 no named
	t0 y 3 no named
	a.* p - no pattern
	none.* p - no pattern
	a.1 p 1 no matched
	quiet idle 0 yes named
	jobs w 0 yes named
	qui* q - yes pattern
	quiet q 0 yes matched
	END
	wait_until 60 lists_exactly
	stop h1 KILL
	wait_until 60 lists_exactly
	second=$(hub-sub -s x --peek -c 1 -o '%T{iso}' t0)
	list | grep -qxF "t0	x	2	$second	no	named	no"
	list | grep -qxF "quiet	idle	0	-	yes	named	no"
	list | grep -qxF "jobs	w	0	-	yes	named	yes"
	list -J | jq -es --arg second "$second" 'length == 9 and
	    (.[] | select(.subscriber == "x") | .lag == 2 and .consumed == 1 and
		.oldest.id == 2 and .oldest.time == $second and .oldest.age_ms >= 0) and
	    (.[] | select(.subscriber == "w") | .connected and .shared and .oldest == null)'
}

@test "the list of topics is complete while shards move and after a hub is killed" {
	TOPICS=100 region 1
	start_hub h2
	timeout 60 hub-relay --list topics | sort -V | cmp - topics
	wait_until 60 has_shards h2
	stop h2 KILL
	timeout 60 hub-relay --list topics | sort -V | cmp - topics
}

# bats test_tags=store:local
@test "a list of many pages has each subscription once" {
	local i
	region 1 --shards 2
	seq -f 'topic-%g' 3000 >many
	hub-sub -s idle -c 0 --topics many
	hub-sub -s behind -c 0 --topics many
	sed 's/$/ m/' many | hub-pub -i '%t %s'
	hub-sub -s idle --seek end -c 0 --topics many
	hub-sub -s late -c 0 --topics many
	# One topic needs more reads than a page allows.
	seq 150 | hub-pub t0
	for i in {1..150}; do
		hub-sub -s "s$i" --seek "$i" -c 0 t0
		echo "t0 s$i $((151 - i)) no named"
	done >expected
	printf 't0 %s 150 no named\n' x y >>expected
	sed 's/.*/& idle 0 no named\n& late 0 no named\n& behind 1 no named/' many >>expected
	lists_exactly
	list -J | jq -es 'length > 0 and all((.lag > 0) == (.oldest != null))'
}

# bats test_tags=store:local
@test "names stay text in the list and in JSON" {
	local topic=$'a\tb\n"\\\e[2J é' name=$'%s\r\xff'
	region 1
	hub-sub -s "$name" -c 0 "$topic"
	[ "$(list | grep -v ^t0 | cut -f 1,2)" = 'a\tb\n"\\\x1b[2J é	%s\x0d\xff' ]
	list -J | jq -es --arg topic "$topic" \
	    'any(.topic == $topic and .subscriber == "%s\r\ufffd")'
	expect -c 'spawn -noecho hub-relay --list topics; set timeout 60; expect eof' |
	    grep -qF '\x1b[2J'
}

# bats test_tags=store:local,ci
@test "a retention rule is shown in the form that --keep accepts" {
	local rule
	region 1
	for rule in none 7d 90min,100M,1000 1500ms,1000B 5; do
		hub-pub t0 --keep $rule
		[ "$(hub-relay --list retention t0)" = $rule ]
	done
	hub-relay --list topic t0 -J |
	    jq -e '.retention == {age_ms: null, bytes: null, count: 5}'
	hub-pub t0 --keep none
	[ "$(hub-relay --list retention t0 -J)" = '{"topic":"t0","retention":null}' ]
	run -66 hub-relay --list retention unknown
	run -64 hub-relay --list retention
}
