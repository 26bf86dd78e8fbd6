#!/usr/bin/env bats
# The programs with a ZooKeeper server that is unreachable, requires
# authentication or fails during a write.
# limit: 400 s
# shellcheck disable=SC2034 # variables that common.bash reads
# bats file_tags=slow
# files: in memory

load ../../../lib/shell/common

# use_zookeeper: starts a server for this test and points BK_CLUSTER at it.
use_zookeeper() {
	start_zookeeper
	export BK_CLUSTER=zk://$ZK/ledgers
}

# kill_zookeeper: kills the server and waits until it has exited.
kill_zookeeper() {
	kill -KILL "$ZK_PID"
	wait_until 60 has_ended "$ZK_PID"
}

# Every command waits 10 s for a connection, so they all run concurrently.
# bats test_tags=slow
@test "every program exits 69 with one line if ZooKeeper is unreachable" {
	local nowhere i
	nowhere=127.0.0.1:$(free_port)
	export BK_CLUSTER=zk://$nowhere/ledgers
	local commands=('bk-add t' 'bk-read t' 'bk-ledger create -E 1 -W 1 -A 1'
	    'bk-ledger list' 'bk-ledger bookies' 'bk-ledger dump'
	    'bk-ledger cluster init'
	    "bk-bookied -q --data $dir/b --listen 127.0.0.1:0")
	start unknown with-names bk-ledger list --cluster zk://nowhere.invalid/ledgers
	for i in "${!commands[@]}"; do
		# shellcheck disable=SC2086 # a program and its arguments
		start "c$i" ${commands[i]}
	done
	for i in "${!commands[@]}"; do
		await "c$i"
		[ "$status" -eq 69 ]
		[ ! -s "c$i.out" ]
		[[ $(<"c$i.log") = "${commands[i]%% *}: "*"$nowhere: Connection refused"* ]]
		[ "$(wc -l <"c$i.log")" -eq 1 ] || fail "$(<"c$i.log")"
	done
	await unknown
	[ "$status" -eq 69 ]
	[[ $(<unknown.log) == *"nowhere.invalid: unknown host" ]]
}

# bats test_tags=extra
@test "a ZooKeeper server that requires TLS exits 78 with the reason" {
	stop_filling_memory # ZooKeeper's client takes the alert for a frame of 350 MB.
	local addr
	addr=127.0.0.1:$(free_port)
	openssl req -x509 -newkey rsa:2048 -nodes -keyout key -out cert \
	    -days 2 -subj /CN=zk 2>/dev/null
	start tls openssl s_server -accept "$addr" -key key -cert cert -quiet
	wait_until 60 bash -c "exec 9<>/dev/tcp/${addr/://}"
	export BK_CLUSTER=zk://$addr/ledgers
	run --separate-stderr -78 bk-ledger list
	[[ $stderr == *"$addr: the ZooKeeper server requires TLS"* ]]
}

@test "a ZooKeeper server that requires SASL exits 78 with the reason" {
	ZK=127.0.0.1:$(free_port)
	ZK_HOME=$dir/zookeeper
	export BK_CLUSTER=zk://$ZK/ledgers
	write_zookeeper "$ZK_HOME" "$ZK"
	cat >>"$ZK_HOME/zoo.cfg" <<-'END'
		authProvider.sasl=org.apache.zookeeper.server.auth.SASLAuthenticationProvider
		sessionRequireClientSASLAuth=true
	END
	restart_zookeeper
	run --separate-stderr -78 bk-ledger list
	[[ $stderr == *"$ZK: the ZooKeeper server requires SASL authentication"* ]]
}

@test "--auth-file logs in to ZooKeeper, and a world-readable file is refused" {
	use_zookeeper
	(umask 077 && echo bk:secret >auth)
	bk-ledger cluster init --auth-file "$dir/auth"
	bk-ledger list --auth-file "$dir/auth"
	run --separate-stderr -77 bk-ledger list
	chmod 644 auth
	run --separate-stderr -78 bk-ledger list --auth-file "$dir/auth"
	[[ $stderr == *"$dir/auth: the credentials file is accessible to all users"* ]]
}

@test "a writer survives a restart of ZooKeeper and loses no entry" {
	use_zookeeper
	bk-ledger cluster init
	start_bookies 3
	mkfifo in
	bk-add -o '%s\n' middle <in >acked 2>add.log 3>&- 6>&- &
	pid[writer]=$!
	exec 6>in
	seq 1 1000 >&6
	wait_until 60 grep -qx 1000 acked # the writer has connected to ZooKeeper
	kill_zookeeper
	seq 1001 2000 >&6
	restart_zookeeper 6>&-
	seq 2001 3000 >&6
	exec 6>&-
	await writer
	[ "$status" -eq 0 ]
	bk-read middle | cmp - <(seq 1 3000)
	wait_until 60 all_up
}

# bats test_tags=slow
@test "a writer warns and exits 0 if ZooKeeper is down when it closes the log" {
	use_zookeeper
	bk-ledger cluster init
	start_bookies 3
	mkfifo in
	bk-add -o '%s\n' end <in >acked 2>add.log 3>&- 6>&- &
	pid[writer]=$!
	exec 6>in
	seq 1 1000 >&6
	wait_until 60 grep -qx 1000 acked
	kill_zookeeper
	exec 6>&-
	wait_until 170 has_ended "${pid[writer]}"
	await writer
	[ "$status" -eq 0 ]
	grep -q '^bk-add: end: could not be closed: ' add.log
	restart_zookeeper
	wait_until 60 all_up
	bk-add end <<<1001
	bk-read end | cmp - <(seq 1 1001)
}

# bats test_tags=slow,release
@test "a writer exits 75 and saves the rest if ZooKeeper and its bookies are down" {
	use_zookeeper
	bk-ledger cluster init
	start_bookies 3
	mkfifo in
	bk-add -E 2 -W 2 -A 2 --unacked rest -o '%s\n' t <in >acked 2>add.log \
	    3>&- 6>&- &
	pid[writer]=$!
	exec 6>in
	seq 1 100 >&6
	wait_until 60 grep -qx 100 acked
	kill_zookeeper
	for b in b1 b2 b3; do
		stop $b KILL
	done
	seq 101 200 >&6
	exec 6>&-
	wait_until 170 has_ended "${pid[writer]}"
	await writer
	[ "$status" -eq 75 ]
	grep -qx 'bk-add: t: unacknowledged input starts at line 101' add.log
	cat acked rest | cmp - <(seq 1 200)
}

# find_leader: all three servers are serving. Sets $leader to the name of one.
find_leader() {
	local name mode
	for name in z1 z2 z3; do
		mode=$(ZK=127.0.0.1:${port[$name]} ask_zookeeper srvr 2>/dev/null |
		    grep '^Mode: ') || return
		[ "$mode" != 'Mode: leader' ] || leader=$name
	done
}

# Each server has applied the end of the last session. ZooKeeper 3.8 can fail an election
# between servers whose logs differ, and then repeats it only after initLimit.
have_settled() {
	local i
	for i in 1 2 3; do
		[[ $(ZK=127.0.0.1:${port[z$i]} ask_zookeeper mntr) = *$'zk_global_sessions\t0\n'* ]] ||
		    return
	done
}

# The other servers need 10 s to notice the hang, which is a tool's usual timeout.
# bats test_tags=slow
@test "a tool waits for the election that follows when ZooKeeper's leader hangs" {
	local i list='' leader
	printf '%s\n' tickTime=2000 initLimit=10 syncLimit=5 >ensemble
	for i in 1 2 3; do
		port[z$i]=$(free_port)
		list+=,127.0.0.1:${port[z$i]}
		echo "server.$i=127.0.0.1:$(free_port):$(free_port)" >>ensemble
	done
	for i in 1 2 3; do
		write_zookeeper "$dir/z$i" "127.0.0.1:${port[z$i]}"
		cat ensemble >>"z$i/zoo.cfg"
		echo "$i" >"z$i/data/myid"
		start "z$i" run_zookeeper "$dir/z$i"
	done
	wait_until 120 find_leader
	export BK_CLUSTER=zk://${list#,}/ledgers
	bk-ledger cluster init
	wait_until 120 have_settled
	suspend_process "$leader"
	prints_nothing bk-ledger list
}

@test "cluster destroy needs the cluster id and no running daemon" {
	use_zookeeper
	bk-ledger cluster init
	start_bookies 2
	export BK_CONFIG=$dir/config
	printf 'ensemble 2\nwrite-quorum 2\nack-quorum 2\n' >config
	seq 3 | bk-add t
	start_hub h1
	hub-sub -s x -c 0 news
	id=$(bk-ledger cluster -o '%I\n')
	run --separate-stderr -64 bk-ledger cluster destroy -y
	run --separate-stderr -77 bk-ledger cluster destroy -y --id "$id"
	[[ $stderr = 'bk-ledger: cluster /ledgers: '*' while a hub is running; '* ]]
	stop h1
	run --separate-stderr -77 bk-ledger cluster destroy -y --id "$id"
	[[ $stderr = 'bk-ledger: cluster /ledgers: '*' while a bookie is running; '* ]]
	stop b1
	stop b2
	run --separate-stderr -77 bk-ledger cluster destroy -y --id other
	run --separate-stderr -64 bk-ledger cluster destroy --id "$id" </dev/null
	[ "$(bk-ledger cluster destroy -n --id "$id")" = "$id" ]
	[ "$(bk-ledger list -o '%n\n' t)" = t ]
	[ "$(bk-ledger cluster destroy -y --id "$id")" = "$id" ]
	run ! bk-ledger list
	# No node remains, so a new cluster can be created at the same path.
	bk-ledger cluster init
	[ "$(bk-ledger cluster -o '%b %l\n')" = '0 0' ]
	[ "$(bk-ledger cluster -o '%I\n')" != "$id" ]
	prints_nothing bk-ledger list --names
}

all_up() {
	[ "$(bk-ledger bookies | cut -f 2 | sort -u)" = up ]
}
