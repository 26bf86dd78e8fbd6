#!/usr/bin/env bats
# The watcher of bk-server reads ZooKeeper's messages, and ends the server only after a failed
# write. The traces are shortened recordings; zookeeper-ensemble.bats uses real servers.
# files: in memory

load ../../lib/shell/common

server=org.apache.zookeeper.server
severe="@ [SyncThread:2] ERROR $server.ZooKeeperCriticalThread - Severe unrecoverable error, \
from thread : SyncThread:2"
following="@ [QuorumPeer[myid=1]] WARN $server.quorum.Learner - Exception when following the leader"
other="@ [NIOWorkerThread-3] WARN $server.NIOServerCnxn - Close of session 0x0"

# trace EXCEPTION METHOD...
trace() {
	echo "$1"
	printf "\tat $server.%s(Source.java:1)\n" "${@:2}"
}

lost_leader=$(trace java.lang.NullPointerException quorum.SendAckRequestProcessor.flush \
    SyncRequestProcessor.{flush,run})
lost_connection=$(trace java.io.EOFException quorum.{Learner.readPacket,Follower.followLeader})

# failed METHOD CALLER
failed() {
	trace 'java.io.IOException: No space left on device' "persistence.FileTxnLog.$1" "$2"
}

# watch_lines TEXT...: sets $status to 137 if the watcher has killed the server. An @ at the
# start of a line stands for the logger's mark.
watch_lines() {
	start server sleep 600
	printf '%s\n' "$@" | bash -c 'say() { echo "$*"; }; . "$0"
	    sed "s/^@/$log_mark/" | watch_output "$1"' \
	    "$top/bk-ledger/bk-server/watch-zookeeper.sh" "${pid[server]}" &>watcher.log
	stop server
}

ends() {
	watch_lines "$@"
	[ "$status" -eq 137 ] || fail "the server was not ended after: $*"
}

survives() {
	watch_lines "$@"
	[ "$status" -eq 143 ] || fail "the server was ended after: $*"
	printf '%s\n' "$@" | sed 's/^@ //' | cmp - watcher.log
}

# bats test_tags=quick
@test "the loss of the leader ends no server" {
	survives "$following" "$lost_connection" "$severe" "$lost_leader"
	survives "${severe//SyncThread/LearnerSender}" "$(trace java.net.SocketException LearnerSender.run)"
}

# bats test_tags=ci
@test "a client's text ends no server, even after the loss of the leader" {
	survives "$following" "$lost_connection" "$severe" "$lost_leader" \
	    "$other" "${severe#@ }" "$(failed commit SyncRequestProcessor.run)"
}

# bats test_tags=quick
@test "a failed write ends the server, even if another message precedes its trace" {
	local method
	for method in append commit rollLog; do
		ends "$severe" "$(failed $method SyncRequestProcessor.run)"
	done
	ends "$severe" "$following" "$lost_connection" "$other" "$(failed commit SyncRequestProcessor.run)"
	ends "$following" "$severe" "$lost_leader" "$(failed append quorum.Follower.followLeader)"
	ends "@ [QuorumPeer] WARN $server.SyncRequestProcessor - Got IO exception during shutdown"
}

# bats test_tags=ci
@test "a failed snapshot ends the server" {
	ends "@ [Snapshot Thread] ERROR $server.ZooKeeperServer - Severe unrecoverable error, exiting"
}

# bats test_tags=ci
@test "a logger without the mark is judged by the same evidence" {
	survives "${severe#@ }" "$lost_leader"
	ends "${severe#@ }" "$(failed commit SyncRequestProcessor.run)"
}
