#!/usr/bin/env bats
# bk-journal stores each entry of the systemd journal exactly once.
# stores: local
# bats file_tags=root,extra

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and common.bash
load ../../../lib/shell/common
load ../../../lib/shell/damage
load ../../../lib/shell/journal
load add-journal

# send_field FILE: adds an entry whose field DATA has the content of the file.
send_field() {
	(with_journal python3 -c '
import ctypes, fcntl, os, socket, struct, sys
data = open(sys.argv[1], "rb").read()
# Some builds of Python lack os.memfd_create() and its constants.
MFD_ALLOW_SEALING, F_ADD_SEALS = 2, 1033
fd = ctypes.CDLL(None).memfd_create(b"entry", MFD_ALLOW_SEALING)
os.write(fd, b"MESSAGE=%s\nDATA\n%s%s\n" % (sys.argv[1].encode(), struct.pack("<Q", len(data)), data))
fcntl.fcntl(fd, F_ADD_SEALS, 15)
s = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
s.connect("/run/systemd/journal/socket")
socket.send_fds(s, [], [fd])' "$1")
	wait_until 60 journal_has "$1"
}

@test "-F stores each entry once across kills and an outage" {
	local i
	for i in 1 2 3; do
		start add with_journal bk-journal -F log
		seq "${i}0000" "${i}0999" | journal_send
		wait_until 60 eval "bk-read log | grep -q '\"${i}0000\"'"
		stop add KILL
	done
	start add with_journal bk-journal -F log
	wait_until 60 has_journal log
	stop b1 KILL
	journal_say outage
	start_bookie b1
	wait_until 60 has_journal log
	stop add
	[ "$status" = 0 ]
}

@test "an entry that a killed shipper never saw acknowledged is stored once" {
	start add with_journal bk-journal -F log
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
	bk-ledger set -y --keep-count 1 log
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
	# Each part needs a new ledger. Kill each run one commit later, until one part is stored.
	for n in {1..20}; do
		run -137 with_journal strace -fo trace -e trace=fdatasync -e "inject=fdatasync:signal=KILL:when=$n" \
		    bk-journal --window 1 --roll-size 1B log
		bk-ledger close log
		[ "$(bk-read -n 1 -o %S log)" != 5242748 ] || break
	done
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

@test "-F stores the end of each earlier boot" {
	reboot_journald
	journal_say 1
	start add with_journal bk-journal -F log
	wait_until 60 says 1
	stop add
	journal_say 2
	reboot_journald
	journal_say 3
	reboot_journald
	journal_say 4
	start add with_journal bk-journal -F log
	wait_until 60 says '1 2 3 4'
	has_journal log
	[ ! -s add.log ]
}

@test "boots whose ids have a regular pattern are told apart" {
	local n id=NNNNNNNN-NNNN-NNNN-NNNN-NNNNNNNNNNNN
	for n in 1 2 3; do
		BOOT_ID=${id//N/$n} reboot_journald
		journal_say $n
		resume -- -t test
	done
	says '1 2 3'
}

@test "a boot whose clock is behind is stored once, also after retention" {
	reboot_journald
	journal_say 1
	resume -- -t test
	journal_say 2
	LD_PRELOAD=$(clock_preload) FAKETIME=-1d FAKETIME_DONT_FAKE_MONOTONIC=1 NO_FAKE_STAT=1 \
	    reboot_journald volatile
	journal_say 3
	journal_ctl -o json -t test | jq -es 'map({(.MESSAGE): .__REALTIME_TIMESTAMP}) | add | .["3"] < .["1"]'
	run -0 resume -- -t test
	[ -z "$output" ]
	says '1 2 3'
	bk-ledger set -y --keep-time 1ms log
	bk-ledger compact
	prints_nothing bk-read log
	bk-ledger set --keep-time 0 log
	reboot_journald
	journal_say 4
	run resume -- -t test
	says 4
}

# resume_unprivileged: is like resume, but file permissions apply.
resume_unprivileged() (
	with_journal setpriv --bounding-set=-dac_override,-dac_read_search \
	    bk-journal log
)

@test "a journal file that cannot be opened is reported as a loss, once" {
	local file damage
	reboot_journald
	for damage in 'chmod 0' 'truncate -s 4096'; do
		resume_unprivileged
		journal_ctl --rotate
		file=$(archive_with "$damage")
		stop journald
		$damage "$file"
		start_journald
		journal_say "after $damage"
		run -1 resume_unprivileged
		[[ $output = *"journal entries may be missing: "*"${file##*/}: "* ]]
	done
	run -0 resume_unprivileged
}

@test "the unreadable journal of another user causes a warning, but is no loss" {
	local file
	reboot_journald
	file=$(archive_with one)
	install -m 0 "$file" "${file%/*}/user-4242.journal"
	run -0 resume_unprivileged
	[[ $output = *'no permission to read a part of the journal'* ]]
	[ ${#lines[@]} = 1 ]
	says one
}

@test "a file that arrives after its boot was finished is reported as a loss" {
	local late
	mkdir copy
	reboot_journald
	cp "$(archive_with early)" copy
	late=$(archive_with delayed)
	reboot_journald
	cp "$(archive_with second)" copy
	resume -- -D copy
	cp "$(archive_with third)" copy
	run -0 resume -- -D copy
	[ -z "$output" ]
	cp "$late" copy
	run -1 resume -- -D copy
	[[ $output = *"journal entries may be missing: "*"${late##*/}: "* ]]
	run -0 resume -- -D copy
	cp -r copy restored
	run -0 resume -- -D restored
	[ -z "$output" ]
	says 'early second third'
}

@test "unread boots are stored in their order" {
	local n
	for n in 1 2 3; do
		reboot_journald
		journal_say $n
	done
	resume -- -t test
	says '1 2 3'
}

@test "unread boots with unrelated sequence numbers are stored in the order of their times" {
	local n
	mkdir copy
	for n in 1 2 3 4; do
		rm -rf journal/log/journal/*
		reboot_journald
		cp "$(archive_with $n)" copy
	done
	resume -- -D copy -t test
	says '1 2 3 4'
}

@test "the journal of several machines causes a warning in every run" {
	reboot_journald
	journal_say 1
	resume -- --merge
	run -0 resume -- --merge
	[ -z "$output" ]
	tr -d - </proc/sys/kernel/random/uuid >journal/machine-id
	reboot_journald
	journal_say 2
	run -0 resume -- --merge
	[[ $output = *'the journal has several machines'* ]]
	says '1 2'
	run -0 with_journal bk-journal new -- --merge
	[[ $output = *'the journal has several machines'* ]]
}

@test "several namespaces cause a warning, but one does not" {
	local file operand
	reboot_journald
	file=$(archive_with 1)
	mkdir "${file%/*}.app"
	mv "$file" "${file%/*}.app"
	run -0 resume -- --namespace=app
	[ -z "$output" ]
	for operand in '--namespace=*' --namespace=+app '--file=/var/log/journal/*/*'; do
		run -0 resume -- "$operand"
		[[ $output = *'the journal has several namespaces'* ]]
	done
}

@test "a journal without files causes one warning" {
	mkdir empty
	run -0 resume -- -D empty -t test
	[[ $output = *'no journal files were found'* && ${#lines[@]} = 1 ]]
}

@test "a missing debug message of journalctl causes a warning in every run" {
	local text
	journal_say 1
	for text in ' added' 'Journal filter'; do
		wrap_journalctl "[ -z \"\$SYSTEMD_LOG_LEVEL\" ] || exec 2> >(grep -v '$text')"
		PATH=$PWD/bin:$PATH run -0 resume -- -t test
		[[ $output = *'debug message of journalctl is missing'* ]]
	done
	says 1
	SYSTEMD_LOG_LOCATION=1 run -0 resume -- -t test --no-hostname --utc -x
	[ -z "$output" ]
}

@test "a flush to disk repeats none of the entries, even if they are identical" {
	yes same | head -n 50 | journal_send
	journal_say other
	yes same | head -n 50 | journal_send
	wait_until 60 has_messages 101
	resume -- -t test
	journal_ctl --flush
	journal_say last
	run -0 resume -- -t test
	[ -z "$output" ]
	says "$(journal_ctl -t test -o cat | xargs)"
}

has_messages() {
	[ "$(journal_ctl -t test -o cat | wc -l)" = "$1" ]
}

# bats test_tags=slow
@test "-F continues when the journal becomes persistent" {
	rmdir journal/log/journal
	journal_say 1
	start add with_journal bk-journal -F log
	wait_until 60 says 1
	mkdir journal/log/journal
	journal_ctl --flush
	journal_say 2
	wait_until 60 says '1 2'
	[ ! -s add.log ]
}

@test "an operand that selects a start applies to the first run only" {
	local cursor case expected
	reboot_journald
	journal_say 1
	reboot_journald
	journal_say 2
	journal_say 3
	cursor=$(journal_ctl -o json MESSAGE=2 | jq -r .__CURSOR)
	local -A starts=([-b]='2 3 ' ['-b -1']='1 2 3 ' [-n1]='3 ' ['--lines 0']='' ['--since +1h']=''
	    ['--sin=-1h']='1 2 3 ' ["-c $cursor"]='2 3 ' ["--after-cursor=$cursor"]='3 ')
	for expected in '' 4; do
		[ -z "$expected" ] || { journal_say 4 && reboot_journald && journal_say 5; }
		for case in "${!starts[@]}"; do
			# shellcheck disable=SC2086 # the case has several words
			(with_journal bk-journal "log${case//[^a-z0-9]/_}" -- $case -t test) 2>>errors
		done
	done
	for case in "${!starts[@]}"; do
		[ "$(bk-read "log${case//[^a-z0-9]/_}" | jq -r .MESSAGE | xargs)" = "${starts[$case]}4 5" ]
	done
	[ ! -s errors ]
}

@test "a filter that matches nothing is no error" {
	journal_say one
	resume -- --grep absent
	prints_nothing bk-read log
	resume -- -qg 'on[e]' -o json
	says one
	run -74 resume -- --grep '('
}

@test "an operand that cannot work is refused before the log is created" {
	local operands
	for operands in '-o short' -r --show-cursor --cursor-file=x --list-boots '-n +5' -f \
	    --vacuum-time=1s -qN --since '--file -' '-n 1 -c x' '-T sudo' --exclude-id=sudo; do
		# shellcheck disable=SC2086 # several words
		run -64 resume -- $operands
	done
	run -64 bk-journal -F log -- --until now
	run -74 resume -- --since never
	run -74 resume -- no-match
	prints_nothing bk-ledger list --names
}

# expires [OPTION...]: makes the whole log expire, and then stores one more entry.
# The options are for bk-add and bk-read.
expires() {
	journal_say before
	resume "$@"
	bk-ledger set -y --keep-time 1ms log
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
	start add with_journal bk-journal -F --seal key log
	wait_until 60 eval "bk-read --seal key log | grep -q '\"before\"'"
	stop add KILL
	bk-ledger close "$(bk-ledger list -o '%l\n' log)"
	bk-read --seal key log >before
	run -77 resume
	bk-ledger set -y --keep-time 1ms log
	run -0 bk-ledger compact
	[[ $output = *"run bk-journal again"* ]]
	bk-read --seal key log | cmp - before
	bk-ledger set --keep-time 0 log
	resume --seal key
	[ "$(bk-read --seal key log | grep -c '"before"')" -eq 1 ]
}

# bats test_tags=slow
@test "the cursor is found behind a corrupt entry" {
	journal_say EARLY
	head -c 300K /dev/urandom >filler
	send_field filler
	journal_say last
	start add with_journal bk-journal -F log
	wait_until 60 eval "bk-read log | grep -q '\"last\"'"
	stop add KILL
	bk-ledger close "$(bk-ledger list -o '%l\n' log)"
	corrupt b1 EARLY
	journal_say after
	resume
	last=$(bk-ledger list -o '%l\n' log | tail -n 1)
	[ "$(bk-read "$last" | jq -r 'select(.SYSLOG_IDENTIFIER == "test") | .MESSAGE')" = after ]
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

@test "a cursor that the password does not open is not taken for an absent one" {
	journal_say before
	echo first >right
	echo second >wrong
	chmod 600 right wrong
	resume --password-file right
	run -77 resume --password-file wrong
	[ "$(bk-ledger list log | wc -l)" -eq 1 ]
}

@test "each entry gets the journal's time, not the time in its message" {
	journal_say '2020-01-01T00:00:00Z one'
	journal_say two
	resume
	says '2020-01-01T00:00:00Z one two'
	diff <(bk-read -J log | jq .ts) <(bk-read log | jq -r '.__REALTIME_TIMESTAMP[:-3]' |
	    awk '$1 > newest { newest = $1 } { print newest }')
}

@test "a run without new entries ends the log of a killed shipper" {
	journal_say 1
	start add with_journal bk-journal -F log
	wait_until 60 has_journal log
	stop add KILL
	resume
	[ "$(bk-ledger logs -o '%S' log)" = ended ]
	timeout 60 bk-read -f log | cmp - <(bk-read log)
}
