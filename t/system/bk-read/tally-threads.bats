#!/usr/bin/env bats
# bk-read --tally and --stats on logs that are large enough for the search threads to count.
# files: in memory
# sanitizers

# shellcheck disable=SC2154,SC2016 # variables of bats and of common.bash, and of awk
load ../../lib/shell/common
load ../../lib/shell/damage

setup() {
	enter_own_folder
	# The ids cannot be compressed, so the log needs several responses.
	perl -e 'srand 1; printf "n=%d k=%d id=%08x%08x%08x\n", $_, rand 7, map { rand 2**32 } 1 .. 3
	    for 0 .. 149999' >lines
}

# counts AWK_CONDITION OPTION...: bk-read counts the keys of those lines, and sums their numbers.
counts() {
	awk -F '[ =]' "$1"' { count[$4]++; sum[$4] += $2 }
	    END { for (k in count) printf "%d\t%.0f\t%s\n", count[k], sum[k], k }' lines | sort >want
	bk-read --stats n -o '%{k}' "${@:2}" log >got || echo $? >>statuses
	cut -f 1,2,9 got | sort | diff - want
	bk-read --tally -o '%{k}' "${@:2}" log >got || echo $? >>statuses
	sort got | diff - <(cut -f 1,3 want | sort)
}

# bats test_tags=quick
@test "the threads count only the entries that the options select" {
	single_copy_cluster
	bk-add log lines
	counts 1
	counts 'NR <= 100001' -c 100001
	counts 'NR > 70001 && NR <= 140000' --range 70001:139999
	counts '$4 > 2 && ++n > 50001' --where 'k>2' -n +50001
	counts '$4 > 2 && $4 != 5' --where 'k>2' --unless k=5
	[ ! -e statuses ]
}

@test "entries are counted once if responses overlap, or another bookie must supply them" {
	new_cluster
	start_bookies 3
	head -n 75000 lines | bk-add -E 3 -W 3 -A 3 log
	tail -n +75001 lines | bk-add -E 3 -W 2 -A 2 log
	counts 1
	for bookie in b1 b2 b3; do
		stop $bookie
		counts '$4 > 2' --where 'k>2'
		start_bookie $bookie
	done
	corrupt b1 'n=\d*0000 '
	counts 1
	[ ! -e statuses ]
}

@test "the threads count the entries around lost ones" {
	single_copy_cluster
	bk-add log lines
	corrupt b1 'n=70000 '
	give_up
	run -1 sh -c 'bk-read log >lines'
	(($(wc -l <lines) > 100000))
	counts 1
	[ "$(xargs <statuses)" = '1 1' ]
}

@test "the threads count encrypted entries" {
	single_copy_cluster
	bk-ledger keygen key >/dev/null
	bk-add --seal key log lines
	counts 'NR > 70001' --seal key -n +70001
	[ ! -e statuses ]
}

@test "warnings have the counts and first examples of all threads, and appear once" {
	single_copy_cluster
	sed -i '50001s/n=/n=first/; 50002~1000s/n=/n=later/' lines
	bk-add log lines
	run -0 --separate-stderr bk-read --stats n -o '%{k}{iso}' log
	[[ ${stderr_lines[0]} = *'{iso} has no effect'* && ${#stderr_lines[@]} = 2 ]]
	[[ $stderr = *"skipped 101 entries"*"such as 'first50000'"* ]]
	run -0 --separate-stderr bk-read --tally --where 'n>=0' log
	[[ $output = 149899 && $stderr = *'skipped 101 entries'* ]]
	run -0 --separate-stderr bk-read --tally --unless 'n<0' log
	[[ $output = 150000 && $stderr = *'kept 101 entries'* ]]
	run -0 --separate-stderr bk-read --tally -o '%{absent}' log
	[[ $stderr = *"lacks the key 'absent'"* ]]
}

# bats test_tags=slow
@test "the limit on memory applies to the total of the threads" {
	single_copy_cluster
	bk-add log lines
	run -65 --separate-stderr bk-read --tally -o "%s $(printf 'x%.0s' {1..4000})" log
	[[ -z $output && $stderr = *'at most 512 MiB'* && ${#stderr_lines[@]} = 1 ]]
}

@test "the threads leave a limited address space to the rows" {
	single_copy_cluster
	bk-add log lines
	stop_filling_memory
	(
		ulimit -s 2048 -v 225000
		bk-read --tally -o "%s $(printf 'x%.0s' {1..150})" log >got
	)
	[ "$(wc -l <got)" = 150000 ]
}

# bats test_tags=quick
@test "the threads do not hide a rare key, or the only keys, from the warnings" {
	single_copy_cluster
	sed '120000s/$/ rare=7/' lines | bk-add log
	bk-read --tally -o '%{rare}' log 2>&1 | diff - <(printf '149999\t\n1\t7\n')
	bk-read --stats rare -o '%{k}' log 2>&1 | cut -f 1,2 | diff - <(printf '1\t7\n')
	sed '120000!s/=/ /g' lines | bk-add plain
	run -0 --separate-stderr bk-read --tally -o '%{absent}' plain
	[[ $stderr = *"lacks the key 'absent'; its keys include n" ]]
}

@test "bk-read can exit while a thread is still counting" {
	single_copy_cluster
	bk-add log lines
	for _ in {1..100}; do
		bk-read -q --tally -o '%{k}' -c 100001 log >got
	done
}
