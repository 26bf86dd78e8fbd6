#!/usr/bin/env bats
# stores: local zk
# sanitizers

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and of lib
load ../lib/shell/common
load ../lib/shell/acceptance

@test "3: kill -9 of bk-add: every id it printed is read back, without a gap" {
	cluster
	seq 20000000 >numbers
	for round in $(seq 10); do
		rm -f add.out
		start add bk-add -o '%e %s\n' "w$round" numbers
		wait_until 60 test -s add.out
		sleep "$(printf '0.%03d' $((RANDOM % 400)))"
		stop add KILL
		bk-ledger close "w$round" >/dev/null
		# The last line may have been cut by the kill.
		sed '$d' add.out >printed
		bk-read -o '%e %s\n' "w$round" |
		    head -n "$(wc -l <printed)" | cmp - printed
		awk '$1 != NR - 1 {exit 1}' printed
	done
}
