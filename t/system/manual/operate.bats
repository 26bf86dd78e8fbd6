#!/usr/bin/env bats
# Runs the procedures of bk-operate(7), and checks that they have the described effect.
# limit: 480 s
# suite: ops

load ../../lib/shell/common
load ../../lib/shell/examples

# localize: replaces the page's addresses and directories with those of the test.
localize() {
	sed "s,//zk1\,zk2\,zk3/,//$ZK/,; s,/etc/bk/config,$dir/config,
	    s,/srv/,$dir/srv/,g; s,-\([ou]\) bk ,-\1 $(id -un) ,
	    s,10\.0\.0\.2:3181,127.0.0.1:${port[b2]:-},
	    s,10\.0\.0\.4:3181,127.0.0.1:${port[b4]:-},"
}

# run_display TITLE [N]: runs the Nth display under TITLE, which must succeed.
# The variable "page" may name another page.
run_display() {
	display "${page:-bk-operate.7}" "$@" | localize >script
	[ -s script ]
	run -0 bash -e script
}

# bookie NAME: starts or restarts a bookie with the configuration file NAME.config.
bookie() {
	start "$1" with_ready_fd "$1.ready" bk-bookied -C "$1.config" \
	    --listen "127.0.0.1:${port[$1]}" --ready-fd 5
	await_ready "$1"
}

mode_of() {
	bk-ledger bookies -o '%s %m\n' "127.0.0.1:${port[$1]}"
}

@test "a writer survives adding, servicing, upgrading and retiring bookies" {
	local b
	start_zookeeper
	run_display 'Creating a cluster'
	export BK_CLUSTER=zk://$ZK/ledgers
	display bk-operate.7 'Creating a cluster' 2 | localize >config
	for b in b1 b2 b3; do
		port["$b"]=$(free_port)
		sed "s,$dir/srv,$dir/$b," config >$b.config
		bookie $b
	done
	start writer bash -c \
	    'exec bk-add app < <(while sleep 0.01; do echo line; done)'

	# Add a fourth bookie, then give the second another disk.
	port[b4]=$(free_port)
	sed "s,$dir/srv,$dir/b4," config >b4.config
	bookie b4
	run_display 'Adding machines' 2
	stop b2
	cp b2.config config
	run_display 'Adding a disk'
	cp config b2.config
	bookie b2
	[ "$(mode_of b2)" = 'up writable' ]
	[ -e srv/data2/current/VERSION ]

	# Replace that disk.
	stop b2
	rm -r srv/data2/current
	run_display 'Replacing a disk'
	bookie b2
	bk-ledger replicate

	# Restart the second bookie as for an upgrade, then retire the fourth.
	stop b2
	bookie b2
	page=bk-upgrade.7 run_display 'Restarting the servers'
	run_display 'Removing a bookie'
	await b4
	[ "$status" -eq 0 ]
	run -66 bk-ledger bookie "127.0.0.1:${port[b4]}"
	stop writer
	[ "$status" -eq 0 ]
	bk-ledger check
}

# Makes systemctl start and stop a bookie that reads the file "config". The stop kills
# the bookie, so that its newest entries are only in the journal.
stand_in_bookie_unit() {
	port[unit]=$(free_port)
	# shellcheck disable=SC2317 # the procedures call it
	systemctl() {
		[ "${*: -1}" = bk-bookied ]
		if [ "$1" = stop ]; then
			stop unit KILL
		else
			start unit with_ready_fd unit.ready bk-bookied -C config \
			    --listen "127.0.0.1:${port[unit]}" --ready-fd 5
			await_ready unit
		fi
	}
}

# follow TITLE: runs a display in this shell, so that a function can stand in for systemctl.
follow() {
	display bk-operate.7 "$1" | localize | sed "s,/var/lib/,$dir/," >script
	[ -s script ]
	# shellcheck source=/dev/null
	. ./script
}

@test "the bookie of an added machine joins, and stores new entries" {
	new_cluster
	start_bookie b1
	bk-add -E 1 -W 1 -A 1 -m old app
	stand_in_bookie_unit
	display bk-operate.7 'Creating a cluster' 2 | localize | sed "s,zk://.*,$BK_CLUSTER," >config
	run_display 'Creating a cluster' 3
	follow 'Adding machines' >listed
	[ "$(grep -cP '\tup\twritable' listed)" = 2 ]
	run_display 'Adding machines' 2
	bk-add -E 2 -W 2 -A 2 -m new app
	[ "$(bk-read app | xargs)" = 'old new' ]
}

@test "a bookie moves to a larger disk, and its journal to a disk of its own" {
	new_cluster
	mkdir -p srv/larger
	sed "s,/var/lib/,$dir/," "$top/bk-bookied/units/config" >config
	stand_in_bookie_unit
	systemctl start bk-bookied
	bk-add -E 1 -W 1 -A 1 -m 1 app
	follow 'Moving to a larger disk'
	[ "$(bk-read app)" = 1 ]
	bk-add -E 1 -W 1 -A 1 -m 2 app
	systemctl stop bk-bookied
	run_display 'Moving to a larger disk' 2
	systemctl start bk-bookied
	bk-read app | cmp - <(seq 2)
	[ -e srv/fast/current/VERSION ]
	[ ! -e bk-bookied ]
}

@test "a dump restores a deleted log" {
	seq 1 1000 | bk-add -q app
	run_display 'Dumping the metadata' 1
	[ -e ledgers.35 ] || mv ledgers.?? ledgers.35
	bk-ledger delete -y app
	run -66 bk-read app
	run_display 'Dumping the metadata' 2
	[[ $output = *'data that has moved since the dump'*'may be lost'* ]]
	[ "$(bk-read app)" = "$(seq 1 1000)" ]
	# A load that adds nothing has no reason to warn.
	run_display 'Dumping the metadata' 2
	[ -z "$output" ]
}

@test "a backup from cron restores one log, and then the whole cluster" {
	new_cluster
	start_bookies 2
	seq 1 500 >file
	bk-ship --plain app file
	run_display 'BACKING UP' 1
	seq 501 1000 >>file
	bk-ship --plain app file
	display bk-operate.7 'BACKING UP' 2 | localize | sed -n 's/^[0-9][0-9* ]*//p' >job
	run -0 sh -e job
	[ -z "$output" ]
	ln -s srv/backup backups
	page=bk-ledger-backup.1 run_display 'Restoring one log' 1
	bk-read app-restored | cmp - file
	unset BK_CLUSTER
	run_display 'Restoring a backup' 1
	bk-read app | cmp - file
	echo 1001 >>file
	bk-ship --plain app file
	bk-read app | cmp - file
}

@test "one command limits the collected logs of all hosts" {
	for log in app.a app.b other; do bk-add -q -m x $log; done
	run_display 'Collecting logs from many machines'
	[ "$(bk-ledger show -J app.a app.b other | jq .keep_time_ms | xargs)" = \
	    '2592000000 2592000000 0' ]
}

@test "the monitoring commands show a subscription made for a Hedwig migration" {
	printf 'orders\nbills\n' >topics
	run_display 'FROM HEDWIG'
	echo order | hub-pub orders
	run_display MONITORING
	grep -P '^orders\tbilling\t1\b' <<<"$output"
	[[ ${lines[0]} =~ ^b1.*up.*writable ]]
}

# start_java_bookie: starts Apache's bookie on the port ${port[java]}.
start_java_bookie() {
	local classpath
	classpath=$("$top/t/interop/run" --classpath latest)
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
	    -XX:+UseSerialGC -XX:TieredStopAtLevel=1 \
	    org.apache.bookkeeper.server.Main --conf "$dir/java.conf"
	wait_until 180 eval 'bk-ledger bookies | grep -q writable'
}

@test "retiring Apache's bookie moves its entries to bk-bookied" {
	start_zookeeper
	export BK_CLUSTER=zk://$ZK/ledgers
	bk-ledger cluster init
	start_java_bookie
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
