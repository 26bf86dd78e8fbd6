# hubs.bash: one hub and one bookie with a million topics. A message or subscription
# counts only once it is stored. The peer is nats-server, which stores nothing.
# Loaded by run.
#
# BENCH_TOPICS sets the number of topics. Each has ten subscriptions.
# shellcheck shell=bash disable=SC2154

topics=${BENCH_TOPICS:-1000000}
subscriptions=$((topics * 10))
PATH=$PATH:/usr/sbin # nats-server
hub=                 # the process id of the hub that owns all topics
hub_address=

# start_hub NAME [OPTION...]: sets $address and appends the process id to $pids.
start_hub() {
	local name=$1 home=$dir/$1
	shift
	rm -rf "$home"
	mkdir "$home"
	"$bin/hub-relay" --cluster "local:$dir/store" --shards 256 \
	    --ensemble 1 --listen 127.0.0.1:0 --ports-file "$home/ports" \
	    --ready-fd 5 "$@" 5>"$home/ready" >"$home/log" 2>&1 &
	await_ready "$name"
}

# Kills the bookie and the hub, and starts them again.
restart() {
	kill_bookies
	rm -f "$dir"/b1/ready "$dir"/b1/ports
	start_bookie b1
	start_hub h1
	hub=${pids[-1]} hub_address=$address
}

scale() {
	link_access_log "$dir/access.log"
	"$tools/hub_scale" -f "$dir/access.log" "$@" "$hub_address" || die "hub_scale $*"
}

# metric FILTER: prints a metric of the hub h1, selected by a jq filter.
metric() {
	kill -USR1 "$hub"
	for _ in $(seq 200); do
		grep '^{' "$dir/h1/log" && break
		sleep 0.05
	done | jq "$1"
}

# Creates all subscriptions on a new hub and sets $rate to their number per second.
# It then checks that they survive SIGKILL.
build() {
	reset_servers
	restart
	rate=$(scale -t "$topics" subscribe) || exit
	restart
	[ "$(metric .subscriptions)" = "$subscriptions" ] ||
	    die "subscriptions are missing"
}

need_hub() {
	[ -n "$hub" ] && kill -0 "$hub" 2>/dev/null && return
	build
}

resident() { awk '/^VmRSS/ {printf "%.0f\n", $2 * 1024}' "/proc/$1/status"; }

# nats ARGS...: runs nats_load against a new server, and prints the rate.
nats() {
	local port pid rate
	port=$(t/lib/shell/free-port)
	nats-server -a 127.0.0.1 -p "$port" >/dev/null 2>&1 &
	pid=$!
	for _ in $(seq 100); do
		"$tools/nats_load" -n 10 -c 1 subscribe "$port" \
		    >/dev/null 2>&1 && break
		sleep 0.05
	done
	rate=$("$tools/nats_load" "$@" "$port") && echo "$rate"
	kill -9 $pid
	wait $pid 2>/dev/null
	[ -n "$rate" ] || die "nats_load $*"
}

measure_hub_memory() {
	need_hub
	report "bytes per topic, 10 idle subscriptions" $(($(resident "$hub") / topics)) "<= 400"
}

# nats-server subscribes fastest with one connection, because several contend.
measure_subscribe() {
	local rate
	while next_round 3; do
		build
		compare "durable subscriptions/s" nats-server \
		    "$rate" "$(nats -c 1 -n "$subscriptions" subscribe)" ">= 1"
	done
}

# fan_out TOPIC: publishes $dir/messages with hub-pub while ten hub-sub processes
# consume the topic. Prints the deliveries per second, until the last subscriber has
# had its acknowledgements stored.
fan_out() {
	local -x HUB=tcp://$hub_address
	local i start subscribers=()
	for i in {1..10}; do
		"$bin/hub-sub" -s "s$i" -c 0 "$1" || die "hub-sub"
	done
	start=${EPOCHREALTIME/./}
	for i in {1..10}; do
		"$bin/hub-sub" -s "s$i" -c "$topics" "$1" >/dev/null &
		subscribers+=($!)
	done
	"$bin/hub-pub" "$1" "$dir/messages" || die "hub-pub"
	for i in "${subscribers[@]}"; do
		wait "$i" || die "hub-sub"
	done
	echo $((topics * 10 * 1000000 / (${EPOCHREALTIME/./} - start)))
	for i in {1..10}; do
		"$bin/hub-sub" -s "s$i" --unsubscribe -y "$1" || die "hub-sub"
	done
}

# share_out TOPIC: two workers divide a backlog of $dir/messages. Prints the
# deliveries per second, until all acknowledgements are stored.
share_out() {
	local -x HUB=tcp://$hub_address
	local i start workers=()
	"$bin/hub-sub" -s pool -c 0 "$1" || die "hub-sub"
	"$bin/hub-pub" "$1" "$dir/messages" || die "hub-pub"
	start=${EPOCHREALTIME/./}
	for i in 1 2; do
		"$bin/hub-sub" -s pool --shared -c $((topics / 2)) "$1" >/dev/null &
		workers+=($!)
	done
	for i in "${workers[@]}"; do
		wait "$i" || die "hub-sub"
	done
	echo $((topics * 1000000 / (${EPOCHREALTIME/./} - start)))
	"$bin/hub-sub" -s pool --unsubscribe -y "$1" || die "hub-sub"
}

# work_off NAME [OPTION...]: eight workers run a command for each of 10 jobs in each of
# 1,000 topics. Prints the jobs per second, until all acknowledgements are stored.
work_off() {
	local -x HUB=tcp://$hub_address
	local i start workers=() subscription=("$bin/hub-sub" -s pool --match "$1.*")
	"${subscription[@]}" --shared "${@:2}" -c 0 || die "hub-sub"
	seq 10000 | awk -v name="$1" '{ print name "." $1 % 1000, $1 }' |
	    "$bin/hub-pub" -i '%t %s' || die "hub-pub"
	start=${EPOCHREALTIME/./}
	for i in {1..8}; do
		"${subscription[@]}" --shared "${@:2}" --drain -- true &
		workers+=($!)
	done
	for i in "${workers[@]}"; do
		wait "$i" || die "hub-sub"
	done
	echo $((10000 * 1000000 / (${EPOCHREALTIME/./} - start)))
	"${subscription[@]}" --unsubscribe -y -q || die "hub-sub"
}

# piped_ms TOPIC [OPTION...]: prints the time for 20,000 messages through a pipe, with a
# fixed window.
piped_ms() {
	local -x HUB=tcp://$hub_address
	head -n 20000 "$dir/messages" >"$dir/piped"
	"$bin/hub-sub" -s s -c 0 "$1" || die "hub-sub"
	"$bin/hub-pub" "$1" "$dir/piped" || die "hub-pub"
	duration prints "$dir/piped" "$bin/hub-sub" -s s --window 10 --drain "${@:2}" "$1"
	"$bin/hub-sub" -s s --unsubscribe -y "$1" || die "hub-sub"
}

# Both sides deliver the lines of an access log through one topic to ten subscribers.
measure_deliver() {
	need_hub
	access_log "$topics" >"$dir/messages"
	while next_round 3; do
		compare "deliveries/s, 1 to 10, log lines" nats-server \
		    "$(fan_out "fan-out-$round")" \
		    "$(nats -f "$dir/messages" deliver)" ">= 1"
		report "deliveries/s, shared by 2 workers" "$(share_out "shared-$round")"
		compare "jobs/s in order, 1000 topics, 8 workers" unordered \
		    "$(work_off "ordered-$round" --in-order)" \
		    "$(work_off "unordered-$round")" ">= 0.5"
		compare "ms through a pipe, --window 10" --ack=write \
		    "$(piped_ms "read-$round")" "$(piped_ms "write-$round" --ack=write)" "<= 3"
	done
}

# At the end, one subscriber of each topic reads all messages back.
measure_publish() {
	need_hub
	while next_round 3; do
		compare "messages/s stored, $topics topics" "1000 topics" \
		    "$(scale -t "$topics" -n "$topics" publish)" \
		    "$(scale -t 1000 -n "$topics" publish)" ">= 0.6"
	done
	restart
	scale -t "$topics" -n $((topics * 2 * round)) read >/dev/null
}

# take_over NAME: starts another hub and kills the current one, while every hundredth
# topic has ten connected subscribers. Sets $ms to two times: until each of those
# topics has stored a message, and until all their subscribers have received it.
take_over() {
	local driver
	coproc driver { "$tools/hub_takeover" -t "$topics" "$hub_address"; }
	read -r ms <&"${driver[0]}"
	[ "$ms" = ready ] || die "take-over"
	start_hub "$1"
	echo "$hub $address" >&"${driver[1]}"
	read -r ms <&"${driver[0]}" || die "take-over"
	wait "$driver_PID" "$hub" 2>/dev/null
	hub=${pids[-1]} hub_address=$address
}
