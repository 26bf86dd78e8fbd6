#!/usr/bin/env bats
# bk-read --journal prints a stored systemd journal as journalctl does.
# stores: local
# sanitizers
# files: in memory

# shellcheck disable=SC2154 # variables of bats and of common.bash
load ../../lib/shell/common
load ../../lib/shell/index

setup() {
	enter_own_folder
	export TZ=UTC LC_ALL=C TERM=xterm
	unset NO_COLOR
	new_cluster
	start_bookie b1
	mkdir -p "$XDG_CONFIG_HOME/bk"
	printf '%s 1\n' ensemble write-quorum ack-quorum >"$XDG_CONFIG_HOME/bk/config"
}

head='Jan 01 00:00:01 app: '
indent=${head//?/ }

# entry MESSAGE [MEMBERS]: prints a journal entry. The arguments are JSON.
entry() {
	printf '{"__REALTIME_TIMESTAMP":"1000000","_COMM":"app"%s%s}\n' \
	    "${1:+,\"MESSAGE\":$1}" "${2:+,$2}"
}

# shows WANT ARGUMENT...: bk-read --journal prints these words, apart from the headers.
shows() {
	run -0 --separate-stderr bk-read --journal "${@:2}"
	local got
	got=$(xargs <<<"${output//$head/}")
	[ "$got" = "$1" ] || fail "${*:2}: got '$got', want '$1'" || return
	[ -z "$stderr" ] || fail "${*:2}: $stderr"
}

# on_terminal COMMAND: prints what a shell command shows on a terminal.
on_terminal() {
	script -qec "$1" /dev/null </dev/null | tr -d '\r'
}

# random_journal SEED COUNT LOG: writes the file journals/LOG.journal, and stores it.
random_journal() {
	mkdir -p journals
	python3 "$BATS_TEST_DIRNAME/random_journal.py" "$1" "$2" |
		/lib/systemd/systemd-journal-remote -o "$PWD/journals/$3.journal" -
	bk-journal "$3" -- --file "$PWD/journals/$3.journal"
}

# short_journal [OPTION...]: prints the folder "journals" with journalctl. systemd 252
# gives a size as "1.0K" and systemd 257 as "1K". bk-read must keep the first form.
short_journal() {
	journalctl -q -D journals "$@" >printed || return
	sed -E 's/(: \[[0-9]+)([KMG] blob data\])$/\1.0\2/' printed
}

# bats test_tags=extra
@test "random entries are printed as journalctl prints them, in any time zone" {
	random_journal "${SEED:-1}" 3000 log
	for TZ in UTC CET-1CEST,M3.5.0,M10.5.0/3 IST-5:30; do
		short_journal >want
		[ "$(wc -l <want)" -gt 3000 ]
		bk-read --journal log | cmp - want
	done
	bk-read --journal --grep '' log | cmp - want
	period=(--since '2026-03-29 06:00' --until '2026-03-29 07:00')
	short_journal "${period[@]}" >want
	[ "$(wc -l <want)" -gt 300 ]
	bk-read --journal "${period[@]}" log | cmp - want
}

@test "other entries are printed unchanged" {
	whole=$(entry '["a\u00e9",[1,2],null]')
	{
		printf '%s\n' $'plain\t\e[2K' '' '{}' '{"MESSAGE":"no time"}' "$whole x" "[$whole]" \
		    '{"__REALTIME_TIMESTAMP":"99999999999999999999","MESSAGE":"a"}'
		for value in '[256]' '[1,]' '[[["a"]]]' '{"a":"b"}' '"\x"' '"\u12"' '"\ud800"'; do
			entry "$value"
		done
		for ((i = 1; i < ${#whole}; i++)); do
			echo "${whole:0:i}"
		done
	} | tee input | bk-add log
	bk-read --journal log | cmp - input
	[ "$(on_terminal 'bk-read -q --journal -c 1 log')" = $'plain\t\\x1b[2K' ]
}

@test "null values, spaces and all escapes of JSON are understood" {
	{
		entry null '"SYSLOG_IDENTIFIER":null'
		entry '"\u0041\u00e9\u4e16\ud83d\ude00\/\r\nb"'
		echo '{ "__REALTIME_TIMESTAMP" : "1000000", "_COMM" : "app", "MESSAGE" : [ 104, 105 ] }'
	} | bk-add log
	bk-read --journal log |
		diff - <(printf '%s\n' "${head}[message not stored]" "${head}Aé世😀/" "${indent}b" "${head}hi")
}

@test "a search matches the printed text or a stored field, even with an index" {
	{
		entry '"one\ntwo"' '"_SYSTEMD_UNIT":"ssh.service"'
		entry '[27,91,49,109,114,101,100]'
		entry '"three"' '"_PID":"7"'
		entry '"Started"' '"UNIT":"ssh.service"'
		entry '"four"' '"_SYSTEMD_UNIT":"openssh.service"'
	} | bk-add log
	padded_lines 1 40 | bk-add log
	bk-ledger index log
	is_fully_indexed log
	shows 'one two' --find two log
	shows red --find red log
	shows red -i --grep 'APP: RED$' -n 1 log
	shows 'Jan 01 00:00:01 app[7]: three' --find 'app[7]' log
	shows 'one two Started' --grep 'UNIT":"ssh.service"' log
	shows 'one two' --find ssh --find two log
	shows Started --find ssh.service --omit '^ +two' log
	shows red --omit UNIT --omit 'app\[|^line' log
	shows 'one two red' --find red --context 1 --omit 'app\[' log
}

@test "an entry without a message is neither printed nor counted by -c" {
	for message in '"a"' '' '"b"' '' '"c"' ''; do
		entry "$message"
	done | bk-add log
	shows 'a b c' log
	shows 'a b' -c 2 --cursor cursor log
	shows c --cursor cursor log
	shows 'b c' -n 2 --find app log
	shows 'a b c' --find b --context 2 log
}

@test "a terminal shows the matches in the printed text in colour" {
	entry '"a\tb\nb"' '"OTHER":"b c"' | bk-add log
	b=$'\e[01;31mb\e[m'
	[ "$(on_terminal 'bk-read -q --journal --find b --find c log')" = \
	    "${head}a        $b"$'\n'"$indent$b" ]
}

@test "several journals are merged and followed" {
	for i in 1 2 3 4; do
		entry "\"$i\"" | with_clock "2020-06-15 01:0$i:00" bk-add -q "host.$((i % 2))"
	done
	shows '1 2 3 4' --match 'host.*' --merge
	shows '2 3' --match 'host.*' --merge --since '2020-06-15 01:02' -c 2
	start reader bk-read --journal -F -n 0 -c 1 --cursor cursor host.1
	wait_until 60 test -s cursor
	(entry '' && entry '"5"') | bk-add host.1
	await reader
	[ "$status" = 0 ]
	[ "$(cat reader.out)" = "${head}5" ]
	shows '1 3 5' -f host.1
}

@test "--journal excludes other output options" {
	bk-add -m a log
	for option in -o%s -0 -d: -r --raw; do
		run -64 bk-read --journal "$option" log
		[[ $output == *'--journal sets the output format'* ]]
	done
	run -64 bk-read --j log
	[[ $output = *'--j is ambiguous; write one of '*--journal* && $output = *--json* ]]
	[ "$(bk-read --complete -- --jo | cut -f 1)" = --journal ]
}
