# t/run: how it selects tests, counts their results and enforces time limits.
# limit: 60 s

load ../lib/shell/common

# Each case has its own source tree with a copy of the runner.
setup() {
	enter_own_folder
	unset BUILD JOBS LIMIT_SCALE
	# The inner runner must find the bats command, not its internal namesake.
	PATH=${PATH//"$BATS_LIBEXEC:"/}
	mkdir -p tree/t/{unit,system,lib/shell} tree/build/t
	cp "$top/t/run" tree/t/
	cp "$top"/t/lib/shell/{reap,malloc.bash} tree/t/lib/shell/
}

# program NAME LINE...: adds a unit test whose program is a shell script.
program() {
	local file=tree/build/t/$1
	: >"tree/t/unit/$1.c"
	shift
	printf '%s\n' '#!/bin/sh' "$@" >"$file"
	chmod +x "$file"
}

# test_case NAME STATEMENT...: prints a bats test.
test_case() {
	printf '%s\n' "@test $1 {" "${@:2}" '}'
}

# tagged_case NAME TAGS: prints a bats test that records its name and store in the
# file "ran".
tagged_case() {
	printf '# bats %s=%s\n' test_tags "$2"
	test_case "$1" "echo $1 \$BK_TEST_STORE >>'$dir/ran'"
}

# Runs the unit tests and prints the line with the totals.
counts() {
	tree/t/run unit | tail -n 1
}

@test "passed and failed cases are added up over all programs" {
	program one 'echo "ok 1 - a"' 'echo "not ok 2 - b"' 'echo 1..2' 'exit 1'
	program two 'echo "ok 1 - a"' 'echo 1..1'
	[ "$(counts)" = "2 passed, 1 failed" ]
}

@test "the exit status is 0 if all cases pass and 1 if any fails" {
	program one 'echo "ok 1 - a"' 'echo 1..1'
	run -0 tree/t/run unit
	program two 'echo "not ok 1 - a"' 'echo 1..1'
	run -1 tree/t/run unit
}

@test "a unit test runs with the malloc perturbation" {
	program one "'$build/t/helper/fresh-memory' >bytes" 'echo "ok 1"' 'echo 1..1'
	env -u GLIBC_TUNABLES tree/t/run unit
	[ "$(<tree/bytes)" = "$(fresh-memory)" ]
}

@test "a skipped test is a failure" {
	program one 'echo "ok 1 - a # skip no tool"' 'echo 1..1'
	[ "$(counts)" = "0 passed, 1 failed" ]
}

@test "a program that exits without printing a plan is a failure" {
	program one 'echo "ok 1 - a"'
	[ "$(counts)" = "1 passed, 1 failed" ]
}

@test "each planned case that did not run is a failure" {
	program one 'echo 1..3' 'echo "ok 1 - a"'
	[ "$(counts)" = "1 passed, 2 failed" ]
}

@test "a crash after the last case is a failure" {
	program one 'echo "ok 1 - a"' 'echo 1..1' 'kill -SEGV $$'
	[ "$(counts)" = "1 passed, 1 failed" ]
}

@test "a program that exceeds its time limit fails" {
	program one 'sleep 1000'
	echo '/* limit: 1 s */' >tree/t/unit/one.c
	LIMIT_SCALE=1 run -1 tree/t/run unit
	[[ $output = *'timed out after 1 s'* ]]
	[ "${lines[-1]}" = "0 passed, 1 failed" ]
}

@test "the processes of a program that timed out are killed, even in another session" {
	# The program's parent is timeout(1). Once it waits for the program, SIGALRM
	# tells it that the limit has passed.
	program one 'echo "ok 1 - a"' 'mkfifo started' \
	    "setsid sh -c 'echo \$\$ >started; sleep 1000; :' &" \
	    'cat started >daemon' \
	    'until grep -q "^State:.S" /proc/$PPID/status; do :; done' \
	    'kill -ALRM $PPID' 'sleep 1000'
	run -1 tree/t/run unit
	[[ $output = *'timed out after'* ]]
	[ "${lines[-1]}" = "1 passed, 1 failed" ]
	[ -s tree/daemon ]
	wait_until 60 has_ended "$(cat tree/daemon)"
	run -1 pgrep -f "$dir/tree"
}

@test "an interrupted run names the jobs that have not ended" {
	program ends 'echo "ok 1 - a"' 'echo 1..1'
	program hangs 'touch started' 'sleep 1000'
	start runner tree/t/run unit
	wait_until 60 grep -q '^ok .*ends.c' runner.out
	wait_until 60 test -e tree/started
	kill "${pid[runner]}"
	await runner
	[ "$status" = 130 ]
	[ "$(grep interrupted runner.out)" = \
	    'FAILED  interrupted: unit t/unit/hangs.c; see build/log/unit-unit-hangs.c.tap' ]
}

@test "each job has its own session, in which job control works" {
	program one "cut -d ' ' -f 6 /proc/self/stat >>sessions" \
	    'sleep 1000 & kill -TSTP $!' \
	    'until grep -q "^State:.T" /proc/$!/status; do :; done' \
	    'kill -KILL $!' 'echo "ok 1 - a"' 'echo 1..1'
	program two '. build/t/one'
	[ "$(counts)" = "2 passed, 0 failed" ]
	[ "$(sort -u tree/sessions | wc -l)" = 2 ]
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
	{
		printf '# %s: local zk\n' stores
		for tag in local zk; do
			printf '# bats %s=store:%s\n' test_tags $tag
			test_case $tag "[ \$BK_TEST_STORE = $tag ]"
		done
	} >tree/t/system/tags.bats
	run -0 tree/t/run system zk
	[ "${lines[-1]}" = "2 passed, 0 failed" ]
}

@test "--help prints the usage and exits 0, and an invalid option exits 64" {
	run -0 --separate-stderr tree/t/run --help
	[[ ${lines[0]} = 'usage: t/run '* ]]
	[ -z "$stderr" ]
	local usage=$output option
	[ "$(tree/t/run -h)" = "$usage" ]
	for option in --xyzzy -f; do
		run -64 --separate-stderr tree/t/run $option
		[ -z "$output" ]
		[ "$stderr" = "$usage" ]
	done
}

@test "-l lists the selected jobs and runs none" {
	program one "touch '$dir/ran'" 'echo "ok 1 - a"' 'echo 1..1'
	[ "$(tree/t/run -l)" = 'unit t/unit/one.c' ]
	[ ! -e ran ]
	run -0 tree/t/run
	[ -e ran ]
}

@test "a path selects a file or a folder, relative to the caller or to the tree" {
	local first='local t/system/part/first.bats' path
	mkdir tree/t/system/{part,other}
	for path in part/first part/second other/third; do
		test_case sample true >"tree/t/system/$path.bats"
	done
	for path in {,tree/,"$dir/tree/"}t/system/part/first.bats; do
		[ "$(tree/t/run -l "$path")" = "$first" ]
	done
	[ "$(cd tree/t/system/part && ../../run -l first.bats)" = "$first" ]
	# A file that two operands select is run once.
	run -0 tree/t/run -l t/system/part first
	[ "$output" = "$first"$'\nlocal t/system/part/second.bats' ]
	run -64 tree/t/run -l t/system/part/missing.bats
}

@test "-f runs only the matching cases, and exits 64 if none matches" {
	{
		tagged_case apple quick
		tagged_case banana quick
	} >tree/t/system/fruit.bats
	tagged_case carrot quick >tree/t/system/vegetables.bats
	run -0 tree/t/run -f '^b.n' t/system
	[ "${lines[-1]}" = "1 passed, 0 failed" ]
	[ "$(cat ran)" = 'banana local' ]
	run -64 tree/t/run -f cherry t/system
}

@test "the suites quick and slow together run every case exactly once" {
	local name
	for name in fast long; do
		program $name "echo $name unit >>'$dir/ran'" 'echo "ok 1"' 'echo 1..1'
	done
	echo '/* suite: slow */' >tree/t/unit/long.c
	# The quick suite runs hub-pub/pub.bats on ZooKeeper too, but not other.bats.
	mkdir tree/t/system/hub-pub
	{
		printf '# %s: local zk\n' stores
		tagged_case plain quick
		tagged_case slow slow,store:zk
		tagged_case extra extra,store:local
		tagged_case both slow,release,store:local
	} >tree/t/system/hub-pub/pub.bats
	{
		printf '# %s: local zk\n' stores
		tagged_case other quick
	} >tree/t/system/other.bats
	tagged_case whole unrelated >tree/t/system/whole.bats

	run -0 tree/t/run quick
	[ "${lines[-1]}" = "4 passed, 0 failed" ]
	sort ran | diff - <(printf '%s\n' 'fast unit' 'other local' 'plain local' \
	    'plain zk')
	rm ran
	run -0 tree/t/run slow
	[ "${lines[-1]}" = "6 passed, 0 failed" ]
	sort ran | diff - <(printf '%s\n' 'both local' 'extra local' 'long unit' \
	    'other zk' 'slow zk' 'whole local')
}

@test "the suites quick, ci and release divide the cases, and run those that -L lists" {
	local suite job
	mkdir -p tree/t/{interop,install}
	printf '#!/bin/sh\n' >tree/t/interop/run
	chmod +x tree/t/interop/run
	{
		printf '# %s: local zk\n' stores
		tagged_case cheap quick
		tagged_case plain unrelated
		tagged_case sessions 'slow, store:zk'
		tagged_case costly release,store:zk
	} >tree/t/system/both.bats
	{
		printf '# %s\n' sanitizers 'stores: zk'
		tagged_case only unrelated
	} >tree/t/system/only.bats
	{
		printf '# %s: ops\n' suite
		printf '# bats %s=release\n' file_tags
		tagged_case whole unrelated
	} >tree/t/install/whole.bats

	for suite in quick ci release; do
		echo "$suite:" | tee -a ran
		tree/t/run -L $suite | grep -F .bats
		tree/t/run -l $suite | grep -F .bats | while read -ra job; do
			BK_TEST_FILTER='' tree/t/run --job "${job[@]}" >&2 </dev/null
		done
	done >listed
	diff listed - <<-END
		quick:
		local t/system/both.bats quick	cheap
		ci:
		local t/system/both.bats ci	plain
		zk t/system/both.bats specific	sessions
		zk t/system/only.bats ci	only
		release:
		local t/install/whole.bats release	whole
		zk t/system/both.bats release	costly
	END
	sed -E 's/^(san-)?(\S+) .*\t(.*)/\3 \2/' listed | diff - ran

	# After a release, its files belong to the suite wide, and only new ones to ci.
	cd tree
	git init -q
	git add t/system/only.bats
	git -c user.name=test -c user.email=test@example.org commit -q -m release
	mkdir -p t/upgrade
	git rev-parse HEAD >t/upgrade/newest-release
	[ "$(t/run -l wide | grep -F .bats)" = 'san-zk t/system/only.bats ci' ]
	t/run -l ci | grep -F .bats | diff - <(printf '%s\n' \
	    'local t/system/both.bats ci' 'zk t/system/both.bats specific')
	# The suite ci keeps the tagged cases of an old file, and the suite wide sanitizes them.
	tagged_case kept ci >>t/system/only.bats
	[ "$(t/run -L ci | grep -F only.bats)" = $'zk t/system/only.bats tagged\tkept' ]
	t/run -L wide | grep -x $'san-zk t/system/only.bats ci\tkept'
	: >../ran
	BK_TEST_FILTER='' t/run --job zk t/system/only.bats tagged </dev/null
	[ "$(<../ran)" = 'kept zk' ]
}

# bats test_tags=extra
@test "with -m, a quick case fails if it needs a package that make check lacks" {
	mkdir tree/.ci
	cp "$top"/.ci/{commands,packages} tree/.ci
	{
		printf '# bats %s=quick\n' test_tags
		test_case declared 'zstd --version'
		printf '# bats %s=quick\n' test_tags
		test_case undeclared 'valgrind --version'
		printf '# bats %s=extra\n' test_tags
		test_case tagged 'valgrind --version'
	} >tree/t/system/needs.bats
	run -1 tree/t/run -m quick slow
	[[ $output = *'not ok 2 undeclared'* ]]
	[ "${lines[-1]}" = '2 passed, 1 failed' ]
}
