#!/usr/bin/env bats
# Checks the refusals of "bk-server convert", with the sample of a server of 0.7.0.
# limit: 600 s
# bats file_tags=root,slow
# suite: ops

# shellcheck disable=SC2016,SC2029,SC2154 # shells of the machines; variables of common.bash
load ../../lib/shell/common
load ../../lib/shell/examples
load ../../lib/shell/servers
load ../../lib/shell/conversion

sample=$top/t/upgrade/servers/2027-01-04-fecb417.tar.zst

@test "the last step refuses while a host uses the old keys, and then ends them" {
	boot one web1
	zstd -dc "$sample" | ssh one tar x -C /
	ssh one 'systemctl start bk-server; bk-server wait; cp -a /etc/bk/client-keys /mnt/exported'
	ssh web1 'cp -a /mnt/exported /etc/bk/client-keys; echo ensemble 1 >>/etc/bk/config
	    seq 10 >/var/log/orders.log; bk-ship orders /var/log/orders.log'

	ssh one 'echo cluster zk://one/ledgers >>/etc/bk/config'
	refuses 78 'remove that line' one bk-server convert
	ssh one 'sed -i \$d /etc/bk/config'
	# The administrator's own lines stay, unless they have an exported key.
	ssh one 'cd /etc/bk/server-keys; echo "keep-time 90d" >>config
	    sed -n "s,^client/writer,renamed,p" peers >/root/line; cat /root/line >>peers
	    echo "billing $(bk-bookied --keygen /root/billing.key) read" >>peers'
	ssh one bk-server convert
	refuses 75 "first run 'bk-server convert'" one bk-server convert --finish --force
	ssh one bk-server convert
	ssh one bk-server convert
	etc_files one >before
	refuses 75 $'old keys:\nweb1\n' one bk-server convert --finish
	etc_files one | diff before -

	ssh one bk-server convert --finish --force
	rejects_exported_keys one
	ssh one bk-read --key-file /root/billing.key numbers | cmp - <(seq 100)
	ssh one 'cd /etc/bk/server-keys; grep -x "keep-time 90d" config; sed -i \$d config peers'
	has_new_layout one
	prints_nothing ssh one bk-ledger cluster conversion

	# A host that was locked out continues where it was.
	ssh one bk-server admit web1 add=orders read=orders | ssh web1 bk-server import
	ssh web1 'seq 11 20 >>/var/log/orders.log; bk-ship orders /var/log/orders.log'
	ssh one bk-read orders | cmp - <(seq 20)
}

@test "a step refuses while another server is down, and changes nothing" {
	local host
	boot "${servers[@]}"
	for host in one two; do
		zstd -dc "$sample" | ssh "$host" 'tar x -C / etc/bk/{client,server}-keys; cd /etc/bk
		    rm server-keys/started; sed -i s,//one/,//one\\,two\\,three/, *-keys/config
		    bk-server create'
	done
	ssh one systemctl start bk-server
	ssh two systemctl start bk-server
	wait_until 300 ssh one bk-ledger cluster init
	etc_files one >before
	refuses 69 'the ZooKeeper of three is not in a quorum' one bk-server convert
	etc_files one | diff before -
}
