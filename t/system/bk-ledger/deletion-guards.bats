#!/usr/bin/env bats
# The commands that delete data refuse incomplete input and unknown directories, and
# notice what has changed while they waited for a confirmation.
# stores: local
# bats file_tags=slow
# files: in memory

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and common.bash
load ../../lib/shell/common
load ../../lib/shell/damage

setup() {
	enter_own_folder
	single_copy_cluster
	bk-add -m one log
	bk-add -m two log
	first=$(bk-ledger list -o '%l\n' log | head -n 1)
}

is_intact() {
	[ "$(bk-read log | xargs)" = 'one two' ]
}

# prompt COMMAND...: starts the command on a terminal, and waits for its prompt.
prompt() {
	rm -f confirmed
	start prompt expect -c "set timeout -1; spawn -noecho $*; expect y/N
	    while {![file exists confirmed]} { after 10 }
	    send y\\r; expect eof; exit [lindex [wait] 3]"
	wait_until 60 grep -q y/N prompt.out
}

# confirm STATUS: responds to the prompt, and checks the command's exit status.
confirm() {
	touch confirmed
	await prompt
	[ "$status" -eq "$1" ]
}

# start_writer: appends a line to the log, and leaves the ledger open.
start_writer() {
	mkfifo pipe
	exec 7<>pipe
	echo three >&7
	start writer bk-add log pipe
	wait_until 60 eval 'bk-read log | grep -q three'
}

wipe() {
	bk-bookied --journal "$dir/b1/journal" --data "$dir/b1/data" --wipe -y
}

@test "missing, malformed and unreadable operands delete nothing" {
	run -64 bk-ledger delete -y
	run -64 bk-ledger truncate -y --count 1
	run -64 bk-ledger truncate -y --before "$first:x" log
	run -66 bk-ledger truncate -y --before 999 log
	run -65 bk-ledger delete -y - < <(printf log)
	[[ $output = *'no line ending'* ]]
	run ! bk-ledger delete -y - <.
	[[ $output = *'standard input'* ]]
	run -64 bk-ledger cluster destroy -y --id "$(bk-ledger cluster -o %I)"
	[[ $output = *'embedded cluster'* ]]
	is_intact
}

@test "a log is not deleted if a writer has started during the prompt" {
	prompt bk-ledger delete log
	start_writer
	confirm 75
	[ "$(bk-read log | head -n 2 | xargs)" = 'one two' ]
}

@test "a region is not wiped if a hub has started during the prompt" {
	start_hub hub --shards 1
	stop hub
	prompt hub-relay --wipe
	start_hub hub
	confirm 77
	hub-pub --lossy -m message topic
}

@test "hub-relay deletes nothing in another region than --region names" {
	start_hub hub --shards 1 --region live
	hub-sub -s x -c 0 topic spare
	hub-pub --lossy -m message topic
	run -78 hub-relay --delete --region test -y topic
	[[ $output = *'--region test does not match the cluster, whose region is live'* ]]
	run -0 hub-relay --delete --region live -y spare
	[[ ${lines[-1]} = spare && $output != *warning* ]]
	[ "$(hub-sub -s x --lag topic)" = 1 ]
	stop hub
	start_hub hub --peer "far=unix:$dir/none"
	stop hub
	bk-ledger dump >before
	run -78 hub-relay --unlink far --region test -y
	run -78 hub-relay --wipe --region test -n
	run -78 hub-relay --wipe --region test -y
	bk-ledger dump | cmp - before
	[ "$(hub-relay --unlink far --region live -y)" = far ]
	[ "$(hub-relay --wipe --region live -n)" = live ]
	# To rename a region, an operator changes the setting and then wipes the old region.
	echo 'region renamed' >renamed.conf
	[ "$(hub-relay -C renamed.conf --wipe -y)" = live ]
}

@test "truncate --size prompts for no ledger because of an unfinished one" {
	start_writer
	prompt bk-ledger truncate --size 5B log
	grep -q ' 0 ledgers' prompt.out
	confirm 0
	[ "$(bk-ledger list log | wc -l)" -eq 3 ]
}

@test "truncate --before warns about an open ledger even if its bookie is down" {
	start_writer
	last=$(bk-ledger list -o '%l\n' log | tail -n 1)
	stop b1
	run -0 bk-ledger truncate -n --before "$last:1" log
	[[ $output = *'cannot meet --before'* ]]
}

@test "bk-bookied --wipe needs a readable cookie, and stops at an undeletable file" {
	bk-ledger delete -y log
	stop b1
	mv b1/data/current/VERSION data.cookie
	mv b1/journal/current/VERSION journal.cookie
	run -66 wipe
	echo damaged >b1/data/current/VERSION
	run -78 wipe
	[[ $output = *'cannot read the cookie'* ]]
	[ -e b1/data/current/MANIFEST ]
	mv data.cookie b1/data/current/VERSION
	echo damaged >b1/journal/current/VERSION
	mkdir -p b1/data/current/foreign/folder
	run -74 wipe
	[ -e b1/data/current/VERSION ]
	rm -r b1/data/current/foreign
	wipe
	prints_nothing find b1 -type f
}

@test "bk-ship finds its position behind a deleted ledger" {
	echo a >file
	bk-ship --plain shipped file
	bk-add -m other shipped
	bk-ledger delete -v -y --force "$(bk-ledger list -o '%l\n' shipped | tail -n 1)"
	echo b >>file
	bk-ship --plain shipped file
	[ "$(bk-read "$(bk-ledger list -o '%l\n' shipped | tail -n 1)")" = b ]
}

@test "cluster destroy waits for its confirmation" {
	start_zookeeper
	store=zk new_cluster
	prompt bk-ledger cluster destroy --id "$(bk-ledger cluster -o %I)"
	bk-ledger cluster
	confirm 0
	run -78 bk-ledger cluster
}

@test "hub-relay --wipe finds nothing to wipe before anything was stored" {
	unset BK_CLUSTER
	run -66 hub-relay --wipe -y
	[[ $output = *'nothing to wipe'* ]]
}

@test "truncate --size takes a ledger that it cannot measure for empty" {
	tree-check "$BK_CLUSTER" corrupt "$(printf /00/0000/L%04d $((first + 1)))"
	prompt bk-ledger truncate --size 1B log
	grep -q ' 0 ledgers' prompt.out
	confirm 76
	grep -q 'unreadable metadata' prompt.out
	[ "$(bk-read "$first")" = one ]
}

@test "bk-ship does not continue an encrypted log without the key" {
	bk-ledger keygen key
	echo a >file
	bk-ship --plain --seal key shipped file
	echo b >>file
	run -77 bk-ship --plain shipped file
	[ "$(bk-read --seal key shipped)" = a ]
}
