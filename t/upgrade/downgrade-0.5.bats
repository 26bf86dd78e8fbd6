#!/usr/bin/env bats
# Follows "From 0.5.0" and "Returning to 0.5.0" in bk-upgrade(7): a cluster is upgraded,
# uses the new features, returns to the release and is upgraded again.
# stores: local
# limit: 400 s
# bats file_tags=release
# suite: ops

# shellcheck disable=SC2034,SC2154 # the libraries share variables with this file
release=82ff49cb
load ../lib/shell/common
load ../lib/shell/examples
load ../lib/shell/releases
load ../lib/shell/index
load ../lib/shell/downgrade

# The options that bk-ship implies for a file with times.
implied=(--line-time --multiline --reuse-ledger)

# ship_from_cron COMMAND...: stores three more lines, of which the last is an outlier.
ship_from_cron() {
	runs=$((runs + 1))
	printf "%s-02-$((10 + runs))T12:00:00Z run$runs a\\\\tid$runs\n" 2021 2021 2001 >>cron.log
	"$@" cron cron.log
	bk-read --cursor cron.cursor cron >>cron.read
	cmp cron.read cron.log
}

# Indexes, summaries and the cursor's count of empty ledgers change no result.
searches_equal_scans() {
	local n
	for ((n = 1; n <= runs; n++)); do
		bk-read --find "run$n" cron | cmp - <(grep -w "run$n" cron.log)
	done
	bk-read --until 2002-01-01 cron | cmp - <(grep ^2001 cron.log)
	bk-read --since 2021-02-12 cron | cmp - <(grep ^2021 cron.log | grep -v 02-11T)
	[ "$(bk-ledger logs -o %e cron)" -eq $((3 * runs)) ]
	for n in {1..9}; do
		find_equals_scan "id$n" small
	done
	[ "$(bk-read --find id3 small | wc -l)" -eq "$(bk-read small | grep -c id3)" ]
}

finds_words_after_escapes() {
	local n
	for ((n = 1; n <= runs; n++)); do
		bk-read --find "id$n" cron | cmp - <(grep "id$n\$" cron.log)
	done
}

# receive URL COMMAND...: a listener stores one more line, and is stopped.
receive() {
	start listener with_ready_fd listener.ready "${@:2}" --ready-fd 5
	await_ready listener
	echo "line $round by ${1%%:*}" | tee -a received >line
	case $1 in
	http:*) curl -sSf --noproxy '*' --data-binary @line "$1" ;;
	tcp:*) socat -t 120 - "TCP:${1#tcp://}" <line ;;
	esac
	stop_cleanly listener
	bk-read inbox | cmp - received
}

# has_backups N
has_backups() {
	[ "$(find saved/manifests -type f | wc -l)" -eq "$1" ]
}

has_limits() {
	bk-ledger logs -J "$1" | jq -e '.keep_time_ms == 400 * 86400000 and .keep_size == 1073741824'
}

use_new_features() {
	local n
	printf '%s\n' 'keep-time 400d' 'keep-size 1G' >"$BK_CONFIG"
	receive "http://$address" bk-listen inbox "http://$address"
	has_limits inbox
	ship_from_cron bk-ship
	ship_from_cron bk-ship --roll-size 1
	ship_from_cron bk-ship
	small_ledgers small 3 7
	bk-ledger index small cron
	is_fully_indexed small
	bk-ledger compact --recompress=30m
	[ -e b1/data/current/RECOMPRESSED ]
	bk-add -m 1 quiet
	bk-add quiet </dev/null
	[ "$(bk-read --cursor quiet.cursor quiet)" = 1 ]
	hub-pub -m failed jobs
	job_key=$(hub-sub -s worker --peek -o %K jobs)
	fail_job
	hub-sub --requeue all dead
	bk-ledger backup --keep 9 saved
	for n in {1..9}; do bk-ledger backup saved; done
	has_backups 9
	# shellcheck disable=SC2016 # for the inner shell
	run -64 sh -c 'SYSTEMD_EXEC_PID=$$ exec bk-ship --keep-tme 1d app rejected'
}

@test "a cluster that has used the new features returns to 0.5.0, and is upgraded again" {
	local address runs=0
	address=127.0.0.1:$(free_port)
	export BK_CONFIG=$dir/config
	: >"$BK_CONFIG"
	old ship_from_cron bk-add --resume "${implied[@]}"
	old small_ledgers small 1 5
	old bk-ledger index small cron
	old bk-ledger backup saved

	shipper=(bk-ship -F)
	upgrade
	use_new_features
	searches_equal_scans
	finds_words_after_escapes

	: >"$BK_CONFIG"
	shipper=(bk-add -F)
	old restart_shipper KILL "${implied[@]}"
	old use_cluster
	old receive "tcp://$address" bk-add --listen "tcp://$address" inbox
	old has_limits inbox
	old searches_equal_scans
	old restart_hub
	old have_version hub-relay --list hubs
	return_bookies
	old bk-ledger cluster dismiss "$HOSTNAME:rejected"
	old ship_from_cron bk-add --resume "${implied[@]}"
	old ship_from_cron bk-add --resume "${implied[@]}" --roll-size 1
	old small_ledgers small 5 9
	old bk-ledger truncate -y --count 12 small
	old bk-ledger index small cron
	old bk-ledger compact
	old searches_equal_scans
	old prints_nothing bk-read --cursor quiet.cursor quiet
	old bk-add -m 2 quiet
	old bk-ledger backup --keep 9 saved
	has_backups 9
	old bk-ledger restore -n saved
	old bk-ledger check --deep

	shipper=(bk-ship -F)
	upgrade
	ship_from_cron bk-ship
	searches_equal_scans
	finds_words_after_escapes
	bk-ledger index small cron
	bk-ledger compact --recompress=30m
	searches_equal_scans
	finds_words_after_escapes
	receive "http://$address" bk-listen inbox "http://$address"
	bk-read --cursor quiet.cursor quiet >quiet.read
	[ "$(<quiet.read)" = 2 ]
	[ "$(timeout 120 hub-sub -s worker --drain -o '%K %s' jobs)" = "$job_key failed" ]
	bk-ledger backup saved
	has_backups 9
	nothing_is_lost

	# The newest backup shares files with those of both releases.
	unset BK_CLUSTER
	bk-ledger restore saved
	bk-read app cron inbox | cmp - <(cat lines cron.log received)
	searches_equal_scans
}

@test "a restored cluster returns to 0.5.0, and its jobs keep their keys" {
	local name
	upgrade
	bk-ledger backup saved
	for name in shipper hub b1 b2 b3; do
		stop_cleanly $name
	done
	rm -r cluster b?
	start_bookies 3
	bk-ledger restore saved
	start_hub hub
	start_shipper
	printf '%s\n' requeued plain | hub-pub jobs
	hub-sub -s worker --peek -o '%K %s\n' jobs | sort >keys
	grep '^jobs:1\.[0-9]* requeued$' keys
	fail_job
	hub-sub --requeue all dead

	old restart_shipper TERM
	old restart_hub
	return_bookies
	[ "$(old hub-sub -s worker --peek jobs | xargs)" = 'plain requeued' ]

	upgrade
	hub-sub -s worker --drain -o '%K %s\n' jobs | sort | cmp - keys
	nothing_is_lost
}

@test "0.5.0 rejects the new settings, and forgets --keep, as the manual warns" {
	local setting command n
	for setting in 'keep-time 30d' 'keep-size 1G'; do
		echo "$setting" >config
		for command in 'bk-add -m line app' 'bk-read app' 'bk-ledger logs' \
		    'hub-pub -m 1 news' 'hub-sub -s worker --lag news' 'bk-bookied -t' \
		    'hub-relay -t'; do
			# shellcheck disable=SC2086 # a command with its arguments
			run -78 old $command -C config
			[[ $output = *"${setting% *}"* ]]
		done
		BK_CONFIG=config LD_LIBRARY_PATH=${old%/bin}/lib PYTHONPATH=$top/lib/api/python \
		    run -1 python3 -B -c 'import bk; bk.connect()'
		[[ $output = *"${setting% *}"* ]]
	done

	for n in {1..9}; do bk-ledger backup --keep 9 saved; done
	old bk-ledger backup saved
	has_backups 7
	nothing_is_lost
}
