#!/usr/bin/env bats
# The move from the local cluster to ZooKeeper, as bk-operate(7) describes it.
# stores: zk

load ../../../lib/shell/common
load ../../../lib/shell/examples

title='Moving from one machine to ZooKeeper'

no_bookie_runs() {
	bk-ledger bookies -o '%s\n' >states || return
	! grep -qv down states
}

stop_local_bookies() {
	bk-ledger bookies -o '%p\n' | grep -x '[1-9][0-9]*' | xargs -r kill
	wait_until 60 no_bookie_runs
}

# Starts the local cluster's bookies in the cluster $BK_CLUSTER.
start_moved_bookies() {
	local b line
	for b in b1 b2 b3; do
		line=$(display bk-operate.7 "$title" 2 |
		    sed "s/b1/$b/g; s,~/.local/state/bk,$state,; s/10.0.0.1:3181/127.0.0.1:0/")
		start $b sh -c "exec $line"
	done
	wait_until 60 sh -c '[ "$(bk-ledger bookies | grep -c writable)" -eq 3 ]'
}

setup() {
	enter_own_folder
	new_cluster
	new=$BK_CLUSTER-new
	unset BK_CLUSTER
	state=$XDG_STATE_HOME/bk
	seq 1 100 >input
	bk-ship --plain -q app input
}

@test "logs and positions survive the move, and the old store is refused" {
	bk-ledger backup saved
	bk-ledger metrics | grep ^bk_cluster_last_backup >last-backup
	stop_local_bookies
	display bk-operate.7 "$title" | sed "s,zk://.*,$new," >script
	bash -e -o pipefail script
	for command in 'bk-add -m x app' 'bk-read app' 'hub-pub -m x news' \
	    'bk-ledger list' "bk-bookied --id b1 --data $state/b1 --cluster local:$state/store"; do
		# shellcheck disable=SC2086 # words
		run -78 $command
		[[ $output = *"moved to $new"* ]]
	done
	export BK_CLUSTER=$new
	start_moved_bookies
	bk-ledger metrics | grep ^bk_cluster_last_backup | cmp - last-backup
	seq 101 200 >>input
	bk-ship --plain app input
	bk-read app | cmp - input
	bk-ledger check
	run bk-ledger status
	[[ $output = *'1 ledger(s) of app have fewer copies than new ones'* ]]
	display bk-operate.7 "$title" 4 >script
	bash -e script
	run bk-ledger status
	[[ $output = *'0 of 2 ledger(s) under-replicated'$'\n'* ]]
	for b in b1 b2 b3; do
		bk-read --bookie $b app | cmp - input
	done
}

@test "an incomplete move is refused, and a moved bookie retires the store itself" {
	bk-ledger cluster init --cluster "$new"
	run -77 bk-ledger cluster moved "$new"
	[[ $output = *'still uses the embedded store'* ]]
	bk-ledger dump >early
	bk-add -m x later
	stop_local_bookies
	run -77 bk-ledger cluster moved "$new"
	[[ $output = *'lacks the id of this cluster'* ]]
	bk-ledger load --cluster "$new" <early
	run -77 bk-ledger cluster moved "$new"
	[[ $output = *'lacks ledger'* ]]
	bk-ledger dump | bk-ledger load --cluster "$new"
	bk-ledger cluster -n moved "$new"
	bk-ledger list
	BK_CLUSTER=$new start_moved_bookies
	run -78 bk-add -m x app
	[ "$(bk-read --cluster "$new" later)" = x ]
}
