#!/usr/bin/env bats
# The settings keep-time and keep-size limit the new logs of the four writing programs.
# files: in memory

# shellcheck disable=SC2154 # variables of bats and common.bash
load ../../lib/shell/common
load ../../lib/shell/journal
load ../../lib/shell/lifecycle

configure() {
	printf '%s\n' 'ensemble 1' "$@" >"$XDG_CONFIG_HOME/bk/config"
}

# limits_are TIME SIZE LOG...: each log has these limits, in ms and bytes.
limits_are() {
	local log
	for log in "${@:3}"; do
		[ "$(bk-ledger show -J "$log" | jq -r '"\(.keep_time_ms) \(.keep_size)"')" = "$1 $2" ] ||
		    return
	done
}

@test "the settings limit the new logs of bk-add, bk-ship and bk-listen" {
	configure 'keep-time 1h' 'bk-add.keep-size 1M'
	echo 1 | tee logs/{x,y}
	bk-add -m 1 added
	bk-ship --plain resumed logs/x
	bk-ship 'a.%f' 'logs/*'
	start listener bk-listen heard "unix:$dir/socket"
	wait_until 60 socat -u logs/x "UNIX-CONNECT:$dir/socket"
	wait_until 60 limits_are 3600000 1048576 added resumed a.x a.y heard
}

# bats test_tags=root
@test "the settings limit the new log of bk-journal" {
	configure 'bk-add.keep-time 1h' 'keep-size 1M'
	start_journald
	(with_journal bk-journal journal)
	limits_are 3600000 1048576 journal
}

@test "an option or a more specific line replaces one limit, and none lifts it" {
	configure 'keep-time 1h' 'keep-size 1M'
	bk-add --keep-time 2h -m 1 longer
	limits_are 7200000 1048576 longer
	bk-add --keep-size none -m 1 larger
	limits_are 3600000 0 larger
	printf '%s\n' 'bk-add.keep-time None' "include $XDG_CONFIG_HOME/bk/config" >specific
	bk-add -C specific -m 1 lifted
	limits_are 0 1048576 lifted
	run -0 bk-ledger config -C specific -o '%n %v\n'
	[[ $output = *$'\nkeep-size 1M\nkeep-time 1h\n'*$'\nbk-add.keep-time None' ]]
}

@test "the settings neither change an existing log nor cause a warning" {
	bk-add -m 1 unlimited
	bk-add --keep-time 2h -m 1 limited
	ledger=$(bk-ledger create)
	configure 'keep-time 1h' 'keep-size 1M'
	for target in unlimited limited "$ledger"; do
		run -0 bk-add -m 2 "$target"
		[ -z "$output" ]
	done
	run -0 bk-add --keep-time 2h -m 3 limited
	[ -z "$output" ]
	limits_are 0 0 unlimited
	limits_are 7200000 0 limited
}

@test "archives, other programs and the library ignore the settings" {
	bk-add -m 1 old
	configure 'keep-time 1h' 'keep-size 1M'
	echo 1 | bk-add --raw raw
	echo 1 | bk-add --whole whole
	echo 1 | bk-add --raw --keep-time 2h given
	limits_are 7200000 0 given
	bk-ledger create created
	bk-ledger set --roll-size 1G old
	bk-ledger export old | bk-ledger import imported
	PYTHONPATH=$top/lib/api/python LD_LIBRARY_PATH=$build/lib python3 -B -c 'import bk
with bk.connect() as c, c.write_log("library") as log:
    log.append(b"1")'
	limits_are 0 0 raw whole created old imported library
	bk-ledger backup saved
	bk-ledger delete -y --match '*'
	stop b1
	export BK_CLUSTER=local:$dir/second
	start_bookie second
	bk-ledger restore saved
	limits_are 0 0 old
}

@test "a topic keeps its messages despite the settings" {
	configure 'keep-time 1ms' 'keep-size 1B' 'shards 1'
	start_hub hub
	hub-sub -s reader --drain topic
	seq 3 | hub-pub topic
	bk-ledger compact
	[ "$(hub-sub -s reader --drain topic)" = "$(seq 3)" ]
}

@test "the environment does not set the limits" {
	env {BK_,BK_ADD_,}KEEP_{TIME=1h,SIZE=1M} bk-add -m 1 log
	limits_are 0 0 log
}

has_expired() {
	bk-ledger compact >/dev/null
	bk-read a.limited >unexpired && [ ! -s unexpired ]
}

@test "the setting does not make a shipper delete a log; only the option does" {
	echo 1 | tee logs/{stays,limited}
	resume 'logs/*' --keep-time 1s
	rm logs/limited
	wait_until 60 has_expired
	configure 'keep-time 1s'
	resume 'logs/*'
	has_logs a.{limited,stays}
	resume 'logs/*' --keep-time 1s
	has_logs a.stays
}

@test "a limit that is invalid or lacks a unit is an error" {
	for command in 'bk-add -m 1 log' 'bk-ledger config'; do
		read -ra words <<<"$command"
		for setting in 'keep-time 30' 'keep-size 10'; do
			configure "$setting"
			run -78 "${words[@]}"
			[[ $output = *"config:2: ${setting% *}: has no unit"* ]]
		done
		configure 'keep-time 1 month'
		run -78 "${words[@]}"
		[[ $output = *'config:2: keep-time: is ambiguous'* ]]
		configure 'bk-ship.keep-time 30d'
		run -78 "${words[@]}"
		[[ $output = *'write bk-add before the dot'* ]]
	done
}
