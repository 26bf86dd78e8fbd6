# distance.bash: the network round trips that commands wait for, counted with the delay
# proxy t/lib/helper/wan.c. Loaded by run.
#
# A measurement declares two variables: $routes has pairs of a proxy port and a server's
# port, and $proxy is the process id of the proxy.
# shellcheck shell=bash disable=SC2034,SC2154

rtt=100 # the round-trip time of the simulated link, in milliseconds

# set_delay MS [OPTION...]: restarts the proxy with this round-trip time. By default, its
# buffers are large enough not to limit a transfer.
set_delay() {
	local ready
	[ -z "$proxy" ] || stop "$proxy"
	rm -f "$dir/proxy"
	mkfifo "$dir/proxy"
	"$tools/../helper/wan" -d $(($1 / 2)) -w $((64 << 20)) "${@:2}" "${routes[@]}" \
	    >"$dir/proxy" &
	proxy=$!
	pids+=("$proxy")
	read -r ready <"$dir/proxy" || die "the proxy did not start"
}

# start_distant_bookie NAME CLUSTER: starts a bookie that advertises a port of the proxy.
start_distant_bookie() {
	local home=$dir/$1 port
	port=$(t/lib/shell/free-port)
	mkdir "$home"
	"$bin/bk-bookied" --cluster "$2" --data "$home" --listen 127.0.0.1:0 \
	    --advertise "127.0.0.1:$port" --ports-file "$home/ports" --ready-fd 5 \
	    5>"$home/ready" >"$home/log" 2>&1 &
	await_ready "$1"
	routes+=("$port" "${address#*:}")
}

# start_distant_cluster [HUB_OPTION...]: starts ZooKeeper, three bookies and a hub behind
# the proxy, and sets $BK_CLUSTER and $distant_hub. The hub has a bookie of its own, which
# it reaches without delay.
start_distant_cluster() {
	local direct port name
	reset_servers
	million_lines "$dir/large"
	echo line >"$dir/line"
	direct=$(t/lib/shell/free-port) port=$(t/lib/shell/free-port)
	start_zookeeper "$direct"
	routes+=("$port" "$direct")
	BK_CLUSTER=zk://127.0.0.1:$port/l
	for name in b1 b2 b3; do
		start_distant_bookie $name "zk://127.0.0.1:$direct/l"
	done
	port=$(t/lib/shell/free-port)
	start_bookie hub-bookie
	start_hub h1 --advertise "127.0.0.1:$port" "$@"
	routes+=("$port" "${address#*:}")
	distant_hub=tcp://127.0.0.1:$port
	set_delay 0
	for name in single growing; do
		"$bin/bk-add" $name "$dir/line" || die "bk-add"
	done
}

# both_passes FUNCTION: runs the function without delay and with it. Each time, $pass is
# a new name for logs and topics, and "clock" stores the function's times.
both_passes() {
	local delay pass
	for delay in 0 "$rtt"; do
		pass=$round-$delay
		set_delay "$delay"
		"$1"
	done
}

# clock KEY COMMAND...: stores the command's milliseconds in the caller's array $elapsed.
clock() { elapsed[$1,$delay]=$(duration "${@:2}") || exit; }

# round_trips NEAR_MS FAR_MS: prints the round trips that explain the difference of two
# times. Noise cannot reduce the count below the one that every command needs.
round_trips() {
	awk -v near="$1" -v far="$2" -v rtt="$rtt" \
	    'BEGIN {n = (far - near) / rtt; printf "%.1f\n", n < 1 ? 1 : n}'
}

# trips_row KEY DESCRIPTION TARGET
trips_row() {
	report "$2" "$(round_trips "${elapsed[$1,0]}" "${elapsed[$1,$rtt]}")" "$3"
}

time_transfers() {
	local lines
	lines=$(wc -l <"$dir/large")
	clock add-line "$bin/bk-add" growing "$dir/line"
	clock read-line prints "$dir/line" "$bin/bk-read" single
	clock add-large "$bin/bk-add" "large-$pass" "$dir/large"
	clock read-large prints "$dir/large" "$bin/bk-read" "large-$pass"
	"$bin/hub-sub" --hub "$distant_hub" -s s -c 0 "$pass" || die "hub-sub"
	"$bin/hub-pub" --hub "$distant_hub" "$pass" "$dir/large" || die "hub-pub"
	clock receive prints "$dir/large" \
	    "$bin/hub-sub" --hub "$distant_hub" -s s -c "$lines" "$pass"
}

import_copy() { "$bin/bk-ledger" import -q copy <"$dir/exported"; }

# "status" exits 1 for mere warnings, such as three bookies on one host.
cluster_status() { "$bin/bk-ledger" status || [ $? = 1 ]; }

time_all_commands() {
	time_transfers
	"$bin/bk-ledger" delete -q -y "large-$pass" >/dev/null || die "bk-ledger delete"
	clock read-ledgers prints "$dir/numbers" "$bin/bk-read" hourly
	clock export prints "$dir/exported" "$bin/bk-ledger" export hourly
	clock read-logs prints "$dir/numbers" "$bin/bk-read" --match 'app.*' -o '%s\n'
	clock import import_copy
	clock delete "$bin/bk-ledger" delete -q -y copy
	clock check "$bin/bk-ledger" check
	clock status cluster_status
}

time_far_read() { clock read-far prints "$dir/large" "$bin/bk-read" far; }

far_read_rows() {
	local rtt=300
	set_delay 0
	"$bin/bk-add" far "$dir/large" || die "bk-add"
	while next_round 3; do
		both_passes time_far_read
		trips_row read-far "bk-read, 108 MB at 300 ms" "<= 20"
	done
}

# Each run of bk-add creates a ledger, so "hourly" has 100, and so have the logs "app.*".
measure_round_trips() {
	local routes=() proxy='' distant_hub n
	local -A elapsed
	local -x BK_CLUSTER
	start_distant_cluster
	seq 100 199 >"$dir/numbers"
	for n in {100..199}; do
		"$bin/bk-add" -m "$n" hourly || die "bk-add"
		"$bin/bk-add" -m "$n" "app.$n" || die "bk-add"
	done
	"$bin/bk-ledger" export hourly >"$dir/exported" || die "bk-ledger export"
	while next_round 3; do
		both_passes time_all_commands
		trips_row add-line "bk-add, one line" "<= 16"
		trips_row read-line "bk-read, one line" "<= 10"
		trips_row add-large "bk-add, 108 MB" "<= 25"
		trips_row read-large "bk-read, 108 MB" "<= 25"
		trips_row read-ledgers "bk-read, 100 ledgers" "<= 25"
		trips_row export "bk-ledger export, 100 ledgers" "<= 30"
		trips_row read-logs "bk-read, 100 logs in turn" "<= 40"
		trips_row import "bk-ledger import, 100 ledgers" "<= 100"
		trips_row delete "bk-ledger delete, 100 ledgers" "<= 30"
		trips_row check "bk-ledger check, 200 ledgers" "<= 50"
		trips_row status "bk-ledger status, 200 ledgers" "<= 30"
		trips_row receive "hub-sub, 108 MB" "<= 40"
	done
	far_read_rows
	reset_servers
}

# Times kcat on existing topics, and then our commands.
time_both_sides() {
	local codec
	clock kcat-add-line produce -t lines -l "$dir/line"
	clock kcat-read-line prints "$dir/line" kcat -b "$broker" -q -C -t single -o 0 -c 1
	for codec in lz4 zstd; do
		echo first | produce -t "$codec-$pass" || die "Kafka cannot create a topic"
		clock "write-$codec" produce -t "$codec-$pass" -z $codec -l "$dir/large"
		clock "read-$codec" prints "$dir/large" consume "$codec-$pass"
	done
	one_copy bk-add "one-$pass" "$dir/line" || die "bk-add"
	clock add-one-copy one_copy bk-add "one-$pass" "$dir/large"
	time_transfers
}

# faster_codec write|read: prints the key of Kafka's best run over the slow link.
faster_codec() {
	printf '%s %s\n' "${elapsed[$1-lz4,$rtt]}" "$1-lz4" \
	    "${elapsed[$1-zstd,$rtt]}" "$1-zstd" | minimum | second
}

# distant_row TEXT KAFKA_KEY PROGRAM KEY [TARGET]: compares two times over the slow link.
distant_row() {
	compare "ms for Kafka to $1" "$3" "${elapsed[$2,$rtt]}" "${elapsed[$4,$rtt]}" "${5-}"
}

# Compares the hub with Kafka at 10 Mbit/s. The subscription "idle" makes our topic keep
# its messages, as Kafka's does.
narrow_hub_rows() {
	local delay=$rtt options=(--hub "$distant_hub" --compression zstd) lines name topic
	lines=$(wc -l <"$dir/large")
	set_delay "$rtt" -r 1250000 -w $((512 << 10))
	while next_round 3; do
		topic=narrow-$round
		echo first | produce -t "$topic" || die "Kafka cannot create a topic"
		for name in s idle; do
			"$bin/hub-sub" "${options[@]}" -s $name -c 0 "$topic" || die "hub-sub"
		done
		clock produce produce -t "$topic" -z zstd -l "$dir/large"
		clock publish "$bin/hub-pub" "${options[@]}" "$topic" "$dir/large"
		clock consume prints "$dir/large" consume "$topic"
		clock receive prints "$dir/large" \
		    "$bin/hub-sub" "${options[@]}" -s s -c "$lines" "$topic"
		distant_row "write at 10 Mbit/s" produce hub-pub publish ">= 0.9"
		distant_row "read at 10 Mbit/s" consume hub-sub receive ">= 0.9"
	done
}

measure_kafka_wan() {
	local routes=() proxy='' distant_hub broker advertised writing reading
	local -A elapsed
	local -x BK_CLUSTER
	start_distant_cluster --compression zstd
	advertised=127.0.0.1:$(t/lib/shell/free-port)
	start_brokers
	routes+=("${advertised#*:}" "${broker#*:}")
	broker=$advertised
	set_delay 0
	await_brokers
	produce -t single -l "$dir/line" || die "Kafka's first run"
	produce -t lines -z lz4 -l "$dir/large" || die "Kafka's first run"
	while next_round 3; do
		both_passes time_both_sides
		writing=$(faster_codec write) reading=$(faster_codec read)
		distant_row "write one line" kcat-add-line bk-add add-line
		distant_row "read one line" kcat-read-line bk-read read-line
		distant_row "write 108 MB" "$writing" bk-add add-large
		distant_row "write 108 MB, 1 copy" "$writing" bk-add add-one-copy
		distant_row "read 108 MB" "$reading" bk-read read-large
	done
	narrow_hub_rows
	reset_servers
}
