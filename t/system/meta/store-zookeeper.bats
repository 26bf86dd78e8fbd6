#!/usr/bin/env bats
# ZooKeeper as people meet it when it is away, wants something else, or goes in
# the middle.
# limit: 400 s
# shellcheck disable=SC2034 # what lib.bash reads

load ../../lib/shell/common

setup() {
	enter_own_folder
	start_zookeeper
	export BK_CLUSTER=zk://$ZK/ledgers
}

teardown() {
	stop_zookeeper
	leave_own_folder
}

@test "no ZooKeeper: 69, and where there is none" {
	local nowhere
	nowhere=127.0.0.1:$(free_port)
	export BK_CLUSTER=zk://$nowhere/ledgers
	run --separate-stderr -69 bk-ledger list
	[[ $stderr == *"$nowhere: Connection refused"* ]]
	[ "${#stderr_lines[@]}" -eq 1 ]
	export BK_CLUSTER=zk://nowhere.invalid/ledgers
	run --separate-stderr -69 bk-ledger list
	[[ $stderr == *"nowhere.invalid: unknown host"* ||
	    $stderr == *"nowhere.invalid: the name server does not answer"* ]]
}

@test "no ZooKeeper: each program ends with 69 and one line" {
	local nowhere i
	nowhere=127.0.0.1:$(free_port)
	export BK_CLUSTER=zk://$nowhere/ledgers
	local commands=('bk-add t' 'bk-read t' 'bk-ledger create -E 1 -W 1 -A 1'
	    'bk-ledger bookies' 'bk-ledger dump' 'bk-ledger cluster init'
	    "bk-bookied -q --data $dir/b --listen 127.0.0.1:0")
	for i in "${!commands[@]}"; do
		# shellcheck disable=SC2086 # words
		start "c$i" ${commands[i]}
	done
	for i in "${!commands[@]}"; do
		await "c$i"
		[ "$status" -eq 69 ]
		[ ! -s "c$i.out" ]
		[[ $(<"c$i.log") = "${commands[i]%% *}: "*"$nowhere: Connection refused"* ]]
		[ "$(wc -l <"c$i.log")" -eq 1 ] || fail "$(<"c$i.log")"
	done
}

@test "a store that demands TLS: 78 at once, and that" {
	local at
	at=127.0.0.1:$(free_port)
	openssl req -x509 -newkey rsa:2048 -nodes -keyout key -out cert \
	    -days 2 -subj /CN=zk 2>/dev/null
	start tls openssl s_server -accept "$at" -key key -cert cert -quiet
	wait_until 60 bash -c "exec 9<>/dev/tcp/${at/://}"
	export BK_CLUSTER=zk://$at/ledgers
	SECONDS=0
	run --separate-stderr -78 bk-ledger list
	[ "$SECONDS" -lt 10 ]
	[[ $stderr == *"$at: the server demands TLS"* ]]
}

@test "a store that demands SASL: 78 at once, and that" {
	stop_zookeeper
	cat >>"$ZK_HOME/zoo.cfg" <<-'END'
		authProvider.sasl=org.apache.zookeeper.server.auth.SASLAuthenticationProvider
		sessionRequireClientSASLAuth=true
	END
	restart_zookeeper
	SECONDS=0
	run --separate-stderr -78 bk-ledger list
	[ "$SECONDS" -lt 10 ]
	[[ $stderr == *"$ZK: the server demands a login by SASL"* ]]
}

@test "a login from a file; one that everybody can read is refused" {
	(umask 077 && echo bk:secret >auth)
	bk-ledger cluster init --auth-file "$dir/auth"
	bk-ledger list --auth-file "$dir/auth"
	run --separate-stderr -77 bk-ledger list
	chmod 644 auth
	run --separate-stderr -78 bk-ledger list --auth-file "$dir/auth"
	[[ $stderr == *"$dir/auth: open to everybody"* ]]
}

@test "a restart of ZooKeeper in the middle loses nothing and ends nothing" {
	bk-ledger cluster init
	start_bookies 3
	mkfifo in
	bk-add -o '%s\n' middle <in >told 2>add.log 3>&- 6>&- &
	pid[writer]=$!
	exec 6>in
	seq 1 1000 >&6
	wait_until 60 grep -qx 1000 told # else it might find no store to begin with
	kill -KILL "$ZK_PID"
	wait_until 60 has_ended "$ZK_PID"
	seq 1001 2000 >&6
	restart_zookeeper 6>&-
	seq 2001 3000 >&6
	exec 6>&-
	await writer
	[ "$status" -eq 0 ]
	bk-read middle | cmp - <(seq 1 3000)
	wait_until 60 all_up
}

@test "ZooKeeper is gone at the end: all is stored, a warning says what is not" {
	bk-ledger cluster init
	start_bookies 3
	mkfifo in
	bk-add -o '%s\n' end <in >told 2>add.log 3>&- 6>&- &
	pid[writer]=$!
	exec 6>in
	seq 1 1000 >&6
	wait_until 60 grep -qx 1000 told
	kill -KILL "$ZK_PID"
	wait_until 60 has_ended "$ZK_PID"
	exec 6>&-
	wait_until 170 has_ended "${pid[writer]}"
	await writer
	[ "$status" -eq 0 ]
	grep -q '^bk-add: end: not closed: ' add.log
	restart_zookeeper
	wait_until 60 all_up
	bk-add end <<<1001
	bk-read end | cmp - <(seq 1 1001)
}

@test "ZooKeeper is gone when a bookie is lost: 75, and the first line not stored" {
	bk-ledger cluster init
	start_bookies 3
	mkfifo in
	bk-add -E 2 -W 2 -A 2 --unacked rest -o '%s\n' t <in >told 2>add.log \
	    3>&- 6>&- &
	pid[writer]=$!
	exec 6>in
	seq 1 100 >&6
	wait_until 60 grep -qx 100 told
	kill -KILL "$ZK_PID"
	wait_until 60 has_ended "$ZK_PID"
	for b in b1 b2 b3; do
		stop $b KILL
	done
	seq 101 200 >&6
	exec 6>&-
	wait_until 170 has_ended "${pid[writer]}"
	await writer
	[ "$status" -eq 75 ]
	grep -qx 'bk-add: t: first unacknowledged line 101' add.log
	cat told rest | cmp - <(seq 1 200)
}

@test "a cluster is destroyed by its id, once nobody serves it" {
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
	[ "$stderr" = 'bk-ledger: cluster /ledgers: a hub is running' ]
	stop h1
	run --separate-stderr -77 bk-ledger cluster destroy -y --id "$id"
	[ "$stderr" = 'bk-ledger: cluster /ledgers: a bookie is running' ]
	stop b1
	stop b2
	run --separate-stderr -77 bk-ledger cluster destroy -y --id other
	run --separate-stderr -64 bk-ledger cluster destroy --id "$id" </dev/null
	[ "$(bk-ledger cluster destroy -n --id "$id")" = "$id" ]
	[ "$(bk-ledger list -o '%n\n' t)" = t ]
	[ "$(bk-ledger cluster destroy -y --id "$id")" = "$id" ]
	run ! bk-ledger list
	# Nothing is left of it, so that the next one can have its place.
	bk-ledger cluster init
	[ "$(bk-ledger cluster -o '%b %l\n')" = '0 0' ]
	[ "$(bk-ledger cluster -o '%I\n')" != "$id" ]
	prints_nothing bk-ledger list --names
}

all_up() {
	[ "$(bk-ledger bookies | cut -f 2 | sort -u)" = up ]
}
