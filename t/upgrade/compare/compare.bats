#!/usr/bin/env bats
# Ordinary command lines have the same results as with the newest release, except for
# those in t/upgrade/compare/differences.
# limit: 800 s
# bats file_tags=release
# suite: ops

load ../../lib/shell/common
load ../../lib/shell/releases

setup_file() {
	build_release
}

# compare RELEASE_BIN CURRENT_BIN FOLDER
compare() {
	TMPDIR=$dir python3 -B "$top/t/upgrade/compare/compare.py" "$@" 3>&- 4>&-
}

@test "the corpus has exactly the listed differences" {
	compare "$old" "$build/bin" "$top/t/upgrade/compare"
}

# compare_changed SCRIPT: compares the programs with a set in which bk-add is the
# shell script. Its variable $add is the real program.
compare_changed() {
	mkdir -p changed corpus
	printf '%s\n' 'bk-add -m first app' >corpus/one
	printf '#!/bin/sh\nadd=%s\n%s\n' "$build/bin/bk-add" "$1" >changed/bk-add
	chmod +x changed/bk-add
	compare "$build/bin" changed .
}

@test "a change of the output or of a stored entry must be listed with a reason" {
	: >differences
	run -1 compare_changed '$add -m other app; echo more'
	[[ $output = *'is not listed:'*'+output more'*'-stored +app 1:0 first'* ]]
	[[ $output = *'+stored +app 1:0 other'* ]]
	grep '^[-+]\|^one' <<<"$output" >differences
	run -1 compare_changed '$add -m other app; echo more'
	[[ $output = *'gives no reason'* ]]
	sed -i '1i # The entry has another text.' differences
	compare_changed '$add -m other app; echo more'
}

@test "a listed difference that does not occur is a failure" {
	printf '%s\n' '# bk-add fails.' 'one$ bk-add -m first app' '-status 0' '+status 1' \
	    >differences
	run -1 compare_changed 'exec $add "$@"'
	[[ $output = 'This listed difference does not occur:'* ]]
}
