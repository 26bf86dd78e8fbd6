#!/usr/bin/env bats
# The programs work as process 1, and within the memory limit of a cgroup.
# shellcheck disable=SC2016 # inner shells
# files: in memory

load ../../lib/shell/common

# in_cgroup BYTES COMMAND...: the command sees this memory limit, in either version of
# the cgroup file system.
in_cgroup() {
	unshare --user --map-root-user --mount sh -ec '
		mount -t tmpfs none /sys/fs/cgroup
		mkdir /sys/fs/cgroup/memory
		echo "$0" | tee /sys/fs/cgroup/memory.max \
		    >/sys/fs/cgroup/memory/memory.limit_in_bytes
		exec "$@"' "$@"
}

# has_children PID N: the process has N children, including zombies.
has_children() {
	[ "$(pgrep -c -P "$1")" -eq "$2" ]
}

@test "the default of the setting memory fits the limit of the cgroup" {
	local daemon
	for daemon in bk-bookied hub-relay; do
		run -0 in_cgroup $((128 << 20)) $daemon -tv
		[[ $output = *'memory defaults to 16M'* ]]
		run -0 in_cgroup $((4 << 20)) $daemon -tv
		[[ $output = *'memory defaults to 2M'* ]]
		run -0 in_cgroup $((128 << 20)) $daemon -tv --memory 64M
		[[ $output != *'memory defaults'* ]]
		run -0 in_cgroup max $daemon -tv
		[[ $output != *'memory defaults'* ]]
	done
	run -0 in_cgroup $((128 << 20)) bk-bookied -tv --local 4
	[[ $output = *'memory defaults to 4M'* ]]
}

@test "bk-ledger config shows the default of the setting memory in its cgroup" {
	local config=(bk-ledger config -C /dev/null -o '%n %v\n')
	in_cgroup max "${config[@]}" | grep -x 'memory 64M'
	in_cgroup $((128 << 20)) "${config[@]}" --cluster local:store | grep -x 'memory 16M'
	# The four daemons of the local cluster share the limit.
	in_cgroup $((128 << 20)) env -u BK_CLUSTER "${config[@]}" | grep -x 'memory 4M'
}

@test "as process 1, hub-sub reaps orphans, even while another job runs" {
	local worker
	new_cluster
	start_bookies 2
	start_hub h1 --shards 1
	hub-sub -s s -c 0 t
	seq 0 5 | hub-pub t
	mkfifo never
	start init unshare --user --map-root-user --pid --fork --kill-child --mount-proc \
	    hub-sub --shared -j 2 -s s --hub "tcp://127.0.0.1:${port[h1]}" t -- sh -c '
		[ "$(cat)" != 0 ] || exec cat never
		(sleep 0.1 && echo orphan >>ended) &'
	wait_until 60 eval '[ "$(grep -cs orphan ended)" = 5 ]'
	worker=$(pgrep -P "${pid[init]}")
	# The two helpers remain, and the first job with the leader of its group.
	wait_until 60 has_children "$worker" 4
	: >never
	wait_until 60 has_children "$worker" 2
	kill "$worker"
	await init
	[ "$status" -eq 0 ]
}

@test "as process 1, hub-sub ends on SIGHUP" {
	local command
	new_cluster
	start_bookies 2
	start_hub h1 --shards 1
	hub-pub --lossy -m one t
	for command in '' '-- cat'; do
		# shellcheck disable=SC2086 # a command, or none
		start init unshare --user --map-root-user --pid --fork --kill-child \
		    --mount-proc env --default-signal hub-sub -n 1 \
		    --hub "tcp://127.0.0.1:${port[h1]}" t $command
		wait_until 60 grep -q one init.out
		kill -HUP "$(pgrep -P "${pid[init]}")"
		await init
		[ "$status" -eq 129 ]
	done
}
