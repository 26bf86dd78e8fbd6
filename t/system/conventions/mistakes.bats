#!/usr/bin/env bats
# The tools point out likely mistakes, and say how much they delete.
# shellcheck disable=SC2154 # set by run
# files: in memory

load ../../lib/shell/common

setup() {
	enter_own_folder
	seq 1000 | bk-add -q app
	seq 10 | bk-add app
}

# on_terminal KEY COMMAND...: answers any prompt of the command with KEY.
on_terminal() {
	expect -c "set timeout 60; spawn -noecho ${*:2}
	    expect {\[y/N\] } { send $1\r; exp_continue } eof
	    exit [lindex [wait] 3]"
}

# bats test_tags=ci
@test "a prompt says how many ledgers, entries and bytes would be deleted" {
	mkfifo pipe
	exec 7<>pipe
	echo open >&7
	start writer bk-add -T web pipe
	[ "$(bk-read --wait -f -c 1 web)" = open ]
	stop writer KILL
	run -1 on_terminal n bk-ledger delete app web
	[[ $output = 'delete app, web: 3 ledgers with 1011 entries, 2.8K? [y/N] '* ]]
	run -1 on_terminal n bk-ledger truncate --count 1 app
	[[ $output = 'truncate app: 1 ledger with 1000 entries, 2.8K? [y/N] '* ]]
	run ! on_terminal n bk-ledger delete app typo
	[[ $output = *'typo: '*'delete app: 2 ledgers with 1010 entries, 2.8K? [y/N] '* ]]
	[ "$(bk-read app | wc -l)" -eq 1010 ]
}

@test "a new limit that deletes at once asks on a terminal, and needs -y in a script" {
	new_cluster
	start_bookies 3 --gc-interval 1h
	seq 1000 | bk-add app
	seq 10 | bk-add app
	bk-add -m line web
	before=$(bk-ledger show web; bk-ledger show app)
	run -1 on_terminal n bk-ledger set --keep-count 1 web app
	[[ $output = *'app: the new limits will delete 1 ledger with 1000 entries'*'[y/N]'* ]]
	run -1 on_terminal n bk-ledger set --keep-time 1ms app
	[[ $output = *'will delete 2 ledgers with 1010 entries'*'[y/N]'* ]]
	run -0 --separate-stderr bk-ledger set -n --keep-time 1ms app
	[ "$output" = '' ]
	[[ $stderr = *'app: the new limits would delete 2 ledgers with 1010 entries'* ]]
	run -64 bk-ledger set -q --keep-count 1 web app </dev/null
	[[ $output = *'1 ledger with 1000 entries'*'use -y'* ]]
	[ "$(bk-ledger show web; bk-ledger show app)" = "$before" ]
	run -0 on_terminal n bk-ledger set --keep-time 30d app
	[ "$output" = '' ]
	run -0 on_terminal n bk-ledger set -y --keep-size 1B app
	[[ $output != *y/N* ]]
	prints_nothing bk-ledger set -y --keep-count 1 app
}

@test "a script needs no -y for a limit that is stored or looser, or that deletes nothing" {
	new_cluster
	start_bookies 3 --gc-interval 1h
	for i in 1 2 3; do bk-add -m $i app; done
	bk-ledger set -y --keep-count 1 app
	[ "$(bk-read app | wc -l)" -eq 3 ]
	prints_nothing bk-ledger set --keep-count 1 app
	prints_nothing bk-ledger set --keep-count 1 --keep-size 1G app
	prints_nothing bk-ledger set --keep-count 2 app
}

@test "a script cannot set a limit whose effect is unknown" {
	new_cluster
	start_bookies 3 --gc-interval 1h
	mkfifo pipe
	exec 7<>pipe
	echo open >&7
	start writer bk-add web pipe
	[ "$(bk-read --wait -f -c 1 web)" = open ]
	stop writer KILL
	for i in 1 2 3; do stop b$i; done
	run -75 bk-ledger set --keep-time 1ms web </dev/null
	[[ $output = *'web: refusing to discard an unknown amount'* ]]
	bk-ledger show web | grep -x $'keep-time\t0'
}

# bats test_tags=ci
@test "a new limit also asks about the entries of a running writer" {
	mkfifo pipe
	exec 7<>pipe
	echo open >&7
	start writer bk-add web pipe
	[ "$(bk-read --wait -f -c 1 web)" = open ]
	run -1 on_terminal n bk-ledger set -q --keep-time 1ms web
	[[ $output = 'change the limits of web: 1 ledger with 1 entry, '*'[y/N]'* ]]
}

@test "a removal is reported on a terminal and with -v, but not to cron" {
	# These bookies do not apply the limits before compact does.
	new_cluster
	start_bookies 3 --gc-interval 1h
	seq 1000 | bk-add app
	seq 10 | bk-add app
	run -0 on_terminal y bk-ledger set --keep-count 1 app
	[[ $output = *'app: the new limits will delete 1 ledger with 1000 entries'* ]]
	run -0 on_terminal y bk-ledger compact
	[[ $output = *'app: deleted 1 ledger with 1000 entries'* ]]
	run -0 on_terminal y bk-ledger delete -nq app
	[ "$output" = $'app\r' ]
	run -0 bk-ledger delete -n app
	[ "$output" = app ]
	run -0 --separate-stderr bk-ledger delete -yv app
	[ "$output" = app ]
	[[ $stderr = *'deleted 1 ledger with 10 entries, 11B'* ]]
}

@test "bk-add warns about a file in the place of the log name" {
	echo line | tee a.log b.log >app
	warning='the first operand is the log, so this file is not read'
	run -0 bk-add a.log b.log
	[[ $output = *"a.log: $warning"* ]]
	run -0 bk-add b.log </dev/null
	[[ $output = *"b.log: $warning"* ]]
	run -66 bk-add b.log web
	[[ $output = *"b.log: $warning"* ]]
	run -64 bk-add "$dir/a.log" web
	[[ $output = *'put a log name before it'* ]]
	{
		bk-add app a.log
		bk-add a.log a.log
		echo piped | bk-add b.log
		bk-add -m text b.log
	} 2>said
	[ ! -s said ]
}

@test "input and options that will be ignored cause a warning" {
	echo line | tee file >input
	for command in 'bk-add -m x app' 'bk-add app file' 'bk-ledger delete -n app'; do
		run -0 bash -c "$command <input; :"
		[[ $output = *'the data on standard input is ignored'* ]]
	done
	run -0 bk-ledger create --keep-time 7d
	[[ $output = *'--keep-time has no effect without the name of a log'* ]]
	run -0 bk-ledger create --digest hmac web
	[[ $output = *'--digest has no effect on a named log'* ]]
	run -64 bk-ledger list --names --older 30d
	[ "$(bk-ledger list --names -o %n web)" = web ]
}

@test "a byte order mark or carriage return in a name or setting is pointed out" {
	warning='contains a byte order mark or a carriage return'
	run -0 bk-add -m x $'\357\273\277app'
	[[ $output = *"$warning"* ]]
	[ "$(bk-read -q $'\357\273\277app')" = x ]
	run -64 bk-ledger create $'web\r'
	[[ $output = *"$warning"* ]]
	run -0 bk-read -c 1 --cursor $'cursor\r' app
	[[ $output = *"cursor: 'cursor?' $warning"* ]]
	run -0 bk-add -m $'\357\273\277data\r' app
	[ -z "$output" ]
}

@test "bk-read --wait waits for a writer to create the local cluster" {
	export XDG_STATE_HOME=$dir/other
	start reader bk-read -v --wait -f -n 0 log
	wait_until 60 grep -q 'waiting for it' reader.log
	[ ! -e other ]
	seq 3 | bk-add -q log
	await reader
	[ "$(<reader.out)" = "$(seq 3)" ]
}
