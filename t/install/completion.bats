#!/usr/bin/env bats
# Shell completion after "make install": each shell finds the scripts by itself
# and offers names from a running cluster. bash and zsh are tested on a
# terminal, and fish through "complete -C".
# limit: 240 s
# suite: ops

load ../lib/shell/common

setup_file() {
	export root=$BATS_FILE_TMPDIR/root state=$BATS_FILE_TMPDIR/state
	env -u MAKEFLAGS make -s -C "$top" -o all install BUILD="$build" \
	    PREFIX="$root" INSTALL_PROGRAM=install
	lift_time_limit
	export XDG_STATE_HOME=$state
	echo hi | bk-add -q numbers
	echo hi | bk-add nuts
}

# A program abandons a completion after one second, which a busy machine can
# exceed. The scripts in $root/unlimited block the signal that enforces this limit.
lift_time_limit() {
	local program
	mkdir "$root/unlimited"
	for program in "$root"/{bin,sbin}/*; do
		printf '#!/bin/sh\nexec env --block-signal=ALRM "%s" "$@"\n' "$program" \
		    >"$root/unlimited/${program##*/}"
	done
	chmod +x "$root"/unlimited/*
}

teardown_file() {
	"$top/t/lib/shell/reap" "$BATS_FILE_TMPDIR"
}

setup() {
	enter_own_folder
	export XDG_STATE_HOME=$state XDG_DATA_DIRS=$root/share:/usr/share
	export TERM=dumb PATH=$root/bin:$root/sbin:$PATH
	echo x >some-file
	mkdir some-folder
	# This starts the local hub again if it has exited for lack of clients.
	hub-pub --lossy -q -m hi orders
	hub-pub --lossy -q -m hi 'risky;date'
	PATH=$root/unlimited:$PATH
}

# check_completions SHELL: for each line "TEXT|REST" of standard input, the
# shell completes TEXT with REST when the tab key is pressed.
check_completions() {
	# shellcheck disable=SC2016 # These are Tcl variables.
	shell=$1 lines=$(cat) expect -c 'set timeout 60
	    proc await {what} {
		expect timeout { puts "\ntimed out waiting for $what"; exit 1 } -ex $what
	    }
	    spawn -noecho {*}$env(shell) -i
	    await "READY> "
	    foreach line [split $env(lines) "\n"] {
		lassign [split $line "|"] text rest
		send "$text\t"
		await "$text$rest"
		send "\025\r"
		await "READY> "
	    }'
}

# offers TEXT: prints the completions that fish offers for the last word.
offers() {
	fish -c 'complete -C $argv[1]' "$1" | cut -f 1
}

# The completions that bash and zsh must both perform.
words='bk-add --una|cked 
bk-ship --pla|in 
bk-ship numbers some-fi|le 
bk-journal num|bers 
bk-listen --with-s|ender 
bk-web --max-s|earches 
bk-ledger trun|cate 
bk-read num|bers 
bk-ledger bookie --cookie sh|ow 
hub-sub -s me ord|ers 
hub-sub -s me risk|y\;date 
bk-add numbers some-fi|le 
bk-add --unacked=some-fi|le 
bk-bookied --data some-fo|lder/
hub-sub -s me orders -- xar|gs '

@test "bash completes options, commands, logs, topics and files" {
	cat >rc <<-'END'
		bind 'set enable-bracketed-paste off'
		. /usr/share/bash-completion/bash_completion
		PS1='READY> '
	END
	check_completions "bash --noprofile --rcfile rc" <<<"$words"
}

@test "zsh completes options, commands, logs, topics and files" {
	cat >.zshrc <<-'END'
		unset zle_bracketed_paste
		fpath=($root/share/zsh/site-functions $fpath)
		autoload -Uz compinit
		compinit -D -u
		PS1='READY> '
	END
	export ZDOTDIR=$dir
	check_completions "zsh -o no_global_rcs" <<<"$words"
}

@test "fish completes options, commands, logs, bookies, topics and files" {
	[ "$(offers 'bk-add --una')" = --unacked ]
	[ "$(offers 'bk-ship --pla')" = --plain ]
	[ "$(offers 'bk-ship numbers some-fi')" = some-file ]
	[ "$(offers 'bk-journal num')" = numbers ]
	[ "$(offers 'bk-listen --with-s')" = --with-sender ]
	[ "$(offers 'bk-web --max-s')" = --max-searches ]
	[ "$(offers 'bk-ledger trun')" = truncate ]
	[ "$(offers 'bk-read nu')" = $'numbers\nnuts' ]
	[ "$(offers 'bk-ledger bookie ')" = $'b1\nb2\nb3' ]
	[ "$(offers 'hub-sub -s me ord')" = orders ]
	[ "$(offers 'bk-add numbers some-f')" = $'some-file\nsome-folder/' ]
	[ "$(offers 'bk-add --unacked=some-fi')" = --unacked=some-file ]
	[ "$(offers 'bk-bookied --data some-f')" = some-folder/ ]
	offers 'hub-sub -s me orders -- xar' | grep -qx xargs
}

@test "--complete offers the logs, ledgers, bookies and topics of a running cluster" {
	local query
	for query in 'bk-read -- nu' 'bk-ledger -- show 1' \
	    'bk-ledger -- bookie b' 'hub-pub -- or'; do
		# shellcheck disable=SC2086 # The query consists of several words.
		run -0 --separate-stderr ${query/ / --complete }
		[ -n "$output" ]
	done
}
