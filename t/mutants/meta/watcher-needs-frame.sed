# bk-ledger/bk-server/watch-zookeeper.sh
# A ZooKeeper server is not ended for the loss of its leader.
# test: t/system/bk-ledger/zookeeper-watcher.bats
# case: the loss of the leader ends no server
# expect: the server was ended
s/unrecoverable error, exiting|/unrecoverable error|/
