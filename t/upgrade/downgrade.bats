#!/usr/bin/env bats
# Follows "From 0.3.0" and "Returning to 0.3.0" in bk-upgrade(7): a cluster is upgraded,
# uses the new features, returns to the release and is upgraded again.
# stores: local
# limit: 400 s
# bats file_tags=release
# suite: ops

# shellcheck disable=SC2034 # for releases.bash
release=673c61b9
load ../lib/shell/common
load ../lib/shell/examples
load ../lib/shell/releases
load ../lib/shell/index
load ../lib/shell/downgrade

# return_clients SIGNAL: the signal stops the new shipper.
return_clients() {
	new bk-ledger index --delete --match '*'
	new bk-ledger dump >metadata
	old restart_shipper "$1"
	old use_cluster
}

@test "a cluster that has used the new features returns to 0.3.0, and is upgraded again" {
	local options=(--history --line-time --multiline)
	seq 100 | old bk-add -E 1 -W 1 -A 1 single
	upgrade --line-time --multiline

	stop_cleanly shipper
	start_shipper "${options[@]}"
	zcat logs/app.log-20200301.gz | tee imported >>lines
	wait_until 120 is_shipped
	use_cluster
	start receiver with_ready_fd receiver.ready bk-add --ready-fd 5 \
	    --listen "unixgram:$dir/socket" syslog
	await_ready receiver
	logger -u socket --socket-errors=on received
	padded_lines 1 1100 | bk-add large
	bk-ledger index large
	is_fully_indexed large
	bk-ledger replicate --copies 3 single
	printf '%s\n' failed skipped waiting | hub-pub jobs
	fail_job --rate 100/s
	hub-sub -s worker --skip 2 jobs
	stop_cleanly b1
	mkdir larger
	mv b1 larger
	parent[1]=larger
	dir=$dir/larger start_bookie b1

	stop_cleanly receiver
	# The release must work out the position from a ledger of whole records.
	return_clients KILL
	old restart_hub
	old have_version hub-relay --list hubs
	return_bookies
	[ "$(old remaining_jobs)" = waiting ]
	[[ $(old bk-read syslog) = '<13>'*': received' ]]
	old bk-read single | cmp - <(seq 100)
	[ "$(old bk-read -n 1 large | xargs)" = 'line id1100' ]
	[ "$(bk-ledger logs -J large | jq .index_size)" = 0 ]
	# The imported lines are dated years ago, but were stored only now.
	old bk-ledger compact
	old is_shipped

	upgrade "${options[@]}"
	bk-read --until 2021-01-01 --find step app | cmp - imported
	bk-ledger index large
	is_fully_indexed large
	[ "$(bk-read -o %e --find id700 large)" = 699 ]
	hub-sub --requeue all dead
	[ "$(remaining_jobs)" = failed ]
	nothing_is_lost
}

@test "after a delay and a requeued job, all programs but the hubs return to 0.3.0" {
	old hub-pub -m failed jobs
	old fail_job
	upgrade
	hub-sub --requeue all dead
	hub-pub --delay 400d -m late jobs
	hub-pub --delay 1ms -m due jobs

	return_clients TERM
	return_bookies
	[ "$(old timeout 120 hub-sub -s worker -c 2 jobs | xargs)" = 'failed due' ]

	# A hub that returns against the manual's advice does no damage.
	stop_cleanly hub
	old start_hub hub
	wait_until 120 grep -q 'shard 0: cannot replay' hub.log
	new restart_hub

	upgrade
	[ "$(hub-pub --list -o %s jobs)" = late ]
	prints_nothing timeout 120 hub-sub -s worker --drain jobs
	nothing_is_lost
}
