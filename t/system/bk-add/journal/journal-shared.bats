#!/usr/bin/env bats
# bk-journal shares its log with other programs, and refuses a journal that machines share.
# files: in memory
# shellcheck disable=SC2154 # variables of bats and of common.bash

load ../../../lib/shell/common

setup() {
	enter_own_folder
	new_cluster
	printf '%s\n' "cluster $BK_CLUSTER" {ensemble,write-quorum,ack-quorum}' 1' >config
	export BK_CONFIG=$dir/config
	start_bookies 1
	mkdir journal
	began=$((EPOCHSECONDS - 1000))
}

# put FILE MACHINE BOOT NUMBER...: uploads a message for each number, that many seconds
# after $began. The ids are single hexadecimal digits.
put() {
	local n
	for n in "${@:4}"; do
		printf '%s\n' "__REALTIME_TIMESTAMP=$((began + n))000000" \
		    "__MONOTONIC_TIMESTAMP=${n}000000" "_MACHINE_ID=$(printf %032x "0x$2")" \
		    "_BOOT_ID=$(printf %032x "0x$3")" "MESSAGE=m$n" ''
	done | /lib/systemd/systemd-journal-remote -o "$dir/journal/$1.journal" - 2>/dev/null
}

# messages LOG [OPTION...]
messages() {
	bk-read "$@" | grep -o '"m[0-9]*"' | xargs
}

has_expired() {
	bk-ledger truncate -y "$1"
	prints_nothing bk-read "$1"
}

# survives [OPTION...]: with these options for all writers, the position outlasts two notes
# and the deletion of the journal's entries.
survives() {
	put a a a 1 2 3
	bk-journal "${seal[@]}" all -- -D journal
	bk-journal "${seal[@]}" last -- -D journal -n 1
	for log in all last; do
		bk-add "${seal[@]}" "$@" -m note $log
		bk-add "${seal[@]}" "$@" -m '{"__CURSOR":"s=1;b=2"}' $log
		bk-ledger truncate -y --count 1 $log
	done
	put a a a 4 5 6
	bk-journal "${seal[@]}" all -- -D journal
	bk-journal "${seal[@]}" last -- -D journal -n 1
	[ "$(messages "${seal[@]}" all)/$(messages "${seal[@]}" last)" = 'm4 m5 m6/m4 m5 m6' ] ||
	    fail 'the position is lost'
}

# bats test_tags=extra
@test "the position outlasts notes and the deletion of the journal's entries" {
	survives
}

# bats test_tags=extra
@test "the position outlasts notes in a reused ledger" {
	survives --reuse-ledger
}

# bats test_tags=extra
@test "the position outlasts notes in an encrypted log" {
	bk-ledger keygen key
	seal=(--seal key)
	survives
}

# bats test_tags=extra
@test "the position outlasts the expiry of the note too" {
	put a a a 1 2 3
	bk-journal log -- -D journal
	bk-add -m note log
	bk-ledger set -y --keep-time 1s log
	wait_until 60 has_expired log
	bk-ledger set --keep-time none log
	put a a a 4
	bk-journal log -- -D journal
	[ "$(messages log)" = m4 ]
}

# bats test_tags=extra
@test "a new log is refused while several machines write, but an existing one continues" {
	put a a a 1
	bk-journal old -- -D journal
	put b b b 2
	run -64 bk-journal new -- -D journal
	[[ ${#lines[@]} -eq 1 && $output = *'several machines are writing'*--file=* ]]
	run -64 timeout 60 bk-journal -F new -- -D journal
	[ "$(bk-ledger list --names -o '%n')" = old ]
	run -0 bk-journal old -- -D journal
	[[ $output = *'the journal has several machines'* ]]
	[ "$(messages old)" = 'm1 m2' ]
	bk-journal by-file -- '--file=journal/b*'
	bk-journal by-id -- -D journal "_MACHINE_ID=$(printf %032x 11)"
	[ "$(messages by-file) $(messages by-id)" = 'm2 m2' ]
}

# bats test_tags=extra
@test "a log with only notes counts as new, but one with a carried position continues" {
	put a a a 1
	bk-journal old -- -D journal
	bk-add -m note old
	bk-ledger truncate -y --count 1 old
	bk-add -m note notes
	put b b b 2
	run -0 bk-journal old -- -D journal
	[ "$(messages old)" = m2 ]
	run -64 bk-journal notes -- -D journal
}

# bats test_tags=extra
@test "a new log is refused for machines that share an id" {
	put a a a 1 3
	put b a b 2 4
	run -64 bk-journal new -- -D journal
}

# bats test_tags=extra
@test "neither a reboot nor a retired machine prevents a new log" {
	began=$((began - 200000)) put retired b c 1
	put a a a 2
	put a a b 3
	run -0 bk-journal new -- -D journal
	[ "$(messages new)" = 'm1 m2 m3' ]
}
