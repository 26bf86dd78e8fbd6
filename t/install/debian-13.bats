#!/usr/bin/env bats
# Runs the README's commands on the committed tree, in a new Debian 13 that has only
# apt, make and this machine's Python. The second case uses the build of the first.
# limit: 900 s
# bats file_tags=root,release
# suite: ops

load ../lib/shell/common
load ../lib/shell/debian

setup_file() {
	export fresh=$BATS_FILE_TMPDIR/fresh
	new_debian trixie --include=make
	cp -aT "$(python3 -c 'import sys; print(sys.base_prefix)')/" "$fresh/opt/python"
	ln -s /opt/python/bin/python3 "$fresh/usr/local/bin"
	git -C "$top" archive --prefix=src/bk/ HEAD | tar -x -C "$fresh"
}

teardown_file() {
	rm -rf "$fresh"
}

# makes_cleanly TARGET: "make TARGET" succeeds, and its standard error has nothing but
# bk-add's notices in the demo. Its standard output is kept in the file "out".
makes_cleanly() {
	grep -q "^ *make $1\>" "$top/README"
	in_debian PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin env -C /src/bk make "$1" \
	    </dev/null >out 2>errors.log 3>&- ||
	    fail "$(grep -vE '^(CC|LINK|ok) ' out)"
	without_slow_bookies <errors.log >errors
	run -1 grep -v '^bk-add: no cluster is configured; ' errors
	run -1 grep -iE 'warning:|error:|not found|no such file|deprecated' out
}

@test "make demo installs a compiler and passes without stray errors" {
	grep -q '^13\.' "$fresh/etc/debian_version"
	[ ! -e "$fresh/usr/bin/gcc" ]
	makes_cleanly demo
	grep -qx 'The output is identical to the log.' out
}

@test "make check passes without stray errors, also on ZooKeeper" {
	makes_cleanly check
	[[ $(tail -n 1 out) = [1-9]*' passed, 0 failed' ]]
	grep -q '^ok  *zk ' out
}
