#!/usr/bin/env bats
# Behaviour that all programs share: usage errors, settings, completion and the
# structure of their manual pages.
# files: in memory

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and common.bash
load ../../lib/shell/common
load ../../lib/shell/programs

# bats test_tags=ci
@test "a mistyped option gets a suggestion" {
	run --separate-stderr -64 bk-add --unakced=x t
	[ "${stderr_lines[0]}" = \
	    "bk-add: unknown option --unakced; did you mean --unacked?" ]
}

completes() {
	run -0 "$@" --complete || return
	grep -qx -e $'--cluster\tURI' <<<"$output"
}

@test "every program lists its options with --complete" {
	each completes
}

# candidates PROGRAM WORD...: prints the completions of the last word. Fails if
# the program prints a diagnostic.
candidates() {
	run --separate-stderr -0 "$1" --complete -- "${@:2}" || return
	[ -z "$stderr" ] || return
	cut -f 1 <<<"$output"
}

# bats test_tags=ci
@test "options, commands and option values are completed" {
	[ "$(candidates bk-add --una)" = --unacked ]
	[ "$(candidates bk-ledger boo)" = $'bookies\nbookie' ]
	[ "$(candidates bk-ledger list --orp)" = --orphans ]
	[ "$(candidates bk-ledger bookie --cookie '')" = $'show\ndelete' ]
	[ "$(candidates bk-ledger cluster se)" = set ]
	prints_nothing candidates bk-ledger cluster --xyzzy
}

# bats test_tags=ci
@test "completion tells the shell to complete a file, directory or command" {
	local file=$'\tFILE'
	[ "$(bk-add --complete -- numbers '')" = "$file" ]
	[ "$(bk-add --complete -- --unacked=r)" = "$file" ]
	[ "$(bk-add --complete -- -qd : numbers a b '')" = "$file" ]
	[ "$(bk-add --complete -- -C r)" = "$file" ]
	[ "$(bk-bookied --complete -- --data r)" = $'\tDIR' ]
	[ "$(hub-sub --complete -- -s me orders -- r)" = $'\tCOMMAND' ]
	prints_nothing bk-add --complete -- --delimiter r
}

# bats test_tags=ci
@test "names, ledgers, bookies and topics are completed from the given cluster" {
	prints_nothing candidates bk-read ''
	prints_nothing candidates hub-sub -s me ''
	[ ! -e "$XDG_STATE_HOME/bk" ]
	local there=$dir/there
	XDG_STATE_HOME=$there bk-add -q -m hi numbers
	XDG_STATE_HOME=$there hub-pub --lossy -q -m hi orders
	local cluster=local:$there/bk/store hub=unix:$there/bk/hub/socket
	wait_until 60 offers numbers bk-read --cluster "$cluster" ''
	wait_until 60 offers 1 bk-ledger show "--cluster=$cluster" 1
	wait_until 60 offers $'b1\nb2\nb3' bk-read --cluster "$cluster" --bookie ''
	wait_until 60 offers orders hub-pub --hub "$hub" or
}

# offers EXPECTED PROGRAM WORD...: the completions equal EXPECTED. Completion
# gives up after one second, so callers retry on a busy machine.
offers() {
	[ "$(candidates "${@:2}")" = "$1" ]
}

@test "options override the environment, which overrides the configuration file" {
	mkdir -p config/bk
	echo 'cluster local:/one' >config/bk/config
	export XDG_CONFIG_HOME=$PWD/config
	bk-ledger config | grep -F "config/bk/config:1" | grep -F /one
	BK_CLUSTER=local:/two bk-ledger config | grep -F BK_CLUSTER |
	    grep -F /two
	BK_CLUSTER=local:/two bk-ledger config --cluster local:/three |
	    grep -F /three
	bk-ledger config --cluster local:/three | grep -F /three
	bk-ledger config --key-file /key | grep -F /key
	echo 'cluster local:/four' >other
	bk-ledger config -C other | grep -F /four
	BK_CONFIG=other bk-ledger config | grep -F /four
}

# bats test_tags=ci
@test "a missing cluster exits 66 instead of appearing empty" {
	local command
	export BK_CLUSTER=local:$dir/no
	for command in "bk-ledger "{cluster,bookies,check,list,dump,create} \
	    'bk-add t' 'bk-add -n t' 'bk-read t' 'bk-read --wait t' \
	    'hub-pub t' 'hub-sub t' 'hub-relay --list hubs'; do
		# shellcheck disable=SC2086 # a program and its arguments
		run --separate-stderr -66 $command </dev/null
		[[ $stderr = "${command%% *}: "*"cluster local:$dir/no: does not exist" ]]
	done
	[ ! -e no ]
}

@test "an unknown setting exits 78 and names the file and line" {
	printf '# fine\n\nwidnow 7\n' >config
	run --separate-stderr -78 bk-add -C config -n t </dev/null
	[ "$stderr" = "bk-add: config:3: widnow: unknown setting; did you mean window?" ]
	run --separate-stderr -78 bk-ledger list -C config
	[ "$stderr" = "bk-ledger: config:3: widnow: unknown setting; did you mean window?" ]
}

# bats test_tags=ci
@test "bk-ledger reports an unknown or misplaced command" {
	run --separate-stderr -64 bk-ledger lsit
	[ "$stderr" = "bk-ledger: unknown command 'lsit'; did you mean list?"$'\n'"try 'bk-ledger --help'" ]
	run --separate-stderr -64 bk-ledger -q list
	[ "${stderr_lines[0]}" = \
	    "bk-ledger: the command must come before its options: bk-ledger list [OPTION...]" ]
}

@test "a setting of another program is accepted" {
	echo 'journal /srv' >config
	bk-ledger config -C config
}

# bats test_tags=ci
@test "an invalid value exits 78 in a file and 64 on the command line" {
	echo 'ensemble 0' >config
	run --separate-stderr -78 bk-add -C config -n t </dev/null
	[ "$stderr" = "bk-add: config:1: ensemble: is less than 1" ]
	echo 'window x' >config
	run --separate-stderr -78 hub-pub -C config t </dev/null
	[[ $stderr = "hub-pub: config:1: window: 'x' is not N or N,BYTES ("* ]]
	echo 'digest x' >config
	run --separate-stderr -78 bk-ledger create -C config
	[[ $stderr = *"config:1: digest: 'x' is not crc32c, crc32, hmac or dummy" ]]
	run --separate-stderr -64 bk-add -E 0 t </dev/null
	[ "${stderr_lines[0]}" = \
	    "bk-add: option --ensemble: '0' is less than 1" ]
	run --separate-stderr -64 bk-add --roll-time 100ms x
	[ "${stderr_lines[0]}" = \
	    "bk-add: option --roll-time: '100ms' is less than 1s" ]
}

@test "each setting has a description, and options of one run are not settings" {
	bk-ledger config -J >settings
	[ -s settings ]
	jq -es 'length > 0 and
	    all(.setting and .value and .origin and .programs and .effect)' settings
	echo 'pidfile /run/pid' >config
	run -78 bk-bookied -t -C config
}

# bats test_tags=ci
@test "include reads another file, and an include cycle is an error" {
	mkdir sub
	echo 'include sub/more' >config
	echo 'cluster local:/deep' >sub/more
	bk-ledger config -C config | grep -F /deep
	echo 'include more' >sub/more
	run -78 bk-ledger config -C config
	[[ $output = *"includes are nested more than "*" files deep" ]]
	run -78 bk-ledger config -C missing
}

# long_options: prints the long options in the mdoc macros on standard input.
long_options() {
	grep -oE '(Fl|,) -[a-z][a-z-]*' | sed 's/.* -/--/' | sort -u
}

# described PAGE...: prints the long options that have an item in the pages.
described() {
	(cd "$top/man" && grep -h '^\.It' "$@") | long_options
}

# referred PAGE: prints the long options in the sentences that refer to another
# page for their description.
referred() {
	sed -n '/describes .*options$/,/\.$/p' "$top/man/$1" | long_options
}

# shared_options: prints the options in the section SHARED OPTIONS of bk-add(1).
shared_options() {
	sed -n '/^\.Sh SHARED OPTIONS/,/^\.Sh/p' "$top/man/bk-add.1" >section
	sed -n '1,/^\.Ss/p; /^\.It/p; /describes .*options$/,/\.$/p' section | long_options
}

@test "each manual page describes or refers to exactly the options of its program" {
	local page
	described bk.7 bk-{add,ship,listen}.1 bk-bookied.8 >shared
	for page in bk-{add,ship,journal,listen,read,web}.1 hub-pub.1 hub-sub.1 bk-bookied.8 hub-relay.8; do
		"${page%.*}" --complete | sed -n 's/^\(--[a-z-]*\).*/\1/p' | sort -u >actual
		referred "$page" >elsewhere
		{
			described "$page"
			! grep -q 'describes the SHARED OPTIONS' "$top/man/$page" || shared_options
		} | sort -u - elsewhere | diff actual -
		prints_nothing comm -23 elsewhere shared
	done
}

@test "each program's manual page has the required sections" {
	local page section
	for page in "$top"/man/*.[18]; do
		for section in SYNOPSIS 'EXIT STATUS' SIGNALS EXAMPLES; do
			# bk-ledger(1) has these two sections for all its commands.
			case ${page##*/}:$section in
			bk-ledger-*:EXIT* | bk-ledger-*:SIGNALS) continue ;;
			esac
			grep -qxF ".Sh $section" "$page" ||
			    fail "$page has no $section"
		done
	done
}

@test "a program's manual page has examples and its main options in 300 words" {
	local page options option
	while read -r page options; do
		mandoc -T ascii "$top/man/$page" | sed 's/.\x08//g' |
		    awk '(words += NF) <= 300' >opening
		[ "$(grep -cE "^ {11}([^ ].* )?${page%.*} " opening)" -ge 2 ] ||
		    fail "$page does not open with two examples"
		for option in $options; do
			grep -qE -- "^ {5}(-., )?$option\b" opening ||
			    fail "$page does not describe $option in its first 300 words"
		done
	done <<-END
	bk-add.1 -m --wait
	bk-ship.1 -F --exclude --rotated
	bk-journal.1 -F
	bk-listen.1 --with-sender
	bk-ledger.1 status create close -n -y -J -o
	bk-read.1 -n -c -f -F --since --cursor -J
	bk-web.1 --listen --max-searches
	hub-pub.1 -m -H --keep --probe -i
	hub-sub.1 -s -c -j --match --shared
	bk-bookied.8 --cluster --data --journal --listen
	hub-relay.8 --cluster --listen --region
	END
}

# accepts_keywords PROGRAM...: no keyword that is offered for an option is refused. Every
# other argument is valid, so that the program checks the keyword.
accepts_keywords() {
	local option word
	for option in $("$1" --complete | awk '/^--/ && NF > 1 && $2 !~ /^(FILE|DIR|N|SIZE|TIME)$/ { print $1 }'); do
		wait_until 60 eval "$1 --complete -- $option= >offered"
		while read -r word; do
			echo "$option=$word" >>tried
			run "$@" --cluster "local:$dir/absent" "$option=$word" </dev/null
			[[ $status = 66 || $output = *'standard output is not a'* ]] ||
			    fail "$option=$word: $output" || return
		done < <(grep -o '^[a-z]\+' offered)
	done
}

@test "completion offers only keywords that the option accepts" {
	accepts_keywords hub-sub -s x t
	accepts_keywords hub-pub t
	accepts_keywords bk-add t
	accepts_keywords bk-read t
	grep -x -e --ack=sync tried
	grep -x -e --until=today tried
}

@test "completion offers no existing log to create" {
	bk-ledger create -q app
	wait_until 60 offers app bk-ledger show a
	prints_nothing candidates bk-ledger create a
}

@test "save suggests the command that copies a log's entries" {
	run -64 bk-ledger save app
	[[ ${lines[0]} = *'did you mean export?' ]]
}

has_common_line() {
	"$@" --help | grep -Fx 'Common: -C|--config FILE, --cluster URI, -q|--quiet, -v|--verbose'
}

@test "--help has one line for the common options, and describes the main ones" {
	local program
	for program in bk-{add,ship,journal,listen,read,web,bookied} hub-{pub,sub,relay}; do
		has_common_line "$program"
	done
	has_common_line bk-ledger list
	[ "$(bk-add --help | grep -cE '^ +(-m,|-o,|--keep-time) .*  [a-z]')" = 3 ]
	[ "$(bk-ship --help | grep -cE '^ +(-F,|--plain|--keep-time) .*  [a-z]')" = 3 ]
	[ "$(hub-sub --help | grep -cE '^ +(--lag|--drain|-n,) .*  [a-z]')" = 3 ]
	hub-sub --help | grep '^  hub-sub' >examples
	grep -e --peek examples
	run -1 grep -e --where examples
}

@test "hub-relay refuses a repeated --unlink" {
	run -64 hub-relay -y --unlink east --unlink west
	[[ ${lines[0]} = *'--unlink can be given only once'* ]]
}

@test "a program without a usable state directory names the remedy for a service" {
	local command
	for command in 'bk-add t' 'hub-sub --shared -s x t -- true' 'hub-pub t' \
	    'bk-ledger compact' 'bk-ledger replicate --follow'; do
		# shellcheck disable=SC2086 # a program and its arguments
		XDG_STATE_HOME=/dev/null run -78 timeout 60 $command <<<line
		[[ $output = *'start bk-cluster or name a cluster in /etc/bk/config'* ]]
	done
}
