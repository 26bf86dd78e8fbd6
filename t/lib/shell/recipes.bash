# What tests of bk-recipes(7) share: a recipe is the displays under the heading
# that the test is named by. Load after lib and examples.
# shellcheck shell=bash disable=SC2154 # variables of bats and of lib

# recipe [N]: its Nth display, with the programs where they are here. Scripts of
# daemons, which begin with little environment, find the cluster, too.
recipe() {
	display bk-recipes.7 "$BATS_TEST_DESCRIPTION" "$@" |
	    sed "s,/usr/local/bin/,$build/bin/,; s,/usr/local/lib/,$dir/,
		1s,^#!/bin/sh,&\nexport PATH='$PATH' XDG_STATE_HOME='$XDG_STATE_HOME',"
}

# has TEXT NAME: an entry of the name is this text, or has it in it.
has() {
	bk-read "$2" 2>/dev/null | grep -qF -- "$1"
}

# open_way: other users may pass through to our folder.
open_way() {
	local at=$dir
	while [ "$at" != / ]; do
		[ -n "$(find "$at" -maxdepth 0 -perm -og=x)" ] ||
		    chmod a+x "$at"
		at=${at%/*}
		at=${at:-/}
	done
}
