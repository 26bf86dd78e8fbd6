#!/usr/bin/env bats
# Which tests of this source tree each target runs.

load ../lib/shell/common
load ../lib/shell/programs

# cases_of TARGET...: lists the cases that the targets of the Makefile run.
cases_of() {
	local suites
	suites=$(env -u MAKEFLAGS make -n -C "$top" RUN_OPTIONS= "$@" |
	    sed -n 's,.* t/run \([^|]*\).*,\1,p')
	# shellcheck disable=SC2086 # a list of words
	"$top/t/run" -L ${suites:?}
}

# tests_in FOLDER...: prints the C files, and the file and name of each bats case.
tests_in() (
	cd "$top" || exit
	find "$@" -path 't/unit/*.c' -o -path 't/fuzz/*.c'
	grep -r --include='*.bats' '^@test' "$@" | sed 's/:@test "\(.*\)" {$/\t\1/'
)

# files_of PATTERN: prints the bats files whose line "# suite:" names a matching suite.
files_of() (
	cd "$top" || exit
	grep -rlxE --include='*.bats' "# suite: ($1)" t
)

# omitted_by LIST...: copies the lines of tests_in that no list of cases_of includes.
omitted_by() {
	sort -u | comm -23 - <(sed -E 's/^\S+ (\S+)[^\t]*/\1/' "$@" | sort -u)
}

# Prints the file's tags, the case's tags and the code of each case with the tag "quick".
quick_code() {
	grep -rLZ --include='*.bats' '^# suite: ' "$top/t" | xargs -0 awk '
	    FNR == 1 { file_tags = "" }
	    /^# bats file_tags=/ { file_tags = $0 }
	    /^# bats test_tags=/ { tags = $0 }
	    on && !/^\t*#/ && FILENAME !~ /selection.bats$/
	    /^@test/ { if (on = (file_tags tags) ~ /quick/) print file_tags tags; tags = "" }
	    /^}/ { on = 0 }'
}

is_in_code() {
	grep -E "(^|[[:space:](])$*([ )]|\$)" code | grep -qv -e --help
}

# bats test_tags=quick
@test "the quick cases run every program and every command of bk-ledger" {
	quick_code >code
	programs | grep -x 'bk-ledger status'
	each is_in_code
	run ! is_in_code bk-ledger nonesuch
}

# bats test_tags=quick
@test "no quick case is slow, or needs root or an extra package" {
	quick_code | grep '^# bats' >tags
	run -1 grep -E 'slow|release|root|extra' tags
}

# bats test_tags=root
@test "a target runs each case, and each unit test runs with sanitizers" {
	local target
	for target in check check-rest; do
		grep -qE "^step .* make $target( |\$)" "$top/.ci/run"
	done
	cases_of check check-rest >ci
	cases_of check-release >release
	cases_of check-long >long

	files_of 'long|recipes' >long-files
	tests_in t | grep -vFf long-files >wanted
	"$top/t/interop/run" --groups >>wanted
	omitted_by ci release <wanted | diff /dev/null -
	tests_in t | grep -Ff long-files | omitted_by long | diff /dev/null -
	# The check notices an omission.
	omitted_by ci <wanted | grep -q '^t/install/packages.bats'

	cases_of check-wide >wide
	grep -P '^\S+ \S+ release\t' release >tagged
	tests_in t | grep -F .bats | grep -vFf <(files_of 'long|recipes|soak|memcheck') |
	    omitted_by ci wide tagged | diff /dev/null -
	grep '^san-unit' wide >sanitized
	tests_in t/unit | omitted_by sanitized | diff /dev/null -
}

@test "the shorthand targets run their suites" {
	env -u MAKEFLAGS make -n -C "$top" RUN_OPTIONS= \
	    check-{all,unit,bats,ops,recipes,interop,deep} | sed -n 's,.* t/run  *,,p' >suites
	diff suites - <<-END
		quick slow ops acceptance interop
		unit
		system
		ops acceptance
		recipes
		interop
		sim powerloss fuzz san
	END
}

@test "make check-release runs the patches of t/mutants, and each still applies" {
	env -u MAKEFLAGS make -n -C "$top" check-release | grep '^t/mutants/run ||'
	env -u MAKEFLAGS make -n -C "$top" check-release | grep '^t/mutants/sweep/run ||'
	"$top/t/mutants/run" -n
}
