#!/usr/bin/env bats
# The programs print prompts, table headers and progress only on a terminal.
# files: in memory

load ../../lib/shell/common

setup() {
	enter_own_folder
	new_cluster
	start_bookies 2
	export TERM=xterm
	printf 'ensemble 2\nwrite-quorum 2\nack-quorum 2\n' >config
	export BK_CONFIG=$dir/config
}

# on_terminal SCRIPT COMMAND...: runs the command on a pseudo-terminal under the
# expect(1) script, and prints its output. Returns the command's exit status, or
# 99 if the script timed out.
on_terminal() {
	local script=$1
	shift
	expect -c "set timeout 60; spawn -noecho $*
	    expect_after timeout { exit 99 }
	    $script
	    expect eof; exit [lindex [wait] 3]"
}

@test "delete prompts and proceeds only after y" {
	echo hi | bk-add t
	run -1 on_terminal 'expect {\[y/N\] }; send "\r"' bk-ledger delete t
	run -1 on_terminal 'expect {\[y/N\] }; send "n\r"' bk-ledger delete t
	[ "$(bk-read t)" = hi ]
	run -0 on_terminal 'expect {\[y/N\] }; send "y\r"' bk-ledger delete t
	run -66 bk-read t
}

@test "hub-relay --wipe prompts and proceeds only after y" {
	start_hub h1
	hub-pub --lossy -m hi t
	stop h1
	run -1 on_terminal 'expect {\[y/N\] }; send "n\r"' hub-relay --wipe
	run -0 on_terminal 'expect {\[y/N\] }; send "y\r"' hub-relay --wipe
	run -66 hub-relay --wipe -n
}

@test "lists have a header and aligned columns on a terminal, and tabs elsewhere" {
	echo hi | bk-add t
	run -0 on_terminal '' bk-ledger list
	[[ ${lines[0]} == "ledger  state "* ]]
	[[ ${lines[1]} != *$'\t'* ]]
	[ "${#lines[@]}" -eq 2 ]
	[ "$(bk-ledger list | wc -l)" -eq 1 ]
	[[ $(bk-ledger list) == *$'\t'* ]]
}

@test "columns are aligned with multibyte characters" {
	bk-add -m hi größe
	bk-add -m hi other
	run -0 on_terminal '' bk-ledger list --names
	[[ ${lines[1]} == 'größe  ended'* ]]
	[[ ${lines[2]} == 'other  ended'* ]]
}

@test "lists show bars for disk use, load and lag only on a terminal" {
	local bar='[#-]{10}'
	start_hub h1
	run -0 on_terminal '' bk-ledger bookies
	[[ ${lines[1]} =~ \ \ $bar.$ ]]
	run -0 bk-ledger bookies
	[[ ! $output =~ $bar ]]
	run -0 on_terminal '' hub-relay --list hubs
	[[ ${lines[1]} == *$'  ##########\r' ]]
	hub-sub -s x -c 0 t
	hub-sub -s y -c 0 t
	seq 4 | hub-pub t
	hub-sub -s x -c 2 t | cat
	# The acknowledgements may reach the hub after hub-sub has exited.
	wait_until 60 eval "hub-relay --list topic t | grep -q $'^x\t2\t2\tno'"
	run -0 on_terminal '' hub-relay --list topic t
	[[ $output == *$'x           2         2    no         #####-----\r'* ]]
	[[ $output == *$'y           0         4    no         ##########\r'* ]]
	run -0 hub-relay --list topic t
	[[ ! $output =~ $bar ]]
}

@test "bk-add shows a progress line and erases it at the end, unless -q is given" {
	mkfifo lines
	start feeder feed
	run -0 on_terminal 'expect {entries stored}; exec touch enough' \
	    bk-add t lines
	[[ $output == *"t: "*" entries stored"* ]]
	[[ $(without_slow_bookies <<<"$output") == *$'\r\e[K' ]]
	await feeder
	rm enough
	start feeder feed
	run -0 on_terminal 'after 1500; exec touch enough' bk-add -q t lines
	[ -z "$output" ]
}

# bats test_tags=slow
@test "a job draws its progress line only while it is in the foreground" {
	mkfifo lines
	start feeder feed
	cat >session <<-'END'
		set -m
		bk-add t lines &
		until [ "$(bk-read t 2>/dev/null | wc -l)" -ge 200 ]; do sleep 0.1; done
		echo foreground
		fg
	END
	run -0 on_terminal 'expect {entries stored}; exec touch enough' bash session
	[[ $output == *foreground*'entries stored'* ]]
	[[ ${output%%foreground*} != *$'\e[K'* ]]
}

feed() {
	until [ -e enough ]; do
		echo line
		sleep 0.01
	done >lines
}

# shows_progress PATTERN COMMAND...: suspends all daemons until the command
# prints a progress line that matches PATTERN. Then checks that the command
# erases the line at the end.
shows_progress() {
	local pattern=$1
	shift
	suspend_process "${!pid[@]}"
	run -0 on_terminal "expect -re {$pattern}
	    exec kill -CONT ${pid[*]}" "$@"
	[[ $(without_slow_bookies <<<"$output") == *$'\r\e[K' ]]
}

# bats test_tags=slow
@test "long-running commands show their progress and the total" {
	local id
	seq 200000 >numbers
	bk-add t numbers
	shows_progress 'u: [0-9]+ entries stored, .* of 1.2M' bk-add u numbers
	shows_progress 't: [0-9]+ of 200000 entries read' sh -c '{bk-read t >got}'
	cmp got numbers
	# check gives up on a bookie half a second after its first progress line. The
	# slow clock leaves enough time to resume the bookies.
	shows_progress 't: [0-9]+ of 1 ledgers checked' \
	    env "{LD_PRELOAD=$(clock_preload)}" '{FAKETIME=+0 x0.1}' bk-ledger check t
	shows_progress 'replicate: 0 of 2 ledgers repaired' bk-ledger replicate
	id=$(bk-ledger create -E 2 -W 2 -A 2)
	shows_progress 'recover: 0 of 1 ledgers closed' \
	    sh -c "{bk-ledger recover $id >closed}"
	shows_progress 'compact: 0 of 2 bookies processed' bk-ledger compact
	bk-ledger delete -y t u
	bk-add -m line v
	id=127.0.0.1:${port[b1]}
	start_bookie b3
	stop b1
	shows_progress "$id: 0 of 1 ledgers repaired" bk-ledger bookie --retire --wait "$id"
}

@test "hub-pub shows its progress through a file" {
	start_hub h1
	hub-sub -s x -c 0 t
	seq 1000 >numbers
	shows_progress 't: [0-9]+ messages stored, .* of 3.8K' hub-pub t numbers
}

@test "hub-sub shows its progress through a backlog and then erases it" {
	start_hub h1
	hub-sub -s x -c 0 t
	seq 3 | hub-pub t
	run -0 on_terminal 'expect -re {x: [0-9] of 3 messages}
	    exec touch enough' sh -c '{hub-sub -s x -c 3 t -- sh -c "
		until [ -e enough ]; do sleep 0.1; done" >out}'
	[[ $output == *$'\r\e[K' ]]
}

@test "SIGUSR1 prints the progress even without a terminal and with -q" {
	mkfifo pipe
	start add bk-add -q t pipe
	exec 7>pipe
	seq 3 >&7
	wait_until 60 reports_progress 't: 3 entries stored'
	exec 7>&-
	await add
	[ "$status" -eq 0 ]
}

reports_progress() {
	kill -USR1 "${pid[add]}"
	grep -q "^bk-add: $1" add.log
}

# is_aligned COMMAND...: the command prints several lines and no tab on a terminal, and
# every column of the first line begins at the same position in all lines.
is_aligned() {
	on_terminal '' "$@" >screen || return
	cat screen
	awk '/\t/ { exit 1 }
	    NR == 1 { for (i = 1; i < length($0); i++) if (substr($0, i, 3) ~ /  [^ ]/) at[++n] = i }
	    { for (k in at) if (substr($0, at[k], 3) !~ /  [^ ]/) exit 1 }
	    END { if (NR < 2 || n == 0) exit 1 }' screen
}

@test "all listings are aligned on a terminal, and keep their tabs in a pipe" {
	local command long=a-name-that-is-longer-than-any-heading
	start_hub h1 --region here --peer "there=unix:$dir/nobody"
	hub-sub -q -s x -c 0 t "$long"
	hub-sub -q -s "$long" -c 0 t
	for command in 'hub-relay --list '{hubs,subscriptions,regions,'topic t'} \
	    "hub-sub -s x --lag t $long" \
	    'bk-ledger '{bookies,"bookie 127.0.0.1:${port[b1]}",'replicate --status'}; do
		is_aligned "$command" -q
		$command >piped
		[ -s piped ]
		run -1 grep -v $'\t' piped
	done
}

@test "the prompt of --unsubscribe escapes control characters" {
	start_hub h1
	local subscriber=$'s\e[2J\\' topic=$'t\n\xc2\x9bé'
	hub-sub -s "$subscriber" -c 0 "$topic"
	echo 'hub-sub -s "$(cat subscriber)" --unsubscribe "$(cat topic)"' >session
	echo "$subscriber" >subscriber
	echo "$topic" >topic
	run -1 on_terminal 'expect {\[y/N\] }; send "n\r"' sh session
	[[ $output == *'unsubscribe s\x1b[2J\ from t\n\xc2\x9bé? [y/N]'* ]]
}

# bats test_tags=slow
@test "no progress line covers a prompt before the first input arrives" {
	start_hub h1
	bk-add -m line old
	bk-ledger export old >exported
	# The readers get their input after a later command has drawn three lines.
	cat >session <<-'END'
		late() { until [ -e enough ]; do sleep 0.1; done; cat "$1"; }
		late config | bk-add early-log &
		late config | hub-pub --lossy early-topic &
		late exported | bk-ledger import early-copy &
		{ echo line; late config; } | bk-add busy
		wait
	END
	run -0 on_terminal 'expect -re {(busy: 1 entry.*){3}}
	    send_user ANSWERED; exec touch enough' sh session
	[[ $output == *ANSWERED* && ${output%%ANSWERED*} != *$'\r'early-* ]]
	[ "$(bk-read early-copy)" = line ]
}
