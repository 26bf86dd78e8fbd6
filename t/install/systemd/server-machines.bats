#!/usr/bin/env bats
# Checks "bk-server machines" under systemd.
# limit: 1500 s
# bats file_tags=root,slow
# suite: ops

# shellcheck disable=SC2016,SC2029,SC2154 # shells of the machines; variables of common.bash
load ../../lib/shell/common
load ../../lib/shell/examples
load ../../lib/shell/servers
load ../../lib/shell/server-work
load ../../lib/shell/past

@test "machines refuses unsafe lists, and derives one password despite an interruption" {
	boot one two
	refuses 78 'bk-server keys' one bk-server machines one two four
	ssh one 'echo 127.0.0.3 three >>/etc/hosts; bk-server keys one two three'
	ssh one bk-server export server >old.tgz
	ssh two 'echo 127.0.0.3 three >>/etc/hosts; bk-server import' <old.tgz
	ssh one bk-server create
	ssh one systemctl start bk-zookeeper
	wait_until 120 ssh two ': <>/dev/tcp/one/3888'
	etc_files one >before
	ssh one bk-server machines three two one
	refuses 64 twice one bk-server machines one two two
	refuses 78 shrink one bk-server machines one two
	refuses 78 majority one bk-server machines one four five
	refuses 78 majority one bk-server machines one two three four five six
	refuses 78 'lacks this machine' one bk-server machines two three four
	refuses 75 'runs on one' one bk-server machines one two four
	refuses 75 'runs on one' two bk-server machines one two four
	etc_files one | diff before -

	ssh one systemctl stop bk-zookeeper
	ssh two bk-server machines one two four
	refuses 73 'another list' one bk-server import --replace < <(ssh two bk-server export server)
	# The last file cannot be written.
	run ! ssh one 'mkdir /etc/bk/server-keys/config.new; bk-server machines four two one'
	run ! ssh one systemctl start bk-zookeeper
	ssh one 'systemctl stop bk-zookeeper; rmdir /etc/bk/server-keys/config.new'
	refuses 75 interrupted one bk-server machines one two three
	ssh one bk-server machines four two one
	diff <(etc_files one) <(etc_files two)
	run ! grep -xF "$(grep quorum.auth before)" <(etc_files one)
	ssh one 'systemctl start bk-zookeeper; grep "^server 2 of four" /var/lib/bk-zookeeper/membership'
}

@test "machines warns of an empty server, an unknown name and a second name" {
	boot one two
	ssh one 'echo 127.0.0.3 three >>/etc/hosts; echo 127.0.0.4 four >>/etc/hosts
	    echo "$(getent hosts two | cut -d " " -f 1) alias" >>/etc/hosts
	    echo "$(hostname -I | cut -d " " -f 1) self" >>/etc/hosts
	    bk-server keys one two three; bk-server create'
	ssh one bk-server export server | ssh two bk-server import
	ssh two 'echo 127.0.0.3 three >>/etc/hosts; bk-server create
	    bk-server machines one two four'
	run -0 ssh one bk-server machines one two four
	[ -z "$output" ]
	refuses 0 'unknown.invalid does not resolve' one bk-server machines one two unknown.invalid
	refuses 0 'alias and two have the same address' one bk-server machines one two alias
	refuses 0 'self and one have the same address' one bk-server machines one two self
	refuses 78 'exactly once' one 'bk-server machines one two $(hostname -I | cut -d " " -f 1)'
	ssh one test ! -e /etc/bk/old-quorum
	# The manual's remedy for a name that was mistyped on one server.
	ssh one bk-server machines one two four
	ssh two bk-server export server | ssh one bk-server import --replace --force
	diff <(etc_files one | grep quorum.auth) <(etc_files two | grep quorum.auth)
	refuses 0 'has no data' one 'rm /var/lib/bk-zookeeper/initialize
	    bk-server machines one two three'
}

@test "machines names the remedy on a client, and for a list that is too long" {
	boot one web1
	ssh one bk-server keys one two three four
	ssh web1 mkdir /etc/bk/client-keys
	refuses 78 'not a server' web1 bk-server machines one two three five
	refuses 78 'export data' one bk-server machines one two four
}

# start_cluster HOST...: boots these machines too.
start_cluster() {
	boot "${servers[@]}" web1 "$@"
	follow 'Creating three servers'
	follow 'Admitting a client machine'
	start_work web1
	make_past
}

# bats test_tags=release
@test "a server that keeps running is replaced by one of another name" {
	start_cluster four
	follow 'Replacing a server by one of another name' 6
	await_progress
	run ! serves three
	machines kill three
	follow_with_interruptions 'Replacing a server by one of another name'
	follow 'Replacing a server by one of another name'
	machines kill one
	await_progress
	machines boot one
	finish_work
	finish_past
	ssh web1 'grep -qw four /etc/bk/client-keys/learnt-servers/*'
}

# bats test_tags=release
@test "three servers grow to five, whose ZooKeeper survives two failures" {
	start_cluster four five
	follow_with_interruptions 'Growing to five servers'
	await_progress
	ssh one systemctl stop bk-zookeeper
	ssh two systemctl stop bk-zookeeper
	# The client's own setting names no gate that works.
	ssh three systemctl stop bk-gate
	await_progress
	follow 'Growing to five servers'
	finish_work
	finish_past
}

# bats test_tags=release
@test "a copy of the data gives a quorum to a list that kept a broken server" {
	local host
	boot "${servers[@]}" four
	follow 'Creating three servers'
	ssh one 'seq 10 | bk-add numbers'
	for host in "${servers[@]}"; do
		ssh "$host" systemctl stop bk-zookeeper
	done
	ssh three systemctl mask --runtime bk-zookeeper
	ssh one bk-server machines one two three four
	ssh two bk-server machines one two three four
	ssh one bk-server export server | ssh four bk-server import --replace
	refuses 78 'export data' one bk-server machines one two four
	ssh one bk-server export data | ssh four bk-server import data
	for host in one two four; do
		ssh $host systemctl start bk-zookeeper
	done
	wait_until 180 serves four
	wait_until 120 ssh one bk-ledger list
	ssh one bk-read numbers | cmp - <(seq 10)
}
