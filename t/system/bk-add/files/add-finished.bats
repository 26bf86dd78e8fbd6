#!/usr/bin/env bats
# A run that finds nothing new ends the log that a killed shipper has left unfinished.
# stores: local zk
# files: in memory

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and common.bash
load ../../../lib/shell/common

setup() {
	enter_own_folder
	new_cluster
	printf '%s\n' "cluster $BK_CLUSTER" {ensemble,write-quorum,ack-quorum}' 1' >config
	export BK_CONFIG=$dir/config
	start_bookies 1
	seq 3 >app.log
}

has_lines() {
	bk-read "$1" | cmp -s - <(seq 3)
}

# state_is LOG STATE
state_is() {
	bk-ledger logs -o '%n %S\n' | grep -qx "$1 $2"
}

# kill_shipper LOG ARGUMENT...: kills a shipper that has stored its file, while the process
# "reader" follows the log.
kill_shipper() {
	start add bk-ship --plain -F "${@:2}"
	wait_until 60 has_lines "$1"
	start reader bk-read -f "$1"
	wait_until 60 grep -qx 3 reader.out
	stop add KILL
	state_is "$1" writing
}

is_finished() {
	state_is "$1" ended
	await reader
	[ "$status" -eq 0 ]
	seq 3 | cmp - reader.out
}

@test "a run without new lines ends the log and adds no ledger, but a dry run does not" {
	kill_shipper log log app.log
	bk-ledger list -o '%l\n' >ledgers
	bk-ship --plain -n log app.log
	state_is log writing
	run -0 bk-ship --plain --wait log app.log
	[ -z "$output" ]
	is_finished log
	bk-ledger list -o '%l\n' | cmp - ledgers
}

@test "a log whose ledger is already closed is ended too" {
	kill_shipper log log app.log
	bk-ledger recover log
	bk-ship --plain log app.log
	is_finished log
}

# bats test_tags=store:local
@test "a parked ledger stays parked when its log is ended" {
	local n
	bk-ship --plain log app.log
	bk-ledger list >ledgers
	# The first request of a writer that has the lock precedes its claim of the ledger.
	for n in {1..9}; do
		run -137 strace -o trace -e "inject=sendmsg,sendto,writev:signal=KILL:when=$n" \
		    bk-add --reuse-ledger -m never log
		! state_is log writing || break
	done
	state_is log writing
	start reader bk-read -f log
	wait_until 60 grep -qx 3 reader.out
	bk-ship --plain log app.log
	is_finished log
	bk-ledger list | cmp - ledgers
	echo 4 >>app.log
	bk-ship --plain log app.log
	[ "$(bk-read -o '%l\n' log | uniq -c | awk '{print $1}')" = 4 ]
}

@test "a pattern ends the log of a present, a renamed and a deleted file" {
	local change
	for change in true 'mv app.log new.log' 'rm app.log'; do
		mkdir "${change%% *}"
		seq 3 >"${change%% *}/app.log"
		set -- "${change%% *}.%f" "${change%% *}/*.log"
		kill_shipper "${change%% *}.app.log" "$@"
		(cd "${change%% *}" && $change && echo other >other.log)
		bk-ship --plain -n "$@"
		state_is "${change%% *}.app.log" writing
		bk-ship --plain "$@"
		is_finished "${change%% *}.app.log"
	done
}

@test "a run leaves the log of a live writer alone, even if its file is gone" {
	bk-ship --plain 'a.%f' '*.log'
	mkfifo input
	exec 7<>input
	start add bk-add a.app.log input 7>&-
	echo 4 >&7
	wait_until 60 sh -c 'bk-read a.app.log | grep -qx 4'
	run -75 bk-ship --plain 'a.%f' '*.log'
	rm app.log
	echo other >other.log
	bk-ship --plain 'a.%f' '*.log'
	state_is a.app.log writing
	echo 5 >&7
	exec 7>&-
	await add
	[ "$status" -eq 0 ]
	[ "$(bk-read -o '%l\n' a.app.log | uniq -c | awk '{print $1}' | xargs)" = '3 2' ]
}
