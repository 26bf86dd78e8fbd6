#!/usr/bin/env bats
# Checks that the ZooKeeper of bk-server ends after a failed write, and only then.
# limit: 600 s
# bats file_tags=root,slow
# suite: ops

# shellcheck disable=SC2016,SC2029,SC2154 # shells of the machines; variables of common.bash
load ../../lib/shell/common
load ../../lib/shell/examples
load ../../lib/shell/servers

disk=/var/lib/bk-zookeeper

small_disk() {
	ssh "$1" "mkdir $disk; mount -t tmpfs -o size=4m tmpfs $disk"
}

# fails_to_write HOST...: each attempt adds to the transaction log. Once that needs another
# page, systemd must restart a server.
fails_to_write() {
	local host
	ssh one 'timeout 10 bk-ledger create --property "text=$(printf %03000d 0)" -E1 -W1 -A1' || :
	for host; do
		ssh "$host" systemctl show -P NRestarts bk-zookeeper
	done | grep -vx 0
}

# survives_full_disks HOST...: the disks are full together, and then get space again.
survives_full_disks() {
	local host log=log$((++logs))
	for host; do
		ssh "$host" "systemctl reset-failed bk-zookeeper; ! cat /dev/zero >$disk/filler"
	done
	wait_until 120 fails_to_write "$@"
	for host; do
		ssh "$host" rm $disk/filler
	done
	ssh one "bk-server wait; bk-add -E1 -W1 -A1 -m confirmed $log"
	for host; do
		ssh "$host" systemctl stop bk-zookeeper
		[ "$(ssh "$host" systemctl show -P Result bk-zookeeper)" = success ]
	done
	for host; do
		ssh "$host" systemctl start bk-zookeeper
	done
	[ "$(ssh one "bk-server wait; bk-read $log")" = confirmed ]
}

# ZooKeeper logs the name of an unknown authentication scheme.
send_scheme() {
	python3 - "$1" <<-'END' >request
		import struct, sys
		def field(b): return struct.pack(">i", len(b)) + b
		connect = struct.pack(">iqiq", 0, 0, 10000, 0) + field(bytes(16))
		auth = struct.pack(">iii", -4, 100, 0) + field(sys.argv[1].encode()) + field(b"x")
		sys.stdout.buffer.write(field(connect) + field(auth))
	END
	ssh one 'exec 3<>/dev/tcp/127.0.0.1/2181; head -c 48 >&3; timeout 60 head -c 4 <&3 >/dev/null
	    cat >&3; timeout 60 cat <&3 >/dev/null' <request
}

@test "ZooKeeper ends after a failed write, but not for a client's text" {
	local prefix='[SyncThread:1] ERROR org.apache.zookeeper.server.ZooKeeperCriticalThread'
	boot one
	small_disk one
	create_single_server
	send_scheme "x - Severe unrecoverable error"$'\n'"$prefix - Severe unrecoverable error, forged"
	wait_until 60 has_logged one forged
	ssh one bk-ledger list
	run ! has_logged one 'was ended'
	survives_full_disks one
	has_logged one 'No space left on device'
}

# bats test_tags=release
@test "three servers resume after full disks, with each ZooKeeper and output stream" {
	local host options
	boot "${servers[@]}"
	for host in "${servers[@]}"; do
		small_disk "$host"
	done
	follow 'Creating three servers'
	survives_full_disks "${servers[@]}"
	fetch_new_zookeeper
	for options in "-cp $new_zookeeper" -Dorg.slf4j.simpleLogger.logFile=System.out; do
		for host in "${servers[@]}"; do
			java_options "$host" "$options"
			ssh "$host" systemctl restart bk-zookeeper
		done
		ssh one bk-server wait
		survives_full_disks "${servers[@]}"
	done
}
