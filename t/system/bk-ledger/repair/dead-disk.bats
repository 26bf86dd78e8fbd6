#!/usr/bin/env bats
# A bookie that has lost a disk prints one command, which brings it back.
# stores: local zk
# files: in memory

load ../../../lib/shell/common

setup() {
	enter_own_folder
	new_cluster
}

# fill: writes 1,000 lines to three bookies. Half of b1's copy is then in entry
# logs, and half is only in its journal.
fill() {
	start_bookie b1 --data "$dir/b1/more"
	start_bookie b2
	start_bookie b3
	b1=127.0.0.1:${port[b1]}
	seq 500 | bk-add -E 3 -W 3 -A 3 log
	stop b1
	start_bookie b1 --data "$dir/b1/more"
	seq 501 1000 | bk-add log
}

# follow_refusal: checks that b1 refuses to start, and runs the only command in
# its message.
follow_refusal() {
	launch_bookie b1 --data "$dir/b1/more"
	await b1
	[[ $status = 7[48] ]] || fail "b1 exited $status"
	grep -o "'[^']*bk-[^']*'" b1.log | tr -d "'" >advice
	[ "$(wc -l <advice)" -eq 1 ]
	sh advice
}

# recovers PATH...: removes files of b1, and checks that its advice restores them.
recovers() {
	stop b1
	rm -r "$@"
	follow_refusal
	start_bookie b1 --data "$dir/b1/more"
	bk-ledger replicate
	bk-read --bookie "$b1" log | cmp - <(seq 1000)
}

# bats test_tags=store:local,slow
@test "the printed command restores a bookie after the loss of any disk" {
	fill
	recovers b1/data
	recovers b1/journal
	recovers b1/more
	recovers b1
	recovers b1/data/current/MANIFEST
	echo more | bk-add log
}

# bats test_tags=store:local,slow
@test "the printed command works after a crash, and the repair service refills" {
	fill
	stop b1 KILL
	rm -r b1/journal
	follow_refusal
	start repair bk-ledger replicate --follow
	start_bookie b1 --data "$dir/b1/more"
	wait_until 60 eval "bk-read --bookie $b1 log | cmp -s - <(seq 1000)"
	wait_until 60 bk-ledger status
}

# bats test_tags=store:local,slow
@test "accepting damage covers one start, and only a bookie that has run" {
	fill
	run -66 bk-ledger bookie --accept-damage mistyped:3181
	stop b1
	bk-ledger bookie --accept-damage "$b1"
	start_bookie b1 --data "$dir/b1/more"
	run -1 grep limbo b1.log
	recovers b1/data
	recovers b1/data
}

# bats test_tags=store:local,slow
@test "an empty bookie denies no entry, even if the store cannot tell its age" {
	fill
	stop b1
	stop b2
	stop b3
	bk-ledger dump >saved
	rm -r b1 cluster
	bk-ledger load <saved
	start_bookie b1 --data "$dir/b1/more" --accept-damage
	grep 'all ledgers are in limbo' b1.log
}

# bats test_tags=slow
@test "a retired bookie with a dead data disk returns, or can be wiped" {
	fill
	start_bookie b4
	stop b1
	rm -r b1/data
	bk-ledger bookie --retire --wait "$b1"
	cp -a b1 copy
	bk-bookied --wipe -y --journal "$dir/b1/journal" --data "$dir/b1/data"
	[ ! -e b1/journal/current/VERSION ]
	rm -r b1
	mv copy b1
	follow_refusal
	start_bookie b1 --data "$dir/b1/more"
	echo more | bk-add -E 4 -W 4 -A 4 other
	bk-ledger check
}

# bats test_tags=store:local,slow
@test "status leads the local cluster back to health after a lost directory" {
	unset BK_CLUSTER
	seq 100 | bk-add -E 3 -W 3 -A 3 log
	process=$(bk-ledger bookies -o '%p\n' b1)
	kill "$process"
	wait_until 60 has_ended "$process"
	rm -r "$XDG_STATE_HOME/bk/b1"
	for _ in 1 2 3; do
		bk-ledger status >report && break
		awk -F '\t' '$1 == "fix" { print $2; exit }' report | sh
	done
	bk-ledger status
	bk-read --bookie b1 log | cmp - <(seq 100)
}

# bats test_tags=store:local,slow
@test "a lost entry log causes a few messages and a count of the others" {
	start_bookies 2
	seq 3000 | bk-add -E 2 -W 2 -A 2 --roll-size 1k log
	stop b1
	rm b1/data/current/*.log
	start_bookie b1
	for _ in {1..25}; do
		run ! bk-read --bookie "127.0.0.1:${port[b1]}" log
	done
	bk-ledger replicate
	stop b1
	[ "$(grep -c 'cannot read entries' b1.log)" -eq 21 ]
	grep 'cannot read entries.* ([0-9]* similar messages suppressed)$' b1.log
}
