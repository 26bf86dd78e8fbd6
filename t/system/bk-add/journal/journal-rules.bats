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
	(with_journal python3 -c 'import socket
for fields in ("a\nCONTAINER_ID=1\nCONTAINER_PARTIAL_MESSAGE=true", "b\nCONTAINER_ID=2",
               "c\nCONTAINER_ID=1\nPRIORITY=3", "d\nCONTAINER_ID=1", "e\nCONTAINER_ID=1",
               "f\nCONTAINER_ID=3\nCONTAINER_PARTIAL_ORDINAL=2"):
    socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM).sendto(
        f"SYSLOG_IDENTIFIER=test\nMESSAGE={fields}\n".encode(), "/run/systemd/journal/socket")')
	wait_until 60 has_messages 9
	quietly --mask 'token=\K\w+' -- -t test -n all
	says "$(printf '%1024s' '' | tr ' ' '*') ****** next * b c * e *"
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
