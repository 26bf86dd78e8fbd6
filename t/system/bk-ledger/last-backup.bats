#!/usr/bin/env bats
# "bk-ledger status", the metrics and the alert watch the time of the last good backup.
# stores: local zk
# files: in memory

load ../../lib/shell/common
load ../../lib/shell/backup
load ../../lib/shell/damage

metric=bk_cluster_last_backup_timestamp_seconds

setup() {
	enter_own_folder
	single_copy_cluster
	bk-add -m one log
}

recorded_time() {
	bk-ledger metrics "$@" >metrics.txt && sed -n "s/^$metric //p" metrics.txt
}

# shellcheck disable=SC2120 # prints_nothing passes the arguments
failure_metric() {
	metric=bk_cluster_last_backup_failed recorded_time "$@"
}

# Sets $output to the report, which must be healthy. Callers repeat this, because a bookie
# may respond too late on a busy machine.
status_succeeds() {
	output=$(bk-ledger status)
}

start_repair() {
	[ "$store" = local ] || start repair bk-ledger replicate --follow
}

@test "the time of the last good backup is shown until it is dismissed" {
	local began=$EPOCHSECONDS time
	start_repair
	wait_until 60 status_succeeds
	[[ $output != *$'\nbackup'* ]]
	bk-ledger status -J | jq -e 'has("backup") | not'
	prints_nothing recorded_time
	run -66 bk-ledger cluster dismiss backup

	prints_nothing bk-ledger backup saved
	time=$(recorded_time)
	((time >= began && time <= EPOCHSECONDS))
	wait_until 60 status_succeeds
	[[ $output = *$'\nbackup\tok\tlast good backup at '"$(date -Iseconds -d "@$time")" ]]
	bk-ledger status -J |
	    jq -e "(.backup.time_ms / 1000 | floor) == $time and (has(\"shippers\") | not)"
	printf 'GET /metrics HTTP/1.0\r\n\r\n' | bk-ledger metrics --http | grep -x "$metric $time"

	[ "$(bk-ledger cluster -n dismiss backup)" = backup ]
	[ "$(recorded_time)" = "$time" ]
	[ "$(bk-ledger cluster dismiss backup)" = backup ]
	prints_nothing recorded_time
	bk-ledger status -J | jq -e 'has("backup") | not'
	bk-ledger restore -n saved
}

@test "an old or future backup leaves the cluster healthy, and only a good one replaces it" {
	local time
	start_repair
	with_clock +400d bk-ledger backup saved
	wait_until 60 status_succeeds
	[[ $output = *$'\nbackup\tunknown\t'*'which is in the future; check the clocks' ]]
	with_clock -30d bk-ledger backup saved
	wait_until 60 status_succeeds
	[[ $output = *$'\nbackup\tok\t'*', 30 day(s) ago' ]]
	time=$(recorded_time)
	bk-add -m two log
	stop b1
	run -69 bk-ledger backup saved
	[ "$(recorded_time)" = "$time" ]
}

@test "a restored cluster has the time of its backup, and a dump has no record" {
	local time
	with_clock -30d bk-ledger backup saved
	time=$(recorded_time)
	bk-ledger backup saved
	run -73 bk-ledger backup config/saved
	bk-ledger dump >metadata
	bk-ledger cluster init --cluster "local:$dir/loaded"
	bk-ledger load --cluster "local:$dir/loaded" <metadata
	prints_nothing recorded_time --cluster "local:$dir/loaded"
	prints_nothing failure_metric --cluster "local:$dir/loaded"
	replace_cluster 1
	TZ=Asia/Tokyo bk-ledger restore --from saved/manifests/000001-* saved
	(($(recorded_time) <= time && $(recorded_time) > time - 3600))
	[ "$(failure_metric)" = 0 ]
	run -73 bk-ledger backup saved
	[ "$(failure_metric)" = 1 ]
}

@test "a failed backup is a warning until one succeeds or it is dismissed" {
	start_repair
	run -73 bk-ledger backup config/saved
	wait_until 60 status_succeeds
	[[ $output = *$'\nbackup\twarning\t'*'the last backup failed at '* ]]
	bk-ledger status -J | jq -e '.backup.failed_ms > 0'
	[ "$(failure_metric)" = 1 ]
	prints_nothing recorded_time
	bk-ledger cluster dismiss backup
	prints_nothing failure_metric
	run -73 bk-ledger backup config/saved
	bk-ledger backup saved
	[ "$(failure_metric)" = 0 ]
	wait_until 60 status_succeeds
	[[ $output != *failed* ]]
}

strict_status_is_silent() {
	prints_nothing bk-ledger status --strict -q
}

@test "status --strict exits 1 on a warning, and with -q prints only the findings" {
	start_repair
	wait_until 60 strict_status_is_silent
	run -0 bk-ledger status --strict
	[[ $output = $'metadata\tok\t'* ]]
	run -73 bk-ledger backup config/saved
	run -1 bk-ledger status --strict
	[[ $output = $'metadata\tok\t'*$'\nwarning\tthe last backup failed at '* ]]
	run -1 bk-ledger status --strict -q
	[ "$(cut -f 1 <<<"$output" | xargs)" = 'warning fix or' ]
	run -1 bk-ledger status --strict -q -J
	jq -e '.healthy and .metadata.state == "ok" and .warnings[0].check == "backup"' <<<"$output"
	run -0 bk-ledger status -q
	[[ $output = $'metadata\tok\t'*$'\nwarning\t'* ]]
	run -1 bk-ledger status --strict -q --cluster "local:$dir/absent"
	[[ $output = $'problem\t'* ]]
}

# start_stuck_backup: starts a backup that waits in open(2) for its lock file.
start_stuck_backup() {
	mkdir -p stuck
	[ -p stuck/lock ] || mkfifo stuck/lock
	start backup bk-ledger backup stuck
	wait_until 60 eval "readlink /proc/${pid[backup]}/fd/* | grep -q '/stuck\$'"
}

# bats test_tags=store:local
@test "a running backup changes no report, and a killed one counts as failed" {
	bk-ledger backup saved
	start_stuck_backup
	[ "$(failure_metric)" = 0 ]
	stop backup KILL
	wait_until 60 eval '[ "$(failure_metric)" = 1 ]'
	start_stuck_backup
	[ "$(failure_metric)" = 1 ]
	stop backup KILL
}

# bats test_tags=store:zk
@test "a backup with read-only credentials succeeds, and warns only if an older one is recorded" {
	local time
	(umask 077 && echo bk:secret >auth && echo reader:secret >reader)
	stop b1
	bk-ledger cluster protect --auth-file auth --read-only reader
	start_bookie b1 --auth-file auth
	run -0 bk-ledger backup --auth-file reader saved
	[ -z "$output" ]
	prints_nothing recorded_time --auth-file reader
	with_clock -3d bk-ledger backup --auth-file auth saved
	time=$(recorded_time --auth-file reader)
	run -0 bk-ledger backup --auth-file reader saved
	[[ $output = *'cannot record the time of the backup'* ]]
	run -77 bk-ledger cluster dismiss --auth-file reader backup
	[ "$(recorded_time --auth-file reader)" -eq "$time" ]
	bk-ledger restore -n saved
}

# bats test_tags=store:local
@test "a backup succeeds although the metadata store cannot be written" {
	run -0 strace -f -qq -o /dev/null -P "$dir/cluster/data.mdb" \
	    -e inject=pwrite64,pwritev,writev:error=ENOSPC bk-ledger backup saved
	[[ $output = *'cannot record the time of the backup'* ]]
	prints_nothing recorded_time
	bk-ledger restore -n saved
}

@test "a corrupt record counts as an old backup, and the next backup replaces it" {
	bk-ledger backup saved
	tree-check "$BK_CLUSTER" corrupt -bk/last-backup
	start_repair
	wait_until 60 status_succeeds
	[[ $output = *$'\nbackup\tunknown\t'*'cannot be read' ]]
	[ "$(recorded_time)" -eq 0 ]
	bk-ledger backup saved
	[ "$(recorded_time)" -gt 0 ]
}

# bats test_tags=store:local
@test "dismissing a host that is called backup keeps the record of the backup" {
	bk-ledger backup saved
	start add bk-ship --plain -vv -F --host backup app "$dir/missing"
	wait_until 60 grep -q ': registered with' add.log
	stop add KILL
	wait_until 60 eval '[[ $(bk-ledger cluster -n dismiss backup) = app@backup:* ]]'
	bk-ledger cluster dismiss backup
	[ -n "$(recorded_time)" ]
	bk-ledger cluster dismiss backup
	prints_nothing recorded_time
}
