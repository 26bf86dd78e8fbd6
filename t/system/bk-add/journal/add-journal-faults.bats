#!/usr/bin/env bats
# bk-journal stores what plain journalctl prints after a power cut, a reverted
# snapshot or a vacuum, and does not read old entries again.
# stores: local
# bats file_tags=root,extra

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and common.bash
load ../../../lib/shell/common
load ../../../lib/shell/journal
load add-journal

# say_all FIRST LAST: adds these numbers as entries.
say_all() {
	seq "$1" "$2" | journal_send
	wait_until 60 journal_has "$2"
}

# lose_pages SEED OLD NEW: prints the file NEW as after a power cut, with some pages as
# they are in OLD. For every third seed, that includes the index of the first boot.
lose_pages() {
	python3 -c '
import random, sys
seed = int(sys.argv[1])
random.seed(seed)
old, new = (bytearray(open(name, "rb").read()) for name in sys.argv[2:])
pages = [at for at in range(0, len(old), 4096) if old[at:at + 4096] != new[at:at + 4096]]
index = (new.find(b"_BOOT_ID=") - 16) // 4096 * 4096
objects = [at for at in pages if at >= index]
lost = random.sample(pages, 3) + random.sample(objects, random.randrange(3))
lost += [[index], objects[random.randrange(len(objects)):], []][seed % 3]
for at in lost:
    new[at:at + 4096] = old[at:at + 4096]
sys.stdout.buffer.write(new)' "$@"
}

# has_printed LOG CONDITION: the log has each entry of the file "printed" that meets the
# condition of jq, and has neither another kind of entry nor a duplicate.
has_printed() {
	bk-read "$1" | jq -es --slurpfile printed printed "all($2) and
	    (map(.__CURSOR) | length == (unique | length) and
	    (\$printed | map(select($2).__CURSOR)) - . == [])"
}

@test "each entry that survives a power cut is stored once, with and without filters" {
	local seed file version
	reboot_journald
	say_all 1 100
	file=$(echo journal/log/journal/*/system.journal)
	journal_ctl --sync
	mkdir synced cut
	cp "$file" synced
	say_all 101 200
	say_other omitted
	reboot_journald
	say_all 201 300
	stop journald KILL
	mv "$file" written
	start_journald
	reboot_journald
	say_all 301 310
	cp "$file" cut
	for seed in $(seq "${JOURNAL_SEEDS:-6}"); do
		echo "seed $seed"
		lose_pages "$seed" synced/system.journal written >cut/system@0-0.journal~
		for version in synced cut cut; do
			bk-journal "all$seed" -- -D $version
			bk-journal "some$seed" -- -D $version -t test -g '[02468]$'
		done
		# An entry that is torn within its cursor has no fields, and appears only in JSON.
		journalctl -q -D cut -o json | grep -vF ';x=0"' >printed
		has_printed "all$seed" true
		has_printed "some$seed" '.SYSLOG_IDENTIFIER == "test" and (.MESSAGE // "" | test("[02468]$"))'
	done
}

@test "filters select the same entries and fields as in journalctl" {
	local filter n=0 state
	reboot_journald
	(with_journal python3 -c '
import socket
s = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
for i, a in enumerate([b"x", b"x\nA=y", b"x) OR (A=y", b"\"A\":\"x\"\t\\", b"\xff", b"\xc3\xa9", b""] * 3):
    unit = [b"web.service", b"web2.service", b"a\\x2db.mount"][i % 3]
    s.sendto(b"MESSAGE=m%d\nA=%s\nPRIORITY=%d\nOBJECT_SYSTEMD_UNIT=%s\nSYSLOG_FACILITY=%d\n"
        % (i, a, i % 8, unit, i % 4), "/run/systemd/journal/socket")')
	wait_until 60 journal_has m20
	for state in active archived unclean; do
		[ $state != archived ] || journal_ctl --rotate
		[ $state != unclean ] || find journal/log -name '*@*.journal' -exec mv {} {}~ \;
		for filter in A=x 'A=y|+|PRIORITY=0|A=x' 'A=x) OR (A=y' $'A="A":"x"\t\\' $'A=\xff|A=\xc3\xa9|A=' \
		    '-u|web|-p|2..5' '-u|w*' '-u|a\x2db.mount|--facility=mail' '-p3|-g|m1|--output-fields=A,_PID' \
		    '-p7|--output-fields=' "-uweb2|-p5|$(printf -- '-uunit%s|' {1..8})-uweb"; do
			echo "$state: $filter"
			LC_ALL=C IFS='|' read -ra operands <<<"$filter"
			n=$((n + 1))
			(with_journal bk-journal "log$n" -- "${operands[@]}") 2>>errors
			journal_ctl --all -o json "${operands[@]}" | jq -cS . >expected
			[ -s expected ]
			bk-read "log$n" | jq -cS . | cmp - expected
		done
	done
	[ ! -s errors ]
}

# take_snapshot: copies the journal, and lets a day of uptime pass.
take_snapshot() {
	stop journald
	cp -a journal snapshot
	UPTIME_AHEAD=86400 restart_journald
}

restart_journald() {
	rm journal/run/systemd/journal/stdout
	start_journald
	wait_until 60 test -S journal/run/systemd/journal/stdout
}

revert() {
	stop journald
	rm -r journal/log/journal/*
	cp -a snapshot/log/journal/* journal/log/journal
	cp snapshot/boot_id journal
	restart_journald
}

@test "each entry after a revert is stored once, whatever the uptime and the boot" {
	reboot_journald
	journal_say 1
	take_snapshot
	say_all 2 1200
	resume
	revert
	journal_say 1201
	run -1 resume
	[[ $output = *'journal entries may be missing'* ]]
	reboot_journald
	journal_say 1202
	resume
	revert
	journal_say 1203
	run -1 resume
	# The uptime passes that of the position, and the boot ends before it is read.
	revert
	journal_say 1204
	reboot_journald
	journal_say 1205
	run -1 resume
	run -0 resume
	says "$(seq -s ' ' 1205)"
}

@test "-F stores the entries after a revert" {
	reboot_journald
	journal_say 1
	start add with_journal bk-journal -F log -- -t test
	take_snapshot
	journal_say 2
	say_other undone
	wait_until 60 says '1 2'
	suspend_process add
	revert
	journal_say 3
	kill -CONT "${pid[add]}"
	journal_say 4
	wait_until 60 says '1 2 3 4'
}

@test "the entries after a revert are stored although the log has expired" {
	reboot_journald
	journal_say 1
	take_snapshot
	journal_say 2
	resume
	bk-ledger set -y --keep-time 1ms log
	bk-ledger compact
	bk-ledger set --keep-time 0 log
	revert
	journal_say 3
	run -1 resume
	says 3
}

@test "a file that is absent for a while, or present twice, causes no duplicates" {
	local file
	mkdir copy
	reboot_journald
	journal_say 1
	say_other omitted
	journal_ctl --rotate
	file=$(archive_with 2)
	cp journal/log/journal/*/*@* copy
	cp "$file" copy/twice.journal
	resume -- -D copy -t test
	rm copy/twice.journal "copy/${file##*/}"
	run -1 resume -- -D copy -t test
	cp "$file" "$(archive_with 3)" copy
	resume -- -D copy -t test
	says '1 2 3'
}

vacuum() {
	journal_ctl --rotate
	journal_ctl -q --vacuum-size=1
}

@test "a vacuum is reported only if it deletes entries that were not searched" {
	reboot_journald
	journal_say 1
	resume -- -t test
	reboot_journald
	say_other searched
	resume -- -t test
	vacuum
	journal_say 2
	run -0 resume -- -t test
	[ -z "$output" ]
	journal_say lost
	vacuum
	say_other later
	run -1 resume -- -t test
	[[ $output = *'journal entries may be missing'* ]]
	run -0 resume -- -t test
	says '1 2'
}

@test "a killed -F has recorded its search, and old entries are not searched again" {
	reboot_journald
	journal_say 1
	say_other old
	start add with_journal bk-journal -F log -- -g '^[0-9]$'
	wait_until 60 has_ledgers 2
	journal_ctl --rotate
	say_other new
	wait_until 60 has_ledgers 3
	stop add KILL
	# This journalctl also records the entries that it passes over.
	wrap_journalctl "$(command -v journalctl) \"\$@\" --grep=. >>searched 2>/dev/null"
	journal_say 2
	PATH=$PWD/bin:$PATH resume -- -g '^[0-9]$'
	says '1 2'
	grep -q '"MESSAGE":"2"' searched
	run -1 grep '"MESSAGE":"old"' searched
}

@test "-F keeps the order of the files of several users across a flush and rotations" {
	local round user senders
	reboot_journald volatile
	start add with_journal bk-journal -F log
	for round in --flush --rotate --rotate; do
		senders=()
		for user in 0 4242 4243; do
			seq 300 |
			    (with_journal setpriv --reuid $user logger -u /run/systemd/journal/dev-log) &
			senders+=($!)
		done
		journal_ctl $round
		wait "${senders[@]}"
	done
	journal_say last
	wait_until 60 says last
	ls journal/log/journal/*/user-4242*
	cmp <(bk-read log | jq -c '[._PID, .MESSAGE]') <(journal_ctl -o json | jq -c '[._PID, .MESSAGE]')
	[ ! -s add.log ]
}

@test "files that only journalctl can open are read boot by boot, despite a wrong clock" {
	local log
	local -A operand=([log]=--machine=guest [wrapped]=--quiet)
	# shellcheck disable=SC2016 # for the script
	wrap_journalctl 'exec </dev/null' 'set -- "${@/--machine=guest/--quiet}"'
	reboot_journald
	journal_say 1
	for log in log wrapped; do
		PATH=$PWD/bin:$PATH run -0 with_journal bk-journal $log -- "${operand[$log]}"
		[[ $output = *'only through the indexes'* ]]
	done
	journal_say 2
	LD_PRELOAD=$(clock_preload) FAKETIME=-1d FAKETIME_DONT_FAKE_MONOTONIC=1 NO_FAKE_STAT=1 \
	    reboot_journald volatile
	journal_say 3
	for log in log wrapped; do
		PATH=$PWD/bin:$PATH run -0 with_journal bk-journal $log -- "${operand[$log]}"
		[ -z "$output" ]
		[ "$(bk-read $log | jq -r .MESSAGE | grep -x . | xargs)" = '1 2 3' ]
	done
	PATH=$PWD/bin:$PATH start add with_journal bk-journal -F log -- --machine=guest
	journal_say 4
	wait_until 60 says '1 2 3 4'
	[ ! -s add.log ]
}

@test "earlier boots that appear late are stored if the filter has found nothing since" {
	reboot_journald
	journal_say 1
	resume -- -t test
	journal_say 2
	reboot_journald
	journal_say 3
	reboot_journald volatile
	mv journal/log/journal unmounted
	run -1 resume -- -t test
	(with_journal bk-journal new -- -t test)
	mv unmounted journal/log/journal
	journal_say 4
	resume -- -t test
	says '1 2 3 4'
	(with_journal bk-journal new -- -t test)
	bk-read new | jq -r .MESSAGE | cmp - <(seq 4)
}

# ship_next: adds the next number, and waits until -F has stored it.
ship_next() {
	count=$((count + 1))
	journal_send <<<$count
	wait_until 60 says "$(seq -s ' ' $count)"
}

ships_without_process() {
	cp started before
	say_other "omitted $count"
	ship_next && cmp -s started before
}

@test "-F starts no process for each entry, and replaces one that has stalled" {
	local count=0 tail
	# shellcheck disable=SC2016 # for the script
	wrap_journalctl 'echo $$ >>started' '[[ $* != *--follow* ]] || echo $$ >tail.pid'
	reboot_journald
	PATH=$PWD/bin:$PATH start add with_journal bk-journal -F log -- -t test
	ship_next
	wait_until 60 ships_without_process
	tail=$(<tail.pid)
	# The periodic listing may just have replaced the process.
	kill -STOP "$tail" || :
	ship_next
	ship_next
	wait_until 60 test ! -e "/proc/$tail"
	[ ! -s add.log ]
}

@test "-F of a part of the journal does not report the vacuum of a file that it has read" {
	reboot_journald
	journal_say 1
	(with_journal setpriv --reuid 4242 logger -u /run/systemd/journal/dev-log omitted)
	wait_until 60 journal_has omitted
	mkdir part
	journal_ctl --rotate
	cp journal/log/journal/*/system@* part
	start add with_journal bk-journal -F log -- -D part -t other
	wait_until 60 has_ledgers 2
	say_other later
	mkdir next
	cp "$(archive_with 2)" next
	mv next/* part/system@*
	wait_until 60 has_ledgers 3
	bk-read log | jq -e '.MESSAGE == "later"'
	[ ! -s add.log ]
}

# follow_and_suspend [OPERAND...]: starts -F, and suspends it once it has stored the first
# number. Its journalctl for the newest entries goes on, and has the process id $tail.
follow_and_suspend() {
	# shellcheck disable=SC2016 # for the script
	wrap_journalctl '[[ $* != *"--follow --lines=0"* ]] || echo $$ >tail.pid'
	reboot_journald
	PATH=$PWD/bin:$PATH start add with_journal bk-journal -F log -- "$@"
	wait_until 60 test -s tail.pid
	tail=$(<tail.pid)
	wait_until 60 has_caught_up "$tail"
	journal_say 1
	wait_until 60 says 1
	wait_until 60 suspend_with_tail
}

# On a busy machine, -F may be replacing that journalctl.
suspend_with_tail() {
	kill -CONT "${pid[add]}"
	tail=$(<tail.pid)
	has_caught_up "$tail" && suspend_process add && has_caught_up "$tail"
}

# has_caught_up PID: this journalctl is waiting for further entries.
has_caught_up() {
	[[ $(cut -d ' ' -f 2,3 "/proc/$1/stat") = '(journalctl) S' ]]
}

# ships_despite_vacuum [OPERAND...]: -F stores entries that are deleted while it is suspended.
ships_despite_vacuum() {
	follow_and_suspend "$@"
	seq 2 199 | journal_send
	wait_until 60 journal_has 199
	say_other omitted
	journal_ctl --rotate
	journal_say 200
	wait_until 60 has_caught_up "$tail"
	journal_ctl --vacuum-size=1
	run -1 journal_has 199
	kill -CONT "${pid[add]}"
	wait_until 60 says "$(seq -s ' ' 200)"
}

@test "-F stores the entries that a vacuum deletes right after their arrival" {
	ships_despite_vacuum
	[ ! -s add.log ]
}

@test "-F with a filter stores them too, and does not report the omitted ones as lost" {
	ships_despite_vacuum -t test
	[ ! -s add.log ]
}

@test "-F still warns if a vacuum deletes entries before any journalctl has read them" {
	follow_and_suspend -t test
	journal_say 2
	journal_ctl --rotate
	wait_until 60 has_caught_up "$tail"
	kill -STOP "$tail"
	journal_say 3
	journal_ctl --rotate --vacuum-size=1
	journal_say 4
	kill -CONT "$tail" "${pid[add]}"
	wait_until 60 says '1 2 4'
	[ "$(grep -c 'entries may be missing' add.log)" -eq 1 ]
}

@test "a user who cannot read the system's journal is warned in each run, except with --user" {
	reboot_journald
	journal_say hidden
	(with_journal setpriv --reuid 4242 logger -u /run/systemd/journal/dev-log -t test own)
	wait_until 60 journal_has own
	chmod a+rx journal/log journal/log/journal{,/*}
	wrap_journalctl \
	    "exec setpriv --reuid 4242 --regid 4242 --clear-groups $(command -v journalctl) \"\$@\""
	chmod 0 journal/log/journal/*/system.journal
	chmod a+r journal/log/journal/*/user-4242.journal
	local add=(with_journal setpriv '--bounding-set=-dac_override,-dac_read_search'
	    bk-journal)
	for _ in 1 2; do
		PATH=$PWD/bin:$PATH run -0 "${add[@]}" log
		[[ $output = *'no permission to read a part of the journal'* ]]
		[ ${#lines[@]} = 1 ]
	done
	says own
	PATH=$PWD/bin:$PATH run -0 "${add[@]}" mine -- --user
	[ -z "$output" ]
	[ "$(bk-read mine | jq -r .MESSAGE)" = own ]
}
