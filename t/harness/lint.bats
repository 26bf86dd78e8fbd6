# The project's own lint checks: .ci/assertions and .ci/structure.

load ../lib/shell/common

# test_case NAME STATEMENT...: prints a bats test.
test_case() {
	printf '%s\n' "@test $1 {" "${@:2}" '}'
}

# bats test_tags=extra
@test ".ci/assertions reports assertions that cannot fail" {
	for statement in '[ a ] && [ b ]' $'[[ a ]] &&\n((1))' '! true' \
	    'for i in 1 2; do grep a b && [ b ]; done' \
	    'if true; then :; else [ a ] && [ b ]; fi' '[ a ] || return 0'; do
		test_case sample "$statement" true >sample.bats
		run -1 "$top/.ci/assertions" sample.bats
		[[ $output = "sample.bats:2: "* ]]
	done
}

# bats test_tags=extra
@test ".ci/assertions accepts && and ! where the status is used" {
	test_case sample 'both() { [ a ] && [ b ]; }' '! true || fail no' \
	    '[ a ] && [ b ] || fail no' 'if [ a ] && [ b ]; then :; fi' \
	    'while :; do [ a ] && break; done' >sample.bats
	prints_nothing "$top/.ci/assertions" sample.bats
}

# bats test_tags=extra
@test ".ci/assertions reports checks for empty output that pass after a crash" {
	for statement in '[ -z "$(bk-read log)" ]' '[[ -z $(timeout 9 sub t) ]]' \
	    '[ "$(bk-read log | sort)" = "" ]' "[[ \$(bk-read log) == '' ]]" \
	    '! bk-ledger list | grep -q 7 || fail' 'prints_nothing sort <(hub-sub t)'; do
		test_case sample "$statement" >sample.bats
		run -1 "$top/.ci/assertions" sample.bats
		[[ $output = "sample.bats:2: this also passes after a crash"* ]]
	done
	test_case sample 'prints_nothing bk-read log' '[ -z "$(sort out | uniq -d)" ]' \
	    '[ -z "$output" ]' '[ "$(bk-read log)" = $expected ]' >sample.bats
	prints_nothing "$top/.ci/assertions" sample.bats
}

# header PATH GUARD [INCLUDE...]: writes a header.
header() {
	local name
	mkdir -p "${1%/*}"
	{
		printf '#ifndef %s\n#define %s\n' "$2" "$2"
		for name in "${@:3}"; do
			printf '#include "%s"\n' "$name"
		done
		echo '#endif'
	} >"$1"
}

# Creates a source tree that follows all rules. The layer "high" may use "low", and
# the folder prog/front may use prog/back.
valid_tree() {
	mkdir .ci
	printf '%b\n' lib/low: 'lib/high: low' 'prog: lib' '\tback:' '\tfront: back' \
	    >.ci/dependencies
	header lib/low/low_impl.h LOW_IMPL_H
	header lib/low/low.h LOW_H low/low_impl.h
	header lib/high/high.h HIGH_H low/low.h
	header prog/back/back.h BACK_H high/high.h
	header prog/front/front.h FRONT_H prog/back/back.h
	header t/unit/test.h TEST_H low/low_impl.h prog/front/front.h
}

check_structure() {
	find lib prog t -name '*.h' | sort | "$top/.ci/structure"
}

@test ".ci/structure accepts allowed includes, and any include in a test" {
	valid_tree
	prints_nothing check_structure
}

@test ".ci/structure reports an include that .ci/dependencies does not allow" {
	valid_tree
	header lib/low/bad.h LOW_BAD_H high/high.h
	header prog/back/bad.h BACK_BAD_H prog/front/front.h
	run -1 check_structure
	[ "$output" = "lib/low/bad.h: lib/low may not use lib/high (high/high.h)
prog/back/bad.h: prog/back may not use prog/front (prog/front/front.h)" ]
}

@test ".ci/structure reports a private header that is used outside its folder" {
	valid_tree
	header lib/high/bad.h BAD_H low/low_impl.h
	run -1 check_structure
	[ "$output" = 'lib/high/bad.h: lib/low/low_impl.h is private to its folder' ]
}

@test ".ci/structure reports an include guard that two headers use" {
	valid_tree
	header prog/back/copy.h LOW_H
	run -1 check_structure
	[ "$output" = 'prog/back/copy.h: guard LOW_H is also defined in lib/low/low.h' ]
}

@test ".ci/structure reports a struct tag that two headers of one program define" {
	valid_tree
	mkdir other
	printf 'struct job {\n};\n' | tee prog/back/job.h other/job.h t/unit/job.h >t/job.h
	prints_nothing "$top/.ci/structure" < <(find prog other t -name '*.h')
	printf 'struct job {\n};\n' >>prog/front/front.h
	run -1 check_structure
	[ "$output" = 'prog/front/front.h: struct job of prog is also defined in prog/back/job.h' ]
}

# function_file PATH NAME STATEMENT: writes a C file that defines one function.
function_file() {
	mkdir -p "${1%/*}"
	printf 'void\n%s(void)\n{\n\t%s\n}\n' "$2" "$3" >"$1"
}

@test ".ci/structure reports a call against the order that a header lists" {
	valid_tree
	printf '%s\n' '/* A file calls only the files above it.' ' *   a.c  first' \
	    ' * + b.c  second' ' * + c.c  third' ' */' >prog/back/order.h
	function_file prog/back/group/a.c first 'p->second("third"); /* second() */'
	function_file prog/back/b.c second 'first(); third();'
	function_file prog/back/c.c third 'second();'
	prints_nothing check_structure
	function_file prog/back/group/a.c first 'later(second);'
	function_file prog/back/d.c fourth 'first();'
	run -1 check_structure
	[ "$output" = "prog/back/order.h: list prog/back/d.c
prog/back/group/a.c: second() is in b.c, which prog/back/order.h lists later" ]
}

@test ".ci/structure counts a deeper folder as part of its parent" {
	valid_tree
	header prog/back/back_impl.h BACK_IMPL_H
	header prog/back/group/group_impl.h GROUP_IMPL_H prog/back/back_impl.h
	prints_nothing check_structure
	header prog/back/other/bad.h BAD_H prog/back/group/group_impl.h
	header prog/back/other/up.h UP_H prog/front/front.h
	run -1 check_structure
	[ "$output" = "prog/back/other/bad.h: prog/back/group/group_impl.h is private to its folder
prog/back/other/up.h: prog/back may not use prog/front (prog/front/front.h)" ]
}

# commit_release: creates a repository whose only commit is the newest release. It has
# the real lint scripts.
commit_release() {
	mkdir -p .ci t/upgrade prog
	cp "$top"/.ci/{lint,changed} .ci
	header lib/low/own.h OWN_H
	header lib/low/inline.h INLINE_H
	echo '#include "low/own.h"' >lib/low/own.c
	printf '#include "low/%s.h"\n' own inline | tee prog/a.c prog/b.c >prog/c.c
	touch .clang-tidy t/upgrade/newest-release
	git init -q
	git add .ci .clang-tidy lib prog t
	git -c user.name=test -c user.email=test@example.org commit -q -m release
	git rev-parse HEAD >t/upgrade/newest-release
}

# selects GROUP [FILE...]: .ci/changed lists exactly these C files.
selects() {
	run -0 .ci/changed "$1" '*.c'
	[ "${lines[*]}" = "${*:2}" ]
}

# bats test_tags=extra
@test ".ci/changed lists new and changed files, and one user of each changed header" {
	commit_release
	selects patterns
	echo >>prog/b.c
	git mv prog/c.c prog/d.c
	selects patterns prog/b.c prog/d.c
	echo >>lib/low/own.h
	selects patterns lib/low/own.c prog/b.c prog/d.c
	echo >>lib/low/inline.h
	selects patterns lib/low/own.c prog/a.c prog/b.c prog/d.c
}

# bats test_tags=extra
@test ".ci/changed omits a moved file, unless it has changed or is new to the group" {
	commit_release
	git mv lib/low/own.c prog
	selects patterns
	[ "$(.ci/changed patterns 'prog/*.c')" = prog/own.c ]
	echo '#include "prog/moved.h"' >>prog/b.c
	selects patterns
	echo >>prog/own.c
	selects patterns prog/own.c
}

# bats test_tags=extra
@test ".ci/changed lists all files if the linter's rules changed or the release is missing" {
	local all=(lib/low/own.c prog/{a,b,c}.c)
	commit_release
	echo >>.clang-tidy
	selects patterns "${all[@]}"
	selects faults
	sed -i 's/--enable=warning/&,style/' .ci/lint
	selects faults "${all[@]}"
	selects layout
	echo 0123456789 >t/upgrade/newest-release
	selects layout "${all[@]}"
}

# bats test_tags=extra
@test ".ci/lint omits unchanged files only with --changed" {
	commit_release
	mkdir bin
	printf '#!/bin/sh\nshift 2; echo "$@"; exit 1\n' >bin/clang-format
	chmod +x bin/clang-format
	PATH=$dir/bin:$PATH
	.ci/lint --changed layout
	echo >>prog/b.c
	run -1 .ci/lint --changed layout
	[ "${lines[0]}" = prog/b.c ]
	run -1 .ci/lint layout
	[[ ${lines[0]} = *'prog/a.c prog/b.c prog/c.c' ]]
}
