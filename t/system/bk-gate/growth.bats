#!/usr/bin/env bats
# The daily limit on the metadata that a key adds, and its exemptions.
# stores: local zk
# files: in memory
# limit: 200 s

# shellcheck disable=SC2154 # variables of common.bash and rules.bash
load ../../lib/shell/common
load ../../lib/shell/gate
load rules

LIMIT_REACHED='reached its daily limit of new metadata'

filler() {
	printf "%$1s" '' | tr ' ' x
}

# grows STATUS BYTES: tries to give the ledger $closed a property of this size.
grows() {
	answers "$1" "load $closed" "key bk.file.1 $(filler "$2")" "set $closed ."
}

# Uses all but a few bytes of an allowance of at most 64k.
exhaust() {
	local step size=0
	for ((step = 32768; step >= 8; step /= 2)); do
		[ "$(raw "load $closed" "key bk.file.1 $(filler $((size + step)))" \
		    "set $closed .")" != OK ] || ((size += step))
	done
	answers ESTORE id "${blank[@]}" 'create $ .'
}

# The gate drops the records of idle keys at the tick that follows their last session.
has_no_session() {
	[ "$store" = local ] || return 0
	kill -USR1 "${pid[gate]}"
	sleep 0.3
	tail -n 1 gate.log | grep -qE '"[a-z_]*gate_sessions": ?0|"sessions": ?0'
}

# has_numbers LAST LOG
has_numbers() {
	[ "$(bk-read "$2" 2>/dev/null)" = "$(seq "$1")" ]
}

# restart_gate PRELOAD VARIABLE: the gate's clock then follows the file "clock".
restart_gate() {
	stop gate
	truncate -s 4096 clock
	export "$2=$dir/clock"
	LD_PRELOAD=$build/t/preload/$1.so start_gate
}

# set_clock NUMBER...
set_clock() {
	perl -e 'print pack "q*", @ARGV' -- "$@" 1<>clock
}

# in_reserve COMMAND...: of two such changes to empty ledgers with 40 kB each, only one fits.
in_reserve() {
	local first
	new_ledger
	first=$new
	new_ledger
	exhaust
	answers OK "load $first" "key bk.file.1 $(filler 40000)" "$@" "set $first ."
	answers ESTORE "load $new" "key bk.file.1 $(filler 40000)" "$@" "set $new ."
}

# bats test_tags=quick
@test "a key cannot add more than its limit, over any number of sessions" {
	two_machines 1 max-growth=64k
	grows OK 40000
	# Neither a smaller node nor a deleted one gives anything back.
	grows OK 1
	new_ledger "key bk.file.1 $(filler 15000)"
	answers OK "delete $new"
	wait_until 60 has_no_session
	grows ESTORE 15000
	answers ESTORE id "${blank[@]}" "key bk.file.1 $(filler 15000)" 'create $ .'
	grep -q "$LIMIT_REACHED; .* max-growth=64k" raw.log
	grows OK 1000
	seq 3 | on db bk-add app.db
}

# bats test_tags=store:local,ci
@test "empty nodes count against the limit too" {
	two_machines 1 max-growth=16k
	local requests=()
	for _ in {1..20}; do
		requests+=(id 'create $ .')
	done
	raw "${blank[@]}" "${requests[@]}" | grep ESTORE || fail 'all ledgers were created'
}

# bats test_tags=store:local,ci
@test "only admin for all logs is exempt from the limit" {
	two_machines 1 admin max-growth=1k
	grows OK 40000
}

# bats test_tags=ci
@test "locks, generated ids and failed writes use up nothing" {
	two_machines 1 max-growth=8k
	local lock=-bk/chains/$chain/holder requests=() big
	big=$(filler 3000)
	for _ in {1..30}; do
		requests+=(id "ephemeral $lock $big" "ephemeral $lock $big" "delete $lock")
	done
	raw "${requests[@]}" >responses
	run -1 grep ESTORE responses
	grows OK 5000
}

# bats test_tags=quick,store:local
@test "a transaction gets nothing back twice for one node" {
	two_machines 1 max-growth=8k
	local lock=-bk/chains/$chain/holder
	answers ESTORE "ephemeral $lock $(filler 40000)" begin "delete $lock" "delete $lock" \
	    "ephemeral $lock $(filler 60000)" "ephemeral $lock $(filler 40000)" commit
}

# bats test_tags=ci
@test "beyond the limit, a key still closes ledgers, replaces bookies and deletes" {
	two_machines 1 max-growth=32k
	on web bk-add empty.web </dev/null
	new_ledger
	local unlisted=$new
	open_ledger
	start_bookie b2
	exhaust
	answers OK "load $open" "fragment 1 3 127.0.0.1:${port[b2]}" "set $open ."
	answers OK "load $open" 'field state 2' "set $open ."
	closes OK 2 "key bk.file.1 $(filler 5000)"
	has_lines '1 2 3 a b c'
	answers OK "delete $unlisted"
	on web bk-ledger delete -y empty.web
}

# bats test_tags=quick,store:local
@test "closing ledgers is no way around the limit, but a plain close always works" {
	two_machines 1 max-growth=32k
	open_ledger
	in_reserve 'field state 3'
	local step size=1 lock=-bk/chains/$chain/holder
	for ((step = 16384; step >= 8; step /= 2)); do
		[[ $(raw "ephemeral $lock $(filler $((size + step)))" "delete $lock") != OK* ]] ||
		    ((size += step))
	done
	# A lock that ends with its session uses up the rest of the reserve.
	answers OK "ephemeral $lock $(filler "$size")"
	closes OK 2 "key bk.file.1 $(filler 100)"
}

# bats test_tags=quick,store:local
@test "replacing bookies is no way around the limit" {
	two_machines 1 max-growth=32k
	start_bookie b2
	in_reserve "fragment 0 0 127.0.0.1:${port[b2]}"
}

# bats test_tags=store:local,ci
@test "the allowance refills in a day" {
	two_machines 1 max-growth=64k
	restart_gate time_skip TIME_SKIP_FILE
	grows OK 60000
	grows OK 1
	grows ESTORE 30000
	set_clock 1 43200
	wait_until 60 grows OK 30000
	grows ESTORE 60000
}

# bats test_tags=store:local,ci
@test "a jump of the wall clock does not change the allowance" {
	two_machines 1 max-growth=64k
	restart_gate clock_jump CLOCK_OFFSET_FILE
	grows OK 40000
	grows OK 1
	set_clock 864000
	grows ESTORE 40000
	set_clock -864000
	grows OK 10000
}

# bats test_tags=store:local,ci
@test "a writer beyond the limit survives its bookie's death, and closes its ledger" {
	two_machines 1 max-growth=32k
	start_bookie b2
	start_bookie b3
	mkfifo pipe
	exec 7<>pipe
	start writer exec_on web bk-add --ensemble 2 --write-quorum 2 --ack-quorum 2 new.web pipe 7>&-
	echo 1 >&7
	wait_until 60 has_numbers 1 new.web
	exhaust
	local name ensemble
	ensemble=$(stored "$(last_ledger new.web)")
	for name in b1 b2; do
		[[ $ensemble != *":${port[$name]}"* ]] || break
	done
	stop "$name" KILL
	echo 2 >&7
	exec 7>&-
	await writer
	[ "$status" = 0 ]
	has_numbers 2 new.web
	run -1 grep "$LIMIT_REACHED" writer.log
}

# bats test_tags=ci
@test "writers warn and wait at the limit, and then store each line once" {
	new_gated_cluster
	admit_machine web max-growth=16k
	bk-ledger keygen seal.key
	seq 60 >input
	start writer exec_on web bk-add --seal seal.key --roll-size 1 app.web input
	wait_until 60 grep -q "$LIMIT_REACHED" writer.log
	start shipper exec_on web bk-ship -F files.web input
	wait_until 60 grep -q "$LIMIT_REACHED" shipper.log
	bk-ledger admit --rights web max-growth=1m
	await writer
	[ "$status" = 0 ]
	bk-read --seal seal.key app.web | cmp - input
	wait_until 60 has_numbers 60 files.web
}
