#!/usr/bin/env bats
# A restore reports the data that it cannot bring back.
# stores: local zk

load lib

add() {
	bk-add -E 1 -W 1 -A 1 "$@"
}

@test "an empty store refuses a truncated dump, and no ledger is deleted" {
	local n
	new_cluster
	start_bookie b1
	add -m one a
	add -m two b
	bk-ledger dump >saved
	stop b1
	export BK_CLUSTER=local:$dir/restored
	run -0 bk-ledger load </dev/null
	[[ $output = *'the dump is empty'* ]]
	bk-ledger dump >empty
	for ((n = 1; n < $(wc -l <saved); n++)); do
		run -65 bk-ledger load < <(head -n $n saved)
		[[ $output = *"only $n of $(wc -l <saved) lines"* ]]
	done
	run -65 bk-ledger load < <(head -c -5 saved)
	run -65 bk-ledger load -n < <(head -n 3 saved)
	bk-ledger dump | cmp - empty
	# A dump without a line count is accepted.
	sed '1s/\t[0-9]*\t/\t-\t/' saved | bk-ledger load
	start_bookie b1
	[ "$(bk-read b)" = two ]
}

@test "a live cluster loads a filtered dump with a warning" {
	new_cluster
	start_bookie b1
	add -m one a
	bk-ledger dump >saved
	bk-ledger delete -y a
	run -0 bk-ledger load < <(grep -v ^cookie saved)
	[[ $output = *'unless you filtered it'* ]]
	[ "$(bk-read a)" = one ]
}

@test "load names a truncated log that it cannot restore, and loads the rest" {
	new_cluster
	start_bookie b1
	add -m one a
	add -m two a
	add -m other b
	bk-ledger dump >saved
	bk-ledger truncate -y --count 1 a
	bk-ledger delete -y b
	run -73 bk-ledger load <saved
	[[ $output = *'named log a (chain '*'not restored'* ]]
	[ "$(bk-read a)" = two ]
	[ "$(bk-read b)" = other ]
	id=$(bk-ledger list | grep 'a$' | grep -vxF "$(bk-ledger list a)" | cut -f 1)
	[ "$(bk-read "$id")" = one ]
	bk-ledger delete -y "$id"
}
