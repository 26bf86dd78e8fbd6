#!/usr/bin/env bats
# Commands on many logs overlap their requests, but report as if they worked in turn.
# stores: local zk
# limit: 300 s

load ../../lib/shell/common
load ../../lib/shell/damage
load ../../lib/shell/lockstep

# make_logs N [PREFIX...]: stores the logs app.100 and so on, and sets the array $logs.
make_logs() {
	local n
	mkdir -p files
	logs=()
	for ((n = 100; n < 100 + $1; n++)); do
		seq 50 >>"files/$n"
		logs+=("app.$n")
	done
	"${@:2}" bk-ship -q -E 1 -W 1 -A 1 'app.%f' "$PWD/files/*"
}

# takes_at_most N COMMAND...
takes_at_most() {
	lockstep -- "${@:2}" >out
	(($(<trips) <= $1)) || fail "$(<trips) round trips: ${*:2}"
}

# bats test_tags=store:zk
@test "30 logs take 45 round trips to truncate or delete, and 30 to index" {
	proxied_cluster 1
	make_logs 30 unhindered
	takes_at_most 30 bk-ledger index -q --match 'app.*'
	takes_at_most 30 bk-ledger index -q "${logs[@]}"
	takes_at_most 45 bk-ledger truncate -q -y --older 30d "${logs[@]}"
	lockstep -- bk-ledger logs
	takes_at_most "$(<trips)" bk-ledger list --names
	cut -f 1 out | diff - <(printf '%s\n' "${logs[@]}")
	takes_at_most 45 bk-ledger delete -q -y --match 'app.*'
	diff out <(printf '%s\n' "${logs[@]}")
	prints_nothing bk-ledger list
}

# with_vanishing STATUSES COMMAND...: deletes app.101 during the round trip $trip.
with_vanishing() {
	make_logs 3 unhindered
	run --separate-stderr lockstep --at "$trip" \
	    --run "bk-ledger delete -qy --cluster $BK_CLUSTER app.101 >/dev/null 2>&1" -- "${@:2}"
	[[ " $1 " = *" $status "* ]] || fail "exit status $status: $stderr"
	[[ $stderr != *app.10[02]* && $stderr != *'nothing was changed'* ]] || fail "$stderr"
	[[ $3 = truncate || $output = *app.100*app.102* ]] || fail "$output"
	[ "$3" != delete ] || prints_nothing bk-ledger list
}

# bats test_tags=store:zk
@test "a log that vanishes in any round trip of a deletion fails no other" {
	proxied_cluster 1
	each_trip with_vanishing 0 bk-ledger delete -y --match 'app.*'
}

# bats test_tags=store:zk,release
@test "a log that vanishes in any round trip of a listing or truncation fails no other" {
	proxied_cluster 1
	each_trip with_vanishing 0 bk-ledger list --names
	each_trip with_vanishing '0 66' bk-ledger truncate -y --older 30d app.10{0,1,2}
}

# kill_and_repeat: kills a deletion during the round trip $trip, and runs it again.
kill_and_repeat() {
	make_logs 3 unhindered
	run lockstep --at "$trip" --run 'kill -9 $(cat victim)' -- \
	    sh -c 'echo $$ >victim; exec bk-ledger delete -y --match "app.*"'
	run bk-ledger delete -y --match 'app.*'
	[[ $status = @(0|66) ]] || fail "exit status $status: $output"
	prints_nothing bk-ledger list
}

# bats test_tags=store:zk
@test "repeating a deletion by pattern finishes it, wherever it was killed" {
	proxied_cluster 1
	each_trip kill_and_repeat
}

# bats test_tags=quick,store:local
@test "results keep the order of the operands" {
	single_copy_cluster
	seq 40 | bk-add --roll-size 1 long
	run -0 bk-ledger list -o '%l\n' long
	ledgers=("${lines[@]}")
	seq 2 | bk-add --roll-size 1 short
	run -0 bk-ledger list -o '%l\n' short
	ledgers=("${ledgers[@]:0:${#ledgers[@]}-1}" "${lines[@]:0:${#lines[@]}-1}")
	run -66 --separate-stderr bk-ledger truncate -y --count 1 long absent short
	diff - <(printf '%s\n' "${ledgers[@]}") <<<"$output"
	[[ $stderr = *'absent: no such named log'* ]]
	seq 40 | bk-add --roll-size 1 long
	run -0 bk-ledger delete -y long short long
	[ "$output" = $'long\nshort' ]
}

# bats test_tags=quick,store:local
@test "the failure of a slow operand is reported before that of a quick one" {
	single_copy_cluster
	bk-add -m 1 known
	run -66 bk-ledger truncate -y --before 999 known absent
	[[ $output = *'known: 999'*absent*'nothing was changed'* ]]
}

@test "truncate --older deletes the old ledgers of more logs than run at once" {
	local log
	single_copy_cluster
	logs=(log{15..49})
	for log in "${logs[@]}"; do seq 3 | bk-add --roll-size 1 "$log"; done
	for log in "${logs[@]}"; do bk-ledger list -o '%l\n' "$log" | head -n -1; done >old
	wait_until 30 sh -c 'bk-ledger truncate -qn --older 1s log49 | grep -c . | grep -qx 3'
	bk-ledger truncate -qy --older 1s "${logs[@]}" >out
	diff old out
}
