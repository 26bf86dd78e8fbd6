# bk-ledger/etc/watch-zookeeper.sh
# Logback marks each message, so that a client's text cannot end the server.
# test: t/system/bk-ledger/zookeeper-logger.bats
# case: the latest ZooKeeper logs only warnings, and is ended after a failed write
# expect: a message lacks the mark
s/<pattern>$log_mark /<pattern>0 /
