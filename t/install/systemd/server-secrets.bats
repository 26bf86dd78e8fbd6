#!/usr/bin/env bats
# Checks "bk-server rekey" and "bk-server import --replace" under systemd.
# limit: 1500 s
# bats file_tags=root,slow
# suite: ops

# shellcheck disable=SC2016,SC2029,SC2154 # shells of the machines; variables of common.bash
load ../../lib/shell/common
load ../../lib/shell/examples
load ../../lib/shell/modes
load ../../lib/shell/servers
load ../../lib/shell/server-work
load ../../lib/shell/past

# steal HOST: copies its keys to /mnt/stolen.
steal() {
	ssh "$1" cp -a /etc/bk/server-keys /mnt/stolen
}

# No stolen file is still in use, and neither ZooKeeper nor the gate accepts one.
excludes_thief() {
	local file
	for file in machines/shared/stolen/*.{key,auth,pem}; do
		run -1 ssh one cmp "/mnt/stolen/${file##*/}" "/etc/bk/server-keys/${file##*/}"
	done
	for file in super zookeeper; do
		run -77 ssh one bk-ledger list --cluster zk://127.0.0.1/ledgers \
		    --auth-file /mnt/stolen/$file.auth
	done
	for file in server users writers; do
		run -77 ssh one bk-read --key-file /mnt/stolen/$file.key numbers
	done
}

# Only the groups' keys, the settings and the public keys are open to users besides bk.
has_private_secrets() {
	ssh one "find /etc/bk/*-keys /{var/lib,run}/bk-* -printf '$mode_format'" |
	    has_private_files 'bk:*' 'd 755 root:root @(/etc/bk/server-keys|/var/lib/bk-cluster)' \
		'f 644 root:root */@(config|peers|started|transport)' 'f 644 bk:bk */admitted?(.origin)' \
		'f 640 bin:bk-users */users.key' 'f 640 bin:bk-writers */writers.key'
}

@test "rekey replaces all secrets despite a lock-out, and lists the admitted machines" {
	boot one web1
	create_single_server
	ssh one 'seq 10 | bk-add numbers; echo 10.9.9.8 plain >>/etc/bk/server-keys/peers
	    sed -i s,client/users,renamed, /etc/bk/server-keys/peers'
	follow 'Admitting a client machine'
	ssh web1 bk-add -m first log.web1
	has_private_secrets
	steal one
	ssh one bk-server export server >old.tgz
	refuses 73 'is a client' web1 bk-server import --replace <old.tgz
	refuses 73 'admitted client' web1 bk-server import <old.tgz
	ssh one 'bk-ledger cluster revoke --cluster zk://127.0.0.1/ledgers \
	    --auth-file /mnt/stolen/super.auth /mnt/stolen/super.auth'
	refuses 75 'systemctl stop' one bk-server rekey
	ssh one "systemctl stop 'bk-*' 'hub-*'; bk-server rekey; bk-server rekey
	    systemctl start bk-zookeeper"
	run -0 ssh one 'bk-server rekey --finish; bk-server rekey --finish'
	[[ $output = *'import --replace --force'*web1*publish* ]]
	ssh one 'systemctl start bk-server; bk-server wait
	    grep -x "10.9.9.8 plain" /etc/bk/server-keys/peers'
	excludes_thief
	has_private_secrets
	etc_files one >before
	refuses 73 "'rekey', add --force" one bk-server import --replace <old.tgz
	refuses 75 'systemctl stop' one bk-server import --replace --force <old.tgz
	etc_files one | diff before -
	run -77 ssh web1 bk-read log.web1
	ssh one bk-server admit web1 | ssh web1 bk-server import --replace --force
	[ "$(ssh web1 'hub-pub --lossy -m job jobs; bk-read log.web1')" = first ]
	ssh one usermod -aG bk-users alice
	machines user one bk-read numbers | cmp - <(seq 10)
	await_health
	run ! has_logged one AuthenticationProvider
	ask one mntr | grep -xP 'zk_digest_mismatches_count\t0'
}

# bats test_tags=release
@test "the secrets are replaced after the theft of a server" {
	boot "${servers[@]}" web1
	follow 'Creating three servers'
	follow 'Admitting a client machine'
	ssh one 'seq 10 | bk-add numbers'
	start_work web1
	make_past
	steal three
	follow 'After the theft of a server' 7
	run ! serves three
	machines kill three
	follow_with_interruptions 'After the theft of a server'
	await_progress
	excludes_thief
	machines replace three
	set_up three
	follow 'Replacing a machine'
	finish_work
	finish_past
}
