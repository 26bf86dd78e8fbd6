#!/usr/bin/env bats
# The memory of bk-ship -F depends on the lines in flight, not on the number of files.

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and common.bash
load ../../lib/shell/common
load ../../lib/shell/stored

# glibc fills each allocation, so the unused part of a buffer is resident too.
use_small_pages

files=200

setup() {
	enter_own_folder
	new_cluster
	start_bookies 1
	mkdir logs
	mapfile -t paths < <(seq -f logs/%.0f.log $files)
	appended=0
}

# append COMMAND...: appends the command's output to each file.
append() {
	appended=$((appended + files * $("$@" | tee -a "${paths[@]}" | wc -l)))
}

is_stored() { has_stored "$appended"; }

# kilobytes FIELD FILE: prints a field of a process's status.
kilobytes() { awk -v field="$1:" '$1 == field { print $2 }' "$2"; }

# follow OPTION...: starts the shipper, and saves its status in the file "before".
follow() {
	append seq 2
	start add bk-ship --plain -E 1 -F --metrics unix:http "$@" 'a.%f' 'logs/*.log'
	wait_until 120 is_stored
	cat "/proc/${pid[add]}/status" >before
}

# grew_less FIELD KB: the limit does not apply to AddressSanitizer, which keeps freed memory.
grew_less() {
	grep -q __asan_init "/proc/${pid[add]}/exe" ||
	    (($(kilobytes "$1" "/proc/${pid[add]}/status") - $(kilobytes "$1" before) < $2))
}

long_line() { head -c 150000 /dev/urandom | base64 -w 0 && echo; }

@test "a file whose line is in flight holds no read buffer" {
	follow
	# The shipper finds all lines at once, and reads them before any is acknowledged.
	for text in 'whole\n' 'line\npart'; do
		suspend_process add
		append printf "$text"
		kill -CONT "${pid[add]}"
		wait_until 120 is_stored
		grew_less VmHWM $((files * 32))
	done
	append echo ial
	wait_until 120 is_stored
	stop add
	[ "$status" = 0 ]
	[ "$(bk-read a.$files.log | xargs)" = '1 2 whole line partial' ]
}

@test "the memory for a burst of long encrypted lines is returned" {
	bk-ledger keygen key
	follow --seal key
	append long_line
	wait_until 120 is_stored
	wait_until 60 grew_less RssAnon 8000
	stop add
	[ "$status" = 0 ]
	bk-read --seal key a.$files.log | cmp - logs/$files.log
}
