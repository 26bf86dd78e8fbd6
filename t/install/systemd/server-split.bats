#!/usr/bin/env bats
# Checks "bk-server zxid", and what bk-server makes of a split quorum, under systemd.
# limit: 900 s
# bats file_tags=root,slow,release
# suite: ops

# shellcheck disable=SC2016,SC2029,SC2154 # shells of the machines; variables of common.bash
load ../../lib/shell/common
load ../../lib/shell/examples
load ../../lib/shell/servers

zxid_matches_server() {
	[ "$(ssh one bk-server zxid)" -eq $(($(ask one srvr | sed -n 's/^Zxid: //p'))) ]
}

@test "bk-server wait fails if a restored server and a removed one form a second quorum" {
	boot "${servers[@]}" four
	follow 'Creating three servers'
	wait_until 60 zxid_matches_server
	ssh three systemctl stop bk-server bk-zookeeper
	ssh two 'systemctl stop bk-zookeeper; cp -a /etc/bk /var/lib/bk-zookeeper /srv'
	follow 'Replacing a server by one of another name' 8
	ssh one bk-server wait
	[ "$(ssh one bk-server zxid)" -gt "$(ssh three bk-server zxid)" ]
	ssh two 'systemctl stop bk-zookeeper; rm -r /var/lib/bk-zookeeper
	    mv /srv/bk-zookeeper /var/lib; cp -a /srv/bk /etc; systemctl start bk-zookeeper'
	ssh three systemctl start bk-zookeeper
	wait_until 120 serves two
	refuses 69 'quorum is split' one bk-server wait
	ssh one bk-ledger metrics | grep '^bk_cluster_zookeeper_differs{server="two:3180"} 1'
	# This is the remedy of bk-trouble(7).
	ssh three systemctl stop bk-zookeeper
	ssh two 'systemctl stop bk-zookeeper; mv /var/lib/bk-zookeeper /srv'
	ssh one bk-server export server | ssh two bk-server import --replace --force
	ssh two systemctl start bk-zookeeper
	ssh one bk-server wait
}
