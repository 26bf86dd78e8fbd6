# The metrics of the daemons and of "bk-ledger metrics", and the shipped alerts
# and dashboards, work with Prometheus and its tools.
# limit: 240 s
# suite: ops

load ../../lib/shell/common
load ../../lib/shell/stored
load ../../lib/shell/examples

# Starts the bookies b1 to b3 and the hub h1, which has an unreachable remote
# region. ${http[NAME]} is the metrics address of each daemon, and
# ${http[cluster]} that of "bk-ledger metrics" under inetd.
start_cluster() {
	local name
	new_cluster
	for name in b1 b2 b3; do
		launch_bookie $name --metrics 127.0.0.1:0
	done
	for name in b1 b2 b3; do
		await_ready $name
		find_metrics_address $name
	done
	start_hub h1 --metrics 127.0.0.1:0 --peer fra=tcp://127.0.0.1:1
	find_metrics_address h1
	http[cluster]=127.0.0.1:$(free_port)
	page_block bk-metrics.7 2 | commands | sed "
	    s/^bkmetrics/${http[cluster]}/; s/ bk / $(id -un) /
	    s,/usr/local/bin/,$build/bin/," >inetd.conf
	start cluster /usr/sbin/inetd -i "$dir/inetd.conf"
	wait_until 60 eval 'get cluster metrics >/dev/null'
}

# Starts the shipper "add", which has a line to store but cannot reach its cluster.
start_late_shipper() {
	echo line >app.txt
	http[add]=127.0.0.1:$(free_port)
	start add bk-ship --plain -F --cluster "zk://127.0.0.1:$(free_port)/ledgers" \
	    --metrics "${http[add]}" app app.txt
	wait_until 60 eval 'get add metrics >/dev/null'
}

# find_metrics_address NAME: sets ${http[NAME]} to the address in the daemon's
# log.
find_metrics_address() {
	declare -gA http
	wait_until 60 grep -q 'info: metrics: ' "$1.log"
	http[$1]=$(sed -n 's/.*info: metrics: //p' "$1.log")
}

# get NAME PAGE: prints a page of the daemon's HTTP server.
get() {
	curl -sS --max-time 60 "http://${http[$1]}/$2"
}

is_ready() {
	[ "$(get "$1" ready)" = ready ]
}

@test "every metric passes promtool and is documented in bk-metrics(7)" {
	start_cluster
	bk-ledger backup saved
	kill -USR2 "${pid[b2]}"
	wait_until 60 grep -q read-only b2.log
	start_late_shipper
	http[receiver]=127.0.0.1:$(free_port)
	start receiver bk-listen --metrics "${http[receiver]}" received unix:socket
	wait_until 60 get receiver metrics
	for name in b2 h1 cluster add receiver; do
		get $name metrics >metrics.txt
		promtool check metrics <metrics.txt >problems 2>&1
		[ ! -s problems ]
		sed -n 's/^# TYPE \([^ ]*\) histogram$/\1/p' metrics.txt >>histograms
		sed -n 's/^# TYPE \([^ ]*\) .*/\1/p' metrics.txt
	done | sort -u >exported
	mandoc -T ascii -O width=200 "$top/man/bk-metrics.7" | sed 's/.\x08//g' |
	    sed -nE 's/^ *((bk|process)_[a-z_]+)( .*|$)/\1/p' | sort >documented
	diff exported documented
	grep -B 1 ^Histogram: "$top/man/bk-metrics.7" | sed -n 's/^\.It Li //p' | sort |
	    diff - <(sort -u histograms)
}

@test "/ready and /live report the state of a daemon, and other paths fail" {
	start_cluster
	for name in b1 h1; do
		is_ready $name
		[ "$(get $name live)" = live ]
		run -22 curl -sSf "http://${http[$name]}/other"
	done
	# This bookie stays in startup, because its metadata store is
	# unreachable.
	BK_CLUSTER=zk://127.0.0.1:1/ledgers launch_bookie b4 --metrics 127.0.0.1:0
	find_metrics_address b4
	[ "$(get b4 ready)" = starting ]
	[ "$(curl -s -o /dev/null -w '%{http_code}' "http://${http[b4]}/ready")" \
	    -eq 503 ]
}

@test "idle connections to a metrics port stop neither writers nor /live" {
	new_cluster
	declare -gA http=([b1]=127.0.0.1:$(free_port))
	start_bookie b1 --metrics "${http[b1]}"
	prlimit -p "${pid[b1]}" --nofile=180:
	start idle python3 -c "import signal, socket
held = [socket.create_connection(('127.0.0.1', ${http[b1]#*:}), 60) for _ in range(300)]
for s in held[::2]: s.send(b'GET /li')
open('held', 'w').close()
signal.pause()"
	wait_until 60 test -e held
	[ "$(get b1 live)" = live ]
	# The timeout of idle connections would free the descriptors too, but only after a failure.
	timeout 60 bk-add -E 1 -W 1 -A 1 -m line log
	run -1 grep -i 'accept' b1.log
	get b1 metrics | awk '$1 == "process_open_fds" { n = $2 } END { exit !(n && n < 130) }'
}

@test "a metrics port keeps the connections of 60 scrapers" {
	new_cluster
	declare -gA http=([b1]=127.0.0.1:$(free_port))
	start_bookie b1 --metrics "${http[b1]}"
	python3 -c "from http.client import HTTPConnection
scrapers = [HTTPConnection('${http[b1]}', timeout=60) for _ in range(60)]
for s in scrapers: s.connect()
for s in scrapers * 2:
    s.request('GET', '/live')
    reply = s.getresponse()
    assert reply.read() == b'live\n' and not reply.will_close"
}

@test "a metrics port pauses while the descriptors are used up" {
	new_cluster
	declare -gA http=([b1]=127.0.0.1:$(free_port))
	start_bookie b1 --metrics "${http[b1]}"
	prlimit -p "${pid[b1]}" --nofile=3:
	start curl curl -sf -m 60 "http://${http[b1]}/live"
	wait_until 60 grep -q 'temporarily unable to accept' b1.log
	prlimit -p "${pid[b1]}" --nofile=1000:
	await curl
	[ "$status" -eq 0 ]
	[ "$(grep -c accept b1.log)" -eq 1 ]
}

@test "a bookie serves metrics on a socket from systemd" {
	new_cluster
	port[b1]=$(free_port)
	declare -gA http=([b1]=127.0.0.1:$(free_port))
	start b1 systemd-socket-activate -l "127.0.0.1:${port[b1]}" -l "${http[b1]}" \
	    --fdname=bookie:metrics -E PATH="$PATH" -E BK_CLUSTER="$BK_CLUSTER" \
	    -E GLIBC_TUNABLES "$build/bin/bk-bookied" --data "$dir/b1"
	wait_until 60 is_ready b1
	get b1 metrics | grep -qx 'bk_bookie_connections 0'
}

# has_ledgers N: the file for the textfile collector reports N ledgers.
has_ledgers() {
	grep -qx "bk_cluster_ledgers $1" bk.prom
}

# bats test_tags=root
@test "the cron job for the textfile collector replaces its file atomically" {
	new_cluster
	start_bookie b1
	bk-add -q -E 1 -W 1 -A 1 -m one t
	{
		cron_environment
		echo "BK_CLUSTER=$BK_CLUSTER"
		page_block bk-metrics.7 3 | commands |
		    sed "s,/var/lib/prometheus/node-exporter,$dir,; s,/usr/local/bin,$build/bin,"
	} >cron.tab
	start_cron cron.tab
	wait_until 60 has_ledgers 1
	promtool check metrics <bk.prom

	# The file is replaced atomically, so a reader that has it open sees the
	# old version.
	exec 7<bk.prom
	bk-add -q -E 1 -W 1 -A 1 -m two u
	wait_until 60 has_ledgers 2
	promtool check metrics <bk.prom
	run -0 cat <&7
	exec 7<&-
	[ "${lines[-1]}" = 'bk_cluster_underreplicated_ledgers 0' ]
	[[ $output == *$'\nbk_cluster_ledgers 1\n'* ]]
}

# Adds, reads and publishes without end, so that all metrics have values.
generate_load() {
	while :; do
		seq 100 | bk-add -q t
		bk-read t >/dev/null
		seq 9 | hub-pub -q news
		sleep 0.2
	done
}

# Starts Prometheus with the configuration in bk-metrics(7), changed to use the
# test's addresses, short intervals and alerts that fire after one second.
start_prometheus() {
	local file
	for file in "$top"/*/units/prometheus-alerts.yml; do
		promtool check rules "$file"
		sed 's/ for: .*/ for: 1s/; /bk_shipper/s/> 300/> 1/' "$file" >"$(basename "${file%/units/*}").yml"
	done
	{
		echo 'global: {scrape_interval: 500ms, evaluation_interval: 500ms}'
		page_block bk-metrics.7 1 | commands | sed "
		    s/bookie1:8000/${http[b1]}/; s/bookie2:8000/${http[b2]}/
		    s/bookie3:8000/${http[b3]}/; s/hub1:8001/${http[h1]}/
		    s/web1:8003/${http[add]}/
		    s/bookie1:8002/${http[cluster]}/; s,/etc/prometheus/,,"
	} >prometheus.yml
	promtool check config prometheus.yml
	prometheus=127.0.0.1:$(free_port)
	start prometheus prometheus --config.file=prometheus.yml \
	    --storage.tsdb.path="$dir/series" --web.listen-address="$prometheus" \
	    --log.level=warn
}

# query_api API FILTER [CURL-OPTION...]: the jq filter is true of Prometheus's
# response.
query_api() {
	local api=$1 filter=$2
	shift 2
	curl -sS --max-time 60 -G "http://$prometheus/api/v1/$api" "$@" |
	    jq -e "$filter" >/dev/null
}

# has_values QUERY: the query returns at least one value that is not NaN.
has_values() {
	query_api query '[.data.result[].value[1] | select(. != "NaN")] != []' \
	    --data-urlencode "query=$1"
}

# fires ALERT [INSTANCE]: the alert is firing.
fires() {
	query_api alerts "any(.data.alerts[]; .state == \"firing\" and
	    .labels.alertname == \"$1\" and
	    (.labels.instance // \"\") == \"${2:-}\")"
}

# is_up NAME: there is no BookieDown alert for the bookie. Callers retry,
# because a scrape can time out on a busy machine.
is_up() {
	query_api alerts "all(.data.alerts[]; .labels.alertname != \"BookieDown\" or
	    .labels.instance != \"${http[$1]}\")"
}

@test "the backup alert fires after two days, or if the backup is dated far ahead" {
	local metric=bk_cluster_last_backup_timestamp_seconds
	# The test's clock starts at 0, so one backup is dated now and one a year ahead.
	cat >test.yml <<-END
		rule_files: [$top/bk-bookied/units/prometheus-alerts.yml]
		tests:
		- interval: 5m
		  input_series:
		  - {series: '$metric{instance="now"}', values: 0x600}
		  - {series: '$metric{instance="ahead"}', values: 31536000x600}
		  - {series: 'bk_cluster_ledgers{instance="never"}', values: 1x600}
		  promql_expr_test:
		  - expr: count by (instance) (ALERTS{alertname="BackupTooOld"})
		    eval_time: 47h
		    exp_samples: [{labels: '{instance="ahead"}', value: 1}]
		  - expr: count by (instance) (ALERTS{alertname="BackupTooOld", alertstate="firing"})
		    eval_time: 49h
		    exp_samples:
		    - {labels: '{instance="ahead"}', value: 1}
		    - {labels: '{instance="now"}', value: 1}
		evaluation_interval: 5m
	END
	promtool test rules test.yml
}

@test "the ZooKeeper alerts fire for a server that stays down or differs, but not for a restart" {
	cat >test.yml <<-END
		rule_files: [$top/bk-bookied/units/prometheus-alerts.yml]
		tests:
		- interval: 1m
		  input_series:
		  - {series: 'bk_cluster_zookeeper_up{server="restarted"}', values: 1 1 1 1 0 0}
		  - {series: 'bk_cluster_zookeeper_up{server="dead"}', values: 0x5}
		  - {series: 'bk_cluster_zookeeper_differs{server="same"}', values: 0x5}
		  - {series: 'bk_cluster_zookeeper_differs{server="odd"}', values: 1x5}
		  promql_expr_test:
		  - expr: count by (alertname, server) (ALERTS{alertstate="firing"})
		    eval_time: 5m
		    exp_samples:
		    - {labels: '{alertname="ZooKeeperDown", server="dead"}', value: 1}
		    - {labels: '{alertname="ZooKeeperDiffers", server="odd"}', value: 1}
	END
	promtool test rules test.yml
}

@test "every dashboard query returns data, and alerts fire when a bookie is killed" {
	local query
	start_cluster
	hub-sub -s x -c 0 news
	start subscriber hub-sub -s x --ack=write news
	start generate_load generate_load
	start_late_shipper
	# The record of this shipper gets a time far from the present.
	LD_PRELOAD=$build/t/preload/clock_jump.so start dead bk-ship --plain -F --metrics unix:http app app.txt
	wait_until 60 has_stored '[1-9][0-9]*'
	stop dead KILL
	with_clock -3d bk-ledger backup saved
	start_prometheus
	jq -r '.panels[].targets[].expr' "$top"/*/units/grafana-dashboard.json |
	    sed 's/\$__rate_interval/10s/g; s/\$instance/.+/g' >queries
	[ "$(wc -l <queries)" -gt 30 ]
	while read -r query; do
		wait_until 60 has_values "$query"
	done <queries
	wait_until 60 query_api rules 'all(.data.groups[].rules[]; .health == "ok")'
	wait_until 60 is_up b1
	stop b1 KILL
	wait_until 60 fires BookieDown "${http[b1]}"
	wait_until 60 is_up b2
	wait_until 60 fires BookiesTooFew
	wait_until 60 fires BackupTooOld "${http[cluster]}"
	wait_until 60 fires RegionCutOff
	wait_until 60 fires ShipperDead "${http[cluster]}"
	wait_until 60 fires ShipperLate "${http[add]}"
}
