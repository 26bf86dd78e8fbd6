#!/usr/bin/env bats
# The right admin=PATTERN, which lets a key truncate, delete and configure some logs.
# stores: local zk
# files: in memory

# shellcheck disable=SC2154 # variables of common.bash and rules.bash
load ../../lib/shell/common
load ../../lib/shell/gate
load rules

# fill LOG: adds three closed ledgers with the lines a, b and c.
fill() {
	local line
	for line in a b c; do
		bk-add -m "$line" "$1"
	done
}

is_never_refused() {
	run -1 grep -E 'this key|may only append' gate.log b1.log
}

# bats test_tags=ci
@test "a manager truncates, configures and deletes the matching logs" {
	two_machines 1 'add=kv*' 'read=kv*' 'admin=kv*'
	with_one_copy
	fill kv1
	fill kv2
	seq 50000 | bk-add kv3
	bk-ledger index kv3
	on web bk-ledger truncate -y --count 2 kv1
	[ "$(bk-read kv1)" = $'b\nc' ]
	has_only_last() {
		on web bk-ledger truncate -y --older 1s kv1 && [ "$(bk-read kv1)" = c ]
	}
	wait_until 30 has_only_last
	on web bk-ledger truncate -y --size 1k kv2
	on web bk-ledger set -y --keep-time 9d --roll-size 1M -E 1 -W 1 -A 1 kv2
	[[ $(stored "-bk/chains/$(chain_of kv2)") = *keep-age-ms* ]]
	on web bk-ledger delete -y kv1
	on web bk-ledger delete -y --match 'kv*'
	[ "$(bk-ledger list -o '%l\n')" = "$db_ledger"$'\n'"$closed" ]
	is_never_refused
}

# bats test_tags=quick
@test "admin=NAME needs no other right, and gives none" {
	two_machines
	with_one_copy
	fill kv
	list_machine keeper admin=kv
	on keeper bk-ledger truncate -y --count 1 kv
	run -77 on keeper bk-read kv
	run -77 on keeper bk-add -m d kv
	run -77 on keeper bk-ledger status
	local kv
	kv=$(chain_of kv)
	[ "$(raw_as keeper id "ephemeral -bk/chains/$kv/holder x" \
	    "set -bk/chains/$kv $(stored "-bk/chains/$kv" | sed 's/ended/writing/')" |
	    cut -d ' ' -f 1 | sort -u)" = EACCESS ] || fail 'the manager may write'
	on keeper bk-ledger delete -y kv
	run -66 bk-read kv
}

# bats test_tags=ci
@test "a manager only appends to other logs, and administers nothing" {
	two_machines 1 add read admin=kv
	with_one_copy
	fill kv
	fill other
	run -77 on web bk-ledger truncate -y --count 1 other
	run -77 on web bk-ledger set -y --keep-count 1 other
	run -77 on web bk-ledger delete -y other
	run -77 on web bk-ledger delete -y --force "$db_ledger"
	run -77 on web bk-ledger bookie --read-only "$b1"
	refused 'get -bk/admitted'
	refused 'create -bk/admitted/x x'
	refused "delete $(last_ledger kv)"
	refused "load $(last_ledger kv)" 'field last 7' "set $(last_ledger kv) ."
	[ "$(bk-read other)" = $'a\nb\nc' ]
}

# bats test_tags=ci
@test "a manager's pattern gives no right at a hub" {
	new_gated_cluster
	with_one_copy
	start_hub h1
	admit_machine web 'admin=*' publish subscribe
	on web hub-sub -s x -c 0 kv
	run -77 on web hub-sub --list
	bk-ledger admit --rights web 'admin=*' subscribe monitor
	run -77 on web hub-relay --delete kv -y
	[[ $output = *'needs the right admin'$'\n'* ]]
}

# bats test_tags=quick
@test "a truncation keeps the last ledger and the listed pages, and cannot be undone" {
	two_machines 1 admin=kv
	with_one_copy
	fill kv
	local kv record
	kv=$(chain_of kv)
	record=$(stored "-bk/chains/$kv")
	refused "set -bk/chains/$kv ${record/count/first\\s3\\ncount}"
	refused "delete -bk/chains/$kv/p0000000000"
	answers OK "set -bk/chains/$kv ${record/count/first\\s2\\nundeleted\\s1\\ncount}"
	refused "set -bk/chains/$kv ${record/count/first\\s1\\ncount}"
	refused "set -bk/chains/$kv ${record/count/first\\s2\\nundeleted\\s2\\ncount}"
}

# bats test_tags=ci
@test "only a manager deletes a page that a truncation has emptied" {
	two_machines 1 add admin=app.web
	with_one_copy
	local id page='bkpage\s1\n-\n-\n' record
	for id in "$chain" "$db_chain"; do
		record=$(stored "-bk/chains/$id" | sed 's/count\\s1/first\\s1001\\ncount\\s1002/')
		[ "$(raw_as server "create -bk/chains/$id/p0000000001 $page" \
		    "set -bk/chains/$id $record")" = $'OK\nOK' ]
	done
	answers OK "delete -bk/chains/$chain/p0000000000"
	refused "delete -bk/chains/$db_chain/p0000000000"
}

# bats test_tags=ci
@test "only a manager deletes the index of a log" {
	two_machines 1 admin=kv
	with_one_copy
	seq 50000 | bk-add app.web
	bk-ledger index app.web
	local node
	node=$(raw "list -bk/indexes/$chain" | sed 's/OK //; s/,//')
	refused "delete ${node##*-}"
	answers ENOTEMPTY "delete -bk/indexes/$chain/$node"
}

# bats test_tags=quick
@test "a manager reads the store's clock, but cannot change its history" {
	two_machines 1 admin=kv
	with_one_copy
	answers OK 'set -bk/chains'
	answers ENOTEMPTY 'set -bk/chains x'
	answers ENOTEMPTY 'set -bk/names'
	[ "$(raw_as db 'set -bk/chains')" = EACCESS ] || fail 'a writer reads the clock'
}

# bats test_tags=ci
@test "only a manager finishes a deletion on a new connection" {
	two_machines 1 admin=kv
	with_one_copy
	fill kv
	local kv name id
	kv=$(chain_of kv)
	for name in kv app.db; do
		id=$(chain_of "$name")
		raw_as server begin "set -bk/chains/$id $(stored "-bk/chains/$id" |
		    sed 's/ended/deleted/')" "delete -bk/names/$name" commit
	done
	answers OK "get -bk/chains/$kv/p0000000000"
	answers ENONODE "get -bk/chains/$db_chain/p0000000000"
}

# bats test_tags=ci
@test "a program truncates and deletes its logs through libbk" {
	two_machines 1 'admin=kv*'
	with_one_copy
	fill kv
	fill kv2
	on web libbk_log manager "$(last_ledger kv)"
	[ "$(bk-read kv)" = c ]
	run -66 bk-read kv2
}
