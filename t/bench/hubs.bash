# hubs: topics by the million, on one hub over one real bookie, each message and
# subscription stored before it counts; nats-server, which stores nothing, on the
# other side. Loaded by run.
#
# BENCH_TOPICS is how many topics there are, each with ten subscribers.
# shellcheck shell=bash disable=SC2154

topics=${BENCH_TOPICS:-1000000}
subscriptions=$((topics * 10))
PATH=$PATH:/usr/sbin # nats-server
hub=                 # the process that has all of them, and where it serves
hub_address=
nats_bytes=          # of a server with as many subscriptions

# start_hub NAME [OPTION...]: sets address; its pid is the last of pids.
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

# restart: bookie and hub are killed, and started again.
restart() {
	kill_bookies
	rm -f "$dir"/b1/ready "$dir"/b1/ports
	start_bookie b1
	start_hub h1
	hub=${pids[-1]} hub_address=$address
}

scale() { "$tools/hub_scale" "$@" "$hub_address" || die "hub_scale $*"; }

# figure FILTER: of the hub h1.
figure() {
	kill -USR1 "$hub"
	for _ in $(seq 200); do
		grep '^{' "$dir/h1/log" && break
		sleep 0.05
	done | jq "$1"
}

# build: all subscriptions on a hub of their own; sets rate, how many were made a
# second. They outlast a kill.
build() {
	fresh
	restart
	rate=$(scale -t "$topics" subscribe) || exit
	restart
	[ "$(figure .subscriptions)" = "$subscriptions" ] ||
	    die "subscriptions are missing"
}

need_hub() {
	[ -n "$hub" ] && kill -0 "$hub" 2>/dev/null && return
	build
}

resident() { awk '/^VmRSS/ {printf "%.0f\n", $2 * 1024}' "/proc/$1/status"; }

# nats ARGS...: what nats_load prints on a server of its own, and how much memory
# that has then.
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
	rate=$("$tools/nats_load" "$@" "$port") && echo "$rate $(resident $pid)"
	kill -9 $pid
	wait $pid 2>/dev/null
	[ -n "$rate" ] || die "nats_load $*"
}

# Its best is with one connection: several wait for each other.
nats_subscribe() { nats -c 1 -n "$subscriptions" subscribe; }

nine() {
	local bytes
	need_hub
	bytes=$(resident "$hub")
	[ -n "$nats_bytes" ] || nats_bytes=$(nats_subscribe | second)
	say 9 "bytes a topic, 10 subscriptions; nats-server" \
	    $((bytes / topics)) $((nats_bytes / topics)) "at most 400 bytes"
}

ten() {
	local a=() b=() i rate
	for i in 1 2 3; do
		build
		a+=("$rate")
		[ "$i" = 3 ] || b+=("$(nats_subscribe)")
	done
	nats_bytes=$(printf '%s\n' "${b[@]}" | second | median)
	say 10 "durable subscriptions/s; nats-server's plain" \
	    "$(printf '%s\n' "${a[@]}" | median)" \
	    "$(printf '%s\n' "${b[@]}" | first | median_max)" "at least 1"
}

# Each message to a tenth of the topics comes to ten subscribers; on the other
# side there is one topic.
eleven() {
	local a=() b=() i
	need_hub
	for i in 1 2 3; do
		a+=("$(scale -t $((topics / 10)) -n "$topics" deliver)")
		[ "$i" = 3 ] || b+=("$(nats -n "$topics" deliver | first)")
	done
	say 11 "deliveries/s, 1 to 10, 128 B; nats-server" \
	    "$(printf '%s\n' "${a[@]}" | median)" \
	    "$(printf '%s\n' "${b[@]}" | median_max)" "at least 0.5"
}

# In the end all of it is read, by one subscriber of each topic.
twelve() {
	local a=() b=() i
	need_hub
	for i in 1 2 3; do
		a+=("$(scale -t "$topics" -n "$topics" publish)")
		[ "$i" = 3 ] || b+=("$(scale -t 1000 -n "$topics" publish)")
	done
	restart
	scale -t "$topics" -n $((topics * 5)) read >/dev/null
	say 12 "messages/s stored, over all topics; over 1000" \
	    "$(printf '%s\n' "${a[@]}" | median)" \
	    "$(printf '%s\n' "${b[@]}" | median)" "at least 0.6"
}

# take_over NAME: another hub starts, and the one there is dies, with ten
# subscribers connected to each hundredth topic. Sets ms: until all of these topics
# took a message, and until all their subscribers had it.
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

thirteen() {
	local a=() i ms
	need_hub
	for i in 2 3 4; do
		take_over "h$i"
		a+=("$ms")
	done
	printf '13  %-46s %9s ms, %s ms  (at most 5000)\n' \
	    "hub killed: all shards publish, all are fed" \
	    "$(printf '%s\n' "${a[@]}" | first | median)" \
	    "$(printf '%s\n' "${a[@]}" | second | median)"
}
