#!/usr/bin/env bats
# Without a configuration, the tools start bookies on demand in the user's state
# directory.
# limit: 180 s
# files: in memory

# shellcheck disable=SC2030,SC2031,SC2034,SC2154 # variables of bats and common.bash
load ../../lib/shell/common
load ../../lib/shell/damage

# count_bookies: prints the number of running bookies.
count_bookies() {
	bk-ledger bookies -o '%p\n' | grep -cx '[1-9][0-9]*' || :
}

@test "the first command starts three bookies and warns once" {
	echo hi >in
	run --separate-stderr -0 bk-add t <in
	[ -z "$output" ]
	warning=$(without_slow_bookies <<<"$stderr")
	[ "$(wc -l <<<"$warning")" -eq 1 ]
	[[ $warning = *"on one disk (in the directory $XDG_STATE_HOME/bk)" ]]
	[ "$(count_bookies)" -eq 3 ]
	run --separate-stderr -0 bk-add t <in
	prints_nothing without_slow_bookies <<<"$stderr"
	[ "$(bk-read t)" = $'hi\nhi' ]
}

@test "on-demand bookies inherit no directory, descriptor, session or umask" {
	x=$(echo hi | bk-add -o '%s\n' t 2>&1 | tail -n 1)
	[ "$x" = hi ]
	local p
	for p in $(bk-ledger bookies -o '%p\n'); do
		[ "$(readlink "/proc/$p/cwd")" = / ]
		[ "$(readlink "/proc/$p/fd/0")" = /dev/null ]
		[ "$(readlink "/proc/$p/fd/1")" = \
		    "$XDG_STATE_HOME/bk/bookie.log" ]
		[ "$(cut -d ' ' -f 6 "/proc/$p/stat")" != \
		    "$(cut -d ' ' -f 6 /proc/$$/stat)" ]
		grep -q '^Umask:.*0077' "/proc/$p/status"
	done
	[ "$(stat -c %a "$XDG_STATE_HOME/bk")" = 700 ]
}

@test "on-demand bookies ignore the settings of a system bookie" {
	echo "metrics 127.0.0.1:$(free_port)" >config
	export BK_CONFIG=config # a relative path
	bk-add -m hi t
	[ "$(count_bookies)" -eq 3 ]
	hub-pub --lossy -m hi t
}

# bats test_tags=ci
@test "on-demand servers follow the setting compression none" {
	local p
	mkdir -p "$XDG_CONFIG_HOME/bk"
	echo 'compression none' >"$XDG_CONFIG_HOME/bk/config"
	# The hub passes the setting on to the bookies that it starts.
	hub-pub --lossy -m hi t
	bk-add -m "$(printf '%05000d' 0)" log
	# A bookie flushes its entries when it stops.
	for p in $(bk-ledger bookies -o '%p\n'); do
		kill "$p"
		wait_until 60 has_ended "$p"
	done
	bk-add -m hi other
	[ "$(bk-ledger du --disk -o '%d\n' log)" -gt 10000 ]
}

@test "concurrent first commands start only three bookies" {
	local i
	for i in 1 2 3 4; do
		start "a$i" bk-add -m "$i" "t$i"
	done
	for i in 1 2 3 4; do
		await "a$i"
		[ "$status" -eq 0 ]
		[ "$(bk-read "t$i")" = "$i" ]
	done
	[ "$(count_bookies)" -eq 3 ]
}

@test "a writer restarts a missing bookie, and bk-ledger list does not" {
	bk-add -m one t
	kill_local b2
	bk-ledger list >/dev/null
	[ "$(count_bookies)" -eq 2 ]
	bk-add -m two t
	[ "$(count_bookies)" -eq 3 ]
	[ "$(bk-read t)" = $'one\ntwo' ]
}

# bats test_tags=ci
@test "a writer that loses all bookies says that it may wait, and restarts them" {
	mkfifo pipe
	bk-add -o '%s\n' t <pipe >acked 2>log 3>&- &
	pid[add]=$!
	exec 7>pipe
	echo one >&7
	wait_until 60 grep -qx one acked
	bk-ledger bookies -o '%p\n' | xargs kill -KILL
	echo two >&7
	exec 7>&-
	await add
	[ "$status" -eq 0 ]
	grep -q 'remaining bookies, or waiting if too few remain$' log
	[ "$(bk-read t)" = $'one\ntwo' ]
}

@test "bk-read --verify starts a stopped bookie" {
	local victim
	seq 9 | bk-add -E 3 -W 3 -A 3 t
	victim=$(bk-ledger bookies -o '%p\n' b1)
	kill -KILL "$victim"
	wait_until 60 has_ended "$victim"
	bk-read --verify t
}

@test "a lookup before the first write exits 66 and names the state directory" {
	run --separate-stderr -66 bk-read t
	[ "$stderr" = "bk-read: t: not found: no cluster is configured, and nothing is stored under $XDG_STATE_HOME/bk yet" ]
	run --separate-stderr -66 bk-ledger bookie b1
	[[ $stderr = "bk-ledger: b1: not found: "* ]]
	[ ! -e "$XDG_STATE_HOME/bk" ]
}

@test "a cluster-wide setting before the first write exits 66, because nothing would keep it" {
	run -66 bk-ledger cluster set lost-delay=10m
	[[ $output = *'nothing is stored under'* ]]
	run -66 bk-ledger replicate --off=2h
	prints_nothing bk-ledger cluster
}

@test "a reader starts the bookies if none is running" {
	bk-add -m one t
	local p
	for p in $(bk-ledger bookies -o '%p\n'); do
		kill -TERM "$p"
		wait_until 60 has_ended "$p"
	done
	[ "$(bk-read t)" = one ]
}

# bats test_tags=ci
@test "check, replicate and show do not treat stopped on-demand bookies as lost" {
	bk-add -m one t
	local command p
	for command in "check t" "replicate -n t" "show --map t"; do
		for p in $(bk-ledger bookies -o '%p\n'); do
			kill -TERM "$p"
			wait_until 60 has_ended "$p"
		done
		# shellcheck disable=SC2086 # a command and its arguments
		run -0 bk-ledger $command
		[[ $output != *!* && $output != *"0 of 2"* ]]
	done
}

# bats test_tags=ci
@test "the daemons exit 73 and name a state directory that they cannot create" {
	export XDG_STATE_HOME=/dev/null
	run --separate-stderr -73 hub-relay
	[ "$stderr" = "hub-relay: error: /dev/null/bk/hub: Not a directory" ]
	run --separate-stderr -73 bk-bookied
	[[ $stderr = "bk-bookied: error: /dev/null/bk/"* ]]
}

# bats test_tags=ci
@test "the state directory may have a long path" {
	XDG_STATE_HOME=$dir/$(printf 'x%.0s' {1..200})
	bk-add -m hi t
	[ "$(bk-read t)" = hi ]
}

@test "a state directory of another user exits 77" {
	mkdir -p "$XDG_STATE_HOME"
	if [ "$(id -u)" -eq 0 ]; then
		mkdir "$XDG_STATE_HOME/bk"
		chown 65534 "$XDG_STATE_HOME/bk"
	else
		ln -s / "$XDG_STATE_HOME/bk"
	fi
	run --separate-stderr -77 bk-add -m hi t
	[[ $stderr = "bk-add: state directory $XDG_STATE_HOME/bk: belongs to \
user "* ]]
}

# bats test_tags=ci
@test "an unusable state directory exits 78 with advice" {
	run --separate-stderr -78 env XDG_STATE_HOME=/proc/x bk-add -m hi t
	[[ $stderr = *"set XDG_STATE_HOME"* ]]
	echo file >not-a-directory
	run -78 env XDG_STATE_HOME="$dir/not-a-directory" bk-add -m hi t
}

# bats test_tags=ci
@test "before the first write, bk-read exits 66 and list prints nothing" {
	run -66 bk-read t
	run -0 bk-ledger list
	[ -z "$output" ]
	[ ! -e "$XDG_STATE_HOME/bk" ]
}

@test "bk-add exits 69 and names the log file if the bookies cannot start" {
	bk-add -m one t
	local p
	for p in $(bk-ledger bookies -o '%p\n'); do
		kill -TERM "$p"
		wait_until 60 has_ended "$p"
	done
	rm -r "$XDG_STATE_HOME"/bk/b?
	touch "$XDG_STATE_HOME"/bk/b{1,2,3}
	run --separate-stderr -69 bk-add -m two t
	[[ ${stderr_lines[0]} = \
	    "bk-add: bookie b1 did not start: "*"/bookie.log" ]]
}
