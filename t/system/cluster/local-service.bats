#!/usr/bin/env bats
# The daemons of a local cluster do not act for the service that started them.
# files: in memory

load ../../lib/shell/common

@test "on-demand daemons inherit no variable or descriptor of the caller's service" {
	local p daemons variables=("NOTIFY_SOCKET=$dir/notify" WATCHDOG_USEC=1000
	    LISTEN_FDS=1 LISTEN_FDNAMES=x JOURNAL_STREAM=1:1 INVOCATION_ID=1
	    "CREDENTIALS_DIRECTORY=$dir" "RUNTIME_DIRECTORY=$dir" HUB_ID=1)
	start manager socat -u UNIX-RECV:notify -
	wait_until 60 test -S notify
	env "${variables[@]}" hub-pub --lossy -q -m hi news 9>held
	daemons=$(grep -lsaF "HOME=$HOME" /proc/[0-9]*/environ | cut -d / -f 3 |
	    sed 's,.*,/proc/&/comm,' | xargs grep -lsx 'bk-bookied\|hub-relay' |
	    cut -d / -f 3) || :
	[ "$(wc -w <<<"$daemons")" -ge 4 ]
	for p in $daemons; do
		run ! grep -zF "$(printf '%s\n' "${variables[@]}")" "/proc/$p/environ"
		[ -z "$(find "/proc/$p/fd" -lname "$dir/held")" ]
	done
	echo end | socat -u - UNIX-SENDTO:notify
	wait_until 60 grep -q end manager.out
	[ "$(<manager.out)" = end ]
}

@test "bk-bookied --local notifies the service manager, and its bookies do not" {
	start manager socat -u UNIX-RECV:notify -
	wait_until 60 test -S notify
	NOTIFY_SOCKET=$dir/notify start local bk-bookied --local 2 --ready-fd 7 7>ready
	wait_until 60 test -s ready
	stop local
	[ "$status" -eq 0 ]
	echo end | socat -u - UNIX-SENDTO:notify
	wait_until 60 grep -q end manager.out
	[ "$(grep -o 'READY=1\|STOPPING=1' manager.out)" = READY=1 ]
}
