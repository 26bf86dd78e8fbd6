# bk-ledger/bk-server/watch-zookeeper.sh
# A ZooKeeper server is ended after a failed write of its transaction log.
# test: t/system/bk-ledger/zookeeper-watcher.bats
# case: a failed write ends the server, even if another message precedes its trace
# expect: the server was not ended
s/awaited_traces\[sync\]=1/:/
