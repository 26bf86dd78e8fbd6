#!/usr/bin/env bats
# Checks "bk-server rekey" and "bk-server import --replace" under systemd.
# limit: 1500 s
# bats file_tags=root,slow
# suite: ops

# shellcheck disable=SC2016,SC2029,SC2154 # shells of the machines; variables of common.bash
load ../../lib/shell/common
load ../../lib/shell/examples
load ../../lib/shell/servers
load ../../lib/shell/server-work

# steal HOST FOLDER: copies these keys to /mnt/stolen.
steal() {
	ssh "$1" "cp -a /etc/bk/$2 /mnt/stolen; sed -i s,/etc/bk/$2,/mnt/stolen, /mnt/stolen/config"
}

# The stolen passwords are refused, and so are the stolen keys with a valid password.
excludes_thief() {
	local file
	for file in reader writer; do
		run -77 ssh one bk-ledger list -C /mnt/stolen/config --auth-file /mnt/stolen/$file.auth
	done
	refuses_stolen_keys
}

refuses_stolen_keys() {
	local file
	for file in machines/shared/stolen/*.key; do
		run -77 ssh one bk-read --key-file "/mnt/stolen/${file##*/}" numbers
	done
}

# The hub is omitted, because it may exit during the lock-out.
daemons() {
	ssh one systemctl show -P MainPID bk-bookied bk-replicate bk-zookeeper
}

# The client may only read, and has a peer of its own.
check_limited_client() {
	ssh web1 'cd /etc/bk/client-keys; rm admin.key writer.*; sed -i "/admin\|writer/d" config
	    echo 10.9.9.9 plain >>peers; cksum config peers; ls' >before
	ssh one bk-server export client >client.tgz
	refuses 73 'import --replace' web1 bk-server import <client.tgz
	refuses 65 'not the complete' web1 bk-server import --replace < <(head -c -4 client.tgz)
	refuses 73 'is a client' web1 bk-server import --replace < <(ssh one bk-server export server)
	refuses 73 'is a server' one bk-server import --replace <client.tgz
	refuses 73 'another cluster' web1 bk-server import --replace <other.tgz
	run ! grep super < <(tar tzf client.tgz)
	ssh web1 'mv /usr/bin/systemctl /root
	    bk-server import --replace' <client.tgz
	ssh web1 'cd /etc/bk/client-keys; cksum config peers; ls' | diff before -
	[ "$(ssh web1 bk-read -n 1 numbers)" = 10 ]
}

# The files of a replacement that was finished elsewhere do not revive its old password.
# Even without systemd, an open connection ends.
check_second_replacement() {
	ssh web1 'cp -p /etc/bk/client-keys/reader.key /root'
	start follower ssh web1 bk-read -F --key-file /root/reader.key numbers
	wait_until 60 grep -qx 10 follower.out
	ssh one 'mv /root/rekey /etc/bk; mv /usr/bin/systemctl /root; bk-server rekey
	    bk-add -m secret numbers'
	await follower
	[ "$status" = 77 ]
	run ! grep secret follower.out
	excludes_thief
}

@test "rekey replaces the secrets of a cluster without a superuser, despite a lock-out" {
	boot one web1
	create_zookeeper_keys web1
	ssh web1 'bk-server export client; rm -r /etc/bk/*-keys' >other.tgz
	create_single_server
	ssh one 'rm /etc/bk/server-keys/super.auth; systemctl restart bk-zookeeper; bk-server wait
	    seq 10 | bk-add numbers; echo 10.9.9.8 plain >>/etc/bk/server-keys/peers
	    sed -i s,client/admin,renamed, /etc/bk/server-keys/peers'
	follow 'Admitting a client machine' 1
	steal web1 client-keys
	ssh one bk-server export server >old-server.tgz
	ssh one bk-server export client >old-client.tgz
	refuses 78 'lacks the new secrets' one bk-server rekey --finish
	ssh web1 'umask 077; echo thief:x >/mnt/thief; bk-ledger cluster revoke --force \
	    --read-only /mnt/stolen/reader.auth /mnt/thief'
	refuses 77 'restart bk-zookeeper' one bk-server rekey
	refuses 75 interrupted one bk-server rekey --finish --force
	ssh one systemctl restart bk-zookeeper
	daemons >running
	ssh one bk-server rekey
	daemons | diff running -
	etc_files one >installed
	ssh one bk-server rekey
	etc_files one | diff installed -
	ssh one grep -x "'10.9.9.8 plain'" /etc/bk/server-keys/peers
	refuses_stolen_keys
	check_limited_client

	ssh one 'bk-ledger status || :' | grep unfinished
	refuses 77 'lack the new password' one bk-server rekey --finish
	ssh one "systemctl restart 'bk-*.service' 'hub-*.service'; bk-server wait
	    cp -a /etc/bk/rekey /root; bk-server rekey --finish; bk-server rekey --finish"
	refuses 73 'already replaced' one bk-server import --replace <old-server.tgz
	refuses 73 'already replaced' web1 bk-server import --replace <old-client.tgz
	excludes_thief
	await_health
	run ! grep unfinished status.out
	ask one mntr | grep -xP 'zk_digest_mismatches_count\t0'
	check_second_replacement
}

# Gives web1 the keys in old.tgz, and then replaces all secrets on one. "rekey --all" only
# checks that a snapshot exists.
replace_all_secrets() {
	boot one web1
	create_zookeeper_keys one
	ssh one bk-server export client >old.tgz
	ssh web1 bk-server import <old.tgz
	ssh one 'install -D /dev/null /var/lib/bk-zookeeper/version-2/snapshot.0
	    bk-server rekey --all; bk-server export client' >new.tgz
}

@test "import --replace refuses only secrets that this machine has replaced" {
	replace_all_secrets
	ssh web1 bk-server import --replace <old.tgz
	ssh web1 bk-server import --replace --force <new.tgz
	ssh web1 bk-server import --replace <new.tgz
	etc_files web1 >before
	refuses 73 'already replaced' web1 bk-server import --replace <old.tgz
	etc_files web1 | diff before -
	run -1 ssh web1 'grep -Ff /etc/bk/client-keys/writer.auth /etc/bk/replaced'
	# Secrets that were restored by force are current again.
	ssh web1 bk-server import --replace --force <old.tgz
	ssh web1 bk-server import --replace <old.tgz
}

@test "import --replace names --force after rekey --all" {
	replace_all_secrets
	refuses 73 "'rekey --all', add --force" web1 bk-server import --replace <new.tgz
}

start_cluster() {
	boot "${servers[@]}" web1
	follow 'Creating three servers'
	follow 'Admitting a client machine'
	ssh one 'seq 10 | bk-add numbers'
	start_work web1
}

# bats test_tags=release
@test "the secrets are replaced after the theft of a client" {
	start_cluster
	steal web1 client-keys
	follow 'Replacing the secrets' 1
	refuses 78 'lacks the newest' two bk-server rekey --finish --force
	follow_with_interruptions 'Replacing the secrets'
	excludes_thief
	finish_work
}

# bats test_tags=release
@test "the secrets are replaced after the theft of a server" {
	start_cluster
	steal three server-keys
	follow 'After the theft of a server' 8
	run ! serves three
	machines kill three
	follow_with_interruptions 'After the theft of a server'
	await_progress
	excludes_thief
	run -77 ssh one bk-ledger list --auth-file /mnt/stolen/super.auth
	machines replace three
	set_up three
	follow 'Replacing a machine'
	finish_work
}
