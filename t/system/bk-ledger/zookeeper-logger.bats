#!/usr/bin/env bats
# Apache's release of ZooKeeper logs with Logback, which bk-server configures for its watcher.
# limit: 300 s
# bats file_tags=slow
# suite: ops

load ../../lib/shell/common
load ../../lib/shell/ensemble

@test "the latest ZooKeeper logs only warnings, and is ended after a failed write" {
	local jars
	jars=$("$top/t/interop/run" --zookeeper) || fail "$jars"
	write_ensemble z1
	start_member z1 -cp "$jars/*"
	await_quorum z1
	BK_CLUSTER=$(uri_of z1)
	export BK_CLUSTER
	bk-ledger cluster init
	prlimit --pid "${pid[z1]}" --fsize=1
	start writer bk-ledger cluster
	await z1
	wait_until 60 grep -q 'ZooKeeper was ended' z1.log
	run -1 grep -E '\b(DEBUG|INFO)\b' z1.log
	# The watcher removes only its own mark.
	grep '^\[main\] WARN org\.apache\.zookeeper\.[A-Za-z.]* - ' z1.log || fail 'a message lacks the mark'
	grep '^\[SyncThread:1\] ERROR .* - Severe unrecoverable error' z1.log
}
