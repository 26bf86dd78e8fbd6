#!/usr/bin/env bats
# Restores snapshots and copies of ZooKeeper's files under systemd, as bk-operate(7) says.
# limit: 1500 s
# bats file_tags=root,slow,release
# suite: ops

# shellcheck disable=SC2016,SC2029,SC2154 # shells of the machines; variables of common.bash
load ../../lib/shell/common
load ../../lib/shell/examples
load ../../lib/shell/servers
load ../../lib/shell/server-work
load ../../lib/shell/past

# Takes a snapshot of each server.
take_snapshots() {
	stop_units
	on_each 'cd /; tar -cf /srv/snapshot.tar etc/bk var/lib/bk-*'
	start_units
	await_health
}

# revert HOST [DIRECTORY]: restores the whole snapshot, or one of its directories.
revert() {
	ssh "$1" "cd /; rm -r ${2:-etc/bk var/lib/bk-*}; tar -xf /srv/snapshot.tar ${2-}"
}

# is_refused_everywhere HOST: each gate refuses this machine's key.
is_refused_everywhere() {
	local host
	for host in "${servers[@]}"; do
		run ssh "$1" bk-ledger list --cluster "bk://$host"
		((status == 77)) || return
	done
}

# The procedure runs on a server with an older snapshot, which is the harder case: the bookie
# of three then has ledgers that the metadata lacks, and starts only after new writes.
@test "servers that are restored from snapshots of different ages reuse no ledger id" {
	local host newest
	boot "${servers[@]}"
	follow 'Creating three servers'
	ssh one 'seq 100 | bk-add numbers'
	take_snapshots
	ssh one 'for i in 1 2 3; do bk-add -m "payroll $i" payroll; done'
	newest=$(ssh one 'bk-ledger list -o "%l\n" payroll | tail -n 1')
	stop_units
	revert one
	revert two

	follow 'Restoring machines from snapshots'
	for host in one two; do
		ssh $host "$(procedure 'After either procedure')"
	done
	ssh one 'for i in 1 2 3; do bk-add -m "order $i" orders; done'
	[ "$(ssh one 'bk-ledger list -o "%l\n" orders | sed -n 1p')" -gt "$newest" ]
	ssh three "$(procedure 'After either procedure')"
	ssh one bk-server init
	for host in "${servers[@]}"; do
		wait_until 300 serves "$host"
		ssh "$host" "bk-read --cluster bk://$host numbers | cmp - <(seq 100)"
		[ "$(ssh "$host" "bk-read --cluster bk://$host orders")" = "$(printf 'order %d\n' 1 2 3)" ]
		run ! ssh "$host" "bk-read --cluster bk://$host payroll"
	done
}

@test "snapshots readmit no machine while a server remembers its revocation" {
	boot "${servers[@]}" web1 web2
	follow 'Creating three servers'
	follow 'Admitting a client machine'
	ssh one bk-server admit web2 | ssh web2 bk-server import
	start_work web1
	make_past
	take_snapshots
	# The server three misses the revocation, and one forgets it.
	ssh three "$(procedure 'RESTORING METADATA')"
	run -75 ssh one bk-server revoke web2
	await_progress
	stop_units
	revert one
	revert two var/lib/bk-zookeeper
	follow 'Restoring machines from snapshots'
	is_refused_everywhere web2
	finish_restore
	await_progress
	is_refused_everywhere web2
	[ "$(ssh three bk-server admit | cut -f 1 | sort | xargs)" = 'readmitted web1' ]
	has_past

	stop_units
	for host in "${servers[@]}"; do
		revert "$host"
	done
	follow 'Restoring machines from snapshots' >restore.out 2>&1
	grep 'admits web2' restore.out
	finish_restore
	finish_work
	finish_past
}

@test "ZooKeeper's files from before a rekey neither lock root out nor revive a password" {
	local host old='-C /dev/null --cluster zk://127.0.0.1/ledgers --auth-file /root/old.auth'
	boot "${servers[@]}" web1
	follow 'Creating three servers'
	follow 'Admitting a client machine'
	ssh one "seq 100 | bk-add numbers; cp /etc/bk/server-keys/zookeeper.auth /root/old.auth
	    bk-ledger list $old"
	take_snapshots
	ssh three "$(procedure 'RESTORING METADATA')"
	follow 'After the theft of a server'
	ssh one bk-server export server | ssh three bk-server import --replace --force
	run -77 ssh one "bk-ledger list $old"

	stop_units
	for host in "${servers[@]}"; do
		revert "$host" var/lib/bk-zookeeper
	done
	on_each 'systemctl start bk-zookeeper'
	wait_until 300 serves one
	ssh one "$(procedure 'From a copy of the files')"
	finish_restore
	run -77 ssh one "bk-ledger list $old"
	ssh two bk-server admit web1 | ssh web1 bk-server import
	ssh web1 bk-add -m line app.web1
	ssh three bk-read numbers | cmp - <(seq 100)
	await_health
}
