#!/usr/bin/env bats
# Checks the refusals of "bk-server convert", with the sample of a server of 0.7.0.
# limit: 900 s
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

@test "the conversion revokes both sets of secrets of a rekey that 0.7.0 began" {
	boot one
	zstd -dc "${sample%/*}/unfinished/2027-01-04-fecb417-rekey.tar.zst" | ssh one tar x -C /
	ssh one 'systemctl start bk-server; bk-server wait; cp -a /etc/bk/client-keys /mnt/exported'
	refuses 78 'those of an unfinished rekey' one bk-server rekey --finish
	ssh one bk-ledger list --auth-file /root/sample/previous.auth
	ssh one 'bk-server convert; bk-server convert; bk-server convert --finish'
	run -77 ssh one bk-ledger list --cluster zk://127.0.0.1/ledgers \
	    --auth-file /root/sample/previous.auth
	rejects_exported_keys one
	has_new_layout one
	ssh one bk-read numbers | cmp - <(seq 100)
}

@test "another port, hidden clients and an interrupted import do not block the conversion" {
	boot one
	zstd -dc "$sample" | ssh one tar x -C /
	ssh one 'sed -i s,//one/,//one:2182/, /etc/bk/*-keys/config
	    sed -i s/:2181/:2182/ /var/lib/bk-zookeeper/membership'
	refuses 78 'remove /var/lib/bk-zookeeper/membership' one bk-server convert
	ssh one 'rm /var/lib/bk-zookeeper/membership; sed -i s/:2182// /etc/bk/*-keys/config'

	java_options one -Dzookeeper.4lw.commands.whitelist=srvr,mntr
	ssh one 'systemctl start bk-server; bk-server wait; bk-server convert; bk-server convert
	    cp -a /etc/bk /root/round-2'
	refuses 69 "one is down or refuses the command 'cons'" one bk-server convert --finish
	run -0 ssh one bk-server convert --finish --force
	[[ $output = *'clients are unknown'* && $output != *'used the old keys'* ]] || fail "$output"

	# This server missed the last round, and its import is killed after the first rename.
	ssh one 'bk-server export server >/root/converted; rm -r /etc/bk; mv /root/round-2 /etc/bk
	    mv() { command mv "$@"; kill -KILL $$; }; export -f mv
	    bk-server import </root/converted || [ $? = 137 ]'
	ssh one 'test -e /etc/bk/server-keys/next/quorum.auth
	    bk-server import </root/converted; bk-server convert --finish'
	has_new_layout one
	ssh one bk-read numbers | cmp - <(seq 100)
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
