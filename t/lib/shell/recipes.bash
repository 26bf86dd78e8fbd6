# Helpers for the tests of bk-recipes(7). The name of each test begins with the heading
# of its recipe and a colon. Load this file after common.bash and examples.bash.
# shellcheck shell=bash disable=SC2154 # variables of bats and of common.bash

# recipe [N]: prints the Nth display of the current test's recipe, with installation
# paths replaced by those of the test. A script also gets the test's PATH and state
# directory, because daemons start scripts with a minimal environment.
recipe() {
	display bk-recipes.7 "${BATS_TEST_DESCRIPTION%%:*}" "$@" |
	    sed "s,/usr/local/bin/,$build/bin/,; s,/usr/local/lib/,$dir/,
		1s,^#!/bin/sh,&\nexport PATH='$PATH' XDG_STATE_HOME='$XDG_STATE_HOME',"
}

# has TEXT NAME: succeeds if an entry of the named log NAME contains TEXT.
has() {
	bk-read "$2" 2>/dev/null | grep -qF -- "$1"
}

# open_way: lets other users traverse the path to the test's directory.
open_way() {
	local at=$dir
	while [ "$at" != / ]; do
		[ -n "$(find "$at" -maxdepth 0 -perm -og=x)" ] ||
		    chmod a+x "$at"
		at=${at%/*}
		at=${at:-/}
	done
}
