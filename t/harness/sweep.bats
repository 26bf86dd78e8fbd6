#!/usr/bin/env bats
# t/mutants/sweep/run: which conditions it disables, and when it fails.

load ../lib/shell/common

# Each case has its own source tree, with one source and one unit test.
setup() {
	enter_own_folder
	unset BUILD JOBS MAKEFLAGS
	mkdir -p tmp tree/t/{unit,mutants,lib/shell} tree/build
	export TMPDIR=$dir/tmp
	cp "$top/t/run" tree/t/
	cp -r "$top/t/mutants/sweep" tree/t/mutants/
	cp "$top"/t/lib/shell/{reap,malloc.bash} tree/t/lib/shell/
	cd tree || return
	touch t/mutants/rules.mk
	printf '%s\n' 'source door.c' 'test t/unit/*.c' >t/mutants/sweep/scope
	printf '%s\n' 'build/t/door: door.c t/unit/door.c' \
	    $'\tmkdir -p build/t && cc -std=c23 -I. -o $@ t/unit/door.c' >Makefile
	cat >door.c <<-'END'
		#include <stdlib.h>
		enum bk_status { BK_OK, BK_EACCESS, BK_ENOMEM };

		static bool
		is_valid(int key)
		{
			return (key > 0 && !(key == 13));
		}

		static enum bk_status
		enter(int key, int hour)
		{
			void *p = malloc(1);

			if (p == NULL)
				return (BK_ENOMEM);
			free(p);
			/* if (comment) return (BK_EACCESS); */
			if (!is_valid(key) || (key > 9 && hour > 18))
				return (BK_EACCESS);
			return (BK_OK);
		}
	END
}

# write_test CONDITION: the unit test passes if this holds.
write_test() {
	cat >t/unit/door.c <<-END
		#include <door.c>
		#include <stdio.h>
		int main(void) { printf("%s 1 - door\n1..1\n", $1 ? "ok" : "not ok"); }
	END
}

@test "the sweep disables each operand of a refusal, but no check of an allocation" {
	t/mutants/sweep/run -n | diff - <(
		cat <<-END
			door.c:7: is_valid: key > 0 is always true
			door.c:7: is_valid: key == 13 is always false
			door.c:19: enter: is_valid(key) is always true
			door.c:19: enter: hour > 18 is always false
		END
	)
}

@test "the sweep fails until each mutant is found or excused" {
	write_test 'enter(0, 9) && (enter(10, 20) || true)'
	run -1 t/mutants/sweep/run
	diff <(grep '^not ok' <<<"$output") - <<-END
		not ok - door.c:7: is_valid: key == 13 is always false: no test gets there
		not ok - door.c:19: enter: hour > 18 is always false: no test fails
	END
	write_test 'enter(0, 9) && enter(10, 20)'
	echo 'excuse is_valid: key == 13 is always false' >>t/mutants/sweep/scope
	run -0 t/mutants/sweep/run
	[[ ${lines[-1]} = '# 3 found, 0 survived, '* ]]
	prints_nothing ls -A "$TMPDIR"
}

@test "the sweep fails if a test fails without a mutant, or if the scope is outdated" {
	write_test false
	run -1 t/mutants/sweep/run
	[[ $output = *'t/unit/door.c fails without a mutant' ]]
	echo 'excuse enter: key < 0 is always false' >>t/mutants/sweep/scope
	run -1 t/mutants/sweep/run -n
	[[ $output = 'no such mutant to excuse: '* ]]
	echo 'source door.c leave' >t/mutants/sweep/scope
	run -1 t/mutants/sweep/run -n
	[ "$output" = 'door.c has no function leave' ]
}

@test "the scope of the sweep matches the sources and the quick tests" {
	local pattern quick
	cd "$top"
	t/mutants/sweep/run -n >"$dir/mutants"
	quick=$(t/run -l quick | cut -d ' ' -f 2)
	while read -r pattern; do
		compgen -G "$pattern" | grep -qFx "$quick" || fail "no quick test is $pattern"
	done < <(sed -n 's/^test //p' t/mutants/sweep/scope)
}
