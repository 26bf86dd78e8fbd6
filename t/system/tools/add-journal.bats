#!/usr/bin/env bats
# bk-add --journal stores each entry of the systemd journal exactly once.
# stores: local
# bats file_tags=root,extra

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and common.bash
load ../../lib/shell/common
load ../../lib/shell/journal

setup() {
	enter_own_folder
	new_cluster
	start_bookies 1
	mkdir -p "$XDG_CONFIG_HOME/bk"
	echo 'ensemble 1' >"$XDG_CONFIG_HOME/bk/config"
	start_journald
}

# resume [ARGUMENT...]: stores the new entries of the journal.
resume() (
	with_journal bk-add --resume --journal log "$@"
)

# messages: prints the stored messages of the test.
messages() {
	bk-read log | jq -r 'select(.SYSLOG_IDENTIFIER == "test") | .MESSAGE' | xargs
}

# send_field FILE: adds an entry whose field DATA has the content of the file.
send_field() {
	(with_journal python3 -c '
import fcntl, os, socket, struct, sys
data = open(sys.argv[1], "rb").read()
fd = os.memfd_create("entry", os.MFD_ALLOW_SEALING)
os.write(fd, b"MESSAGE=%s\nDATA\n%s%s\n" % (sys.argv[1].encode(), struct.pack("<Q", len(data)), data))
fcntl.fcntl(fd, fcntl.F_ADD_SEALS, 15)
s = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
s.connect("/run/systemd/journal/socket")
socket.send_fds(s, [], [fd])' "$1")
	wait_until 60 journal_has "$1"
}

@test "-F stores each entry once across kills and an outage" {
	local i
	for i in 1 2 3; do
		start add with_journal bk-add -F -T --journal log
		seq "${i}0000" "${i}0999" | journal_send
		wait_until 60 grep -q "\"${i}0000\"" add.out
		stop add KILL
	done
	start add with_journal bk-add -F --journal log
	wait_until 60 has_journal log
	stop b1 KILL
	journal_say outage
	start_bookie b1
	wait_until 60 has_journal log
	stop add
	[ "$status" = 0 ]
}

@test "an entry that a killed shipper never saw acknowledged is stored once" {
	start add with_journal bk-add -F --journal log
	wait_until 60 has_journal log
	suspend_process b1
	journal_say unconfirmed
	stop add KILL
	kill -CONT "${pid[b1]}"
	run -0 resume
	[ -z "$output" ]
	has_journal log
}

@test "the position survives the expiry of all entries, and another writer" {
	journal_say 1
	resume
	resume
	bk-ledger set --keep-count 1 log
	resume
	prints_nothing bk-read log
	bk-ledger set --keep-count 0 log
	bk-add -m '{"__CURSOR":"foreign"}' log
	journal_say 2
	run -0 resume
	[ -z "$output" ]
	[ "$(messages)" = 2 ]
}

@test "after a vacuum, the oldest remaining entry is stored, with a warning" {
	journal_say 1
	resume SYSLOG_IDENTIFIER=test
	stop journald
	rm -r journal/run/log
	start_journald
	journal_say 2
	journal_say 3
	run -1 resume SYSLOG_IDENTIFIER=test
	[[ $output = *'journal entries may be missing'* ]]
	[ "$(messages)" = '1 2 3' ]
	run -0 resume SYSLOG_IDENTIFIER=test
}

@test "binary and large fields are stored whole, and each part of an oversized entry once" {
	printf 'a\0\377\n"__CURSOR":"x"' >binary
	printf '%100000s' '"__CURSOR":"x"' >large
	printf '%6000000s' '\",[' >huge
	send_field binary
	send_field large
	resume
	has_journal log
	send_field huge
	# The closed pipe ends bk-add after the first part.
	resume --window 1 -o %s | head -c 1000000 >/dev/null
	[ "$(bk-read -n 1 -o %S log)" = 5242748 ]
	run -0 resume
	[[ $output = *'in parts'* ]]
	run -0 resume
	[ -z "$output" ]
	journal_say after
	resume
	cmp <(bk-read --raw log | jq -cS .) <(journal_ctl --all -o json | jq -cS .)
}

@test "a failure of journalctl is reported" {
	run -74 resume -- --no-such-option
	[[ $output = *'cannot read the journal'* ]]
}

# expires [OPTION...]: makes the whole log expire, and then stores one more entry.
# The options are for bk-add and bk-read.
expires() {
	journal_say before
	resume "$@"
	bk-ledger set --keep-time 1ms log
	bk-ledger compact
	prints_nothing bk-read "$@" log
	bk-ledger set --keep-time 0 log
	journal_say after
	resume "$@"
	[ "$(bk-read "$@" log | jq -r 'select(.SYSLOG_IDENTIFIER == "test") | .MESSAGE')" = after ]
}

@test "the cursor survives the expiry of the last ledger" {
	expires
}

@test "the cursor survives the expiry of an encrypted last ledger" {
	bk-ledger keygen key
	expires --seal key
}

@test "an encrypted cursor is neither expired nor resumed without its key" {
	bk-ledger keygen key
	journal_say before
	start add with_journal bk-add -F -T --journal --seal key log
	wait_until 60 grep -q '"before"' add.out
	stop add KILL
	bk-ledger close "$(bk-ledger list -o '%l\n' log)"
	bk-read --seal key log >before
	run -77 resume
	bk-ledger set -y --keep-time 1ms log
	run -0 bk-ledger compact
	[[ $output = *"run 'bk-add --journal' again"* ]]
	bk-read --seal key log | cmp - before
	bk-ledger set --keep-time 0 log
	resume --seal key
	[ "$(bk-read --seal key log | grep -c '"before"')" -eq 1 ]
}

@test "the cursor is found behind a deleted ledger" {
	journal_say before
	resume
	bk-add -m '{}' log
	bk-add -m '{}' log
	bk-ledger delete -y --force "$(bk-ledger list -o '%l\n' log | tail -n 2 | head -n 1)"
	journal_say after
	resume
	last=$(bk-ledger list -o '%l\n' log | tail -n 1)
	[ "$(bk-read "$last" | jq -r 'select(.SYSLOG_IDENTIFIER == "test") | .MESSAGE')" = after ]
}
