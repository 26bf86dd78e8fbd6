#!/usr/bin/env bats
# Each host can have its own log, and a shipper that waits for another is reported.
# stores: local zk

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and common.bash
load ../../../lib/shell/common

setup() {
	enter_own_folder
	new_cluster
	start_bookies 1
	mkdir -p "$XDG_CONFIG_HOME/bk"
	echo 'ensemble 1' >"$XDG_CONFIG_HOME/bk/config"
	echo one >one.log
	echo two >"it's two.log"
}

# has LOG TEXT: the log consists of this text.
has() {
	[ "$(bk-read "$1" 2>/dev/null)" = "$2" ]
}

# impatient COMMAND...: execs the command with a clock that runs ten times too fast.
impatient() {
	LD_PRELOAD=$(clock_preload) FAKETIME='+0 x10' exec "$@"
}

# shippers FILTER: prints a part of each problem that the check "shippers" finds.
shippers() {
	bk-ledger status -J | jq -r ".problems[] | select(.check == \"shippers\") | $1"
}

is_reported() {
	[ -n "$(shippers .problem)" ]
}

@test "%h and %f in a log name stand for the host and the file" {
	echo piped | bk-add 'a.%h'
	has "a.$HOSTNAME" piped
	bk-ship --plain 'b.%h.%f' "$dir/one.log"
	has "b.${HOSTNAME//./_}.one.log" one
	run -64 bk-add -m text 'a.%f'
	run -64 bk-add -m text 'a.%x'
	run -64 bk-add -m text 'a.%'
}

# bats test_tags=root
@test "hosts whose names a log cannot have get valid and distinct logs" {
	local host
	for host in 'web 1' 'web:1' web_1 -web 123; do
		unshare --uts sh -c 'printf %s "$1" >/proc/sys/kernel/hostname
		    bk-add -m "$1" %h' sh "$host"
	done
	[ "$(bk-read --match '*' -o '%n\n' | sort -u | wc -l)" = 5 ]
	has web_1 web_1
}

# bats test_tags=root
@test "a dot in a host name cannot be confused with one in a file name" {
	local host
	echo line | tee b.c >c
	for host in a a.b a_b; do
		unshare --uts sh -c 'printf %s "$1" >/proc/sys/kernel/hostname
		    bk-ship --plain %h.%f "*c"' sh "$host"
	done
	[ "$(bk-read --match '*' -o '%n\n' | sort -u | wc -l)" = 6 ]
	has a_b.c line
}

# bats test_tags=store:local
@test "status reports a shipper that waits for another, and its fix works" {
	start first bk-ship --plain -F app one.log
	wait_until 60 has app one
	start job impatient bk-add --wait -m job app
	wait_until 60 grep -q waiting job.log
	start second impatient bk-ship --plain -F app "it's two.log"
	wait_until 60 is_reported
	[[ $(shippers .problem) = "process ${pid[second]} on "*" log app, which process ${pid[first]} on "*writing ]]
	[ "$(shippers .check)" = shippers ]
	shippers .fix >fix
	grep -F "exec bk-ship --plain -F 'app.%h.%f' " fix
	(cd / && bash "$dir/fix" 3>&- 4>&-)
	await second
	wait_until 60 sh -c "bk-read --match 'app.${HOSTNAME//./_}.*' | grep -qx two"
	run -1 is_reported
}

# bats test_tags=store:local
@test "status reports a waiting service until it gets the log, and starts no copy of it" {
	start first bk-ship --plain -F app one.log
	wait_until 60 has app one
	start second impatient sh -c 'SYSTEMD_EXEC_PID=$$ exec "$@"' sh \
	    bk-ship --plain -F app "it's two.log"
	wait_until 60 is_reported
	[ "$(shippers .fix)" = "kill ${pid[second]}" ]
	stop first
	wait_until 60 has app $'one\ntwo'
	run -1 is_reported
}

# bats test_tags=store:local
@test "the record of a waiting shipper has no expression" {
	start first bk-ship --plain -F app one.log
	wait_until 60 has app one
	start second impatient bk-ship --plain -F --mask hunter2 app "it's two.log"
	wait_until 60 is_reported
	[ "$(shippers .fix)" = "kill ${pid[second]}" ]
}

@test "a handover between two shippers is no problem" {
	start first bk-ship --plain -F app one.log
	wait_until 60 has app one
	start second bk-ship --plain -F app one.log
	wait_until 60 grep -q waiting second.log
	run -1 is_reported
}
