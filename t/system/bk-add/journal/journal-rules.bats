#!/usr/bin/env bats
# bk-journal with --omit and --mask. t/random/rules adds kills and changing rules.
# stores: local
# bats file_tags=root,extra

# shellcheck disable=SC2016,SC2154 # scripts of wrap_journalctl; variables of common.bash
load ../../../lib/shell/common
load ../../../lib/shell/journal
load add-journal

# say_at_once LINE...: the lines get one time, because journald reads them together.
say_at_once() {
	local before
	before=$(count_messages)
	suspend_process journald
	printf '%s\n' "$@" | journal_send
	kill -CONT "${pid[journald]}"
	wait_until 60 has_messages $((before + $#))
}

count_messages() {
	journal_ctl -q -t test -o json | wc -l
}

has_messages() {
	[ "$(count_messages)" = "$1" ]
}

# quietly ARGUMENT...: a run succeeds without a warning.
quietly() {
	run -0 resume "$@"
	[ -z "$output" ]
}

@test "--omit judges a decoded message of one line, and no cursor has the hash of a secret" {
	say_at_once $'noise\e' '"noise"' 'a noise' token=123456
	(with_journal python3 -c 'import socket
socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM).sendto(
    b"SYSLOG_IDENTIFIER=test\nMESSAGE\n\7\0\0\0\0\0\0\0noise\nb\n", "/run/systemd/journal/socket")')
	say_other token=654321
	quietly --omit '^"?noise\W?' --mask '[0-9a-f]{6}' -- -t test -n all
	says 'a noise token=****** noise b'
	journal_ctl -o json -g token= | grep -oP ';x=\K\w+' >hashes
	[ "$(wc -l <hashes)" = 2 ]
	run -1 grep -raFf hashes <(bk-read log) cluster
	journal_say later
	quietly
	says 'a noise token=****** noise b later'
}

@test "1 KiB is masked on each side of a cut by journald or a container runtime" {
	{ printf '%49146s' '' && printf '%s\n' token=secret next; } | journal_send
	wait_until 60 has_messages 3
	say_fields 'a CONTAINER_ID=1 CONTAINER_PARTIAL_MESSAGE=true' 'b CONTAINER_ID=2' \
	    'c CONTAINER_ID=1 PRIORITY=3' {d,e}' CONTAINER_ID=1' \
	    'f CONTAINER_ID=3 CONTAINER_PARTIAL_ORDINAL=2'
	quietly --mask 'token=\K\w+' -- -t test -n all
	says "$(printf '%1024s' '' | tr ' ' '*') ****** next * b c * e *"
}

# say_fields FIELDS...: sends a message for each argument, whose fields are separated by blanks.
say_fields() {
	local before
	before=$(count_messages)
	(with_journal python3 -c 'import socket, sys
for fields in sys.argv[1:]:
    socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM).sendto(
        "\n".join(f"SYSLOG_IDENTIFIER=test MESSAGE={fields} ".split(" ")).encode(),
        "/run/systemd/journal/socket")' "$@")
	wait_until 60 has_messages $((before + $#))
}

# begin_lines: leaves journald's stream on descriptor 7 and the containers 1 and 2 inside a line.
# The container 3 has finished its line, and the container 4 never will.
begin_lines() {
	local part=CONTAINER_PARTIAL_MESSAGE=true
	mkfifo input
	start sender with_journal sh -c 'exec systemd-cat -t test <input'
	exec 7>input
	printf '%49146stoken=' '' >&7
	wait_until 60 has_messages 1
	say_fields "a CONTAINER_ID=1 $part" "b CONTAINER_ID=2 PRIORITY=3 $part" \
	    "c CONTAINER_ID=3 $part" 'c CONTAINER_ID=3' "d CONTAINER_ID=4 $part" other
	begun="$(printf '%1024s' '' | tr ' ' '*') * * * * * other"
}

end_lines() {
	printf '%s\n' secret next >&7
	wait_until 60 has_messages 9
	say_fields {e,f}' CONTAINER_ID=1' 'g CONTAINER_ID=2' 'h CONTAINER_ID=2 PRIORITY=3' \
	    'i CONTAINER_ID=3'
	ended="$begun ****** next * f g * i"
}

@test "the rest of a cut line is masked in a later run, also after a rotation and a flush" {
	local rules=(--mask 'token=\K\w+')
	wrap_journalctl 'set -- "${@/--machine=guest/--quiet}"'
	PATH=$PWD/bin:$PATH
	begin_lines
	ship_both "${rules[@]}"
	says "$begun"
	journal_ctl --rotate
	journal_ctl --flush
	end_lines
	ship_both "${rules[@]}"
	says "$ended"
	[ "$(bk-read opaque | jq -r .MESSAGE | xargs)" = "$ended" ]
}

@test "the rest of a cut line is masked after a kill, and an unfinished line delays nothing" {
	local rules=(--mask 'token=\K\w+' -- -t test -n all)
	begin_lines
	start add with_journal bk-journal -F log "${rules[@]}"
	wait_until 60 says "$begun"
	stop add KILL
	end_lines
	resume --wait "${rules[@]}"
	says "$ended"
}

@test "--omit drops no part of a line, even if a run ends after the first" {
	local rules=(--omit '.' -- -t test -n all)
	say_fields 'a CONTAINER_ID=1 CONTAINER_PARTIAL_MESSAGE=true' noise
	quietly "${rules[@]}"
	say_fields {b,noise}' CONTAINER_ID=1' 'c CONTAINER_ID=2 CONTAINER_PARTIAL_ORDINAL=2'
	{ printf '%49152s' d && printf '%s\n' e noise; } | journal_send
	wait_until 60 has_messages 8
	quietly "${rules[@]}"
	says 'a b c d e'
}

# size_of LOG: prints the size that retention uses.
size_of() {
	bk-ledger du --format '%L\n' "$1" | head -n 1
}

@test "a log's size includes the omitted entries, also those at the end of a run" {
	local batch operands=(-- -t test -n all '--output-fields=MESSAGE,SYSLOG_IDENTIFIER')
	for batch in 'noise a noise noise b noise' 'noise noise' c; do
		# shellcheck disable=SC2086 # one message for each word
		say_at_once $batch
		quietly --omit ^noise "${operands[@]}"
	done
	(with_journal bk-journal whole "${operands[@]}")
	says 'a b c'
	[ "$(size_of log)" = "$(size_of whole)" ]
	[ "$(size_of log)" -gt 1000 ]
	bk-ledger export log | bk-ledger import copy
	[ "$(size_of copy)" = "$(size_of log)" ]
}

@test "a flush repeats no entry among simultaneous masked and omitted ones" {
	local rules=(--omit ^noise --mask 'token=\K.*' -- -t test)
	say_at_once token=1 noise token=1 noise token=2 noise
	quietly "${rules[@]}"
	journal_ctl --flush
	journal_say last
	quietly "${rules[@]}"
	says 'token=* token=* token=* last'
}

@test "a vacuum of omitted entries is no loss, even if only journalctl can open the files" {
	wrap_journalctl 'set -- "${@/--machine=guest/--quiet}"'
	PATH=$PWD/bin:$PATH
	reboot_journald
	say_at_once kept noise noise
	ship_both --omit ^noise
	journal_ctl --rotate
	say_at_once noise
	ship_both --omit ^noise 2>warnings
	journal_ctl -q --vacuum-size=1
	journal_say last
	ship_both 2>>warnings
	diff /dev/null warnings
	says 'kept last'
	[ "$(bk-read opaque | jq -r .MESSAGE | xargs)" = 'kept last' ]
}

ship_both() {
	resume "$@" -- -t test
	(with_journal bk-journal opaque "$@" -- --machine=guest -t test)
}

omits_without_process() {
	cp started before
	say_other "noise $((++count))"
	wait_until 60 has_omitted
	say_other "noise $((++count))"
	wait_until 60 has_omitted
	cmp -s started before
}

has_omitted() {
	curl -s --noproxy '*' "$metrics/metrics" | grep -q "^bk_.*omitted.* $count\$"
}

@test "-F counts each omitted entry once, and needs no process or ledger for it" {
	local count=0 metrics
	metrics=127.0.0.1:$(free_port)
	wrap_journalctl 'echo $$ >>started'
	reboot_journald
	journal_say first
	PATH=$PWD/bin:$PATH start add with_journal bk-journal -F --omit ^noise --metrics "$metrics" log
	wait_until 60 says first
	wait_until 60 omits_without_process
	stop add
	run ! has_ledgers 4
	[ ! -s add.log ]
}
