#!/usr/bin/env bats
# Values that the shell has split or left unexpanded, or whose unit is missing.
# shellcheck disable=SC2154 # set by run
# files: in memory

load ../../lib/shell/common

@test "every program refuses a unit that could be an operand" {
	echo line | tee app >topic
	refused() {
		run -64 "${@:2}" </dev/null
		[[ $output = *"needs quotes, as in $1"* ]]
	}
	refused "--keep-time '7 days'" bk-ledger set --keep-time 7 days app
	[[ $output = *"7 days lacks quotes; if 'days' is an operand"* ]]
	refused "--keep-time '7 days'" bk-ledger set app --keep-time=7 days
	refused "--keep-time '1 h 30 m'" bk-ledger set --keep-time 1 h 30 m app
	refused "--size '10 GB'" bk-ledger truncate -y --size 10 GB -- web
	refused "--keep-size '1.5 G'" bk-ledger create --keep-size 1.5 G
	refused "--roll-size '1 GB'" bk-add --roll-size 1 GB app
	refused "--window '9,1 MB'" bk-add --window 9,1 MB app
	refused "--keep-time '7 d'" bk-ledger set --roll-size 1 G --keep-time 7 d app
	refused "--keep '7 d'" hub-pub --keep 7 d topic
	refused "--keep '7 days'" hub-pub --keep 7 days topic
	refused "--since '10 minutes'" hub-sub --since 10 minutes topic
	refused "--retry-delay '5 minutes'" hub-sub --retry-delay 5 minutes topic -- true
	refused "--memory '64 M'" bk-bookied -t --memory 64 M
	prints_nothing ls -A home
}

@test "a log may be named like a unit" {
	bk-add -q --roll-time 3600 days </dev/null
	bk-add -m x app
	bk-ledger set --keep-time 7d days app
	bk-ledger set days app --roll-time 60
	bk-ledger set --roll-time 60 -- days app
	run -0 bk-read --wait 5s app -c 0
	[[ $output = *"'5s' is taken as an operand"*"--wait='5s'" ]]
	echo line >input
	run -0 bk-add --roll-size 4096 b input
	[[ $output = *"'b' is taken as an operand"*"--roll-size='4096 b'" ]]
	[ "$(bk-read b)" = line ]
}

@test "a retention limit without a unit causes a warning that says what was understood" {
	bk-add -q -m x app
	run -0 --separate-stderr bk-ledger set --keep-time 7 --keep-size 10 app
	[[ $stderr = *"keep-size has no unit and is taken as 10 bytes"* ]]
	[[ $stderr = *"keep-time has no unit and is taken as 7 seconds"* ]]
	run -0 bk-ledger truncate -n --older 30 app
	[[ $output = *"older has no unit and is taken as 30 seconds"* ]]
	run -0 bk-ledger list --older 30
	[[ $output = *"older has no unit"* ]]
	echo 'peer-keep 7' >conf
	run hub-relay -t -C conf
	[[ $output = *"conf:1: peer-keep has no unit and is taken as 7 seconds"* ]]

	{
		bk-ledger set -q --keep-time 7 app
		bk-ledger set --keep-time 7s --keep-size 10B app
		bk-ledger set --keep-time 0 --keep-size 1073741824 app
		bk-ledger set --keep-time 7 --keep-time '7 days' app
	} 2>said
	[ ! -s said ]
}

@test "a number after an option with an optional value causes a warning" {
	bk-add -q -m x app
	bk-add -m y other
	id=$(bk-ledger list -o %l other)
	run -0 --separate-stderr bk-read --wait "$id" app
	[[ $stderr = *"'$id' is taken as an operand"*"--wait='$id'" ]]
	run -0 --separate-stderr bk-read --wait "$id" --match 'a*'
	[[ $stderr = *"--wait='$id'"* ]]
	[ "$(bk-read --wait "$id" 2>&1)" = y ]
	bk-add -m z d
	run -0 --separate-stderr bk-read --wait "$id" d
	[[ $stderr = *"--wait='$id d'"* ]]
	run -0 hub-sub -s x -c 0 --wait 30 jobs
	[[ $output = *"--wait='30'"* ]]
	echo jobs >list
	run -0 hub-sub -s x -c 0 --wait 30 --topics list
	[[ $output = *"--wait='30'"* ]]
	run -64 bk-add --wait 30 app
}

# shellcheck disable=SC2088 # the programs expand the tilde
@test "a file operand and a file pattern are completed and expanded like any path" {
	mkdir -p "$HOME"
	echo home >"$HOME/a.log"
	bk-add -q operand '~/a.log'
	bk-ship --plain 'glob.%f' '~/*.log'
	[ "$(bk-read operand --match 'glob.*' | xargs)" = 'home home' ]
	run -66 bk-ship --plain --exclude '~/a.log' 'excluded.%f' '~/*.log'
	[ "$(bk-ship --complete -- --exclude '')" = $'\tFILE' ]
	[ "$(bk-read --complete -- --match op | cut -f 1)" = operand ]
	mkdir '~'
	echo literal >'~/a.log'
	bk-add literal '~/a.log'
	[ "$(bk-read literal)" = literal ]
}
