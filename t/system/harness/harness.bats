# The tests' own tools: a count that can be believed, and nothing left behind.
# limit: 60 s

load ../../lib/shell/common

setup() {
	enter_own_folder
	unset BUILD JOBS LIMIT_SCALE
}

# Makes a tree of its own, with the runner in it and unit tests that are shell
# scripts: program NAME LINE...
program() {
	local file=tree/build/t/$1
	mkdir -p tree/t/{unit,system,lib/shell} tree/build/t
	cp "$top/t/run" tree/t/
	cp "$top/t/lib/shell/reap" tree/t/lib/shell/
	echo "/* limit: 2 s */" >"tree/t/unit/$1.c"
	shift
	printf '%s\n' '#!/bin/sh' "$@" >"$file"
	chmod +x "$file"
}

# test_case NAME STATEMENT...: prints a bats test.
test_case() {
	printf '%s\n' "@test $1 {" "${@:2}" '}'
}

# The last line of a run.
counts() {
	tree/t/run unit | tail -n 1
}

@test "claims that hold and that do not are counted" {
	program one 'echo "ok 1 - a"' 'echo "not ok 2 - b"' 'echo 1..2' 'exit 1'
	program two 'echo "ok 1 - a"' 'echo 1..1'
	[ "$(counts)" = "2 passed, 1 failed" ]
}

@test "all that do not hold make the status 1, none make it 0" {
	program one 'echo "ok 1 - a"' 'echo 1..1'
	run -0 tree/t/run unit
	program two 'echo "not ok 1 - a"' 'echo 1..1'
	run -1 tree/t/run unit
}

@test "a skipped test is a failure" {
	program one 'echo "ok 1 - a # skip no tool"' 'echo 1..1'
	[ "$(counts)" = "0 passed, 1 failed" ]
}

@test "an end before the plan is a failure" {
	program one 'echo "ok 1 - a"'
	[ "$(counts)" = "1 passed, 1 failed" ]
}

@test "fewer claims than planned are failures" {
	program one 'echo 1..3' 'echo "ok 1 - a"'
	[ "$(counts)" = "1 passed, 2 failed" ]
}

@test "death after the last claim is a failure" {
	program one 'echo "ok 1 - a"' 'echo 1..1' 'kill -SEGV $$'
	[ "$(counts)" = "1 passed, 1 failed" ]
}

@test "a program that never ends is ended at its limit, and is a failure" {
	program one 'echo "ok 1 - a"' 'setsid sleep 1000 &' 'sleep 1000'
	[ "$(counts)" = "1 passed, 1 failed" ]
	run -1 pgrep -f "$dir/tree"
}

@test "a test that does not exist is a usage error" {
	program one 'echo 1..0'
	run -64 tree/t/run nonesuch
}

@test "an unknown name is refused even beside a known name" {
	program one 'echo "ok 1 - a"' 'echo 1..1'
	run -0 tree/t/run one
	run -64 tree/t/run one nonesuch
	[ "${lines[-1]}" = "no such test: nonesuch" ]
	run -64 tree/t/run nonesuch one
	run -64 tree/t/run o.e
}

@test "a program that runs no test is a failure" {
	program one 'echo 1..0'
	[ "$(counts)" = "0 passed, 1 failed" ]
}

@test "a test tagged for one store is run and counted on that store only" {
	program one 'echo 1..0'
	{
		printf '# %s: local zk\n' stores
		for tag in local zk; do
			printf '# bats %s=store:%s\n' test_tags $tag
			test_case $tag "[ \$BK_TEST_STORE = $tag ]"
		done
	} >tree/t/system/tags.bats
	PATH=${PATH#*"$BATS_LIBEXEC":} run -0 tree/t/run system zk
	[ "${lines[-1]}" = "2 passed, 0 failed" ]
}

@test "lint reports assertions that cannot fail" {
	for statement in '[ a ] && [ b ]' $'[[ a ]] &&\n((1))' '! true' \
	    'for i in 1 2; do grep a b && [ b ]; done' \
	    'if true; then :; else [ a ] && [ b ]; fi' '[ a ] || return 0'; do
		test_case sample "$statement" true >sample.bats
		run -1 "$top/.ci/assertions" sample.bats
		[[ $output = "sample.bats:2: "* ]]
	done
}

@test "lint accepts && and ! where the status is used" {
	test_case sample 'both() { [ a ] && [ b ]; }' '! true || fail no' \
	    '[ a ] && [ b ] || fail no' 'if [ a ] && [ b ]; then :; fi' \
	    'while :; do [ a ] && break; done' >sample.bats
	prints_nothing "$top/.ci/assertions" sample.bats
}

# runs_sleep PID: the process has completed its exec of sleep. During an exec, its
# environment reads as empty.
runs_sleep() {
	grep -qx sleep "/proc/$1/comm" && grep -q = "/proc/$1/environ"
}

@test "what a test started is found by its folder, also in another session" {
	start one sleep 1000
	setsid --fork sh -c 'echo $$ >other; exec sleep 1000' 3>&-
	wait_until 60 test -s other
	wait_until 60 runs_sleep "${pid[one]}"
	wait_until 60 runs_sleep "$(cat other)"
	"$top/t/lib/shell/reap" "$dir"
	wait_until 60 has_ended "${pid[one]}"
	wait_until 60 has_ended "$(cat other)"
}

@test "a process of a folder whose name only begins alike is spared" {
	start one env -i "AT=$dir-other/x" /bin/sleep 1000
	start two env -i "AT=$dir/x" /bin/sleep 1000
	wait_until 60 runs_sleep "${pid[one]}"
	wait_until 60 runs_sleep "${pid[two]}"
	"$top/t/lib/shell/reap" "$dir"
	wait_until 60 has_ended "${pid[two]}"
	run -1 has_ended "${pid[one]}"
	kill "${pid[one]}"
}

@test "the benchmark table marks the targets that are missed" {
	printf '%s\t%s\t%s\t%s\t%s\t%s\n' \
	    fast rate 30 peer 10 '>= 2' slow rate 19.99 peer 10 '>= 2' \
	    small bytes 8 '' '' '<= 8' large bytes 9 '' '' '<= 8' \
	    plain bytes 9 '' '' '' | awk -f "$top/t/bench/table.awk" >table
	grep -E '^fast .* 3\.00 +>= 2 +met$' table
	grep -E '^small .* met$' table
	grep -E '^plain .* 9$' table
	[ "$(awk '/MISSED/ { printf "%s ", $1 }' table)" = 'slow large ' ]
}
