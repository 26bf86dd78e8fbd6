#!/usr/bin/env bats
# The permissions of a ZooKeeper that belongs to one cluster. Each case has its own server.
# bats file_tags=store:zk
# stores: zk

load ../../../lib/shell/common

setup_file() { :; }
teardown_file() { :; }

setup() {
	enter_own_folder
	umask 077
	echo bk:old >old
	echo bk:new >new
	echo bk-reader:old >reader
	start_zookeeper
	export BK_CLUSTER=zk://$ZK/ledgers
	bk-ledger cluster init --auth-file old
}

teardown() {
	stop_zookeeper
	leave_own_folder
}

# creates STATUS PATH [OPTION...]: the creation of a cluster at this path has this status.
creates() {
	run "-$1" bk-ledger cluster init --cluster "zk://$ZK$2" "${@:3}"
}

# each_builtin STATUS [OPTION...]
each_builtin() {
	local parent
	for parent in '' /zookeeper /zookeeper/quota; do
		creates "$1" "$parent/n$((++serial))" "${@:2}"
	done
}

@test "only a dedicated ZooKeeper refuses strangers, and follows a change of password" {
	creates 0 /other
	run -78 bk-ledger cluster dedicate --auth-file old --cluster "zk://$ZK/other"
	bk-ledger cluster protect --auth-file old --read-only reader
	run -77 bk-ledger cluster dedicate --auth-file reader
	bk-ledger cluster dedicate -n --auth-file old
	each_builtin 0

	bk-ledger cluster dedicate --auth-file old
	each_builtin 77
	each_builtin 77 --auth-file reader
	bk-ledger cluster set lost-delay=1h --cluster "zk://$ZK/other"
	# The password of another cluster does not reach the built-in nodes.
	bk-ledger cluster protect new --auth-file old --cluster "zk://$ZK/other"
	each_builtin 77 --auth-file new

	bk-ledger cluster protect new --auth-file old
	bk-ledger cluster protect --auth-file new
	each_builtin 77 --auth-file old
	each_builtin 0 --auth-file new
}

# zk_shell LOGIN: runs the commands on standard input in ZooKeeper's own client.
zk_shell() {
	{ echo "addauth digest $1" && cat; } | java -XX:+UseSerialGC -XX:TieredStopAtLevel=1 \
	    -cp /usr/share/java/zookeeper.jar:/usr/share/java/commons-cli.jar \
	    org.apache.zookeeper.ZooKeeperMain -server "$ZK" 2>&1
}

add_superuser() {
	echo super:secret >super
	echo "DigestAuthenticationProvider.superDigest=super:$(printf super:secret |
	    openssl sha1 -binary | base64)" >>"$ZK_HOME/zoo.cfg"
	kill -KILL "$ZK_PID"
	wait_until 60 has_ended "$ZK_PID"
	restart_zookeeper
}

@test "revoke leaves one password, which can then protect the cluster" {
	add_superuser
	bk-ledger cluster protect --auth-file old --read-only reader
	run -64 bk-ledger cluster revoke --auth-file super new old
	bk-ledger cluster revoke --auth-file super new
	run -77 bk-ledger list --auth-file old
	run -77 bk-ledger list --auth-file reader
	each_builtin 77 --auth-file old
	bk-ledger cluster revoke --auth-file super new
	bk-ledger cluster protect --auth-file new
}

@test "no node of a thief keeps revoke from leaving only the new password" {
	local node nodes=(/ /zookeeper/quota /ledgers{,/LAYOUT,/in/INSTANCEID,/long,/long/child,-bk/dedicated})
	add_superuser
	bk-ledger cluster dedicate --auth-file old
	zk_shell bk:old <<-END
		create /ledgers/in x ip:127.0.0.1:cdrwa
		create /ledgers/in/INSTANCEID x digest:thief:x:cdrwa
		create /ledgers/long x world:anyone:cdrwa,digest:$(printf %0600d 0):y:r
		create /ledgers/long/child x
		create /ledgers/$(printf %0600d 0) x
		set /ledgers/LAYOUT garbage
		set /ledgers-bk/dedicated garbage
		setAcl /ledgers digest:thief:y:cdrwa,ip:127.0.0.2:cdrwa
		setAcl / digest:thief:y:cdrwa
	END
	run -77 bk-ledger cluster revoke --auth-file new new
	run -0 bk-ledger cluster revoke --auth-file super new
	[[ $output = *'1 foreign node(s) keep their permissions'* ]]
	for node in "${nodes[@]}"; do
		echo "getAcl $node"
	done | zk_shell bk:new | grep -o "^'.*" | sed 's/:.*//' | sort | uniq -c | xargs -d '\n' >found
	[ "$(tr -s ' ' <found)" = " 8 'digest,'bk 2 'world,'anyone" ]
}
