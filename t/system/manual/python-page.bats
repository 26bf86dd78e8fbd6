#!/usr/bin/env bats
# Keeps bk-python(7) equal to the README of the Python package, whose examples the tests
# in t/system/libbk run.

load ../../lib/shell/common
load ../../lib/shell/examples

readme=$top/lib/api/python/README.md

# Prints the distinct words of standard input, without regard to case.
words() {
	grep -oE '\w+' | tr '[:upper:]' '[:lower:]' | sort -u
}

@test "bk-python(7) is generated from the current README of the package" {
	"$top/lib/api/python/manual_page.py" | diff "$top/man/bk-python.7" - ||
	    fail 'run "lib/api/python/manual_page.py >man/bk-python.7"'
}

@test "the formatted page has all words of the README, and its code unchanged" {
	plain bk-python.7 >page
	grep -v '^```' "$readme" | words >wanted
	words <page | comm -13 - wanted | diff /dev/null -
	awk '/^```/ { on = !on; next } on && NF { print "       " $0 }' "$readme" >code
	grep -q 'import bk' code
	run -1 grep -vxFf page code
}
