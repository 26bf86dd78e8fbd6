#!/usr/bin/env bats
# What a new user types gets a useful answer.
# shellcheck disable=SC2154 # set by run
# files: in memory

load ../../lib/shell/common
load ../../lib/shell/disks

setup() {
	enter_own_folder
}

# suggests ENDING COMMAND...: the usage error of the command ends in ENDING.
suggests() {
	run --separate-stderr -64 "${@:2}" || return
	[[ ${stderr_lines[0]} = *"$1" ]]
}

one_bookie() {
	new_cluster
	one_copy
	start_bookie b1
}

# on_terminal COMMAND: prints what the command prints on a terminal.
on_terminal() {
	script -qec "$1" /dev/null </dev/null | tr -d '\r'
}

@test "a mistyped command, or one from another tool, gets a suggestion" {
	suggests 'mean --help?' bk-ledger help
	suggests 'mean list?' bk-ledger ls
	suggests 'mean list?' bk-ledger lsit
	suggests 'mean delete?' bk-ledger rm x
	suggests 'mean show?' bk-ledger info x
	suggests 'mean truncate?' bk-ledger trunc x
	suggests "'xyzzy'" bk-ledger xyzzy
}

@test "an option is suggested only if it is likely to be meant" {
	suggests 'one of --keep-size, --keep-time, --keep-count' \
	    bk-ledger set --keep 7d app
	suggests 'mean --follow or --number?' bk-read --tail app
	suggests "'hub-pub --keep'" bk-read --keep-time 7d app
	suggests 'unknown option --sort' bk-read --sort app
}

@test "an option that is not a setting is refused with the remedy" {
	for line in 'seal key' wait; do
		echo "$line" >config
		run -78 bk-read -C config app
		[[ $output = *'work only on the command line' ]]
	done
	echo 'keep-count 7' >config
	run -78 bk-ledger config -C config
	[[ $output = *"with 'bk-ledger set'"* ]]
}

@test "--help names the options for framing, recovery and encryption" {
	run -0 bk-read --help
	[[ $output = *'-r|--framed'*--recover*--seal* ]]
	for program in bk-add hub-pub hub-sub; do
		"$program" --help | grep -e --seal
	done
}

@test "a format without a token, or with a useless encoding, causes a warning" {
	one_bookie
	seq 2 | bk-add app
	run -0 --separate-stderr bk-read -o json app
	[ "$output" = jsonjson ]
	[[ $stderr = *'for JSON, use -J' ]]
	run -0 --separate-stderr bk-ledger list -o wide
	[[ $stderr = *"'wide' has no % token"* ]]
	run -0 --separate-stderr bk-read -o '%T{b64}\n' app
	[ "$stderr" = \
	    'bk-read: option --format: {b64} has no effect on %T; remove it' ]
	run -0 --separate-stderr bk-read -o '%s{iso}' app
	[[ $stderr = *'{iso} has no effect on %s'* ]]
	for format in . 'ok\n' '%T{json} %s{b64} %e{hex}'; do
		run -0 --separate-stderr bk-read -o "$format" app
		[ -z "$stderr" ]
	done
}

@test "%T{local} prints the time in the local time zone" {
	one_bookie
	bk-add -m one app
	run -0 env TZ=IST-5:30 bk-read -o '%T{local}' app
	[[ $output = *+05:30 ]]
	[ "$(date -d "$output" +%s%3N)" = "$(bk-read -o %T app)" ]
}

@test "set accepts none, and refers to create for a log that does not exist" {
	one_bookie
	run -66 bk-ledger set --keep-time 7d app
	[[ $output = *"'bk-ledger list --names'"*"'bk-ledger create'" ]]
	bk-ledger create --keep-time 7d --keep-size 1G --keep-count 3 app
	bk-ledger set --keep-time none --keep-size none --keep-count none app
	bk-ledger show -J app |
	    jq -e '[.keep_time_ms, .keep_size, .keep_count] == [0, 0, 0]'
	run -64 bk-ledger truncate --older none app
}

@test "show aligns its values and prints units and local time on a terminal" {
	one_bookie
	bk-ledger create --keep-time 7d --roll-size 1G app
	run -0 on_terminal 'bk-ledger show app'
	[[ $output = *$'\nroll-size   1G\n'*$'\nkeep-size   none\nkeep-time   1w\n'* ]]
	bk-ledger show app | grep -x $'keep-time\t604800'
	id=$(bk-ledger create)
	export TZ=IST-5:30
	on_terminal "bk-ledger show $id" | grep -x 'created     .*+05:30'
	bk-ledger show "$id" | grep -x $'created\t.*Z'
}

@test "bk-add on a terminal says that it reads no file but standard input" {
	one_bookie
	echo line >app.log
	run -0 on_terminal 'bk-add app.log'
	[[ $output = *'this file is not read'*'reading standard input'* ]]
}

@test "a pattern in the syntax of another system causes a warning" {
	one_bookie
	start_hub h1 --shards 1
	for pattern in 'a.>' 'a/#' 'a/+/b' '^a' 'a.+' '(a|b)' 'a\..*' 'a.{b,c}'; do
		run -0 hub-sub --match "$pattern" -c 0
		[[ $output = *'is taken as a shell pattern'* ]]
	done
	run -66 bk-read --match '^app'
	[[ $output = *'is taken as a shell pattern'* ]]
	run -0 hub-sub -c 0 'a.>'
	[[ $output = *'not a wildcard'* ]]
	prints_nothing hub-sub -c 0 --match 'a.*' --match 'c++/[^x]?' 'issue#1'
}
