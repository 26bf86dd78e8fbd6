#!/usr/bin/env bats
# A ledger with absurd entry ids or corrupt metadata does not stop the work on others.
# files: in memory

# shellcheck disable=SC2154 # variables of common.bash and rules.bash
load ../../../lib/shell/common
load ../../../lib/shell/gate
load ../../bk-gate/rules

far=1000000000000000
highest=$((1 << 62))

# faulty_cluster BOOKIES: the ledgers that bad_ledger creates are on the first two bookies.
faulty_cluster() {
	new_gated_cluster 2
	seq 3 | bk-add first
	template=$(last_ledger first)
	[ "$1" -lt 3 ] || start_bookie b3
	b1=127.0.0.1:${port[b1]} b2=127.0.0.1:${port[b2]}
}

# bad_ledger COMMAND...: creates an open ledger, applies raw operations, and adds it to $bad.
# "store ENTRY [LAC [FLAGS [LENGTH]]]" and "close LAST" are shorthands.
bad_ledger() {
	local command words commands=()
	for command; do
		read -r -a words <<<"$command"
		case ${words[0]} in
		store) commands+=({"add $b1","add $b2"}" \$ ${words[3]:--} ${words[2]:--1} ${words[1]} 1 a ${words[4]:-1}") ;;
		close) commands+=('field state 3' "field last ${words[1]}" 'set $ .') ;;
		*) commands+=("$command") ;;
		esac
	done
	raw_as server id "load $template" 'field state 1' 'field last -1' 'field length 0' 'field ack 1' \
	    'key bk.name' 'key bk.chain' "fragment 0 0 $b1 $b2" 'create $ .' "${commands[@]}" >responses
	run ! grep -v '^OK' responses
	id=$(sed -n '1s/^OK //p' responses)
	bad+=("$id")
}

ledgers_with_gaps() {
	bad_ledger "store $far" "close $far"
	bad_ledger 'store 0' "field length $highest" "close $highest"
	bad_ledger 'store 0' 'store 5000000000 0 b -7' "store $((highest + 5))" "close $far"
	bad_ledger 'store 0' "fragment 1 $far $b2 $b1" 'set $ .'
	bad_ledger "store $far $((far - 1))"
	bad_ledger 'store 0' "lac $b1 \$ - $highest"
	bad_ledger 'store 0' 'store 1 0 c' "close $far"
}

# names_all FILE: the file mentions each ledger of $bad.
names_all() {
	for id in "${bad[@]}"; do
		grep -Eq "(^|ledger )$id\b" "$1" || fail "$1 does not name ledger $id: $(cat "$1")" || return
	done
}

@test "check, replicate and status name ledgers with huge gaps, and the advice ends" {
	faulty_cluster 3
	ledgers_with_gaps
	for command in check 'check --deep' replicate 'replicate --deep'; do
		# shellcheck disable=SC2086 # a command and its option
		run -1 timeout 120 bk-ledger $command
		echo "$output" >report
		names_all report
	done
	run -1 bk-ledger status -J
	fix=$(jq -r '.problems[] | select(.check == "replicas").fix' <<<"$output")
	[[ $fix == *" recover --lose-entries ${bad[*]}" ]]
	timeout 120 sh -c "$fix -y" >lost
	grep -x "${bad[0]}	0-$((far - 1))	lost" lost
	printf "${bad[2]}\t%s\tlost\n" 1-4999999999 "5000000001-$far" | diff - <(grep "^${bad[2]}	" lost)
	bk-ledger check --deep
	bk-ledger status
}

# bats test_tags=slow
@test "no entry of a huge gap is given up while one of its bookies is silent" {
	faulty_cluster 3
	bad_ledger "store $far" "close $far"
	suspend_process b2
	start status bk-ledger status
	start recover bk-ledger recover --lose-entries -y "$id"
	await status
	[ "$status" -eq 1 ]
	run ! grep lose-entries status.out
	await recover
	[ "$status" -ne 0 ]
	[ ! -s recover.out ]
	kill -CONT "${pid[b2]}"
	run -1 bk-ledger check "$id"
}

@test "the repair service restores other ledgers beside bad ones" {
	faulty_cluster 3
	ledgers_with_gaps
	bad_ledger "store $far"
	bad_ledger 'set $ garbage'
	seq 100 | bk-add app
	bk-ledger cluster set lost-delay=1s
	start repair bk-ledger replicate --follow --jobs 1 --grace 1s
	stop b1
	wait_until 120 bk-ledger check first app
}

@test "an open ledger whose only entry is far away is checked without a bookie" {
	faulty_cluster 3
	bad_ledger "store $far"
	stop b1
	run -1 timeout -s KILL 120 bk-ledger check "$id"
	[[ $output == *'start these bookies'* ]]
}

@test "a recovery keeps no entry beyond the highest id that metadata can hold" {
	faulty_cluster 2
	bad_ledger "store $highest $((highest - 1)) - 5" "add $b2 \$ - $((highest - 1)) $((highest + 1)) 1 a 6"
	run -0 bk-ledger close "$id"
	[ "$output" = "$id	CLOSED	$highest	5" ]
}

@test "a ledger ends at its last entry, even if a fragment begins far beyond it" {
	faulty_cluster 2
	bad_ledger 'store 0' "fragment 1 $far $b2 $b1" 'close 0'
	timeout 120 bk-ledger check --deep "$id"
}

@test "a bookie leaves limbo beside a huge lost range and a corrupt mark" {
	faulty_cluster 2
	bad_ledger "store $far" "close $far"
	timeout 120 bk-ledger recover --lose-entries -y "$id"
	path=/underreplication/ledgers creations=()
	for part in 0000 0000 0000 "$(printf %04x "$template")"; do
		path+=/$part creations+=("create $path")
	done
	raw_as server "${creations[@]}" "create $path/$(printf urL%010d "$template") garbage" | tail -n 1 | grep -x OK
	stop b2
	rm -r b2
	bk-ledger bookie --accept-damage "$b2"
	start_bookie b2
	bk-ledger replicate "$id"
	wait_until 120 grep -q '1 ledgers are complete again' b2.log
}

@test "a retirement moves the other ledgers, and names the bad ones" {
	faulty_cluster 3
	bad_ledger 'set $ garbage'
	bad_ledger "store $far" "close $far"
	run ! timeout 120 bk-ledger bookie --retire --wait "$b1"
	echo "$output" >retire.log
	names_all retire.log
	run ! bk-ledger bookie --retire -n "$b1"
	run ! grep -x "$template" <<<"$output"
	run ! bk-ledger bookie --retire "$b1"
	[[ $output == *"ledger ${bad[0]}: "* ]]
	bk-ledger bookies | grep "$b1"
}

@test "a bookie is renamed in the ledgers after a corrupt one" {
	faulty_cluster 2
	bad_ledger 'set $ garbage'
	bad_ledger 'store 0' 'close 0'
	stop b1
	run ! bk-ledger bookie --rename renamed "$b1"
	[[ $output == *"ledger ${bad[0]}: "* ]]
	bk-ledger show "$id" | grep renamed
}

@test "a log with huge lost ranges is exported and imported" {
	faulty_cluster 2
	raw_as server 'get -bk/names/first' >responses
	chain=$(cut -d ' ' -f 2 responses)
	for entries in "store $far" 'store 0' "store 0,store 5000000000,store 5000000002"; do
		IFS=, read -r -a stores <<<"$entries"
		bad_ledger 'key bk.name first' "key bk.chain $chain" 'set $ .' "append $chain \$" \
		    "${stores[@]}" "close $far"
	done
	bk-add -m last first
	bk-ledger recover --lose-entries -y first
	run -1 sh -c 'bk-ledger export first >saved'
	timeout 120 bk-ledger import copy <saved
	run -1 --separate-stderr bk-read copy
	[ "$output" = "$(printf '%s\n' 1 2 3 a a a a a last)" ]
	cmp <(bk-ledger list -o '%e %L' first) <(bk-ledger list -o '%e %L' copy)
	bk-ledger check --deep
	bk-ledger backup backups
}
