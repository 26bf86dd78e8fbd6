#!/usr/bin/env bats
# t/harness/explore/run: how it draws seeds, shares the time, reports failures and ends.

load ../lib/shell/common

# Each case has its own source tree, in which scripts replace the random tests.
setup() {
	local name
	enter_own_folder
	unset BUILD JOBS PROGRAMS_DIR MALLOC_PERTURB_ GLIBC_TUNABLES MINUTES TESTS
	mkdir -p tmp tree/t/{lib/shell,harness} tree/build/t \
	    tree/t/random/{shipping,failover,fields,operator,queues,backup,periods,tally,intruder,rules}
	export TMPDIR=$dir/tmp
	cp -r "$top/t/harness/explore" tree/t/harness/
	cp "$top/t/lib/shell/reap" tree/t/lib/shell/
	for name in t/random/{shipping,failover,fields,operator,queues,backup,periods,tally,intruder,rules}/run \
	    build/t/{clock_random,cluster,histories,powerloss,read_ahead} \
	    build/t/hub_{jobs,mixed,promise,regions,requests,steering}; do
		replace "$name"
	done
}

# replace PATH [LINE...]: the test records its command line in "ran" and runs the lines.
replace() {
	printf '%s\n' '#!/bin/sh' "echo \"\$0 \$*\" >>'$dir/ran'" "${@:2}" >"tree/$1"
	chmod +x "tree/$1"
}

# column_of TEST N: prints a column of the table in $output.
column_of() {
	awk -v name="$1" -v n="$2" '$1 == name { print $n }' <<<"$output"
}

@test "every test runs with new seeds, and the table counts its runs" {
	JOBS=20 run -0 tree/t/harness/explore/run 0.01
	for name in $(tree/t/harness/explore/run -l 1); do
		[[ $(column_of "$name" 3) = 0 ]]
	done
	[ "${lines[-1]}" = "$(wc -l <ran) passed, 0 failed" ]
	[ "$(column_of failover 2)" -eq "$(grep -c ^t/random/failover/run ran)" ]
	tree/t/harness/explore/run 0.001 failover
	tree/t/harness/explore/run 0.001 failover
	prints_nothing uniq -d <(sort ran)
	prints_nothing find tmp tree/build/log/explore -mindepth 1
}

@test "a failure keeps its output and files, and the printed command repeats it" {
	replace t/random/failover/run 'touch "$TMPDIR/evidence"' \
	    'echo "FAILED: seed $1, $MALLOC_PERTURB_, $GLIBC_TUNABLES"' 'exit 3'
	JOBS=1 run -1 tree/t/harness/explore/run 0.00001 failover
	[ "${lines[1]}" = 'FAILED  failover: exit status 3' ]
	[[ ${lines[2]} = *'FAILED: seed '*', 165, glibc.malloc.tcache_count=0' ]]
	[ "${lines[-1]}" = '0 passed, 1 failed' ]
	cd tree
	grep -F "${lines[2]#    }" "${lines[3]#*output: }"
	[ -e "${lines[4]#*files:  }/evidence" ]
	first=${lines[2]#    }
	run -3 sh -c "${lines[5]#*repeat: }"
	[ "$output" = "$first" ]
}

@test "a crash, a hang and a missing program are failures" {
	replace t/random/failover/run 'kill -KILL $$'
	JOBS=1 run -1 tree/t/harness/explore/run 0.00001 failover
	[ "${lines[1]}" = 'FAILED  failover: signal 9' ]
	replace t/random/failover/run 'exec sleep 600'
	JOBS=1 RUN_SECONDS=0.1 run -1 tree/t/harness/explore/run 0.00001 failover
	[[ ${lines[1]} = 'FAILED  failover: no result after '* ]]
	rm tree/t/random/failover/run
	JOBS=1 run -1 tree/t/harness/explore/run 0.00001 failover
	[ "${lines[1]}" = 'FAILED  failover: exit status 127' ]
}

@test "the next run goes to the family, and then to the test, with the least time" {
	PYTHONPATH=tree/t/harness/explore run -0 python3 -B -c '
import explore
search = explore.Search(explore.select_tests(["shipping", "operator"], False), {})
for _ in range(492):
    tally = search.next_test()
    tally.seconds += 10 if tally.test.name == "operator" else 0.25
search.print_counts()'
	[ "$(column_of operator 4)" -eq 120 ]
	[ "$(column_of shipping/svlogd 4)" -eq 20 ]
	[ "$(column_of shipping/log4j 4)" -eq 20 ]
}

@test "an interruption ends all processes, removes their files and prints the table" {
	replace t/random/failover/run 'HOME=$TMPDIR/home setsid sleep 600 &' \
	    "echo \$\$ \$! >'$dir/pids'" 'exec sleep 600'
	JOBS=1 start explore tree/t/harness/explore/run 10 failover
	wait_until 60 test -s pids
	stop explore INT
	[ "$status" -eq 130 ]
	[ "$(tail -n 1 explore.out)" = '0 passed, 0 failed, interrupted' ]
	read -r test daemon <pids
	has_ended "$test"
	wait_until 60 has_ended "$daemon"
	prints_nothing find tmp tree/build/log/explore -mindepth 1
}

@test "under nohup, a hangup does not end the search" {
	replace t/random/failover/run 'kill -HUP $PPID'
	run -0 nohup tree/t/harness/explore/run 0.001 failover
}

@test "PROGRAMS_DIR reaches the tests, and omits those that contain the product" {
	ln -s "$build/bin" others
	replace t/random/failover/run 'echo "FAILED: $PROGRAMS_DIR"' 'exit 1'
	PROGRAMS_DIR=others JOBS=1 run -1 tree/t/harness/explore/run 0.00001 failover
	[ "${lines[2]}" = "    FAILED: $build/bin" ]
	[[ $output = *"repeat: env "*" PROGRAMS_DIR=$build/bin t/random/failover/run "* ]]
	PROGRAMS_DIR=others run -0 tree/t/harness/explore/run -l 1
	[[ $output = *operator* && $output != *simulator* ]]
	PROGRAMS_DIR=tmp run -64 tree/t/harness/explore/run 1
	[ "$output" = "explore: PROGRAMS_DIR: $dir/tmp has no program bk-add" ]
	mkdir release
	ln -s "$build"/bin/{bk-{add,read,ledger,bookied},hub-*} release
	PROGRAMS_DIR=release run -0 tree/t/harness/explore/run -l 1
	ln -s "$build"/bin/bk-{ship,listen} release
	PROGRAMS_DIR=release run -64 tree/t/harness/explore/run 1
	[[ $output = *'has no program bk-journal' ]]
}

@test "a wrong MINUTES or test name is refused before anything runs" {
	for minutes in '' 0 -1 abc 5m 1e3 nan '1 2'; do
		run -64 tree/t/harness/explore/run "$minutes"
		[[ $output = "explore: MINUTES must be a number above 0"*"'$minutes'" ]]
	done
	run -64 tree/t/harness/explore/run 1 nonsense
	[[ $output = 'explore: no such test: nonsense; the tests are '* ]]
	[ ! -e ran ]
	run -2 env -u MAKEFLAGS make -s -C "$top" explore MINUTES=abc
	[[ ${lines[0]} = 'explore: MINUTES must be '* ]]
}
