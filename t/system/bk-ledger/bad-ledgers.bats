#!/usr/bin/env bats
# One bad ledger or log does not stop or falsify the listing, retention and indexing of others.
# stores: local
# files: in memory

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and common.bash
load ../../lib/shell/common
load ../../lib/shell/damage
load ../../lib/shell/index

far=1000000000000000
int64_max=9223372036854775807

# The logs a, bad and z have four ledgers each, with one entry of 3 bytes.
setup() {
	local log i
	enter_own_folder
	single_copy_cluster
	for log in a bad z; do
		for i in 1 2 3 4; do bk-add -m "${log:0:1}-$i" "$log"; done
	done
	mapfile -t ids < <(bk-ledger list -o '%l\n' bad)
	chain=$(bk-ledger show -J bad | jq .chain)
}

# raw OPERATION...: sends operations of t/lib/helper/raw-client.c, all of which must succeed.
raw() {
	[ -e raw.key ] || bk-bookied --keygen raw.key >/dev/null
	echo "127.0.0.1:${port[b1]} plain" >raw.peers
	printf '%s\n' "$@" | raw-client "$BK_CLUSTER" raw.key raw.peers >raw.out
	prints_nothing sed /^OK/d raw.out
}

# falsify LEDGER FIELD VALUE
falsify() { raw "load $1" "field $2 $3" "set $1 ."; }

corrupt_ledger() { raw "set $1 garbage"; }

corrupt_chain() { raw "set -bk/chains/$chain garbage"; }

# names STATUS TEXT COMMAND...: the command exits with STATUS, and its diagnostics have TEXT.
names() {
	run "-$1" --separate-stderr timeout 60 "${@:3}"
	[[ $stderr = *"$2"* ]] || fail "$stderr"
}

# open_ledger LENGTH: leaves an open ledger whose only entry states LENGTH, and sets $open.
open_ledger() {
	local bookie=127.0.0.1:${port[b1]}
	raw id "load ${ids[3]}" 'field state 1' 'field last -1' 'field length 0' 'create $ .' \
	    "add $bookie \$ - -1 0 $((EPOCHSECONDS * 1000)) b-5 $1" "lac $bookie \$ - 0" \
	    "append $chain \$"
	open=$(sed -n '1s/^OK //p' raw.out)
}

@test "listings name an undecodable log, and list the others" {
	corrupt_chain
	names 76 'bad: unreadable metadata' bk-ledger list --names -o '%n '
	[ "$output" = 'a z ' ]
	names 76 'bad: unreadable metadata' bk-ledger logs -o '%n %e '
	[ "$output" = 'a 4 z 4 ' ]
	names 76 'bad: unreadable metadata' bk-ledger du --match '*' -o '%n %L '
	[ "$output" = 'a 12 z 12 ' ]
	names 76 'bad: unreadable metadata' bk-read --match '*'
	[[ $output = *a-4*z-4* ]]
	bk-ledger metrics | grep -qx 'bk_cluster_ledgers 12'
	raw 'set -bk/names/bad garbage'
	names 76 'bad: unreadable metadata' bk-ledger list
	[ "${#lines[@]}" -eq 12 ]
	names 76 'bad: unreadable metadata' bk-ledger du
	bk-ledger list a
}

@test "an undecodable log does not keep the others from being changed" {
	corrupt_chain
	names 76 'bad: unreadable metadata' bk-ledger truncate -y --count 3 a bad z
	[ "$(bk-read a z | xargs)" = 'a-2 a-3 a-4 z-2 z-3 z-4' ]
	names 76 'bad: unreadable metadata' bk-ledger set -n --keep-count 5 --match '*'
	names 76 'bad: unreadable metadata' bk-ledger set --keep-count 5 --match '*'
	[ "$(bk-ledger logs -o '%c ' a z)" = '5 5 ' ]
	padded_lines 1 1100 | bk-add z
	names 76 'bad: unreadable metadata' bk-ledger index a bad z
	bk-ledger logs -J z | jq -e '.indexed == .size'
	names 76 'bad: unreadable metadata' bk-ledger delete -y --match '*'
	[ "$output" = $'a\nz' ]
}

@test "the advice for an undecodable ledger leads to a complete backup without a dump" {
	local remedy="bk-ledger delete --force ${ids[1]}"
	corrupt_ledger "${ids[1]}"
	names 1 "run 'bk-ledger check --deep'" bk-ledger backup backups
	names 76 "'$remedy', which loses its entries" bk-ledger check --deep
	names 76 "'$remedy'" bk-ledger check bad
	run ! bk-ledger status
	[[ $output = *'load <ledgers.dump'*$'\t'"$remedy"$'\t'*loses* ]]
	$remedy -y
	bk-ledger check --deep
	bk-ledger backup backups
	bk-ledger status
}

# bats test_tags=quick
@test "an impossible length makes no older ledger expire" {
	falsify "${ids[3]}" length "$int64_max"
	names 76 "bad: ledger ${ids[3]} is not counted" bk-ledger truncate -y --size 6B bad
	[ "$(bk-read bad | xargs)" = 'b-2 b-3 b-4' ]
}

@test "the bookies apply all limits to a log with an undecodable ledger" {
	corrupt_ledger "${ids[2]}"
	stop b1
	start_bookie b1 --gc-interval 100ms
	bk-ledger set -y --keep-size 6B bad
	wait_until 60 eval '[ "$(bk-ledger logs -o %N bad)" = 3 ]'
	names 76 "bad: ledger ${ids[2]} is not counted" bk-ledger compact -n
	falsify "${ids[1]}" ctime "$int64_max"
	bk-ledger set -y --keep-time 1ms bad
	wait_until 60 eval '[ "$(bk-ledger logs -o %e bad)" = 0 ]'
}

@test "sums omit and name the ledgers with impossible sizes" {
	falsify "${ids[0]}" length "$int64_max"
	falsify "${ids[1]}" last $((1 << 62))
	open_ledger -7
	for id in "${ids[0]}" "${ids[1]}" "$open"; do
		names 76 "bad: ledger $id is not counted" bk-ledger logs -o '%n %e %L '
		[ "$output" = 'a 4 12 bad 2 6 z 4 12 ' ]
		names 76 "bad: ledger $id is not counted" bk-ledger du -o '%n %s '
		[ "$output" = 'a 12 bad 6 z 12 ' ]
	done
	names 0 'at least 2 entries' bk-ledger delete -v -y bad
}

@test "list --older selects no ledger with a creation time in the far future" {
	falsify "${ids[0]}" ctime $((EPOCHSECONDS * 1000 + 10 ** 13))
	falsify "${ids[1]}" ctime -$int64_max
	[ "$(bk-ledger list --older 1d -o '%l ')" = "${ids[1]} " ]
}

# bats test_tags=quick
@test "a ledger whose last entry states a negative length is exported and closed" {
	open_ledger -7
	bk-ledger export bad | bk-ledger import copy
	names 0 'invalid length -7' bk-ledger close --fence "$open"
	[ "$(bk-ledger list -o '%S %e %L\n' bad | tail -n 1)" = 'CLOSED 0 0' ]
	[ "$(bk-read bad | xargs)" = 'b-1 b-2 b-3 b-4 b-5' ]
	bk-read copy | cmp - <(bk-read bad)
}

@test "an export, a map and a dump go on after an undecodable ledger" {
	corrupt_ledger "${ids[1]}"
	names 1 "skipping ledger ${ids[1]}" sh -c 'bk-ledger export bad >saved'
	run bk-ledger import copy <saved
	[ "$(bk-read copy | xargs)" = 'b-1 b-3 b-4' ]
	names 76 "the map omits ledger ${ids[1]}" bk-ledger show --map bad
	[[ $output = 'bad: 3 entries in 3 ledgers'* ]]
	names 0 "ledger ${ids[1]}: dumped although" bk-ledger dump
}

@test "indexing names each bad ledger, and indexes the others" {
	falsify "${ids[0]}" last "$far"
	falsify "${ids[0]}" length "$int64_max"
	corrupt_ledger "${ids[1]}"
	falsify "${ids[2]}" digest 1
	padded_lines 1 1100 | bk-add bad
	padded_lines 1 1100 | bk-add z
	run ! timeout 60 bk-ledger index --match '*'
	for id in "${ids[@]:0:3}"; do [[ $output = *"bad: cannot index ledger $id:"* ]]; done
	bk-ledger logs -J z | jq -e '.indexed == .size'
	run -76 --separate-stderr bk-ledger logs -J bad
	jq -e '.indexed >= .size - 3' <<<"$output"
	run ! timeout 60 bk-read --match '*'
	[[ $output = *a-4*z-4* ]]
}

@test "a log that claims 10^15 ledgers costs only its existing pages" {
	local page=-bk/chains/$chain/p$((far / 1000))
	raw "set -bk/chains/$chain bkchain\\s1\\nstate\\sended\\nid\\s$chain\\ncount\\s$((far + 1))\\n" \
	    "create $page bkpage\\s1\\n${ids[3]}\\n"
	timeout 60 bk-ledger dump | grep -c "^page.$chain/" | grep -qx 2
	bk-ledger delete -y a
	names 76 bad: bk-ledger logs -o '%n '
	run timeout 60 bk-ledger compact
	[ "$status" -ne 124 ]
	[ "$(bk-read z | wc -l)" -eq 4 ]
	timeout 60 bk-ledger delete -y bad
	[ "$(bk-ledger list | wc -l)" -eq 4 ]
	raw "create -bk/chains/$chain/p0000000007 bkpage\\s1\\n"
	timeout 60 bk-ledger delete -y --match '*'
}

@test "a log whose last ledger cannot be closed does not delay the expiry of others" {
	open_ledger 3
	falsify "$open" digest 1
	stop b1
	start_bookie b1 --gc-interval 100ms
	bk-ledger set -y --keep-time 1ms bad
	await_text b1.log 'bad: cannot apply the retention limits'
	mkfifo pipe
	exec 7<>pipe
	echo z-5 >&7
	start writer bk-add z pipe
	wait_until 60 eval 'bk-read z | grep -q z-5'
	stop writer KILL
	bk-ledger set -y --keep-time 1ms z
	wait_until 45 prints_nothing bk-read z
	[ "$(grep -c 'bad: cannot apply' b1.log)" -eq 1 ]
}
