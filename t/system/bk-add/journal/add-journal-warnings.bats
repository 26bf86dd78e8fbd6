#!/usr/bin/env bats
# bk-journal warns of cloned machines, and of files that vanish before their turn.
# stores: local
# bats file_tags=root

# shellcheck disable=SC2016,SC2154 # inner shells, and variables of bats
load ../../../lib/shell/common
load ../../../lib/shell/journal
load add-journal

# boot DIGIT: starts or continues the boot with that id.
boot() {
	local id=xxxxxxxx-xxxx-4xxx-8xxx-xxxxxxxxxxxx
	BOOT_ID=${id//x/$1} reboot_journald
}

# upload HOST DIGIT: adds entries of that boot to the host's file in the directory "remote".
upload() {
	local own
	own=$(echo journal/log/journal/*)/system.journal
	journal_ctl --relinquish-var
	rm -f "$own"
	[ ! -e "remote/$1.journal" ] || cp "remote/$1.journal" "$own"
	boot "$2"
	journal_say "entry-$((++entries))"
	journal_ctl --relinquish-var
	mkdir -p remote
	cp "$own" "remote/$1.journal"
}

@test "machines with one id cause a warning, but a machine that changes its name does not" {
	reboot_journald
	upload web1 a
	upload web2 b
	run -0 resume -- -D remote
	[ -z "$output" ]
	upload web1 a
	run -0 resume -- -D remote
	[[ $output = *'several writers with one machine id'* ]]
}

@test "machines with one id that share a file cause a warning, but a reboot does not" {
	reboot_journald
	upload all a
	upload all b
	run -0 resume -- -D remote
	[ -z "$output" ]
	upload all a
	run resume -- -D remote
	[[ $output = *'several writers with one machine id'* ]]
}

@test "an archived file that vanishes causes a warning only if it is unread" {
	local stored renamed unread
	reboot_journald
	stored=$(archive_with one)
	archive_with two
	resume
	renamed=$(archive_with three)
	unread=$(archive_with four)
	journal_say five
	# This query follows the listing of the files, and precedes their reading.
	wrap_journalctl "if [[ \$SYSTEMD_LOG_LEVEL = debug && -e listed && -e $unread ]]; then" \
	    "rm $stored $unread; mv $renamed $renamed~; fi" '[[ $* != *--header* ]] || touch listed'
	PATH=$PWD/bin:$PATH run -1 resume
	[[ ${#lines[@]} -eq 1 && $output = *"${unread##*/}: the file has vanished before it was read" ]]
	says 'one two three five'
	resume
}
