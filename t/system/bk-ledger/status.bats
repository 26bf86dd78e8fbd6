#!/usr/bin/env bats
# bk-ledger status finds each kind of problem, and the commands that it prints fix them.
# stores: local zk
# limit: 240 s
# bats file_tags=slow
# files: in memory

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and common.bash
load ../../lib/shell/common
load ../../lib/shell/damage
load ../../lib/shell/disks

id_of() { echo "127.0.0.1:${port[$1]}"; }

is_healthy() {
	bk-ledger status "$@" >report
}

# all_ok: every check is complete and finds no problem.
all_ok() {
	is_healthy && [ "$(cut -f 1,2 report | xargs)" = \
	    'metadata ok bookies ok disk ok replicas ok repair ok collection ok hubs ok' ]
}

# stop_local_cluster: stops the daemons that were started on demand.
stop_local_cluster() {
	local process
	for process in $(hub-relay --list hubs | cut -f 3) $(bk-ledger bookies -o '%p\n'); do
		kill "$process"
		wait_until 60 has_ended "$process"
	done
}

# healthy_cluster N [OPTION...]: starts N bookies and, with ZooKeeper, a repair service.
healthy_cluster() {
	new_cluster
	start_bookies "$@"
	[ "$store" != zk ] || start repair bk-ledger replicate --follow --grace 1h
	wait_until 60 is_healthy
}

# has_problem CHECK PATTERN [OPTION...]: status exits 1, and a problem of this check
# matches the regular expression. Sets $fix and $alternative to its commands.
has_problem() {
	local code=0
	bk-ledger status -J "${@:3}" >json || code=$?
	cat json
	[ "$code" -eq 1 ] &&
	    jq -e --arg c "$1" --arg p "$2" 'select(.healthy == false and
		.[$c].state == "problem") | [.problems[] |
		select(.check == $c and (.problem | test($p)))][0]' json >problem &&
	    fix=$(jq -r .fix problem) && alternative=$(jq -r .alternative problem)
}

# has_queued_input PORT: a connection to this local port has unread data.
has_queued_input() {
	grep -Eq "^ *[0-9]+: [0-9A-F]+:$(printf %04X "$1") [^ ]+ 01 [0-9A-F]+:0*[1-9A-F]" \
	    /proc/net/tcp
}

kill_if_running() {
	[ -z "${pid[$1]-}" ] || has_ended "${pid[$1]}" || stop "$1" KILL
}

# run_fix NAME: runs $fix. The test's servers do not run under systemd, so this
# function stands in for systemctl, and starts the server NAME.
run_fix() {
	case $fix in
	'systemctl start bk-bookied') start_bookie "$1" ;;
	'systemctl restart bk-bookied') kill_if_running "$1" && start_bookie "$1" ;;
	'systemctl restart hub-relay') kill_if_running "$1" && start_hub "$1" --shards 2 ;;
	*) fail "unexpected fix: $fix" ;;
	esac
}

# bats test_tags=store:local
@test "an unused and an idle local cluster are healthy" {
	is_healthy
	[ ! -e "$XDG_STATE_HOME" ]
	seq 10 | bk-add -q app
	hub-sub -s reader -c 0 topic
	wait_until 60 all_ok
	stop_local_cluster
	wait_until 60 all_ok
	prints_nothing hub-relay --list hubs
}

# bats test_tags=store:local
@test "status finds held-back ledgers and damaged bookies in an idle local cluster" {
	bk-add -q -m one app
	stop_local_cluster
	cp -a "$XDG_STATE_HOME/bk/store" backup
	bk-add -m two app
	stop_local_cluster
	rm -r "$XDG_STATE_HOME/bk/store"
	mv backup "$XDG_STATE_HOME/bk/store"
	wait_until 60 has_problem collection 'keeps 1 ledger.*restored'
	stop_local_cluster
	rm "$XDG_STATE_HOME"/bk/b?/current/VERSION
	has_problem bookies 'did not start.*bookie.log'
}

# bats test_tags=store:local
@test "status finds a damaged copy of the oldest of 300 ledgers" {
	healthy_cluster 2
	bk-add -m precious-line old
	for _ in {1..299}; do echo x; done | bk-add --roll-size 1 app
	corrupt b1 precious-line
	# The slow clock keeps the time limit of the check from expiring.
	run -1 with_clock '+0 x0.05' bk-ledger status -J
	jq -e '.replicas | .underreplicated == 1 and .checked >= 300' <<<"$output"
	jq -r '.problems[].fix' <<<"$output" | sh -e
	is_healthy
}

@test "status adds nothing to the log of a bookie" {
	healthy_cluster 3 -v
	wait_until 60 all_ok
	bk-ledger compact
	[ "$(grep -c 'admin command' b1.log)" -eq 1 ]
}

@test "the printed command replaces corrupt metadata" {
	healthy_cluster 3
	bk-add -m one app
	start_hub h1 --shards 1
	bk-ledger dump >ledgers.dump
	local id node
	id=$(bk-ledger list app | cut -f 1)
	for node in "ledger $id:/00/0000/L$(printf %04d "$id")" \
	    "log app:-bk/chains/$(awk '$1 == "chain" { print $2 }' ledgers.dump)" \
	    'a hub shard:-bk/shards/00000'; do
		tree-check "$BK_CLUSTER" corrupt "${node#*:}"
		has_problem metadata "metadata of ${node%:*} is corrupt"
		sh -c "$fix"
		wait_until 60 all_ok
	done
	[ "$(bk-read app)" = one ]
}

# bats test_tags=store:local
@test "the printed command replaces a bookie that cannot compact a corrupt entry log" {
	healthy_cluster 2
	numbered 1 300 | bk-add kept
	# Compaction ignores a log with little dead data, so this must not compress.
	head -c 200k /dev/urandom | bk-add --raw deleted
	corrupt b1 "$(numbered 150 150 | cut -c 1-20)"
	start_bookie b3
	bk-ledger delete -y deleted
	run -1 bk-ledger compact
	has_problem collection 'corrupt entry logs'
	sh -c "$fix"
	is_healthy
	numbered 1 300 | cmp - <(bk-read kept)
}

# bats test_tags=store:local
@test "the printed commands restart a local bookie and fit a log to the cluster" {
	seq 10 | bk-add -q app
	kill_local b2
	has_problem bookies 'b2 is down'
	jq -e '.bookies | .up == 2 and .writable == 2' json
	sh -c "$fix"
	is_healthy
	bk-ledger set -E 5 -W 4 -A 2 app
	has_problem bookies 'ensemble size of log app is 5'
	[ "$fix" = 'bk-ledger set -E 3 -W 3 -A 2 app' ]
	sh -c "$fix"
	is_healthy
	bk-add -m more app
}

@test "the printed commands undo a read-only flag, a suspension and a pause" {
	healthy_cluster 3
	bk-ledger bookie -q --read-only "$(id_of b1)"
	bk-ledger replicate --off=1h
	bk-ledger compact --pause 1h --bookie "$(id_of b2)"
	run -1 bk-ledger status
	[ "$(grep -c '^problem' <<<"$output")" -eq 3 ]
	[[ $output == *$'repair\tproblem\tsuspended'*$'problem\tcompaction is paused or'* ]]
	grep '^fix' <<<"$output" | cut -f 2- | sh -e
	is_healthy
}

@test "the fix for a stopped bookie names its own unit" {
	new_cluster
	start_bookie b1
	start_bookie b2 --instance second --id b2
	stop b2
	has_problem bookies 'b2 is down'
	[ "$fix" = 'systemctl restart bk-bookied@second' ]
	start_bookie b2 --id b2
	stop b2
	has_problem bookies 'b2 is down'
	[ "$fix" = 'systemctl restart bk-bookied' ]
}

@test "the printed commands replace a lost bookie and restore its replicas" {
	healthy_cluster 3
	seq 100 | bk-add -E 3 -W 3 -A 3 app
	stop b1
	has_problem bookies "$(id_of b1) is down"
	jq -e '.bookies.summary | endswith("writes fail")' json
	[ "$fix" = 'systemctl restart bk-bookied' ]
	run_fix b1
	is_healthy

	start_bookie b4
	stop b1
	has_problem replicas '1 ledger'
	sh -c "$fix"
	has_problem bookies 'is down'
	jq -e '.replicas | .state == "ok" and .checked == 1' json
	sh -c "$alternative"
	is_healthy

	start_bookie b5
	bk-ledger bookie --retire "$(id_of b2)"
	has_problem bookies 'retirement .* is unfinished'
	sh -c "$fix"
	is_healthy
}

# bats test_tags=store:local
@test "the printed commands quote the cluster and the bookie's id" {
	local uri=local:$dir/$'it\'s a $(touch pwned)\tstore'
	start_bookie b1 --cluster "$uri" --id -x
	start_bookie b2 --cluster "$uri"
	bk-ledger bookie -q --cluster "$uri" --read-only -- -x
	has_problem bookies 'made read-only' --cluster "$uri"
	bash -c "$fix"
	is_healthy --cluster "$uri"
	[ "$(wc -l <report)" -eq 7 ]
	[ ! -e pwned ]
}

# bats test_tags=store:local
@test "the printed commands restore or delete the ledgers that a restore left out" {
	healthy_cluster 2
	stop b1
	stop b2
	cp -a cluster backup
	start_bookies 2
	seq 100 | bk-add app
	bk-ledger dump >ledgers.dump
	seq 100 | bk-add later
	stop b1
	stop b2
	rm -r cluster
	mv backup cluster
	start_bookies 2
	run -1 bk-ledger compact
	has_problem collection 'keeps 2 ledger.*restored'
	sh -c "$fix"
	bk-read app | cmp - <(seq 100)
	run -1 bk-ledger compact
	has_problem collection 'keeps 1 ledger.*restored'
	jq -e '.collection.summary == "2 bookie(s) keep ledgers that have no metadata"' json
	jq -r '.problems[].alternative' json | sh -e
	is_healthy
}

# bats test_tags=store:local
@test "status refers to check for a ledger that has no copy left" {
	healthy_cluster 3
	bk-add -E 3 -W 1 -A 1 app < <(seq 3)
	stop b1
	has_problem replicas '1 ledger.*no available copy'
	run -1 sh -c "$fix"
	[[ $output == *'recover --lose-entries'* ]]
}

# bats test_tags=store:local,slow
@test "status and the bookie's log name a full journal disk" {
	new_cluster
	one_copy
	small_disk 16m
	start b1 with_ready_fd b1.ready bk-bookied --listen 127.0.0.1:0 --id b1 \
	    --journal "$dir/b1/journal" --data "$dir/data" --ready-fd 5
	await_ready b1
	fill_disk
	head -c 4000000 /dev/zero >input
	start add bk-add --raw=4M big input
	wait_until 60 has_problem bookies "read-only: no room for the journal in $dir/b1/journal"
	stop add KILL
	grep "read-only: no room for the journal in $dir/b1/journal" b1.log
	# The bookie soon accepts small entries again, although the disk is still full.
	wait_until 60 grep 'writable: ' b1.log
	run ! grep 'space is available' b1.log
	has_problem disk 'journal disk of bookie b1 has only'
	rm "$disk/fill"
	wait_until 60 is_healthy
	grep 'lowest percentage' report
}

# bats test_tags=store:local
@test "writers do not guess why bookies are not writable" {
	new_cluster
	one_copy
	start_bookie b1 --read-only
	run -69 bk-add -m x app
	[[ $output == *"1 bookie(s) read-only; run 'bk-ledger status'" ]]
	has_problem bookies 'read-only: set by the operator'
}

# bats test_tags=store:local
@test "the fix for a bookie with the setting read-only names that setting" {
	new_cluster
	start_bookie b1 --instance second --id b1 --read-only
	has_problem bookies 'b1 is read-only'
	[ "$fix" = 'systemctl restart bk-bookied@second' ]
	jq -e '.fix_note | test("read-only. setting")' problem
}

# bats test_tags=store:local
@test "status refers to the restore procedure if an embedded store is missing" {
	has_problem metadata 'does not exist' --cluster "local:$dir/lost"
	jq -e '.alternative_note | test("RESTORING METADATA")' problem
}

# bats test_tags=store:local
@test "status does not advise loading a dump once a hub has used the new store" {
	new_cluster
	start hub hub-relay --listen 127.0.0.1:0
	wait_until 60 eval 'bk-ledger dump | grep ^region'
	has_problem bookies 'has 0 bookie'
	jq -e '.alternative_note | test("RESTORING METADATA")' problem
}

# bats test_tags=store:local
@test "the printed command frees a nearly full disk" {
	new_cluster
	one_copy
	small_disk 64M
	start_bookie b1 --memory 2M --journal-size 1M --gc-interval 1h
	lines | head -n 20000 | bk-add app
	stop b1
	start_bookie b1 --memory 2M --journal-size 1M --gc-interval 1h
	bk-ledger delete -y app
	fallocate -l $(($(bk-ledger bookies -o %f) - 5 * 2 ** 20)) "$disk/fill"
	has_problem disk 'has only [0-9]+ bytes of 67108864 bytes free'
	sh -c "$fix"
	is_healthy
	fallocate -l $(($(bk-ledger bookies -o %f) - 2 ** 20)) "$disk/more"
	wait_until 60 has_problem bookies 'read-only for lack of disk space'
}

# bats test_tags=store:local,slow
@test "status ends although a bookie and a hub hang" {
	healthy_cluster 3
	seq 10 | bk-add -E 3 -W 3 -A 2 app
	start_hub h1 --shards 2
	is_healthy
	suspend_process b1
	has_problem bookies "$(id_of b1) does not respond"
	jq -e '.replicas.state == "unknown" and .collection.state == "unknown"' json
	run_fix b1
	wait_until 60 is_healthy
	suspend_process h1
	has_problem hubs 'does not respond'
	run_fix h1
	wait_until 60 is_healthy
	stop h1
	wait_until 60 has_problem hubs 'no hub serves'
	run_fix h1
	is_healthy
}

# bats test_tags=store:local,slow
@test "the printed command resumes a process that has locked the embedded store" {
	healthy_cluster 2
	hold_store
	has_problem metadata 'write lock'
	sh -c "$fix"
	await holder
	wait_until 60 is_healthy
}

# bats test_tags=store:zk
@test "the printed commands set up a ZooKeeper cluster" {
	export BK_CLUSTER=zk://$ZK/new
	has_problem metadata 'does not exist'
	jq -e '.alternative_note | test("RESTORING METADATA")' problem
	sh -c "$fix"
	has_problem bookies 'has 0 bookie'
	[ "$alternative" = 'bk-ledger load <ledgers.dump' ]
	for b in b1 b2 b3; do
		has_problem bookies 'ensemble size of a new log is 3'
		run_fix $b
	done
	has_problem repair 'nothing restores'
	start repair sh -c "exec $alternative"
	wait_until 60 is_healthy
}

# bats test_tags=store:zk,slow
@test "an unreachable metadata store is a problem" {
	BK_CLUSTER=zk://127.0.0.1:$(free_port)/ledgers
	export BK_CLUSTER
	has_problem metadata 127.0.0.1
	[ "$fix" = 'systemctl restart zookeeper' ]
	jq -e '.bookies.state == "unknown"' json
}

# bats test_tags=store:zk,slow
@test "a ZooKeeper server that hangs during the checks is a problem" {
	healthy_cluster 3
	start_hub h1 --shards 1
	# The suspended hub keeps status waiting after its first checks.
	suspend_process h1
	start report bk-ledger status -J
	wait_until 60 has_queued_input "${port[h1]}"
	kill -STOP "$ZK_PID"
	await report || :
	kill -CONT "$ZK_PID"
	[ "$status" -eq 1 ]
	jq -e '.metadata.state == "problem" and .bookies.state == "ok"' report.out
	jq -r '.problems[].fix' report.out | grep -x 'systemctl restart zookeeper'
}

# bats test_tags=store:local
@test "the report on 100 bookies fits on one screen, with sizes in units" {
	healthy_cluster 2
	bk-ledger dump >backup
	for i in {100..197}; do
		awk -v id="bookie-$i.example.org:3181" -v OFS='\t' \
		    '$1 == "cookie" { $2 = id; print; exit }' backup
	done | bk-ledger load
	bk-ledger replicate --off=1h
	run -1 script -qec 'bk-ledger status' /dev/null
	[ "$(tr -d '\r' <<<"$output" | fold -w 80 | wc -l)" -le 23 ]
	[[ $output == *'2 of 100 up'*'bk-ledger replicate --on'*'more problem(s)'* ]]
	[[ $output =~ [0-9][MGT]\ of\ [0-9.]+[MGT]\ free ]]
	[ "$(bk-ledger status --all | grep -c ^problem)" -eq 99 ]
	[ "$(bk-ledger status -J | jq '.problems | length')" -eq 99 ]

	run -0 script -qec "bk-ledger bookies $(id_of b1)" /dev/null
	[[ $output =~ writable\ +[0-9.]+[MGT]\  ]]
	[[ $(bk-ledger bookies "$(id_of b1)") =~ writable$'\t'[0-9]+$ ]]
}

# bats test_tags=store:local
@test "a problem whose fixes exceed the screen is shown with its first fix" {
	local id
	id=z$(printf '%0230d' 0).example.org:3181
	healthy_cluster 3
	bk-ledger bookie --read-only "$(id_of b1)"
	bk-ledger dump >backup
	awk -v id="$id" -v OFS='\t' '$1 == "cookie" { $2 = id; print; exit }' backup |
	    bk-ledger load
	run -1 script -qec 'bk-ledger status' /dev/null
	[ "$(tr -d '\r' <<<"$output" | fold -w 80 | wc -l)" -le 23 ]
	[[ $output == *"bookie $id is down"*'systemctl restart'*'--all shows them'* ]]
	[[ $output != *--accept-damage* ]]
	run -1 bk-ledger status --all
	[[ $output == *--accept-damage* && $output != *'--all shows them'* ]]
}

# bats test_tags=store:zk
@test "the fix for a cluster that was never created does not depend on the message" {
	new_cluster
	local option
	for option in -J -Jv; do
		BK_CLUSTER=$BK_CLUSTER-absent run --separate-stderr -1 bk-ledger status "$option"
		[ "$(jq -r '.problems[].fix' <<<"$output")" = 'bk-ledger cluster init' ]
	done
}
