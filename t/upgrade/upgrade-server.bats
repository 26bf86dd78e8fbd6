#!/usr/bin/env bats
# The current bk-server runs the machines that earlier versions have set up, and finishes the
# procedures that they have begun.
# limit: 500 s
# bats file_tags=root,release
# suite: ops

# shellcheck disable=SC2029,SC2154 # shells of the machines; variables of common.bash
load ../lib/shell/common
load ../lib/shell/examples
load ../lib/shell/servers
load ../lib/shell/conversion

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

# unpack ARCHIVE HOST
unpack() {
	zstd -dc "$1" >sample.tar
	ssh "$2" tar x -C / <sample.tar
}

# The client was admitted as web7, and web2 is revoked.
serves_alone() {
	unpack "${archive%-server*}-client.tar.zst" client
	etc_files one >before
	ssh one 'systemctl start bk-server; bk-server wait; seq 101 110 | bk-add numbers'
	ssh one bk-read numbers | cmp - <(seq 110)
	ssh one timeout 120 hub-sub --wait -s reader --attach --drain news | cmp - <(seq 10)
	[ "$(ssh one bk-server admit)" = $'web7\town' ]
	run -77 add_as web2
	ssh client 'bk-add -m 11 app.%h; bk-read app.web7' | cmp - <(seq 11)
	etc_files one | diff before -
	# Only the file in learnt-servers now has the server's address.
	ssh client 'sed -i /one$/d /etc/hosts; bk-ledger list --names' | grep app.web7
	ssh client 'rm /var/lib/bk-cluster/learnt-servers/*'
	run ! ssh client bk-ledger list --names
}

# The conversion ends with the secrets that it has begun with.
finishes_conversion() {
	local secrets='grep . {users,writers}.key quorum.pem {quorum,super,zookeeper}.auth'
	ssh one "cd /etc/bk/server-keys/next; $secrets" >before
	ssh one 'cp -a /root/sample/exported /mnt; systemctl start bk-server; bk-server wait'
	if [[ $archive = *-closed.* ]]; then
		ssh one bk-server convert --finish
	else
		ssh one bk-server convert
		[ "$(ssh one cat /etc/bk/server-keys/transport)" = send-tls ]
		refuses 75 $'old keys:\n10.0.0.2\n' one bk-server convert --finish
		ssh one bk-server convert --finish --force
	fi
	ssh one "cd /etc/bk/server-keys; $secrets" | diff before -
	has_new_layout one
	rejects_exported_keys one
	ssh one bk-read numbers | cmp - <(seq 100)
}

# for_each_sample PATTERN CHECK [CLIENT]: runs the check on a new machine with each matching
# sample, which is $archive.
for_each_sample() {
	local archive
	for archive in "$top"/t/upgrade/servers/$1.tar.zst; do
		echo "${archive##*/}"
		boot one "${@:3}"
		unpack "$archive" one
		"$2"
		machines destroy
	done
}

@test "the keys, settings, marks and data of each earlier server keep their meaning" {
	for_each_sample '*' keeps_meaning
}

@test "a server without ZooKeeper and its admitted machine keep their data, keys and addresses" {
	for_each_sample 'single/*-server' serves_alone client
}

@test "a conversion to gates continues from its records and its new keys" {
	for_each_sample 'unfinished/*-conversion' finishes_conversion
	for_each_sample 'unfinished/*-closed' finishes_conversion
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
