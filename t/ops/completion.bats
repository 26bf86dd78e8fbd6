#!/usr/bin/env bats
# Completion as people have it: installed by make install, found by the shell
# itself, with words from the live cluster. bash and zsh are typed to on a
# terminal; fish says what it would offer.
# limit: 240 s

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and of lib
load ../lib/shell/common

setup_file() {
	export root=$BATS_FILE_TMPDIR/root state=$BATS_FILE_TMPDIR/state
	env -u MAKEFLAGS make -s -C "$top" -o all install BUILD="$build" \
	    PREFIX="$root" INSTALL_PROGRAM=install
	export XDG_STATE_HOME=$state
	echo hi | bk-add -q numbers
	echo hi | bk-add nuts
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
	hub-pub -q -m hi orders # its hub leaves when nobody comes
	hub-pub -q -m hi 'risky;date'
}

# typed SHELL: for each line "TEXT|REST" of standard input, the shell puts REST
# behind TEXT when the tab key is pressed.
typed() {
	# shellcheck disable=SC2016 # for expect
	shell=$1 lines=$(cat) expect -c 'set timeout 60
	    proc await {what} {
		expect timeout { puts "\nno $what"; exit 1 } -ex $what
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

# offers TEXT: the words fish has for the last one.
offers() {
	fish -c 'complete -C $argv[1]' "$1" | cut -f 1
}

# What both complete alike.
words='bk-add --una|cked 
bk-ledger trun|cate 
bk-read num|bers 
bk-ledger bookie --cookie sh|ow 
hub-sub -s me ord|ers 
hub-sub -s me risk|y\;date 
bk-add numbers some-fi|le 
bk-add --unacked=some-fi|le 
bk-bookied --data some-fo|lder/
hub-sub -s me orders -- xar|gs '

@test "bash: options, commands, names, bookies, topics, files" {
	cat >rc <<-'END'
		bind 'set enable-bracketed-paste off'
		. /usr/share/bash-completion/bash_completion
		PS1='READY> '
	END
	typed "bash --noprofile --rcfile rc" <<<"$words"
}

@test "zsh: options, commands, names, bookies, topics, files" {
	cat >.zshrc <<-'END'
		unset zle_bracketed_paste
		fpath=($root/share/zsh/site-functions $fpath)
		autoload -Uz compinit
		compinit -D -u
		PS1='READY> '
	END
	export ZDOTDIR=$dir
	typed "zsh -o no_global_rcs" <<<"$words"
}

@test "fish: options, commands, names, bookies, topics, files" {
	[ "$(offers 'bk-add --una')" = --unacked ]
	[ "$(offers 'bk-ledger trun')" = truncate ]
	[ "$(offers 'bk-read nu')" = $'numbers\nnuts' ]
	[ "$(offers 'bk-ledger bookie ')" = $'b1\nb2\nb3' ]
	[ "$(offers 'hub-sub -s me ord')" = orders ]
	[ "$(offers 'bk-add numbers some-f')" = $'some-file\nsome-folder/' ]
	[ "$(offers 'bk-add --unacked=some-fi')" = --unacked=some-file ]
	[ "$(offers 'bk-bookied --data some-f')" = some-folder/ ]
	offers 'hub-sub -s me orders -- xar' | grep -qx xargs
}

@test "logs, ledgers, bookies and topics of the live cluster are completed" {
	local query
	for query in 'bk-read -- nu' 'bk-ledger -- show 1' \
	    'bk-ledger -- bookie b' 'hub-pub -- or'; do
		# shellcheck disable=SC2086 # The query consists of several words.
		run -0 --separate-stderr ${query/ / --complete }
		[ -n "$output" ]
	done
}
