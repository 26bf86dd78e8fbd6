#!/usr/bin/env bats
# bk-add --reuse-ledger: when a run continues the previous run's ledger, and when it does not.

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and common.bash
load ../../lib/shell/common

setup() {
	enter_own_folder
	new_cluster
	start_bookie b1
}

add() {
	bk-add -E 1 --reuse-ledger "$@"
}

# has_ledgers N [LOG]
has_ledgers() {
	[ "$(bk-ledger list -o '%l\n' "${2:-log}" | wc -l)" -eq "$1" ]
}

# next_id [OPTION]...: adds an entry to the log, and prints its id within its ledger.
next_id() {
	add -o '%e\n' -m text "$@" log
}

# ship LINE [OPTION]...
ship() {
	echo "$1" >>app.log
	bk-ship --plain -E 1 "${@:2}" log app.log
}

is_shipped() {
	bk-read "$@" log | cmp - app.log
}

@test "pipes share one ledger, even if some are empty" {
	add log </dev/null
	seq 1 3 | add log
	add log </dev/null
	seq 4 6 | add log
	has_ledgers 1
	[ "$(bk-read log)" = "$(seq 1 6)" ]
}

@test "a run without the option neither continues nor parks a ledger" {
	add -m one log
	add -m two log
	bk-add -E 1 -m three log
	add -m four log
	has_ledgers 3
	[ "$(bk-read log | xargs)" = 'one two three four' ]
}

@test "a pattern keeps one ledger for each file, also with --multiline" {
	mkdir in
	for i in 1 2 3; do
		printf 'line %s\n  more\n\n' $i | tee -a in/a >>in/b
		touch -d "$((10 - i)) minutes ago" in/a in/b
		bk-ship --plain -E 1 --multiline 'log.%f' 'in/*'
		bk-ship --plain -E 1 --multiline 'log.%f' 'in/*'
	done
	for name in a b; do
		has_ledgers 1 log.$name
		bk-read log.$name | cmp - in/$name
	done
}

@test "a rotation starts a ledger, and a run after an import continues that of the live file" {
	echo oldest >app.log.2
	touch -d '2 days ago' app.log.2
	ship one
	ship two
	has_ledgers 2
	echo three >>app.log
	mv app.log app.log.1
	ship four
	ship five
	has_ledgers 3
	bk-read log | cmp - <(cat app.log.2 app.log.1 app.log)
}

@test "different sources do not share a ledger" {
	ship one
	add -m piped log
	ship two
	echo other >other.log
	bk-ship --plain -E 1 log other.log
	ship three
	has_ledgers 5
	[ "$(bk-read log | xargs)" = 'one piped two other three' ]
}

@test "an encrypted ledger is continued only with the same key" {
	bk-ledger keygen key
	bk-ledger keygen new
	for line in one "$(seq 1 500)" two three; do
		ship "$line" --seal key
	done
	has_ledgers 1
	is_shipped --seal key
	[ "$(next_id --seal key)" = 0 ]
	[ "$(next_id --seal key)" = 1 ]
	[ "$(next_id --seal new)" = 0 ]
}

@test "another digest or quorum starts a ledger, and a wrong password is refused" {
	start_bookie b2
	[ "$(next_id)" = 0 ]
	(umask 077; echo secret >password)
	run -77 next_id --password-file password
	[ "$(next_id)" = 1 ]
	[ "$(next_id --digest crc32)" = 0 ]
	[ "$(next_id --digest crc32 -E 2)" = 0 ]
}

@test "--roll-size and --roll-time count from the start of the ledger" {
	for id in 0 1 2 0 1; do
		[ "$(next_id --roll-size 12)" = $id ]
	done
	sleep 1
	[ "$(next_id --roll-size 1M --roll-time 1s)" = 0 ]
}

@test "--raw and a log with --keep-count get a ledger for each run" {
	echo one | add --raw log 2>warning
	grep -e '--reuse-ledger.*with --raw' warning
	[ "$(next_id)" = 0 ]
	echo two | add --raw log
	has_ledgers 3
	[ "$(next_id)" = 0 ]
	bk-ledger set -y --keep-count 9 log
	[ "$(next_id)" = 0 ]
	[ "$(next_id)" = 0 ]
}

@test "-F parks its ledger when it is stopped, but not when it is killed" {
	ship one
	for signal in TERM KILL; do
		echo $signal >>app.log
		start w bk-ship --plain -E 1 -F log app.log
		wait_until 60 is_shipped
		stop w $signal
		has_ledgers 1
	done
	ship two
	has_ledgers 2
	is_shipped
}

@test "a ledger is continued after a restart of its bookie" {
	ship one
	stop b1 KILL
	start_bookie b1
	is_shipped
	ship two
	has_ledgers 1
	is_shipped
}

@test "--reuse-ledger needs a named log" {
	run -64 bk-add --reuse-ledger -m text 7
	[[ $output == *'--reuse-ledger applies only to named logs'* ]]
}

@test "an outdated note from a dump loses and repeats no line" {
	ship one
	bk-ledger dump >saved
	ship two
	stop b1
	export BK_CLUSTER=local:$dir/loaded
	bk-ledger load <saved
	start_bookie b1
	ship three
	has_ledgers 2
	is_shipped
}

@test "an outdated note in a store that was rolled back loses and repeats no line" {
	export BK_CLUSTER=local:$dir/rolled
	bk-ledger cluster init
	start_bookie b2
	ship one
	stop b2
	cp -a rolled saved
	start_bookie b2
	ship two
	stop b2
	cp saved/data.mdb rolled
	start_bookie b2
	ship three
	has_ledgers 2
	is_shipped
}

@test "a ledger from a backup is not continued" {
	ship one
	ship two
	bk-ledger backup saved
	stop b1
	export BK_CLUSTER=local:$dir/restored
	bk-ledger cluster init
	start_bookie b2
	bk-ledger restore saved
	ship three
	has_ledgers 2
	is_shipped
}
