#!/usr/bin/env bats
# Release 0.5.0 and the current programs share a cursor file and a log.
# bats file_tags=release
# suite: ops

# shellcheck disable=SC2034 # for releases.bash
release=82ff49cb
load ../../lib/shell/common
load ../../lib/shell/releases

setup_file() {
	build_release
}

setup() {
	enter_own_folder
	mkdir -p "$XDG_CONFIG_HOME/bk"
	echo 'ensemble 1' >"$XDG_CONFIG_HOME/bk/config"
	new_cluster
	start_bookies 1
}

# polls RELEASE CURSOR WANT: bk-read prints WANT, and reports nothing.
polls() {
	run -0 "$1" bk-read --cursor "$2" log
	[ "$output" = "$3" ]
}

@test "a cursor remembers the empty ledgers of an old writer, and the release still reads it" {
	old bk-add -m 1 log
	old bk-add -m x other
	polls old cursor 1
	old bk-add log </dev/null
	old bk-add log </dev/null
	cp cursor absent
	polls new cursor ''
	bk-read --cursor cursor other
	cp cursor shared
	polls old shared ''
	bk-ledger truncate -y --count 2 log
	polls old shared ''
	old bk-add -m 2 log
	cp cursor late
	bk-ledger truncate -y --count 1 log
	polls new cursor 2
	# Nothing shows that the ledgers which this cursor has not seen were empty.
	run -1 bk-read --cursor absent log
	old bk-add -m 3 log
	polls old cursor 3
	bk-ledger truncate -y --count 1 log
	run -1 bk-read --cursor late log
	run -1 old bk-read --cursor shared log
}
