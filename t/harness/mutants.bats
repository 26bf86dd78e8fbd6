#!/usr/bin/env bats
# t/mutants/run: which patches count as found, and how its workers share them.

load ../lib/shell/common

# Each case has its own source tree. Its only unit test is a copy of the script "rules",
# in which each line "has_NAME=true" is a rule.
setup() {
	enter_own_folder
	unset BUILD JOBS LIMIT_SCALE MAKEFLAGS
	mkdir -p tmp tree/t/{unit,mutants,lib/shell} tree/build/t
	export TMPDIR=$dir/tmp
	cp "$top/t/run" tree/t/
	cp "$top/t/mutants/run" tree/t/mutants/
	cp "$top"/t/lib/shell/{reap,malloc.bash,free-port} tree/t/lib/shell/
	touch tree/t/unit/rules.c tree/t/mutants/rules.mk
	printf '%s\n' '.PHONY: build/t/rules' 'build/t/rules: ; sh -n rules && cp rules $@' \
	    >tree/Makefile
	cat >tree/rules <<-END
		#!/bin/bash
		has_sync=true
		has_lock=true
		has_quorum=true
		has_unused=true
		echo \$has_sync \$has_lock \$has_quorum \$has_unused >>'$dir/runs'
		t/lib/shell/free-port >>'$dir/ports'
		echo 'running: sync'
		\$has_sync && echo 'ok 1 - sync' || echo \$'not ok 1 - sync\n# no sync'
		echo 'running: lock'
		\$has_lock || echo \$'not ok 2 - lock\n# no lock'
		\$has_lock || exec sleep infinity
		echo 'ok 2 - lock'
		echo 'running: quorum'
		\$has_sync || exec sleep infinity
		echo '# no quorum'
		\$has_quorum || exit 134
		echo \$'ok 3 - quorum\nrunning: broken\nnot ok 4 - broken\n# no sync\n1..4'
	END
	chmod +x tree/rules
	make -s -C tree
}

# mutant NAME CASE EXPECTED COMMAND
mutant() {
	printf '%s\n' '# rules' '# A rule.' '# test: t/unit/rules.c' "# case: $2" "# expect: $3" \
	    "$4" >"tree/t/mutants/$1.sed"
}

results() {
	sed -n 's/, [0-9]* s$//p' <<<"$output" | sort
}

@test "each patch runs once and alone, even if the test hangs after its failure" {
	local rule jobs
	for rule in sync lock quorum; do
		mutant $rule $rule "no $rule" "s/^has_$rule=true/has_$rule=false/"
	done
	tree/t/lib/shell/free-port >ports
	for jobs in 1 2 6; do
		rm -f runs
		JOBS=$jobs run -0 timeout 300 tree/t/mutants/run
		results | diff - <(printf 'ok - %s: found by t/unit/rules.c\n' lock quorum sync)
		[ "${lines[-1]}" = '# 3 passed, 0 failed' ]
		sort runs | diff - <(printf '%s true\n' 'false true true' 'true false true' \
		    'true true false' 'true true true')
		prints_nothing find tmp tree/build -path '*/tmp/tmp.*' -o -name 'mutants.*'
	done
	# With one port, a test could reach a server that has another patch.
	[ "$(sort -u ports | wc -l)" = 13 ]
}

@test "a patch counts only if it makes its case fail with the expected text" {
	mutant found sync 'no sync' 's/^has_sync=true/has_sync=false/'
	mutant harmless quorum 'no quorum' 's/^has_unused=true/has_unused=false/'
	mutant invalid sync 'no sync' 's/^has_sync=true/if/'
	mutant other-reason sync 'no lock' 's/^has_sync=true/has_sync=false/'
	mutant outdated sync 'no sync' 's/^has_gone=true//'
	mutant with-failing-case broken 'no sync' 's/^has_unused=true/has_unused=false/'
	run -1 timeout 300 tree/t/mutants/run
	diff <(results) - <<-END
		not ok - harmless: 'quorum' does not fail
		not ok - invalid: it does not compile
		not ok - other-reason: it fails for another reason
		not ok - outdated: 's/^has_gone=true//' no longer changes rules
		not ok - with-failing-case: 'broken' does not pass with the rule
		ok - found: found by t/unit/rules.c
	END
	[ "${lines[-1]}" = '# 1 passed, 5 failed' ]
}
