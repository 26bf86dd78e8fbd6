# connected.bash: one hub and one bookie, with ten hub-sub processes that each read
# all topics. It uses the helpers and BENCH_TOPICS of hubs.bash. Loaded by run.
# shellcheck shell=bash disable=SC2154

on_bench() { BK_CLUSTER=local:$dir/store "$bin/$1" "${@:2}"; }

# hub_metric NAME KEY: prints the current value of a metric of the hub $hub.
hub_metric() {
	local log=$dir/$1/log before
	before=$(grep -c '^{' "$log")
	kill -USR1 "$hub" || die "$1 has exited"
	until [ "$(grep -c '^{.*}$' "$log")" -gt "$before" ]; do
		sleep 0.02
	done
	grep '^{' "$log" | tail -n 1 | jq ".$2"
}

# await_metric NAME KEY VALUE: waits until a metric of the hub reaches the value. It asks
# rarely, because each answer costs the hub processor time.
await_metric() {
	local end=$((SECONDS + 400))
	until [ "$(hub_metric "$1" "$2")" -ge "$3" ]; do
		((SECONDS < end)) || die "$1: $2 did not reach $3"
		sleep 3
	done
}

# await_output N: waits until the subscribers have printed N one-byte messages.
await_output() {
	local end=$((SECONDS + 400))
	until [ "$(stat -c %s "$dir/got")" -ge $(($1 * 2)) ]; do
		((SECONDS < end)) || die "the subscribers did not receive $1 messages"
		sleep 0.02
	done
}

# Starts the servers and the subscribers, and waits until all are attached. The hub's
# message cache is 4 MB, so that its memory is that of the topics. It sets $readers, and
# $empty to the memory of the hub without topics.
connect_all() {
	local i
	readers=()
	start_bookie b1
	start_hub h1 --memory 4M
	hub=${pids[-1]}
	empty=$(resident "$hub")
	seq -f t%.0f "$topics" >"$dir/topics"
	: >"$dir/got"
	for i in {0..9}; do
		BK_CLUSTER=local:$dir/store "$bin/hub-sub" -s "s$i" --ack write \
		    --topics "$dir/topics" >>"$dir/got" 2>"$dir/s$i.log" &
		readers+=($!)
	done
	pids+=("${readers[@]}")
	await_metric h1 subscribers "$subscriptions"
}

publish_to_all() {
	sed 's/$/ m/' "$dir/topics" | on_bench hub-pub -i '%t %s' || die hub-pub
	await_output "$subscriptions"
	sleep 4
}

# Kills the hub, and sets $elapsed to the milliseconds until its successor delivers. A topic
# delivers once all ten subscribers are attached again. A message to every thousandth topic
# shows when that is, and the metrics confirm it afterwards.
fail_over() {
	local sample=$(((topics + 999) / 1000)) killed
	killed=$(date +%s%3N)
	kill -9 "$hub"
	wait "$hub" 2>/dev/null
	start_hub h1 --memory 4M
	hub=${pids[-1]}
	sed -n '1~1000s/$/ m/p' "$dir/topics" | on_bench hub-pub -i '%t %s' ||
	    die hub-pub
	await_output $((subscriptions + round * sample * 10))
	elapsed=$(($(date +%s%3N) - killed))
	await_metric h1 subscribers "$subscriptions"
	sleep 4
}

# Attaching the subscribers takes minutes, so the cluster stays up for all rounds.
measure_connected() {
	local readers empty elapsed pid
	reset_servers
	connect_all
	sleep 2
	report "bytes per topic, 10 connected" \
	    $((($(resident "$hub") - empty) / topics)) "<= 800"
	publish_to_all
	report "the same after a message to each" \
	    $((($(resident "$hub") - empty) / topics)) "<= 800"
	while next_round 5; do
		fail_over
		report "ms from SIGKILL until all deliver" "$elapsed"
	done
	report "peak MB of hub-sub" "$(for pid in "${readers[@]}"; do
		echo $(($(peak "$pid") / 1024))
	done | maximum)" "<= 120"
	kill_bookies
	hub=
}
