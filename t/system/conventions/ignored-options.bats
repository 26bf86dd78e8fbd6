#!/usr/bin/env bats
# An option either takes effect or causes a warning.
# shellcheck disable=SC2154 # set by run
# files: in memory

load ../../lib/shell/common

setup() {
	enter_own_folder
	new_cluster
	printf '%s 1\n' ensemble write-quorum ack-quorum >config
	export BK_CONFIG=$dir/config
	start_bookies 1
}

@test "bk-add names the command that changes a differing limit, and is otherwise silent" {
	local options
	echo line >file
	run -0 bk-ship --plain --keep-time 7d app.file file
	[ -z "$output" ]
	for options in 'bk-add --keep-time 90d -m x app.file' 'bk-ship --keep-size 1G app.file file' \
	    'bk-add --keep-time none --wait -m x app.file' 'bk-ship --keep-size 2G app.%f fil[e]'; do
		set -f
		# shellcheck disable=SC2086 # several words
		set -- $options
		set +f
		run -0 "$@"
		[[ ${#lines[@]} -eq 1 && $output = *"run 'bk-ledger set $2 $3 app.file'" ]]
		bk-ledger set "$2" "$3" app.file
		run -0 "$@"
		[ -z "$output" ]
	done
	run -0 bk-add -m x app.file
	[ -z "$output" ]
}

names() {
	bk-ledger list --names -o '%n\n' "$@" | xargs
}

@test "list --names applies --open, --closed and --bookie" {
	local first=127.0.0.1:${port[b1]}
	bk-ledger create empty
	bk-add -m x closed
	bk-add -m x open
	stop b1
	start_bookie b2
	mkfifo pipe
	exec 7<>pipe
	echo line >&7
	start writer bk-add -T open pipe
	wait_until 60 test -s writer.out
	stop writer KILL
	[ "$(names --open)" = open ]
	[ "$(names --closed)" = 'closed empty' ]
	[ "$(names --bookie "$first")" = 'closed open' ]
	[ "$(names --bookie "127.0.0.1:${port[b2]}")" = open ]
	[ "$(names --closed --bookie "$first")" = closed ]
	prints_nothing bk-ledger list --names --open --bookie "$first"
	prints_nothing bk-ledger list --names --open closed
}

# ignores OPTION COMMAND...: the command warns about the option, and only if it is given.
ignores() {
	run -0 "${@:2}" "$1"
	[[ $output = *"option ${1%=*} has no effect"* ]] || fail "no warning: $*"
	run -0 "${@:2}"
	[[ $output != *'has no effect'* ]] || fail "false warning: ${*:2}"
}

@test "an option that the command's mode does not use causes a warning" {
	ignores --delimiter=, bk-add -m a,b app
	ignores --json bk-read --verify app
	ignores --count=1 bk-read --verify app
	ignores --bookie=b2 bk-read --verify app
	ignores --format=%l bk-ledger list -J
	ignores --json bk-ledger cluster set lost-delay=1h
	ignores --human bk-ledger compact -n
	ignores --check-every=1d bk-ledger replicate --deep
	ignores --json bk-ledger replicate --rate 1M
	ignores --rate=1M bk-ledger replicate -J --status
	ignores --live bk-bookied -t --data new
	ignores --json bk-bookied -t --data new
	start service with_ready_fd service.ready bk-ledger replicate --follow --wait 1s --ready-fd 5
	await_ready service
	grep 'option --wait has no effect with --follow' service.log
	run -64 timeout 60 bk-ledger replicate --follow -n
	[[ $output = *'--follow has no dry run'* ]]
	ignores --deep bk-ledger check --now
}
