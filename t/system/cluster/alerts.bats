#!/usr/bin/env bats
# Each supplied alert is silent on the metrics of a real cluster, and fires once that cluster
# has the fault. promtool replays the scrapes, so no test waits as long as a rule does.
# stores: local zk
# suite: ops
# files: in memory

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and common.bash
load ../../lib/shell/common
load ../../lib/shell/stored
load ../../lib/shell/damage
load ../../lib/shell/disks
load ../../lib/shell/examples
load ../../lib/shell/gate

# The keys are JOB:INSTANCE, and the values are the metrics addresses.
declare -gA target

# monitored JOB NAME COMMAND...: runs the command with --metrics, and makes it a target.
monitored() {
	target["$1:$2"]=${target["$1:$2"]:-127.0.0.1:$(free_port)}
	"${@:3}" --metrics "${target["$1:$2"]}"
}

bookie() { monitored bk-bookied "$1" start_bookie "$@"; }
hub() { monitored hub-relay "$1" start_hub "$1" --shards 2 "${@:2}"; }
shipper() { monitored bk-add "$1" start "$@"; }

# Configures a cluster as the service bk-cluster does, so that one bookie is enough.
single_machine() {
	new_cluster
	mkdir -p "$XDG_CONFIG_HOME/bk"
	printf '%s\n' "cluster $BK_CLUSTER" "data $dir/b1/data" >"$XDG_CONFIG_HOME/bk/config"
}

# collector NAME: serves the cluster metrics with the inetd line of bk-metrics(7).
collector() {
	target["bk-cluster:$1"]=127.0.0.1:$(free_port)
	page_block bk-metrics.7 2 | commands | sed "
	    s/^bkmetrics/${target["bk-cluster:$1"]}/; s/ bk / $(id -un) /; s/nowait/&.100000/
	    s,/usr/local/bin/,$build/bin/," >"$1.conf"
	start "$1" /usr/sbin/inetd -i "$dir/$1.conf"
}

# scrape FOLDER: saves the metrics of each target that responds, and fails if one does not.
scrape() {
	local name result=0
	rm -rf "$1"
	mkdir "$1"
	for name in "${!target[@]}"; do
		curl -sf --noproxy '*' -m 20 -o "$1/$name" "http://${target[$name]}/metrics" ||
		    result=1
	done
	return $result
}

# Sets $firing to the alerts that fire after $minutes, if the cluster stays as it is now.
evaluate() {
	scrape after || :
	firing=$(python3 "$top/t/lib/python/firing_alerts.py" before after "${minutes:-40}" \
	    "$top"/*/units/prometheus-alerts.yml) || return
	echo "firing: $firing"
}

is_silent() {
	local name
	scrape before && evaluate || return
	for name; do
		[[ " $firing " != *" $name "* ]] || return
	done
}

is_firing() {
	local name
	evaluate || return
	for name; do
		[[ " $firing " = *" $name "* ]] || return
	done
}

# silent ALERT...: all targets are up, and none of the alerts fires. The next call of "fires"
# continues from this state. Both retry, because a busy machine can delay any response.
silent() { wait_until 60 is_silent "$@"; }
fires() { wait_until 60 is_firing "$@"; }

# stays_silent_while COMMAND...: no alert fires if the command runs every minute.
stays_silent_while() {
	scrape before && "$@" && evaluate && [ -z "$firing" ]
}

use_cluster() {
	seq 100 | bk-add app && bk-read app >/dev/null &&
	    seq 10 | hub-pub news && timeout 60 hub-sub -s desk -c 10 news >/dev/null
}

# bats test_tags=store:local
@test "each alert has a case in which it is silent, and one in which it fires" {
	local verb
	sed -n 's/.*- alert: //p' "$top"/*/units/prometheus-alerts.yml | sort >alerts
	for verb in silent fires; do
		sed -n "s/^\t$verb //p" "$BATS_TEST_FILENAME" | xargs -n 1 | sort -u | diff alerts -
	done
}

# The bookie has its own disk, because the machine's may be nearly full.
# bats test_tags=store:local
@test "no alert fires on a healthy single machine, until its disk fills and its servers stop" {
	single_machine
	small_disk 64m
	bookie b1 --memory 2M --journal-size 1M --ballast 0
	hub h1
	collector c1
	echo line >shop.txt
	shipper ship bk-ship -F shop shop.txt
	hub-sub -s desk -c 0 news
	bk-ledger backup saved
	wait_until 60 stays_silent_while use_cluster
	silent BookieDiskFills BookieReadOnly BookieDown BookiesTooFew HubDown
	fill_disk
	fires BookieDiskFills BookieReadOnly BookiesTooFew
	stop h1 KILL
	stop b1 KILL
	fires BookieDown BookiesTooFew HubDown
}

# bats test_tags=store:local
@test "three of four bookies are enough, and a second collector does not hide the next loss" {
	new_cluster
	start_bookies 4
	collector c1
	collector c2
	stop b4 KILL
	silent BookiesTooFew
	stop b3 KILL
	fires BookiesTooFew
	start_bookie b3
	bk-ledger bookie --retire --wait "127.0.0.1:${port[b4]}"
	silent BookiesTooFew
	# The second collector keeps serving its old view of three bookies.
	bk-ledger metrics >bk.prom
	node_exporter
	silent BookiesTooFew
	stop b3 KILL
	fires BookiesTooFew
}

# bats test_tags=store:zk
@test "two bookies are too few if the writers need three" {
	new_cluster
	start_bookies 2
	collector c1
	wait_until 60 scrape before
	fires BookiesTooFew
	echo 'ensemble 2' >config
	BK_CONFIG=$dir/config bk-ledger metrics | grep -x 'bk_cluster_bookies_needed 2'
	start_bookie b3
	silent BookiesTooFew
}

# bats test_tags=store:local
@test "a single machine may have two bookies, and an older collector reports the loss of one" {
	single_machine
	start_bookie b1
	bk-add -m first one
	start_bookie b2
	bk-add -m second two
	collector c1
	silent BookiesTooFew
	stop b2 KILL
	bk-ledger metrics | grep -v bookies_needed >bk.prom
	target=()
	node_exporter
	wait_until 60 scrape before
	fires BookiesTooFew
}

# bats test_tags=store:local
@test "the loss of an inetd collector or of its cluster fires an alert for good" {
	new_cluster
	bookie b1
	silent ClusterMetricsMissing
	collector c1
	collector c2
	silent ClusterMetricsMissing
	mv cluster moved
	fires ClusterMetricsMissing
	mv moved cluster
	stop b1
	bookie b1
	silent ClusterMetricsMissing
	stop c2
	minutes=1440
	fires ClusterMetricsMissing
}

# Serves the files *.prom of the test's folder.
node_exporter() {
	target["node:n1"]=127.0.0.1:$(free_port)
	start node prometheus-node-exporter --web.listen-address="${target["node:n1"]}" \
	    --web.disable-exporter-metrics --collector.disable-defaults \
	    --collector.textfile --collector.textfile.directory="$dir"
}

# Runs the cron job of bk-metrics(7) at a later second than its previous run.
run_cron_job() {
	[ ! -e bk.prom ] || touch -d '1 minute ago' bk.prom
	wait_until 60 scrape before
	sh -c "$(page_block bk-metrics.7 3 | commands |
	    sed -n "s,^.* \* cd [^ ]*,cd $dir,p")"
}

# bats test_tags=store:local
@test "a stale or empty metrics file, or a dead node exporter, fires an alert for good" {
	single_machine
	start_bookie b1
	echo 'other_program_up 1' >other.prom
	node_exporter
	silent ClusterMetricsMissing
	minutes=1440
	run_cron_job
	run_cron_job
	evaluate
	[ -z "$firing" ]
	scrape before
	fires ClusterMetricsMissing
	BK_CLUSTER=local:$dir/absent run_cron_job
	[ ! -s bk.prom ]
	fires ClusterMetricsMissing
	run_cron_job
	run_cron_job
	stop node
	fires ClusterMetricsMissing
	# A second collector does not hide the loss.
	node_exporter
	collector c1
	run_cron_job
	evaluate
	[ -z "$firing" ]
	stop node
	fires ClusterMetricsMissing
}

# bats test_tags=store:local
@test "a metrics file that is rewritten every 20 minutes fires no alert" {
	cat >test.yml <<-END
	rule_files: [$top/bk-bookied/units/prometheus-alerts.yml]
	tests:
	- interval: 1m
	  input_series:
	  - {series: bk_cluster_ledgers, values: 1x60}
	  - {series: 'node_textfile_mtime_seconds{file="bk.prom"}', values: 0x19 1200x19 2400x20}
	  promql_expr_test:
	  - {expr: 'count_over_time(ALERTS{alertstate="firing"}[1h])', eval_time: 1h}
	END
	promtool test rules test.yml
}

# bats test_tags=store:local
@test "a slow disk fires the alerts about speed" {
	new_cluster
	SLOW_DISK=$dir/b1 LD_PRELOAD=$build/t/preload/slow_disk.so bookie b1
	bookie b2
	bookie b3
	hub h1 -E 3 -W 3 -A 3
	collector c1
	hub-pub --lossy -m one news
	silent BookieSlow BookieSyncsSlowly HubStoresSlowly
	touch b1.sync
	for _ in 1 2 3 4; do hub-pub --lossy -m slow news; done
	fires BookieSlow BookieSyncsSlowly
	suspend_process b1 b2 b3
	start publisher hub-pub --lossy -m late news
	sleep 2 # This is the delay under test.
	kill -CONT "${pid[b1]}" "${pid[b2]}" "${pid[b3]}"
	fires HubStoresSlowly
}

# bats test_tags=store:local
@test "damage, lost metadata and an old backup fire their alerts" {
	single_machine
	bookie b1
	collector c1
	bk-add -m precious app
	bk-ledger backup saved
	cp -a cluster copy
	silent BookieDamaged LedgersUnderreplicated BackupTooOld BackupIncomplete BookieCollectionHeld
	with_clock -3d bk-ledger backup old
	fires BackupTooOld
	bk-add -m newer later
	corrupt b1 precious
	stop b1
	bookie b1
	run -1 bk-ledger backup damaged
	fires BackupIncomplete
	run -1 bk-ledger bookie --scrub "127.0.0.1:${port[b1]}"
	fires BookieDamaged LedgersUnderreplicated
	stop b1
	rm -r cluster
	mv copy cluster
	bookie b1
	run -1 bk-ledger compact
	fires BookieCollectionHeld
}

# bats test_tags=store:local
@test "a shipper that is late, misses lines, cannot read or dies fires its alerts" {
	single_machine
	start_bookie b1
	collector c1
	seq 3 >app.txt
	shipper ship bk-ship -F app app.txt
	wait_until 60 eval 'bk-read app | cmp -s - app.txt'
	silent ShipperLostLines ShipperLate ShipperFilesFail ShipperDead
	stop ship
	seq 7 9 >app.txt
	shipper ship bk-ship -F app app.txt
	fires ShipperLostLines
	mv app.txt app.old
	ln -s app.txt app.txt
	fires ShipperFilesFail
	rm app.txt
	suspend_process b1
	echo 10 >app.txt
	unset 'target[bk-cluster:c1]'
	fires ShipperLate
	kill -CONT "${pid[b1]}"
	stop ship
	# The record of this shipper gets a time far from the present.
	LD_PRELOAD=$build/t/preload/clock_jump.so start dead bk-ship --plain -F --metrics unix:http other app.old
	wait_until 60 has_stored '[1-9][0-9]*'
	stop dead KILL
	collector c1
	fires ShipperDead
}

# bats test_tags=store:local
@test "subscribers that fall behind fire the alerts about backlogs" {
	single_machine
	start_bookie b1
	hub h1 --memory 1M
	hub-sub -s desk -c 0 news
	silent SubscriberBacklogOld SubscriberBacklogGrows SubscribersBehind DeliveryLags
	seq -f '%0100.0f' 110000 | hub-pub news
	fires SubscriberBacklogOld SubscriberBacklogGrows
	stop h1
	LD_PRELOAD=$build/t/preload/clock_jump.so hub h1 --memory 1M
	start subscriber hub-sub -s desk news -- sleep 600
	fires SubscribersBehind DeliveryLags
}

# bats test_tags=store:zk
@test "a hub that loses its shards fires an alert" {
	new_cluster
	one_copy
	start_bookie b1
	# With this many shards, each hub gets some.
	hub h1 --shards 24
	hub h2 --shards 24
	seq -f 't%g one' 200 | hub-pub --lossy -i '%t %s'
	silent HubLosesShards
	grep -x 'bk_hub_shards [1-9][0-9]*' after/hub-relay:h1
	suspend_process h1
	seq -f 't%g two' 200 | timeout 120 hub-pub --lossy --hub "tcp://127.0.0.1:${port[h2]}" -i '%t %s'
	kill -CONT "${pid[h1]}"
	fires HubLosesShards
}

# In the embedded store, a suspended bookie stays registered, like one behind a firewall.
# bats test_tags=store:local
@test "a hub that cannot reach its bookie fires an alert" {
	single_machine
	start_bookie b1
	hub h1
	hub-pub --lossy -m one news
	silent HubPartitioned
	suspend_process b1
	start publisher hub-pub --lossy -m two news
	fires HubPartitioned
}

# bats test_tags=store:local
@test "a region that is cut off fires the alerts about its link" {
	load ../../lib/shell/regions
	two_regions
	local limits=(--shards 1 --ledger-size 1M --peer-keep-size 3M)
	monitored hub-relay ams start_region_hub ams h1 --peer "fra=$fra" "${limits[@]}"
	start_region_hub fra h1 --peer "ams=$ams" --shards 1
	in_region fra hub-sub -s desk -c 0 news
	in_region ams hub-pub --lossy -m one news
	[ "$(in_region fra timeout 60 hub-sub -s desk -c 1 news)" = one ]
	silent RegionCutOff RegionBacklogOld RegionLosesMessages
	stop fra-h1 KILL
	in_region ams hub-pub --lossy -m two news
	fires RegionCutOff RegionBacklogOld
	# The limit counts ledgers, and a single burst can overfill a few of them.
	publish_until_loss() {
		head -c 1M /dev/urandom | base64 -w 10000 | in_region ams hub-pub news
		grep -q 'replication lag exceeds' ams-h1.log
	}
	wait_until 60 publish_until_loss
	fires RegionLosesMessages
}

# Relays to one real server stand for the servers of an ensemble.
# bats test_tags=store:zk
@test "ZooKeeper servers that differ, die or lose their quorum fire their alerts" {
	local name list=
	new_cluster
	for name in z1 z2 z3; do
		port["$name"]=$(free_port)
		ask_zookeeper mntr >$name.mntr
		start $name python3 "$top/t/lib/python/zookeeper_relay.py" "${port[$name]}" \
		    "$ZK" $name.mntr
		wait_until 60 grep -q listening $name.out
		list+=,127.0.0.1:${port[$name]}
	done
	BK_CLUSTER=zk://${list#,}/${BK_CLUSTER#zk://*/}
	bookie b1
	collector c1
	silent ZooKeeperDiffers ZooKeeperDown BookieOutOfTouch
	sed -i 's/^\(zk_digest_mismatches_count\t\).*/\1RISING/' z2.mntr
	stop z3 KILL
	fires ZooKeeperDiffers ZooKeeperDown
	stop z1 KILL
	stop z2 KILL
	fires BookieOutOfTouch ClusterMetricsMissing
}

# bats test_tags=store:local
@test "a single server's dead gate and nearly full disk fire their alerts" {
	new_gated_cluster
	collector c1
	silent GateDown StoreDiskFills
	stop gate KILL
	fires GateDown
	stop c1
	FREE_KIB=1000 LD_PRELOAD=$build/t/preload/free_space.so start_gate
	BK_CLUSTER=bk://$gates collector c1
	fires StoreDiskFills
}

# bats test_tags=store:zk
@test "a dead gate fires its own alert, and not that of its ZooKeeper" {
	start_zookeeper
	new_zookeeper_gates 2
	collector c1
	silent GateDown ZooKeeperDown
	stop g2 KILL
	fires GateDown
	silent ZooKeeperDown
}
