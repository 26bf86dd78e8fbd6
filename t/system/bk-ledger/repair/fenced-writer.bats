#!/usr/bin/env bats
# The writer of a named log continues after a repair service has fenced its ledger, and
# stops if a user has closed that ledger.
# stores: local zk
# files: in memory

load ../../../lib/shell/common
load ../../../lib/shell/faults

setup() {
	enter_own_folder
	new_cluster
	start_bookies 3
	quorum=(-E 3 -W 3 -A 2)
}

# start_writer COMMAND...: starts the job "writer", which reads descriptor 7.
start_writer() {
	mkfifo input
	exec 7<>input
	start writer sh -c 'exec "$@" <input 7>&-' sh "$@"
}

end_writer() {
	exec 7>&-
	await writer
	[ "$status" -eq 0 ]
}

open_ledger() {
	bk-ledger list app -o '%S %l\n' | awk '$1 == "OPEN" { print $2 }' | grep .
}

fence() {
	wait_until 60 open_ledger
	fence-for-repair "$(open_ledger)"
}

# has_lines N [OPTION...]: the log consists of the numbers from 1 to N.
has_lines() {
	bk-read "${@:2}" app | cmp -s - <(seq "$1")
}

# fence_in_flight [OPTION...]: fences the writer while one bookie is down, first when
# stored entries are unacknowledged, and then under load, when the bookies refuse entries.
fence_in_flight() {
	seq 1000 >&7
	wait_until 60 has_lines 1000 "$@"
	stop b3
	suspend_process b2
	seq 1001 2000 >&7
	wait_until 60 first_bookie_has 2000
	suspend_process writer
	kill -CONT "${pid[b2]}"
	fence
	seq 2001 3000 >&7
	kill -CONT "${pid[writer]}"
	wait_until 60 has_lines 3000 "$@"
	seq 3001 300000 >&7 3>&- &
	fence
	wait $!
	wait_until 60 has_lines 300000 "$@"
}

first_bookie_has() {
	kill -USR1 "${pid[b1]}"
	grep '^{' b1.log | tail -n 1 | jq -e ".adds >= $1" >/dev/null
}

@test "bk-add stores each line of a pipe once although a repair fences it" {
	start_writer bk-add "${quorum[@]}" app
	fence_in_flight
	end_writer
	has_lines 300000
	grep -q 'closed for a repair; continuing in a new ledger' writer.log
}

# bats test_tags=slow
@test "bk-add --wait continues an encrypted log after a repair has fenced it" {
	bk-ledger keygen key
	start_writer bk-add "${quorum[@]}" --wait --seal key app
	fence_in_flight --seal key
	end_writer
	has_lines 300000 --seal key
}

# bats test_tags=slow
@test "bk-ship -F records its position in the file after a repair has fenced it" {
	exec 7>app.log
	start writer bk-ship --plain "${quorum[@]}" -F app app.log
	fence_in_flight
	stop writer KILL
	start_bookie b3 7>&-
	echo 300001 >&7
	bk-ship --plain --wait app app.log
	has_lines 300001
}

# bats test_tags=slow
@test "an appender of libbk continues after a repair has fenced it" {
	bk-add "${quorum[@]}" app </dev/null
	start_writer library-copy write app
	fence_in_flight
	end_writer
	has_lines 300000
}

# bats test_tags=slow
@test "a hub keeps its messages and continues after a repair has fenced it" {
	start_hub h1 --shards 1
	hub-sub -s billing -c 0 orders
	seq 100 | hub-pub orders
	fence-for-repair "$(bk-ledger list -o '%S %l\n' | awk '$1 == "OPEN" { print $2 }')"
	seq 101 200 | hub-pub orders
	hub-sub -s billing -c 200 orders | cmp - <(seq 200)
}

# bats test_tags=slow
@test "a repair and the writer recover a long tail together although syncs are slow" {
	local slow=fdatasync:delay_enter=2500000
	head -c $((50000 * 57)) /dev/urandom | base64 >lines # 57 bytes per line
	start_writer bk-add "${quorum[@]}" app
	echo 1 >&7
	wait_until 60 has_lines 1
	stop b3
	suspend_process b2
	cat lines >&7
	wait_until 60 first_bookie_has 50001
	suspend_process writer
	kill -CONT "${pid[b2]}"
	with_fault b1 $slow with_fault b2 $slow recover_together
	end_writer
	bk-read app | cmp - <(echo 1 && cat lines)
}

recover_together() {
	start repair fence-for-repair "$(open_ledger)" 7>&-
	wait_until 60 recovery_has_begun
	kill -CONT "${pid[writer]}"
	wait_until 300 has_ended "${pid[repair]}" && await repair && [ "$status" -eq 0 ]
}

recovery_has_begun() {
	[[ $(bk-ledger list app -o '%S\n') =~ IN_RECOVERY|CLOSED ]]
}

# stops_after COMMAND...: the command gets the id of the writer's ledger, and stops it.
stops_after() {
	start_writer bk-add app
	echo 1 >&7
	wait_until 60 has_lines 1
	"$@" "$(open_ledger)"
	await writer
	[ "$status" -eq 77 ]
	has_lines 1
	rm input
	bk-ledger delete -y app
}

@test "the writer of a log exits 77 if a user closes or recovers its ledger" {
	stops_after bk-ledger close
	stops_after bk-ledger recover --lose-entries -y
	stops_after bk-read --recover
	stops_after library-copy recover
}

@test "the writer of a single ledger exits 77 after a repair has fenced it" {
	local id
	id=$(bk-ledger create)
	start_writer bk-add -T "$id"
	echo 1 >&7
	wait_until 60 test -s writer.out
	fence-for-repair "$id"
	await writer
	[ "$status" -eq 77 ]
}
