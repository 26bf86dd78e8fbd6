#!/usr/bin/env bats
# bk-operate(7): its commands do what it says of them, in a cluster under load.
# limit: 480 s

load ../lib/shell/common
load ../lib/shell/examples

# here: the page's machines and folders are these.
here() {
	sed "s,//zk1\,zk2\,zk3/,//$ZK/,; s,/etc/bk/config,$dir/config,
	    s,/srv/,$dir/srv/,; s,10\.0\.0\.2:3181,127.0.0.1:${port[b2]:-},
	    s,10\.0\.0\.4:3181,127.0.0.1:${port[b4]:-},"
}

# does TITLE [N]: its Nth display as a script that ends well.
does() {
	display bk-operate.7 "$@" | here >script
	[ -s script ]
	run -0 bash -e script
}

# bookie NAME: one with a configuration, started again after it was stopped.
bookie() {
	start "$1" with_ready_fd "$1.ready" bk-bookied -C "$1.config" \
	    --listen "127.0.0.1:${port[$1]}" --ready-fd 5
	await_ready "$1"
}

mode_of() {
	bk-ledger bookies -o '%s %m\n' "127.0.0.1:${port[$1]}"
}

@test "a cluster is made, grows, is worked on, and shrinks, while it is written" {
	local b
	start_zookeeper
	does 'A new one'
	export BK_CLUSTER=zk://$ZK/ledgers
	display bk-operate.7 'A new one' 2 | here >config
	for b in b1 b2 b3; do
		port["$b"]=$(free_port)
		sed "s,$dir/srv,$dir/$b," config >$b.config
		bookie $b
	done
	start writer bash -c \
	    'exec bk-add app < <(while sleep 0.01; do echo line; done)'

	# Another one, and work on the second.
	port[b4]=$(free_port)
	sed "s,$dir/srv,$dir/b4," config >b4.config
	bookie b4
	does 'Work on a machine' 1
	[ "$(mode_of b2)" = 'up read-only' ]
	[ "$(bk-ledger replicate --status | grep -c off)" -eq 1 ]
	stop b2
	cp b2.config config
	does 'Another disk'
	cp config b2.config
	bookie b2
	does 'Work on a machine' 2
	[ "$(mode_of b2)" = 'up writable' ]
	[ -e srv/data2/current/VERSION ]

	# A new version of it, and a bookie less.
	stop b2
	bookie b2
	does 'A NEW VERSION'
	does 'A bookie less'
	await b4
	[ "$status" -eq 0 ]
	run -66 bk-ledger bookie "127.0.0.1:${port[b4]}"
	stop writer
	[ "$status" -eq 0 ]
	bk-ledger check
}

@test "what was deleted by mistake is back; what must survive is elsewhere too" {
	seq 1 1000 | bk-add -q app
	does BACKUPS 1
	bk-ledger delete -y app
	run -66 bk-read app
	does BACKUPS 2
	[ "$(bk-read app)" = "$(seq 1 1000)" ]
	does BACKUPS 3
	[ "$(bk-read app-again)" = "$(seq 1 1000)" ]
}

@test "what to look at; subscriptions for who comes from Hedwig" {
	# t/system/meta/restore.bats runs the four displays of RESTORING METADATA.
	has_displays bk-operate.7 17
	printf 'orders\nbills\n' >topics
	does 'FROM HEDWIG'
	echo order | hub-pub orders
	does 'WHAT TO LOOK AT'
	[ "${lines[-1]}" = 1 ]
	[[ ${lines[0]} =~ ^b1.*up.*writable ]]
}

# begin_java_bookie: one of Apache's, at ${port[java]}.
begin_java_bookie() {
	local classpath
	classpath=$("$top/t/interop/run" --classpath 4.17.3)
	port[java]=$(free_port)
	mkdir java
	cat >java.conf <<-END
		bookiePort=${port[java]}
		advertisedAddress=127.0.0.1
		allowLoopback=true
		metadataServiceUri=zk+hierarchical://$ZK/ledgers
		journalDirectory=$dir/java/journal
		ledgerDirectories=$dir/java/data
		diskUsageThreshold=0.99
		diskUsageWarnThreshold=0.98
		journalPreAllocSizeMB=4
		httpServerEnabled=false
	END
	start java java -Xmx256m -XX:MaxDirectMemorySize=256m -cp "$classpath" \
	    org.apache.bookkeeper.server.Main --conf "$dir/java.conf"
	wait_until 180 eval 'bk-ledger bookies | grep -q writable'
}

@test "what Apache's bookie has goes over to ours" {
	start_zookeeper
	export BK_CLUSTER=zk://$ZK/ledgers
	bk-ledger cluster init
	begin_java_bookie
	start_bookie b1
	seq 1 1000 | bk-add -E 2 -W 2 -A 2 app
	start_bookie b2
	stop java
	display bk-operate.7 "FROM APACHE'S BOOKIES" |
	    sed "s/10\.0\.0\.1:3181/127.0.0.1:${port[java]}/" >script
	run -0 bash -e script
	bk-ledger check
	run ! bk-ledger bookie "127.0.0.1:${port[java]}"
	stop b1
	[ "$(bk-read app)" = "$(seq 1 1000)" ]
}
