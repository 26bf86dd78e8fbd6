#!/usr/bin/env bats
# Checks what the network, a client and a local user can get from three secured servers.
# limit: 900 s
# bats file_tags=root,slow
# suite: ops

# shellcheck disable=SC2016,SC2029,SC2154 # shells of the machines; variables of common.bash
load ../../lib/shell/common
load ../../lib/shell/examples
load ../../lib/shell/servers

start_capture() {
	rm -rf packets
	start capture "$top/t/install/systemd/machines" "$dir/machines" capture packets
	wait_until 60 test -d packets
}

# The mark follows all other packets, so the capture is complete once it has the mark.
stop_capture() {
	ssh one 'echo end-of-capture >/dev/udp/two/9'
	wait_until 60 grep -aq end-of-capture packets/other
	stop capture
	[ "$status" = 0 ]
}

# Prints the texts that must not cross the network.
list_secrets() {
	ssh one 'cd /etc/bk/server-keys; for file in *.auth; do sed "s/.*://" $file; echo; done
	    grep -hv -e ^- -e "^#" *.key quorum.pem | grep -E ".{40}"'
	printf '%s\n' payroll ledger-secret entry-secret topic-secret job-secret /ledgers INSTANCEID
}

# A server that starts again without its data gets all nodes over the network.
hides_all_traffic() {
	local port
	start_capture
	follow 'Creating three servers'
	follow 'Admitting a client machine'
	ssh web1 'umask 077; echo ledger-secret >/run/password
	    echo entry-secret | bk-add --compression none --password-file /run/password payroll.web1
	    bk-read --password-file /run/password payroll.web1 | grep -x entry-secret
	    hub-sub --wait -s reader -c 0 topic-secret; hub-pub -m job-secret topic-secret
	    hub-sub -s reader -c 1 topic-secret | grep -x job-secret'
	ssh three 'systemctl stop bk-zookeeper; rm -r /var/lib/bk-zookeeper
	    systemctl start bk-zookeeper; bk-server wait'
	await_health
	stop_capture
	for port in 2888 3888 3180 3181 4080; do
		[ "$(wc -c <packets/$port)" -gt 2000 ]
	done
	list_secrets >secrets
	[ "$(grep -c . secrets)" -ge 16 ]
	run -1 grep -aoFf <(grep . secrets) packets/*
}

# Neither root nor a shipper's account can read or delete another machine's log.
confines_client() {
	local as
	ssh one 'seq 100 | bk-add audit.one'
	ssh web1 'usermod -aG bk-writers alice; [ -z "$(find /etc/bk -name "*.auth")" ]'
	for as in root user; do
		machines $as web1 bk-add -m line "$as.web1"
		run ! machines $as web1 bk-read audit.one
		run ! machines $as web1 bk-ledger delete -y audit.one
		run ! machines $as web1 bk-ledger truncate -y --count 1 audit.one
	done
	refuses 1 'Connection refused' web1 ': <>/dev/tcp/one/2181'
	ssh two 'bk-read audit.one | cmp - <(seq 100)'
}

separates_groups() {
	ssh two usermod -aG bk-users alice
	machines user two 'bk-read -n 1 audit.one && bk-ledger status'
	run -77 machines user two bk-add -m line audit.one
	ssh two usermod -aG bk-writers alice
	machines user two bk-add -m line audit.two
	run -77 machines user two bk-ledger revoke web1
	prints_nothing machines user two \
	    "find /etc/bk -readable '(' -name '*.auth' -o -name '*.pem' -o -name server.key ')'"
}

# The capture shows the password here, which proves that it would reveal one elsewhere.
opens_port() {
	local list='bk-ledger list --names -C /dev/null --cluster zk://one/ledgers'
	ssh one 'echo OPEN_PORT=perhaps >>/etc/bk/zookeeper.env; systemctl restart bk-zookeeper'
	wait_until 120 has_logged one 'must be yes or no'
	ssh one 'sed -i s/perhaps/yes/ /etc/bk/zookeeper.env; systemctl restart bk-zookeeper
	    bk-server wait; cp -p /etc/bk/server-keys/zookeeper.auth /mnt'
	start_capture
	run -77 ssh web1 "$list"
	ssh web1 "$list --auth-file /mnt/zookeeper.auth" | grep audit.two
	stop_capture
	grep -aqFf machines/shared/zookeeper.auth packets/2181
}

admits_without_first_server() {
	machines kill one
	ssh two bk-server admit web1 | ssh web1 bk-server import
	ssh web1 bk-add -m line late.web1
	run ssh three bk-server revoke web1
	[[ $status = 0 || ($status = 75 && $output = *one*) ]]
	run -77 ssh web1 bk-add -m line late.web1
	ssh two bk-server export server | tar -xzO server-keys/revoked | grep '^revoked web1 '
	machines boot one
	ssh one bk-server wait
	run -77 ssh web1 bk-add --cluster bk://one -m line late.web1
}

@test "three servers send nothing in clear text, and confine and revoke a client" {
	boot "${servers[@]}" web1
	hides_all_traffic
	confines_client
	separates_groups
	opens_port
	admits_without_first_server
}

# bats test_tags=release
@test "the latest ZooKeeper sends nothing in clear text, and needs its own netty" {
	local host
	boot "${servers[@]}" web1
	fetch_new_zookeeper
	follow 'Creating three servers' 3
	java_options one "-cp /mnt/zookeeper/*:$(debian_jars netty-{buffer,codec,common,handler,transport})"
	refuses 69 'netty jars of its own release' one bk-server create
	for host in "${servers[@]}"; do
		java_options "$host" "-cp $new_zookeeper"
	done
	hides_all_traffic
	ask two srvr | grep 'version: 3\.10\.'
}
