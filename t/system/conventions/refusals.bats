#!/usr/bin/env bats
# A command that is refused, or that only looks, changes neither the metadata
# nor any file.
# shellcheck disable=SC2154 # set by run
# bats file_tags=slow
# files: in memory

load ../../lib/shell/common

# Creates the logs a, b and days with three ledgers each, the unused ledger
# $spare, and the log busy with a running writer. The limit on b makes every
# new ledger delete an old one.
populate() {
	local name i
	new_cluster
	start_bookies 1
	printf '%s 1\n' ensemble write-quorum ack-quorum >config
	export BK_CONFIG=$dir/config
	for name in a b days; do
		for i in 1 2 3; do bk-add -m "$i" $name; done
	done
	bk-ledger set --keep-count 3 b
	spare=$(bk-ledger create)
	used=$(bk-ledger list -o '%l\n' a | tail -n 1)
	mkfifo pipe
	exec 7<>pipe
	echo first >&7
	start writer bk-add -T --roll-time 1d busy pipe
	wait_until 60 test -s writer.out
	mkdir files files/folder
	echo line >files/good
}

# Prints the metadata and the user's files. The writer of busy may close its
# idle ledger at any time, so only the state of that log is printed.
snapshot() {
	bk-ledger dump | awk -v last="$spare" \
	    '$1 != "instance" && ($1 == "name" || $2 + 0 <= last)'
	bk-ledger list --names -o '%n %S %h\n'
	find files home -printf '%p %s\n' | sort
}

# refused STATUS COMMAND...: the command exits with STATUS and changes nothing.
refused() {
	run "-$1" "${@:2}" </dev/null || return
	snapshot | diff "$dir/before" - || fail "changed by: ${*:2}"
}

# Inserts the bad operand $1 into a random selection of the good ones, after at
# least one of them, and sets the array `operands`.
mix() {
	local bad=$1 good=("${@:2}") at
	good=("${good[@]:RANDOM % ${#good[@]}}")
	at=$((1 + RANDOM % ${#good[@]}))
	operands=("${good[@]:0:at}" "$bad" "${good[@]:at}")
}

@test "one bad operand among good ones leaves everything unchanged" {
	populate
	snapshot >before
	RANDOM=${BK_TEST_SEED:-1}
	for bad in 66:typo 64: 64:a/b 64:$'a\r' 66:$'\357\273\277a' 64:'a*'; do
		mix "${bad#*:}" a b days
		refused "${bad%%:*}" bk-ledger set --keep-count 1 "${operands[@]}"
		if [ "${bad%%:*}" -eq 64 ]; then
			refused 64 bk-ledger truncate -y --count 1 "${operands[@]}"
			refused 64 bk-ledger delete -y "${operands[@]}"
			refused 64 bk-ledger delete -y --force "${operands[@]}"
		fi
		mix "${bad#*:}" a busy "$spare"
		refused "${bad%%:*}" bk-ledger close --fence "${operands[@]}"
		refused "${bad%%:*}" bk-read --recover "${operands[@]}"
	done
	refused 74 bk-read --recover --cursor '' busy
	[ ! -e .new ]
	refused 75 bk-ledger delete -y a busy
	refused 75 bk-ledger recover "$spare" busy
	refused 77 bk-ledger delete -y b "$used"
	refused 77 bk-ledger delete -y b "$used" typo
	refused 66 bk-ledger truncate -y --before "$used" a b
	refused 65 sh -c "printf 'a\nb/c\n' | bk-ledger delete -y -"
	refused 75 sh -c "printf 'a\nbusy\ntypo\n' | bk-ledger delete -y -"
	[[ $output = *'nothing was changed'* ]]
	refused 64 bk-ledger set --keep-time 7 days a
	refused 66 bk-ledger set --keep-time 1h 30m a
	[[ $output = *"--keep-time '1h 30m'"* ]]
	refused 66 bk-ledger truncate -y --older 1s 30ms a
	refused 64 bk-ledger truncate -y --older 1 month a
	refused 66 bk-ledger delete -y "$spare" weeks
	[[ $output = *"'$spare weeks' is taken as a ledger and a log"* ]]
	refused 69 bk-ledger compact --pause 1h --bookie "127.0.0.1:${port[b1]}" --bookie typo
	[ "$(bk-ledger compact --status -o '%S')" != paused ]
}

@test "truncate skips no missing operand that could be the rest of its limit" {
	local limit
	populate
	snapshot >before
	for limit in 'older 1ms 12h' 'older 1ms 1.5hrs' 'size 1B 500M' 'size 1B and 2G' \
	    'older 1ms 12h30m' 'size 1B 1G500M' 'count 1 k' 'count 1 weeks' \
	    'count 1 month' 'count 1 years' 'count 1 12h'; do
		# shellcheck disable=SC2086 # several words
		refused 66 bk-ledger truncate -y --$limit a
	done
	run -66 bk-ledger truncate -y --size 1B 2030-01-01 20300101.log a
	run -66 bk-ledger truncate -y --count 1 typo days
	[ "$(bk-read a days | xargs)" = '3 3' ]
}

@test "a removal refuses a missing operand that looks like an option or a limit" {
	local word
	populate
	snapshot >before
	for word in 30d 1h30m 1.5GiB 10k 6mo 0s $'5\302\265s' $'\342\200\224dry-run' $'\342\200\223n' \
	    $'\342\210\222n' $'\342\200\221-dry-run' $'\357\274\215n' $'\302\240-n'; do
		mix "$word" a b days
		refused 64 bk-ledger delete -y "${operands[@]}"
		[[ $output = *"'$word' is not an existing log"*'nothing was changed' ]]
		refused 64 bk-ledger truncate -y --count 1 "${operands[@]}"
	done
	refused 64 bk-ledger delete -y a older 30d
	refused 64 bk-ledger delete -y a 1000 GB
	refused 64 bk-ledger delete -y --match 'a*' 30d
}

@test "a removal accepts existing and listed logs that are named like an option or a limit" {
	populate
	bk-add -m x 30d
	bk-add -m x $'\342\200\223n'
	run -0 bk-ledger delete -y 30d $'\342\200\223n'
	run -66 bk-ledger delete -y 2fa 30d.log $'x\342\200\223n' weeks 999999 a
	run -66 bk-ledger delete -y - <<<$'30d\nb'
	[ "$(bk-ledger list --names -o '%n ')" = 'busy days ' ]
}

@test "a removal reports a missing operand and goes on" {
	populate
	run -66 --separate-stderr bk-ledger truncate -y --count 1 a typo days
	[[ $stderr = *typo:* && $stderr != *'nothing was changed'* ]]
	[ "$(bk-read a days | xargs)" = '3 3' ]
	run -66 --separate-stderr bk-ledger delete -y typo a 999999 "$spare"
	[ "$output" = "a"$'\n'"$spare" ]
	[[ $stderr = *typo:*999999:* ]]
	run -66 sh -c "printf 'b\ntypo\ndays\n' | bk-ledger delete -y --force -"
	[ "$(bk-ledger list --names -o '%n')" = busy ]
}

@test "bk-add checks its files and values before it opens the log" {
	populate
	: >files/rest
	snapshot >before
	for log in b new busy; do
		refused 66 bk-add --fence $log files/good files/typo
		refused 74 bk-add --fence $log files/good files/folder
		refused 66 bk-add --fence $log ''
		refused 66 bk-add --fence --unacked files/rest $log files/typo
		refused 74 bk-add --fence --unacked files/rest $log files/folder
		refused 64 bk-add --fence -o %z $log files/good
	done
	refused 66 bk-ship --plain new files/typo
	refused 66 bk-add "$spare" files/good files/typo
}

@test "load stores nothing from a dump with a malformed line" {
	populate
	bk-ledger dump >saved
	bk-ledger delete -y a
	snapshot >before
	refused 65 sh -c '{ cat saved; echo garbage; } | bk-ledger load'
	[[ $output = *'nothing was loaded'* ]]
}

@test "delete accepts an operand that an earlier one has covered" {
	populate
	run -0 bk-ledger delete -y --force a a "$used"
	[ "$output" = a ]
}

@test "without a cluster, commands that look or are refused create nothing" {
	mkdir files
	cd files
	echo line >../input
	for cluster in '' "local:$dir/files/typo" "local:$dir/files"; do
		export BK_CLUSTER=$cluster
		while read -r command; do
			sh -c "$command" </dev/null >/dev/null 2>&1 || :
			prints_nothing find . ../home -mindepth 1 ||
			    fail "created by: BK_CLUSTER=$cluster $command"
		done <<-'END'
			for c in list status du check config dump metrics bookies cluster; do bk-ledger $c; done
			for c in show owner du check; do bk-ledger $c 1; bk-ledger $c log; done
			for c in close recover replicate delete; do bk-ledger $c -n log; done
			bk-ledger create -n log
			bk-ledger create --digest typo
			bk-ledger create --property typo
			bk-ledger create -E 1 -W 2
			bk-ledger cluster init -n
			bk-ledger balance -n
			bk-ledger compact -n
			bk-ledger load -n
			bk-ledger load <../input
			bk-ledger --complete -- show ''
			bk-read --complete -- ''
			bk-read --cursor cursor log
			bk-read --wait=100ms log
			bk-add -n log ../input
			bk-add log ../input typo
			bk-add 12 ../input
		END
	done
}
