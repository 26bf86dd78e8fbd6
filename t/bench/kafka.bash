# kafka.bash: stores and reads log files with our commands, and with kcat and Kafka.
# Loaded by run.
#
# Each side uses TCP on the loopback interface, and syncs before it
# acknowledges. Kafka gets its best result among no compression, lz4 and zstd. The
# output of every read is compared with the input.
# shellcheck shell=bash disable=SC2034,SC2154

# The number of replicas and the ack quorum of both sides.
copies=1
acks=1

# start_broker ID: starts a broker of the cluster whose controller, broker 1, listens
# on $controller. Sets $broker to its address. If $advertised is set, the broker tells
# its clients to use that address instead.
start_broker() {
	local home=$dir/kafka$1 roles=broker listeners
	broker=127.0.0.1:$(t/lib/shell/free-port)
	listeners=PLAINTEXT://$broker
	[ "$1" != 1 ] || roles+=,controller listeners+=,CONTROLLER://$controller
	mkdir "$home"
	printf '%s\n' "node.id=$1" "process.roles=$roles" "listeners=$listeners" \
	    controller.listener.names=CONTROLLER \
	    "controller.quorum.voters=1@$controller" "log.dirs=$home/data" \
	    log.flush.interval.messages=1 offsets.topic.replication.factor=1 \
	    "default.replication.factor=$copies" "min.insync.replicas=$acks" \
	    "advertised.listeners=PLAINTEXT://${advertised:-$broker}" >"$home/properties"
	java -cp "$path" kafka.tools.StorageTool format -c "$home/properties" \
	    -t AAAAAAAAAAAAAAAAAAAAbw >"$home/log" 2>&1 ||
	    die "Kafka: $(tail -n 3 "$home/log")"
	java -Xmx1g -cp "$path" kafka.Kafka "$home/properties" >"$home/log" 2>&1 &
	pids+=($!)
}

# start_brokers: starts $copies brokers, and sets $broker to the address of one.
start_brokers() {
	local controller path i
	controller=127.0.0.1:$(t/lib/shell/free-port)
	mvn -B -q -f t/bench/kafka/pom.xml "-Dmdep.outputFile=$dir/classpath" \
	    dependency:build-classpath >&2 || die "Maven cannot download Kafka"
	path=$(cat "$dir/classpath")
	for ((i = 1; i <= copies; i++)); do start_broker $i; done
}

await_brokers() {
	for _ in $(seq 120); do
		[[ $(kcat -b "$broker" -L -m 1 2>&1) = *" $copies brokers:"* ]] && return
		sleep 0.5
	done
	die "Kafka did not start: $(tail -q -n 3 "$dir"/kafka?/log)"
}

# start_bookies NAME: starts $copies bookies with the metadata store store-NAME. The
# last of them is called NAME.
start_bookies() {
	local store=store-$1 i
	for ((i = 1; i < copies; i++)); do start_bookie "$1-$i"; done
	start_bookie "$1"
}

produce() {
	kcat -b "$broker" -q -P -X acks=all \
	    -X queue.buffering.max.messages=1000000 "$@"
}

# consume TOPIC: prints all messages but the first, which created the topic. The
# default limits of kcat's queue would make it pause.
consume() {
	kcat -b "$broker" -q -C -t "$1" -o 1 -e -X fetch.wait.max.ms=10 \
	    -X queued.min.messages=10000000 -X queued.max.messages.kbytes=2000000
}

# record NAME COMMAND...: appends the command's milliseconds to $dir/times/NAME.
record() { duration "${@:2}" >>"$dir/times/$1"; }

# kafka_run TOPIC FILE CODEC: writes and reads the file, and records the topic's size.
kafka_run() {
	echo first | produce -t "$1" || die "Kafka cannot create $1"
	record kafka-write produce -t "$1" -z "$3" -l "$2"
	record kafka-read prints "$2" consume "$1"
	du -sk "$dir/kafka1/data/$1-0" | cut -f1 >>"$dir/kafka-kb"
}

# ledger_run LOG FILE: stores and reads the file.
ledger_run() {
	record bk-add "$bin/bk-add" -E "$copies" -W "$copies" -A "$acks" "$1" "$2"
	record bk-read prints "$2" "$bin/bk-read" "$1"
}

# hub_run TOPIC FILE: publishes the file to a durable subscription, and receives it.
hub_run() {
	local -x BK_CLUSTER=local:$dir/store-hub
	"$bin/hub-sub" -s s -c 0 "$1" || die "hub-sub cannot subscribe"
	record hub-pub "$bin/hub-pub" "$1" "$2"
	record hub-sub prints "$2" "$bin/hub-sub" -s s -c "$access_lines" "$1"
}

# kafka_round NAME CODEC...: records the times of one round for $dir/NAME.log. The speed
# of a virtual machine drifts, so our commands run after each of Kafka's codecs.
kafka_round() {
	local codec
	local -x BK_CLUSTER=local:$dir/store-$1
	rm -rf "$dir/times"
	mkdir "$dir/times"
	for codec in "${@:2}"; do
		kafka_run "$1-$codec-$round" "$dir/$1.log" "$codec"
		ledger_run "$1-$codec-$round" "$dir/$1.log"
		[ "$1" != access ] || hub_run "$1-$codec-$round" "$dir/$1.log"
	done
}

# kafka_row write|read TEXT PROGRAM TARGET: prints the last round's run of a row. The
# result is Kafka's, so that the ratio is our advantage.
kafka_row() {
	compare "ms for Kafka to $1 $2" "$3" "$(minimum <"$dir/times/kafka-$1")" \
	    "$(median <"$dir/times/$3")" "$4"
}

# disk_row NAME TEXT: compares the size of one copy. It stops the last bookie.
disk_row() {
	compare "kB in Kafka for $2" bk-bookied "$(minimum <"$dir/kafka-kb")" \
	    $(($(data_kb "$1") / $(wc -l <"$dir/kafka-kb"))) ">= 1"
	rm "$dir/kafka-kb"
}

start_warm_kafka() {
	reset_servers
	link_access_log "$dir/access.log"
	start_brokers
	await_brokers
	produce -t warm-up -z lz4 -l "$dir/access.log" || die "Kafka's first run"
}

# access_rows TEXT PUB_TARGET SUB_TARGET CODEC...: compares all four commands with Kafka.
access_rows() {
	start_bookies hub
	start_hub h1 --cluster "local:$dir/store-hub" -E "$copies" -W "$copies" -A "$acks"
	start_bookies access
	while next_round "${access_rounds:-3}"; do
		kafka_round access "${@:4}"
		kafka_row write "$1" bk-add ">= 2"
		kafka_row read "$1" bk-read ">= 3"
		kafka_row write "$1" hub-pub "$2"
		kafka_row read "$1" hub-sub "$3"
	done
	disk_row access "each copy"
}

# Compares bk-add and bk-read with Kafka on the machine's own logs.
machine_rows() {
	machine_log >"$dir/machine.log"
	sync "$dir/machine.log"
	start_bookies machine
	while next_round 3; do
		kafka_round machine none lz4 zstd
		kafka_row write /var/log bk-add ">= 2"
		kafka_row read /var/log bk-read ">= 3"
	done
	disk_row machine /var/log
}

measure_kafka() {
	local broker
	start_warm_kafka
	access_rows "1 copy" ">= 2.3" ">= 3" none lz4 zstd
	machine_rows
	reset_servers
}

# Three replicas with an ack quorum of two. Kafka's topics have three replicas, of
# which two must be in sync. Uncompressed topics, Kafka's slowest, are left out. The
# README quotes these rows, so they get more rounds.
measure_kafka3() {
	local copies=3 acks=2 access_rounds=9 broker
	start_warm_kafka
	access_rows "3 copies" ">= 2" ">= 2.7" lz4 zstd
	reset_servers
}
