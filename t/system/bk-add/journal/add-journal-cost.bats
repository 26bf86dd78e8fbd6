#!/usr/bin/env bats
# bk-journal lets journalctl filter and merge the files whose indexes are sound.
# stores: local
# bats file_tags=root,extra

# shellcheck disable=SC2016,SC2030,SC2031,SC2154 # scripts; variables of bats and common.bash
load ../../../lib/shell/common
load ../../../lib/shell/journal
load add-journal

# say_as_users USERS FIRST LAST: that many users take turns to add these numbers.
say_as_users() {
	(with_journal python3 -c '
import os, socket, struct, sys
users, first, last = map(int, sys.argv[1:])
s = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
s.connect("/run/systemd/journal/socket")
for i in range(first, last + 1):
    sender = struct.pack("3i", os.getpid(), 4000 + i % users, 0)
    s.sendmsg([b"SYSLOG_IDENTIFIER=test\nMESSAGE=%d\n" % i],
        [(socket.SOL_SOCKET, socket.SCM_CREDENTIALS, sender)])' "$@")
	wait_until 60 journal_has "$3"
}

# record_output: makes bin/journalctl add its arguments to the file "started". If it does
# not follow, or has a filter, it copies its output to the file "printed".
record_output() {
	wrap_journalctl 'echo "$*" >>started' \
	    '[[ $* = *"--no-pager --boot=all --follow"* ]] || exec > >(exec tee -a printed)'
}

# flood_starts_filter: adds omitted entries, and checks that a follower has had a filter.
flood_starts_filter() {
	grep -qE -- '--(identifier|unit)=.*--follow' started && return
	seq -f 'omitted %g' 1500 | (with_journal systemd-cat -t other)
	journal_ctl --sync
	return 1
}

follows_without_filter() {
	[[ $(grep -e --follow started | tail -n 1) = *'--no-pager --boot=all --follow'* ]]
}

@test "journalctl filters a backlog, and new entries for as long as a flood lasts" {
	record_output
	reboot_journald
	say_other omitted
	journal_say 1
	reboot_journald
	say_other omitted2
	PATH=$PWD/bin:$PATH start add with_journal bk-journal -F log -- -t test
	journal_say 2
	wait_until 60 says '1 2'
	wait_until 60 flood_starts_filter
	say_other omitted3
	journal_say 3
	wait_until 60 says '1 2 3'
	wait_until 120 follows_without_filter
	say_other omitted4
	journal_say 4
	wait_until 60 says '1 2 3 4'
	[ "$(bk-read log | wc -l)" = 4 ]
	wait_until 60 grep -q '"MESSAGE":"1"' printed
	run -1 grep omitted printed
	[ ! -s add.log ]
}

# ships_unit NUMBER: -F stores the first entry of the unit webNUMBER.
ships_unit() {
	printf '%s\n' "MESSAGE=$1" SYSLOG_IDENTIFIER=test "OBJECT_SYSTEMD_UNIT=web$1.service" |
	    (with_journal logger --journald)
	wait_until 60 says "$(seq -s ' ' "$1")"
}

@test "-F finds a unit that starts to match a pattern, even during a flood" {
	record_output
	reboot_journald
	say_other omitted
	PATH=$PWD/bin:$PATH start add with_journal bk-journal -F log -- -u 'web*'
	wait_until 60 has_ledgers 2
	ships_unit 1
	wait_until 60 flood_starts_filter
	ships_unit 2
	run -1 grep omitted printed
	[ ! -s add.log ]
}

@test "the files of all users share one process per boot, despite a wrong clock" {
	wrap_journalctl '[[ $* != *--cursor* ]] || echo >>searches'
	reboot_journald
	say_as_users 8 1 20
	resume -- -t test
	say_as_users 8 21 40
	PATH=$PWD/bin:$PATH resume -- -t test
	[ "$(wc -l <searches)" = 1 ]
	say_as_users 3 41 50
	reboot_journald
	say_as_users 5 51 60
	LD_PRELOAD=$(clock_preload) FAKETIME=-1d FAKETIME_DONT_FAKE_MONOTONIC=1 NO_FAKE_STAT=1 \
	    reboot_journald
	say_as_users 3 61 70
	run -0 resume -- -t test
	[ -z "$output" ]
	says "$(seq -s ' ' 70)"
}

@test "files are read one by one if journalctl cannot share them, despite a low soft limit" {
	wrap_journalctl '[[ $* != */proc/self/fd/* ]] || exit 1'
	reboot_journald
	say_as_users 12 1 36
	PATH=$PWD/bin:$PATH run -0 with_journal prlimit --nofile=40: bk-journal log
	[ -z "$output" ]
	says "$(seq -s ' ' 36)"
}

@test "simultaneous entries of several users keep their order, and are stored once" {
	reboot_journald
	say_as_users 3 1 30
	stop journald
	# Give each file its own sequence, and each entry the times of the first.
	journal_ctl -o json -t test | python3 -c '
import json, struct, sys
times = [struct.pack("<2Q", int(e["__REALTIME_TIMESTAMP"]), int(e["__MONOTONIC_TIMESTAMP"]))
    for e in map(json.loads, sys.stdin)]
for name in sys.argv[1:]:
    data = bytearray(open(name, "rb").read())
    data[72:88] = data[24:40]
    for time in times:
        data = data.replace(time, times[0])
    open(name, "wb").write(data)' journal/log/journal/*/user-*
	[ "$(journal_ctl -o cat -t test)" != "$(seq 30)" ]
	resume -- -t test MESSAGE={1..14}
	resume -- -t test
	resume -- -t test
	says "$(seq -s ' ' 30)"
}

@test "a vacuum of one of the files that a process shares is reported" {
	reboot_journald
	say_as_users 2 1 2
	resume -- -t test
	say_as_users 2 3 6
	journal_ctl --rotate
	wrap_journalctl '[[ $* != *--cursor* ]] || rm -f /var/log/journal/*/user-4000@*'
	PATH=$PWD/bin:$PATH run -1 resume -- -t test
	[[ $output = *'journal entries may be missing'* ]]
	says '1 2 3 5'
}

# lose_index FILE: erases the hash table of the fields' values, and marks the file as open.
lose_index() {
	python3 -c '
import os, struct, sys
fd = os.open(sys.argv[1], os.O_RDWR)
offset, size = struct.unpack("<2Q", os.pread(fd, 16, 104))
os.pwrite(fd, bytes(size), offset)
os.pwrite(fd, b"\1", 16)' "$1"
}

@test "the indexes of an open file are not used in a copy or after a reboot" {
	reboot_journald
	journal_say 1
	stop journald KILL
	lose_index journal/log/journal/*/system.journal
	prints_nothing journal_ctl -q -t test
	mkdir copy
	cp journal/log/journal/*/system.journal copy
	(with_journal bk-journal copied -- -D copy -t test)
	[ "$(bk-read copied | jq -r .MESSAGE)" = 1 ]
	cat /proc/sys/kernel/random/uuid >journal/boot_id
	resume -- -t test
	says 1
}

@test "the indexes of an open copy are not used after it has grown in place" {
	reboot_journald
	journal_say 1
	journal_ctl --sync
	mkdir copy
	cp journal/log/journal/*/system.journal copy
	(with_journal bk-journal same-boot -- -D copy -t test)
	wrap_journalctl '[[ $* != *--follow* ]] || exit 1'
	PATH=$PWD/bin:$PATH start add bk-journal -F log -- -D copy -t test
	wait_until 60 says 1
	journal_say 2
	stop journald KILL
	cp journal/log/journal/*/system.journal damaged
	lose_index damaged
	# The header comes last, so that -F finds the new entry only when it is complete.
	dd if=damaged of=copy/system.journal conv=notrunc bs=4096 skip=1 seek=1
	dd if=damaged of=copy/system.journal conv=notrunc bs=4096 count=1
	(with_journal bk-journal same-boot -- -D copy -t test)
	bk-read same-boot | jq -r .MESSAGE | tee stored
	wait_until 60 says '1 2'
	seq 2 | cmp - stored
}

@test "journalctl filters the open files of journald's own directory if -D names it" {
	record_output
	reboot_journald
	say_other omitted
	journal_say 1
	PATH=$PWD/bin:$PATH resume -- -D /var/log/journal/ -t test
	says 1
	wait_until 60 grep -q '"MESSAGE":"1"' printed
	run -1 grep omitted printed
}

@test "a run ends if sharing fails after a boot whose last entry is omitted" {
	wrap_journalctl '[[ $* != */proc/self/fd/* ]] || exit 1'
	reboot_journald
	journal_say 1
	say_other omitted
	reboot_journald
	say_as_users 2 2 5
	PATH=$PWD/bin:$PATH run -0 with_journal timeout 60 bk-journal log -- -t test
	says '1 2 3 4 5'
}
