#!/usr/bin/env bats
# The current bk-server runs the machines that earlier versions have set up, and finishes the
# procedures that they have begun.
# limit: 300 s
# bats file_tags=root,release
# suite: ops

# shellcheck disable=SC2029,SC2154 # shells of the machines; variables of common.bash
load ../lib/shell/common
load ../lib/shell/examples
load ../lib/shell/servers

own_files() {
	ssh one 'cksum /etc/bk/*-keys/* /var/lib/bk-cluster/config \
	    /var/lib/bk-zookeeper/{membership,myid}'
}

# add_as NAME: appends to this machine's own log with the key that it was admitted with.
add_as() {
	ssh one "cd /root/sample/$1; bk-add -C /dev/null --cluster bk://one \
	    --key-file machine.key --peers-file peers -m line log.$1"
}

check_data_and_keys() {
	ssh one 'systemctl start bk-server; bk-server wait; seq 101 110 | bk-add numbers'
	ssh one timeout 120 hub-sub --wait -s reader --attach --drain news | cmp - <(seq 10)
	ssh one usermod -aG bk-users alice
	machines user one bk-read numbers | cmp - <(seq 110)
	run -77 machines user one bk-add -m line numbers
	run -77 ssh one bk-ledger list -C /dev/null --cluster zk://127.0.0.1/ledgers
	if ssh one test -e /etc/bk/server-keys/transport; then
		add_as web1
		run -77 add_as web2
	fi
	# Only the ZooKeeper of release 0.6.0 is still open to hosts without keys.
	ssh one test -e /etc/bk/server-keys/super.auth ||
	    ssh one bk-ledger cluster init -C /dev/null --cluster zk://127.0.0.1/other
	ssh one test -e /etc/bk/server-keys/transport ||
	    ssh one "$(display bk-upgrade.7 'From 0.6.0')"
	run -77 ssh one bk-ledger cluster init -C /dev/null --cluster zk://127.0.0.1/third
	ssh one test -e /etc/bk/server-keys/super.auth ||
	    ssh one bk-ledger list -C /dev/null --cluster zk://127.0.0.1/other
	ssh one systemctl stop bk-server
}

# The file "membership" detects a changed list, and the file "started" a replaced machine.
check_refusals() {
	ssh one 'echo cluster zk://one,two/ledgers >>/etc/bk/config'
	run -78 ssh one bk-server create
	[[ $output = *'belongs to server 1 of one:2181 with a quorum password'* ]]
	ssh one 'sed -i \$d /etc/bk/config; rm -r /var/lib/bk-*'
	run -73 ssh one bk-server create
	[[ $output = *'a server with these keys has been started'* ]]
}

keeps_meaning() {
	own_files >before
	check_data_and_keys
	own_files | diff before -
	check_refusals
}

keeps_working() {
	ssh one 'systemctl start bk-server; bk-server wait'
	ssh one 'bk-ledger list --auth-file /root/sample/previous.auth'
	await_health
	ssh one bk-read numbers | cmp - <(seq 100)
}

# The sample already has the new password, which the other servers derive too.
finishes_change() {
	ssh one cat /etc/bk/server-keys/quorum.auth >password
	refuses 75 interrupted one bk-server machines one 127.0.0.2 127.0.0.3
	ssh one bk-server machines one 127.0.0.2 127.0.0.4
	ssh one cat /etc/bk/server-keys/quorum.auth | cmp - password
	ssh one 'grep 127.0.0.4 /etc/bk/server-keys/config; test ! -e /etc/bk/old-quorum'
}

advises_move() {
	ssh one 'bk-ledger status || :' | grep 'bk-server move'
}

awaits_move() {
	ssh one systemctl start bk-zookeeper
	wait_until 120 serves one
	wait_until 60 advises_move
}

# for_each_sample PATTERN CHECK: runs the check on a new machine with each matching sample.
for_each_sample() {
	local archive
	for archive in "$top"/t/upgrade/servers/$1.tar.zst; do
		echo "${archive##*/}"
		boot one
		zstd -dc "$archive" >sample.tar
		ssh one tar x -C / <sample.tar
		"$2"
		machines destroy
	done
}

@test "the keys, settings, marks and data of each earlier server keep their meaning" {
	for_each_sample '*' keeps_meaning
}

@test "a server on which a rekey has only begun keeps working" {
	for_each_sample 'unfinished/*-rekey' keeps_working
}

@test "an interrupted change of the machines is finished with the same quorum password" {
	for_each_sample 'unfinished/*-machines' finishes_change
}

@test "the keys for a move still advise against creating an empty cluster" {
	for_each_sample 'unfinished/*-move' awaits_move
}
