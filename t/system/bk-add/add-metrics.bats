#!/usr/bin/env bats
# bk-add --metrics.
# stores: local
# sanitizers

load ../../lib/shell/common
load ../../lib/shell/journal
load ../../lib/shell/lifecycle

get() {
	curl -sS --max-time 60 --unix-socket http "http://localhost/$1"
}

# shows NAME VALUE: the metric bk_shipper_NAME matches this regular expression.
shows() {
	get metrics >metrics.txt && grep -qx "bk_shipper_$1 $2" metrics.txt
}

@test "the metrics show a backlog during an outage, and do not grow with the files" {
	local size
	seq 3 >logs/x
	start add bk-ship --plain -F --metrics "unix:$dir/http" 'a.%f' 'logs/*'
	wait_until 60 shows stored_lines_total 3
	shows unread_bytes 0
	shows oldest_unread_age_seconds 0
	size=$(wc -l <metrics.txt)
	[ "$(get ready)" = ready ]
	for n in {1..9}; do echo "file $n" >"old$n"; done
	touch -d '2 hours ago' old?
	mv old? logs
	wait_until 60 shows 'files{state="dormant"}' 9
	shows 'files{state="active"}' 1
	[ "$(wc -l <metrics.txt)" = "$size" ]
	stop b1 KILL
	seq 4 5 >>logs/x
	wait_until 60 shows unread_bytes 4
	wait_until 60 shows oldest_unread_age_seconds '[1-9].*'
	start_bookie b1
	wait_until 60 shows unread_bytes 0
	shows stored_lines_total 14
	shows loss_warnings_total 0
	stop add
	[ "$status" = 0 ]
	[ ! -e http ]
}

@test "a file or a directory that has become unreadable counts as failed" {
	local restrict=()
	((EUID != 0)) || restrict=(setpriv '--bounding-set=-dac_override,-dac_read_search')
	mkdir logs/open
	echo 1 >logs/open/x
	start add "${restrict[@]}" bk-ship --plain -F --metrics "unix:$dir/http" 'a.%f' 'logs/*/?'
	wait_until 60 shows stored_lines_total 1
	shows 'files{state="failed"}' 0
	mv logs/open/x{,.1}
	(umask 777 && echo 2 >logs/open/x)
	wait_until 60 shows 'files{state="failed"}' 1
	mkdir -m 0 logs/closed
	wait_until 60 shows 'files{state="failed"}' 2
	chmod 700 logs/closed logs/open/x
	wait_until 60 shows stored_lines_total 2
	wait_until 60 shows 'files{state="failed"}' 0
}

@test "a warning about missing lines is counted" {
	seq 3 >logs/x
	bk-ship --plain a.x logs/x
	seq 7 9 >logs/x
	start add bk-ship --plain -F --metrics "unix:$dir/http" a.x logs/x
	wait_until 60 shows loss_warnings_total 1
}

@test "the metrics are served before the metadata store can be used" {
	seq 3 >logs/x
	hold_store
	start add bk-ship --plain -F --metrics "unix:$dir/http" a.x logs/x
	wait_until 60 shows oldest_unread_age_seconds '[1-9].*'
	shows unread_bytes 6
	stop holder KILL
	wait_until 60 shows stored_lines_total 3
}

@test "only the option enables the metrics" {
	local address
	address=127.0.0.1:${port[b1]}
	echo "metrics $address" >>"$XDG_CONFIG_HOME/bk/config"
	echo 1 >logs/x
	bk-ship --plain a.x logs/x
	has 1
	run -71 bk-ship --plain -F --metrics "$address" a.x logs/x
}

# bats test_tags=root
@test "the journal's metrics count the entries and show an outage" {
	start_journald
	journal_say one
	start add with_journal bk-journal -F --metrics "unix:$dir/http" log -- -t test
	wait_until 60 shows stored_lines_total 1
	shows waiting_seconds 0
	shows oldest_unread_age_seconds 0
	run -1 grep 'unread_bytes\|shipper_files' metrics.txt
	suspend_process b1
	journal_say two
	wait_until 60 shows '\(oldest_unread_age\|waiting\)_seconds' '[1-9].*'
	stop b1 KILL
	wait_until 60 shows waiting_seconds '[1-9].*'
	start_bookie b1
	wait_until 60 shows stored_lines_total 2
	wait_until 60 shows waiting_seconds 0
}

# bats test_tags=root
@test "a warning about missing journal entries is counted" {
	start_journald
	(with_journal bk-journal log)
	stop journald
	rm -r journal/run/log
	start_journald
	start add with_journal bk-journal -F --metrics "unix:$dir/http" log
	wait_until 60 shows loss_warnings_total 1
}
