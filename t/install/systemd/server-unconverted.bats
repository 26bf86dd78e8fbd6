#!/usr/bin/env bats
# Checks that bk-server keeps running a secured cluster that has no gates.
# limit: 900 s
# bats file_tags=root,slow,release
# suite: ops

# shellcheck disable=SC2016,SC2029,SC2154 # shells of the machines; variables of common.bash
load ../../lib/shell/common
load ../../lib/shell/examples
load ../../lib/shell/servers
load ../../lib/shell/server-work

@test "a cluster without gates serves its clients, and replaces a server" {
	boot "${servers[@]}" web1
	create_keys_without_gates one zk://one,two,three/ledgers
	run_as_root < <(procedure 'Creating three servers' | tail -n +2)
	ssh one tar -C /etc/bk -c client-keys | ssh web1 tar -C /etc/bk -x
	start_work web1
	run ! ssh one systemctl is-active bk-gate
	refuses 78 'Converting' one bk-server rekey
	machines replace three
	set_up three
	follow 'Replacing a machine'
	machines kill one
	await_progress
	machines boot one
	ssh one bk-server wait
	finish_work
}

@test "an unlisted machine of a cluster without gates imports the changed list of servers" {
	boot one store
	create_keys_without_gates one zk://one,127.0.0.2,127.0.0.3/ledgers
	ssh one bk-server export server | ssh store bk-server import
	ssh one bk-server machines one 127.0.0.2 127.0.0.4
	ssh one bk-server export server | ssh store bk-server import --replace
	ssh store bk-ledger config | grep -F zk://127.0.0.2,127.0.0.4,one/ledgers
	diff <(etc_files one) <(etc_files store)
}
