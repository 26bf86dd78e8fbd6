#!/usr/bin/env bats
# The programs continue while ZooKeeper servers hang, after ZooKeeper is restored,
# and while host names resolve slowly. ZooKeeper runs with its default settings.
# limit: 400 s
# shellcheck disable=SC2034 # variables that common.bash reads
# files: in memory

load ../../../lib/shell/common

setup() {
	enter_own_folder
	ZK=127.0.0.1:$(free_port)
	ZK_HOME=$dir/zookeeper
	write_zookeeper "$ZK_HOME" "$ZK"
	sed -i '/^maxClientCnxns=/d; s/^tickTime=.*/tickTime=2000/' "$ZK_HOME/zoo.cfg"
	restart_zookeeper
	export BK_CLUSTER=zk://$ZK/ledgers BK_CONFIG=$dir/config
	printf 'ensemble 1\nwrite-quorum 1\nack-quorum 1\n' >config
	bk-ledger cluster init
}

# start_servers NAME...: starts a proxy to ZooKeeper for each name, and sets
# $ensemble to a cluster URI that lists them as its servers.
start_servers() {
	local name list=
	for name; do
		port["$name"]=$(free_port)
		start "$name" wan "${port[$name]}" "${ZK#*:}"
		wait_until 60 grep -q listening "$name.out"
		list+=,127.0.0.1:${port[$name]}
	done
	ensemble=zk://${list#,}/ledgers
}

start_daemons() {
	start_bookie b1 "$@"
	start_hub h1 --shards 1 "$@"
	start repair with_ready_fd repair.ready bk-ledger replicate --follow \
	    --ready-fd 5 "$@"
	await_ready repair
}

# reconnected N: each daemon has reconnected N times.
reconnected() {
	local name
	for name in b1 h1 repair; do
		[ "$(grep -c 'store: reconnected' $name.log)" -ge "$1" ] || return
	done
}

# registered: the bookie and the hub are listed, and the repair service has voted
# in the election of the auditor, each with its current session.
registered() {
	local sessions
	sessions=$(ask_zookeeper dump | sed -n '/^Sessions with Eph/,/^Connections/p')
	[ "$(grep -c '/available/\|/hubs/\|/auditorelection/' <<<"$sessions")" -eq 3 ] &&
	    [ "$(grep -o '^0x[0-9a-f]*' <<<"$sessions" |
	        grep -cFf - <(ask_zookeeper cons))" -eq 3 ]
}

# replace_data DIRECTORY: restarts ZooKeeper with these files.
replace_data() {
	pid[zookeeper]=$ZK_PID
	stop zookeeper KILL
	rm -r "$ZK_HOME/data"
	mv "$1" "$ZK_HOME/data"
	restart_zookeeper
}

# Gives the daemons a later transaction id than a restored server reaches soon.
write_past_backup() {
	local i
	for i in {1..50}; do
		echo "cookie	old$i	eA=="
	done >cookies
	for i in {1..10}; do
		sed "s/old/old$i-/" cookies
	done | bk-ledger load
	start_bookie b2
	stop b2
}

@test "tools connect without a warning while two of five servers hang" {
	local i
	start_servers z1 z2 z3 z4 z5
	suspend_process z2 z3
	for i in {1..12}; do
		start "c$i" bk-ledger list --cluster "$ensemble"
	done
	for i in {1..12}; do
		await "c$i"
		[ "$status" -eq 0 ]
		[ ! -s "c$i.log" ]
	done
}

# A server that has lost its leader can be too busy to respond to a probe.
# bats test_tags=slow
@test "a tool waits for an election while most servers accept connections silently" {
	start_servers z1 z2 z3
	stop z3 KILL
	suspend_process z1 z2
	start tool bk-ledger list --cluster "$ensemble"
	# A lone server has no election, so this command ends after the usual timeout.
	run -69 bk-ledger list --cluster "zk://127.0.0.1:${port[z1]}/ledgers"
	kill -CONT "${pid[z1]}"
	await tool
	[ "$status" -eq 0 ]
}

# bats test_tags=slow
@test "daemons and a writer move to another server when theirs hangs" {
	start_servers z1 z2 z3
	suspend_process z2 z3
	start_daemons --cluster "$ensemble"
	mkfifo in
	bk-add --cluster "$ensemble" -o '%s\n' t <in >acked 2>add.log 3>&- 6>&- &
	pid[writer]=$!
	exec 6>in
	echo 1 >&6
	wait_until 60 grep -qx 1 acked
	kill -CONT "${pid[z2]}" "${pid[z3]}"
	suspend_process z1
	echo 2 >&6
	exec 6>&-
	await writer
	[ "$status" -eq 0 ]
	run ! grep 'could not be closed' add.log
	[ "$(bk-read t)" = "$(seq 2)" ]
	wait_until 60 reconnected 1
	wait_until 60 registered
	hub-pub --lossy -m hello news
}

# bats test_tags=slow
@test "daemons register again after ZooKeeper is restored, and no id is reused" {
	local newest
	start_daemons
	hub-sub -s billing -c 0 news
	hub-pub -m 1 news
	cp -a "$ZK_HOME/data" copy
	write_past_backup
	seq 5 | bk-add lost
	newest=$(bk-ledger list -o '%l\n' lost)
	hub-pub -m 2 news
	replace_data copy
	wait_until 60 grep -q 'has refused the session .* starting a new' b1.log h1.log
	wait_until 60 reconnected 1
	wait_until 60 registered
	wait_until 60 grep -q 'is newer than' b1.log
	seq 2 | bk-add fresh
	[ "$(bk-ledger list -o '%l\n' fresh)" -gt "$newest" ]
	[ "$(bk-read fresh)" = "$(seq 2)" ]
	hub-pub -m 3 news
	[ "$(hub-sub -s billing -c 3 news)" = "$(seq 3)" ]
}

# bats test_tags=slow
@test "a running hub delivers new messages after a restore takes its newest ledgers" {
	start_bookie b1
	start_hub h1 --shards 1 --ledger-size 64K
	hub-sub -s billing -c 0 news
	hub-pub -m first news
	cp -a "$ZK_HOME/data" copy
	seq 50000 | hub-pub news
	write_past_backup
	replace_data copy
	wait_until 60 grep -q 'shard 0: this hub lost ownership' h1.log
	wait_until 60 grep -q 'store: reconnected' b1.log
	hub-pub -m last news
	start sub hub-sub -s billing news
	wait_until 60 grep -qx last sub.out
	[ "$(head -n 1 sub.out)" = first ]
}

# start_writer NAME FD: starts a writer of the log "app" that reads descriptor FD,
# and waits until it has stored the line NAME.
start_writer() {
	mkfifo "$1.in"
	bk-add -v -o '%s\n' app <"$1.in" >"$1.out" 2>"$1.log" 3>&- 6>&- 7>&- &
	pid[$1]=$!
	eval "exec $2>$1.in"
	echo "$1" >&"$2"
	wait_until 60 grep -qx "$1" "$1.out"
}

# Both writers get the same epoch and node version, because the restore undoes
# the changes of the first.
# bats test_tags=slow
@test "a writer from before a restore leaves the lock of a later writer alone" {
	start_bookie b1
	bk-add -m first app
	cp -a "$ZK_HOME/data" copy
	start_writer old 6
	write_past_backup 6>&-
	suspend_process old
	replace_data copy 6>&-
	wait_until 60 grep -q 'is newer than' b1.log
	start_writer new 7
	kill -CONT "${pid[old]}"
	wait_until 60 grep -q 'store: reconnected' old.log
	exec 6>&-
	await old
	[ "$status" -ne 0 ]
	run -75 bk-add -m third app
	exec 7>&-
	await new
	[ "$status" -eq 0 ]
	[ "$(bk-read app)" = $'first\nnew' ]
}

# bats test_tags=slow
@test "daemons stay out of a wiped ZooKeeper until its dump is loaded" {
	local name
	start_daemons
	bk-add -m kept app
	bk-ledger dump >ledgers.dump
	write_past_backup
	mkdir empty
	replace_data empty
	bk-ledger cluster init
	for name in b1 h1 repair; do
		wait_until 60 grep -q 'cannot reconnect: .*instance id' $name.log
	done
	prints_nothing bk-ledger bookies
	bk-ledger load <ledgers.dump
	wait_until 60 reconnected 1
	wait_until 60 registered
	[ "$(bk-read app)" = kept ]
}

# bats test_tags=slow
@test "the error names the condition of each server, and the connection limit" {
	local i closed
	start_servers z1
	suspend_process z1
	closed=127.0.0.1:$(free_port)
	for i in {1..60}; do
		exec {fd}<>"/dev/tcp/${ZK/://}"
		# A request for a new session of 40 s.
		printf '\0\0\0\55%b\0\0\234\100%b\0\0\0\20%b' '\0\0\0\0\0\0\0\0\0\0\0\0' \
		    '\0\0\0\0\0\0\0\0' '\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0' >&"$fd"
		read -r -N 1 -t 60 -u "$fd"
	done
	run --separate-stderr -69 bk-ledger list \
	    --cluster "zk://$closed,127.0.0.1:${port[z1]},$ZK/ledgers"
	[[ $stderr = *": $closed: Connection refused; "* ]]
	[[ $stderr = *":${port[z1]}: the server accepted the connection but did not respond; "* ]]
	[[ $stderr = *"; $ZK: the server closes new connections, and this machine already has 60 connections"*maxClientCnxns ]]
}

# bats test_tags=slow
@test "ZooKeeper is found although a lookup is slow or the name of one server hangs" {
	local at=${ZK#*:}
	start slow with-names bk-ledger list --cluster "zk://zk.slow.test:$at/ledgers"
	with-names bk-ledger list --cluster "zk://zk.hung.test,zk.good.test:$at/ledgers"
	await slow
	[ "$status" -eq 0 ]
}

@test "status reports a ZooKeeper server that is dead, and is healthy once it returns" {
	start_servers z1 z2 z3
	start_daemons
	bk-ledger status --cluster "$ensemble"
	stop z2 KILL
	run -1 bk-ledger status --cluster "$ensemble"
	[[ ${lines[0]} = metadata$'\t'problem* ]]
	[ "$(grep ^problem <<<"$output")" = \
	    $'problem\t'"ZooKeeper server 127.0.0.1:${port[z2]}: Connection refused" ]
	start z2 wan "${port[z2]}" "${ZK#*:}"
	wait_until 60 grep -q listening z2.out
	bk-ledger status --cluster "$ensemble"
	run -1 with-names bk-ledger status --cluster "zk://nobody.invalid,$ZK/ledgers"
	[[ $output = *'ZooKeeper server nobody.invalid: unknown host'* ]]
}

# zookeeper_cli COMMAND...: runs a command of ZooKeeper's own client.
zookeeper_cli() {
	java -Xmx64m -XX:TieredStopAtLevel=1 \
	    -cp /usr/share/java/zookeeper.jar:/usr/share/java/commons-cli.jar \
	    org.apache.zookeeper.ZooKeeperMain -server "$ZK" "$@" >cli.log 2>&1
}

# bats test_tags=slow
@test "a quota of ZooKeeper that is used up is reported once, and not as an outage" {
	echo enforceQuota=true >>"$ZK_HOME/zoo.cfg"
	pid[zookeeper]=$ZK_PID
	stop zookeeper
	restart_zookeeper
	start_bookie b1
	bk-add -m one t
	zookeeper_cli setquota -N 5 /ledgers
	run --separate-stderr -74 bk-add -m two t
	[ "$(grep -c 'ZooKeeper refused .*: a hard quota is used up' <<<"$stderr")" -eq 1 ]
	[[ $stderr != *reachable* ]]
	zookeeper_cli delquota /ledgers
	bk-add -m three t
	[ "$(bk-read t)" = $'one\nthree' ]
}
