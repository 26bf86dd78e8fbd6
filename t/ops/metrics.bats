# Figures as Prometheus and its tools take them: the pages of the daemons, what
# bk-ledger tells of the cluster, and the alerts and dashboards that come with
# them.
# limit: 240 s

# shellcheck disable=SC2154 # variables of lib
load ../lib/shell/common
load ../lib/shell/examples

# begin_cluster: bookies b1 to b3 and the hub h1, with their figures at
# ${web[NAME]}, and the cluster's at ${web[cluster]}. Another region is away.
begin_cluster() {
	local name
	new_cluster
	for name in b1 b2 b3; do
		launch_bookie $name --metrics 127.0.0.1:0
	done
	for name in b1 b2 b3; do
		await_ready $name
		find_web $name
	done
	start_hub h1 --metrics 127.0.0.1:0 --peer fra=tcp://127.0.0.1:1
	find_web h1
	web[cluster]=127.0.0.1:$(free_port)
	page_block bk-metrics.7 2 | commands | sed "
	    s/^bkmetrics/${web[cluster]}/; s/ bk / $(id -un) /
	    s,/usr/local/bin/,$build/bin/," >inetd.conf
	start cluster /usr/sbin/inetd -i "$dir/inetd.conf"
	wait_until 60 eval 'get cluster metrics >/dev/null'
}

# find_web NAME: where it says that its figures are.
find_web() {
	declare -gA web
	wait_until 60 grep -q 'info: metrics: ' "$1.log"
	web[$1]=$(sed -n 's/.*info: metrics: //p' "$1.log")
}

# get NAME PAGE
get() {
	curl -sS --max-time 60 "http://${web[$1]}/$2"
}

is_ready() {
	[ "$(get "$1" ready)" = ready ]
}

@test "every figure is in order, and in bk-metrics(7)" {
	begin_cluster
	kill -USR2 "${pid[b2]}"
	wait_until 60 grep -q read-only b2.log
	for name in b2 h1 cluster; do
		get $name metrics >figures
		promtool check metrics <figures >complaints 2>&1
		[ ! -s complaints ]
		sed -n 's/^# TYPE \([^ ]*\) .*/\1/p' figures
	done | sort -u >told
	mandoc -T ascii -O width=200 "$top/man/bk-metrics.7" | sed 's/.\x08//g' |
	    sed -nE 's/^ *((bk|process)_[a-z_]+)( .*|$)/\1/p' | sort >explained
	diff told explained
}

@test "a daemon is ready when it serves, and says what else it does" {
	begin_cluster
	for name in b1 h1; do
		is_ready $name
		[ "$(get $name live)" = live ]
		run -22 curl -sSf "http://${web[$name]}/other"
	done
	# A start that waits for the metadata store.
	BK_CLUSTER=zk://127.0.0.1:1/ledgers launch_bookie b4 --metrics 127.0.0.1:0
	find_web b4
	[ "$(get b4 ready)" = starting ]
	[ "$(curl -s -o /dev/null -w '%{http_code}' "http://${web[b4]}/ready")" \
	    -eq 503 ]
}

@test "systemd hands over a socket for them" {
	new_cluster
	port[b1]=$(free_port)
	declare -gA web=([b1]=127.0.0.1:$(free_port))
	start b1 systemd-socket-activate -l "127.0.0.1:${port[b1]}" -l "${web[b1]}" \
	    --fdname=bookie:metrics -E PATH="$PATH" -E BK_CLUSTER="$BK_CLUSTER" \
	    "$build/bin/bk-bookied" --data "$dir/b1"
	wait_until 60 is_ready b1
	get b1 metrics | grep -qx 'bk_bookie_connections 0'
}

# has_ledgers N: as the textfile collector has it.
has_ledgers() {
	grep -qx "bk_cluster_ledgers $1" bk.prom
}

@test "cron writes them for the textfile collector, which never sees a part" {
	has_blocks bk-metrics.7 3
	new_cluster
	start_bookie b1
	bk-add -q -E 1 -W 1 -A 1 -m one t
	{
		cron_environment
		echo "BK_CLUSTER=$BK_CLUSTER"
		page_block bk-metrics.7 3 | commands |
		    sed "s,/var/lib/prometheus/node-exporter,$dir,"
	} >cron.tab
	start_cron cron.tab
	wait_until 60 has_ledgers 1
	promtool check metrics <bk.prom

	# Who has it open keeps what was there, whole.
	exec 7<bk.prom
	bk-add -q -E 1 -W 1 -A 1 -m two u
	wait_until 60 has_ledgers 2
	promtool check metrics <bk.prom
	run -0 cat <&7
	exec 7<&-
	[ "${lines[-1]}" = 'bk_cluster_underreplicated_ledgers 0' ]
	[[ $output == *$'\nbk_cluster_ledgers 1\n'* ]]
}

# What there is to measure, for ever.
work() {
	while :; do
		seq 100 | bk-add -q t
		bk-read t >/dev/null
		seq 9 | hub-pub -q news
		sleep 0.2
	done
}

# The example of the page, with our addresses, more often, and rules that do not
# wait.
begin_prometheus() {
	local file
	for file in "$top"/*/etc/prometheus-alerts.yml; do
		promtool check rules "$file"
		sed 's/ for: .*/ for: 1s/' "$file" >"$(basename "${file%/*}").yml"
	done
	{
		echo 'global: {scrape_interval: 500ms, evaluation_interval: 500ms}'
		page_block bk-metrics.7 1 | commands | sed "
		    s/bookie1:8000/${web[b1]}/; s/bookie2:8000/${web[b2]}/
		    s/bookie3:8000/${web[b3]}/; s/hub1:8001/${web[h1]}/
		    s/bookie1:8002/${web[cluster]}/; s,/etc/prometheus/,,"
	} >prometheus.yml
	promtool check config prometheus.yml
	prometheus=127.0.0.1:$(free_port)
	start prometheus prometheus --config.file=prometheus.yml \
	    --storage.tsdb.path="$dir/series" --web.listen-address="$prometheus" \
	    --log.level=warn
}

# ask API FILTER [OPTION...]: of Prometheus; whether the filter is true.
ask() {
	local api=$1 filter=$2
	shift 2
	curl -sS --max-time 60 -G "http://$prometheus/api/v1/$api" "$@" |
	    jq -e "$filter" >/dev/null
}

# has_values QUERY: there are some, and they are numbers.
has_values() {
	ask query '[.data.result[].value[1] | select(. != "NaN")] != []' \
	    --data-urlencode "query=$1"
}

# fires ALERT [INSTANCE]
fires() {
	ask alerts "any(.data.alerts[]; .state == \"firing\" and
	    .labels.alertname == \"$1\" and
	    (.labels.instance // \"\") == \"${2:-}\")"
}

# is_up NAME: nothing is said of that bookie, or not for long: it may be asked for
# its figures when the machine is busy.
is_up() {
	ask alerts "all(.data.alerts[]; .labels.alertname != \"BookieDown\" or
	    .labels.instance != \"${web[$1]}\")"
}

@test "dashboards have something to show, and a lost bookie is noticed" {
	local query
	begin_cluster
	hub-sub -s x -c 0 news
	start subscriber hub-sub -s x --ack=write news
	start work work
	begin_prometheus
	jq -r '.panels[].targets[].expr' "$top"/*/etc/grafana-dashboard.json |
	    sed 's/\$__rate_interval/10s/g; s/\$instance/.+/g' >queries
	[ "$(wc -l <queries)" -gt 30 ]
	while read -r query; do
		wait_until 60 has_values "$query"
	done <queries
	wait_until 60 ask rules 'all(.data.groups[].rules[]; .health == "ok")'
	wait_until 60 is_up b1
	stop b1 KILL
	wait_until 60 fires BookieDown "${web[b1]}"
	wait_until 60 is_up b2
	wait_until 60 fires BookiesTooFew
	wait_until 60 fires RegionCutOff
}
