#!/usr/bin/env bats
# Follows "From 0.4.0" and "Returning to 0.4.0" in bk-upgrade(7): a cluster is upgraded,
# uses the new features, returns to the release and is upgraded again.
# stores: local
# limit: 400 s
# bats file_tags=release
# suite: ops

# shellcheck disable=SC2034 # for releases.bash
release=0d090dca
load ../lib/shell/common
load ../lib/shell/examples
load ../lib/shell/releases
load ../lib/shell/index
load ../lib/shell/downgrade

# ship_from_cron [OPTION...]: stores two more lines, of which the second is late.
ship_from_cron() {
	printf "2021-02-$((10 + ++runs))T12:00:%sZ run$runs\n" 30 10 >>cron.log
	bk-add --resume --line-time --keep-size 1G "$@" cron cron.log
	bk-read --cursor cron.cursor cron >>cron.read
	cmp cron.read cron.log
}

# try_job OPTION...: the job of the topic "timed" fails once more.
try_job() {
	run -1 timeout 120 hub-sub -s worker --once "$@" timed -- false
}

use_new_features() {
	ship_from_cron --reuse-ledger
	ship_from_cron --reuse-ledger
	bk-ledger list -J cron | grep PARKED
	small_ledgers small 1 5
	bk-ledger index small
	is_fully_indexed small
	hub-pub -m failed jobs
	fail_job --retry-for 1h
	hub-sub --requeue all dead
	hub-pub --delay 400d -m late jobs
	hub-sub -s worker -c 0 timed
	hub-pub -m tried timed
	try_job --retry-for 1h --dead-letter dead
	bk-ledger backup saved
}

leave_shipper_record() {
	start killed bk-add -vv -F --host web1 killed /nonexistent/app.log
	wait_until 120 grep -qa ': registered with' killed.log
	stop killed KILL
}

# step SECTION N: runs an example of the manual.
step() {
	display bk-upgrade.7 "$@" >step
	[ -s step ]
	bash -e -o pipefail step
}

@test "a cluster that has used the new features returns to 0.4.0, and is upgraded again" {
	local options=(--line-time --multiline)
	upgrade "${options[@]}" --reuse-ledger
	use_new_features
	leave_shipper_record

	[ "$(step 'Returning to 0.4.0' 1)" = 0.4.0 ]
	old restart_shipper TERM "${options[@]}"
	# The shipper locks its log before it closes the ledger that its predecessor parked.
	old wait_until 120 is_shipped
	step 'Returning to 0.4.0' 2
	bk-ledger dump >metadata
	old bk-ledger load -n --cluster "local:$dir/spare" <metadata
	old use_cluster
	old restart_hub
	old have_version hub-relay --list hubs
	return_bookies
	old bk-ledger cluster dismiss killed@web1:/nonexistent/app.log
	old timeout 120 bk-read -f cron >followed
	cmp followed cron.log
	old ship_from_cron
	old small_ledgers small 3 7
	old bk-ledger truncate -y --count 11 small
	old bk-ledger index small
	old bk-ledger compact
	[ "$(old bk-read --find id3 small | wc -l)" -eq 2 ]
	[ "$(old remaining_jobs)" = failed ]
	[ "$(old hub-pub --list -o %s jobs)" = late ]
	old try_job

	upgrade "${options[@]}" --reuse-ledger
	ship_from_cron --reuse-ledger
	[ "$(bk-read --find id3 small | wc -l)" -eq 2 ]
	find_equals_scan id1 small
	prints_nothing remaining_jobs
	[ "$(hub-sub -s worker --list -o %s/%d timed)" = tried/2 ]
	bk-ledger backup saved
	nothing_is_lost

	# The second backup builds on the one from before the return.
	unset BK_CLUSTER
	bk-ledger restore saved
	bk-read app cron | cmp - <(cat lines cron.log)
	[ "$(hub-pub --list -o %s jobs)" = late ]
}

# is_refused COMMAND...: the release fails without output, and gives the reason.
is_refused() {
	run --separate-stderr old timeout 120 "$@"
	# shellcheck disable=SC2154 # set by bats
	[[ $status -ne 0 && -z $output && $stderr = *newer* ]] ||
	    fail "$*: exit status $status: $output $stderr"
}

@test "after cluster upgrade, 0.4.0 refuses unsorted logs, harms none, and uses the rest" {
	local command
	upgrade --line-time --multiline
	step 'From 0.4.0' 1
	use_new_features
	[ "$(step 'Returning to 0.4.0' 1)" = 0.5.0 ]
	old use_cluster

	is_refused bk-read cron
	is_refused bk-read --until 2021-02-11T12:00:20Z cron
	is_refused bk-read --find run1 --match 'c*'
	is_refused bk-add --resume cron cron.log
	is_refused bk-ledger export cron
	is_refused bk-ledger index cron
	is_refused bk-ledger truncate -y --older 1ms cron
	is_refused bk-ledger set --keep-count 1 cron
	run ! old bk-read --merge app cron
	[[ $output = *cron*newer* ]]
	bk-ledger dump >metadata
	run -65 old bk-ledger load --cluster "local:$dir/spare" <metadata
	# The release advises removing the line that it does not know.
	run -65 old bk-ledger load --cluster "local:$dir/spare" < <(grep -v ^lag metadata)
	for command in dump logs check; do
		run ! old bk-ledger $command
		[[ $output = *'cron: written by a newer version'* ]]
	done
	prints_nothing old bk-ledger list --orphans

	# Servers that return against the manual's advice do no damage.
	old restart_hub
	old restart_bookies
	is_refused bk-ledger compact
	new restart_bookies
	new restart_hub
	ship_from_cron --reuse-ledger
	[ "$(bk-read --until 2021-02-11T12:00:20Z cron)" = '2021-02-11T12:00:10Z run1' ]
	bk-read cron | cmp - cron.log
	[ "$(remaining_jobs)" = failed ]
	nothing_is_lost
}
