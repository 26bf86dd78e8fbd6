# bookie.bash: the throughput of a bookie, compared with Redis, with Apache's
# bookie and with raw disk access. Loaded by run.
# shellcheck shell=bash disable=SC2034,SC2154

# Runs the adds program on new bookies and prints its output. The bookies are then
# killed and restarted, and every acknowledged entry is read back.
durable() { # BOOKIES READBACK ARGS...
	local bookies=$1 back=$2 list=() i out
	shift 2
	reset_servers
	for i in $(seq "$bookies"); do
		start_bookie "b$i"; list+=("$address")
	done
	out=$("$tools/adds" "$@" "${list[@]}") || die "adds $*"
	kill_bookies
	list=()
	for i in $(seq "$bookies"); do
		rm -f "$dir/b$i/ready" "$dir/b$i/ports"
		start_bookie "b$i"; list+=("$address")
	done
	# shellcheck disable=SC2086 # a list of options
	"$tools/adds" -R $back "${list[@]}" >/dev/null || die "read-back"
	kill_bookies
	echo "$out"
}

# seconds PID N COMMAND...: prints the CPU seconds that the server PID and the
# command use together, divided by N.
seconds() {
	local pid=$1 n=$2 before client TIMEFORMAT='%U %S'
	shift 2
	before=$(ticks "$pid")
	client=$({ time "$@" >/dev/null 2>&1; } 2>&1) || die "$*"
	echo "$client $before $(ticks "$pid") $(getconf CLK_TCK) $n" |
	    awk '{printf "%.2f\n", ($1 + $2 + ($4 - $3) / $5) / $6}'
}

ticks() { awk '{print $14 + $15}' "/proc/$1/stat"; }

# start_redis: starts a Redis server that syncs every write, and sets $port.
start_redis() {
	port=$(t/lib/shell/free-port)
	mkdir -p "$dir/redis"
	redis-server --port "$port" --bind 127.0.0.1 --dir "$dir/redis" \
	    --appendonly yes --appendfsync always --save '' \
	    --daemonize no >/dev/null &
	pids+=($!)
	for _ in $(seq 100); do
		redis-cli -p "$port" ping >/dev/null 2>&1 && break
		sleep 0.05
	done
}

# redis_add PIPELINE: 400,000 XADDs of 128 bytes.
redis_add() {
	redis-benchmark -p "$port" -c 4 -P "$1" -n 400000 -r 400 \
	    --csv XADD 's:__rand_int__' '*' f \
	    "$(head -c 128 /dev/zero | tr '\0' x)"
}

# Prints Redis's highest rate among three pipeline depths.
redis_best() {
	local port best=0 rate p
	start_redis
	for p in 64 256 1000; do
		rate=$(redis_add "$p" |
		    awk -F, 'NR > 1 {gsub(/"/, "", $2); print $2}')
		best=$(printf '%s\n%s\n' "$best" "$rate" | maximum)
	done
	kill -9 "${pids[-1]}"; wait "${pids[-1]}" 2>/dev/null
	unset 'pids[-1]'
	rm -rf "$dir/redis"
	echo "$best"
}

small_add_rate() {
	durable 1 "-l 400 -n 1000000 -p 2500" -s 128 -l 400 -n 1000000 -o 2000
}

measure_adds_small() {
	local ours
	while next_round 3; do
		ours=$(small_add_rate | first)
		reset_servers
		compare "adds/s, 128 B, 400 ledgers" "Redis XADD" "$ours" "$(redis_best)" ">= 2"
	done
}

measure_adds_large() {
	local ours
	while next_round 3; do
		ours=$(durable 1 "-s 1024 -l 400 -n 500000" -s 1024 -l 400 -n 500000 \
		    -o 2000 | first)
		reset_servers
		compare "adds/s, 1 KiB" "raw group commit" \
		    "$ours" "$("$tools/journal_raw" "$dir/raw" 1024 | first)" ">= 0.15"
	done
}

# The speed of a virtual disk drifts within seconds, so many short runs alternate.
measure_add_latency() {
	local out
	reset_servers
	start_bookie b1
	while next_round 41; do
		out=$("$tools/adds" -b "$round" -l 1 -n 1000 -o 1 "$address") || die adds
		compare "p50 us, one add at a time" "raw synced echo" "$(second <<<"$out")" \
		    "$("$tools/raw_echo" "$dir/raw" 1000 | first)" "<= 1.15"
	done
}

measure_replicas() {
	local three
	while next_round 3; do
		three=$(durable 3 "-l 400 -n 400000 -p 1000" -s 128 -l 400 -n 400000 \
		    -o 2000 -A 2 | first)
		compare "adds/s, 3 replicas, ack quorum 2" "1 replica" \
		    "$three" "$(small_add_rate | first)" ">= 0.2"
	done
}

measure_ledgers() {
	local many one
	while next_round 3; do
		many=$(durable 1 "-l 1000000 -n 2000000 -p 2" -s 128 -l 1000000 \
		    -n 2000000 -o 2000 | first)
		one=$(durable 1 "-l 1 -n 2000000" -s 128 -l 1 -n 2000000 -o 2000 | first)
		compare "adds/s, 10^6 ledgers" "1 ledger" "$many" "$one" ">= 0.7"
	done
}

# bk-read prints an access log from a restarted bookie whose files are not in the page
# cache. The reference reads the log's own file, also uncached.
measure_cold_read() {
	local file=$dir/access.log size cold
	local -x BK_CLUSTER=local:$dir/store
	reset_servers
	link_access_log "$file"
	size=$(stat -c %s "$file")
	start_bookie b1
	one_copy bk-add log "$file" || die "bk-add"
	while next_round 5; do
		stop "${pids[@]}"
		pids=()
		rm -f "$dir/b1/ready" "$dir/b1/ports"
		start_bookie b1
		uncache b1
		cold=$(read_speed "$size")
		compare "bytes/s, bk-read of an uncached log" "raw pread" \
		    "$cold" "$("$tools/raw_read" "$file" "$size" | first)" ">= 0.3"
	done
	prints "$file" "$bin/bk-read" log || die "read-back"
}

read_speed() { # BYTES
	duration "$bin/bk-read" log | awk -v n="$1" '{printf "%.0f\n", n * 1000 / $1}'
}

# Runs bk-add and bk-read with and without end-to-end encryption.
measure_encrypt() {
	reset_servers
	start_bookie b1
	"$bin/bk-ledger" keygen "$dir/key" >/dev/null
	seq -f '%0100.0f' 1000000 >"$dir/lines"
	while next_round 3; do
		compare "lines/s, 100 B, bk-add --seal" "no encryption" \
		    "$(add_lines --seal "$dir/key" "sealed$round")" \
		    "$(add_lines "plain$round")" ">= 0.5"
	done
	"$bin/bk-read" --cluster "local:$dir/store" --seal "$dir/key" sealed1 |
	    cmp - "$dir/lines" || die "read-back"
	encrypt_access_log
}

encrypt_access_log() {
	local -x BK_CLUSTER=local:$dir/store
	local seal=(--seal "$dir/key")
	link_access_log "$dir/input"
	sync
	while next_round 5; do
		compare "ms, bk-add --seal of an access log" "no encryption" \
		    "$(duration one_copy bk-add "${seal[@]}" "secret$round" "$dir/input")" \
		    "$(duration one_copy bk-add "log$round" "$dir/input")" "<= 1.3"
		compare "ms, bk-read --seal of that log" "no encryption" \
		    "$(duration "$bin/bk-read" "${seal[@]}" "secret$round")" \
		    "$(duration "$bin/bk-read" "log$round")" "<= 1.5"
	done
	prints "$dir/input" "$bin/bk-read" "${seal[@]}" secret1 || die "read-back"
	compare "bytes on disk for that log" "no encryption" \
	    "$(log_disk_bytes secret1)" "$(log_disk_bytes log1)" "<= 1.1"
}

log_disk_bytes() { "$bin/bk-ledger" du --disk -J "$1" | jq -s '.[0].disk'; }

add_lines() { # OPTION... NAME
	local began=$EPOCHREALTIME
	"$bin/bk-add" --cluster "local:$dir/store" -E 1 -W 1 -A 1 "$@" \
	    <"$dir/lines" || die "bk-add $*"
	awk -v a="$began" -v b="$EPOCHREALTIME" \
	    'BEGIN {printf "%d\n", 1000000 / (b - a)}'
}

adds_1k() { # OPTION...
	durable 1 "-s 1024 -l 400 -n 500000 $*" -s 1024 -l 400 -n 500000 \
	    -o 2000 "$@" | first
}

measure_channel() {
	local at keys tls plain out
	at=$(mktemp -d "$dir.keys.XXXXXX")
	"$bin/bk-bookied" --keygen "$at/key" | sed 's/^/* /' >"$at/peers"
	t/lib/shell/make-cert "$at/ca" "$at/host" || die make-cert
	while next_round 3; do
		bookie_options=(--key-file "$at/key" --peers-file "$at/peers")
		keys=$(adds_1k -k "$at/key" -K "$at/peers")
		bookie_options=(--tls-cert "$at/host.pem" --tls-key "$at/host.key" --tls-only)
		tls=$(adds_1k -T "$at/ca.pem")
		bookie_options=()
		plain=$(adds_1k)
		compare "adds/s, 1 KiB, encrypted connection" "no encryption" \
		    "$keys" "$plain" ">= 0.5"
		compare "adds/s, 1 KiB, TLS" "no encryption" "$tls" "$plain" ">= 0.7"
	done
	rm -r "$at"
	while next_round 3; do
		out=$("$tools/cipher") || die cipher
		compare "bytes/s encrypted, 16 KiB batches" "raw libsodium" \
		    "$(first <<<"$out")" "$(second <<<"$out")" ">= 0.9"
	done
}

# The CPU seconds for a million adds equal the microseconds for one. Redis's figure
# is its best among three pipeline depths.
measure_add_cpu() {
	local ours redis p port
	while next_round 3; do
		reset_servers
		start_bookie b1
		ours=$(seconds "${pids[-1]}" 1 "$tools/adds" -s 128 -l 400 -n 1000000 \
		    -o 2000 "$address")
		reset_servers
		start_redis
		redis=$(for p in 64 256 1000; do
			seconds "${pids[-1]}" 0.4 redis_add "$p"
		done | minimum)
		compare "CPU us per add, client and server" "Redis XADD" \
		    "$ours" "$redis" "<= 0.5"
	done
}

# Runs Apache's BenchThroughputLatency and our adds program against our bookie and
# Apache's, with one synced replica, in both protocol versions.
measure_java() {
	local client protocol
	local -A owner=([java]="Apache's" [ours]=our)
	reset_servers
	for protocol in v3 v2; do
		for client in java ours; do
			while next_round 3; do
				compare "adds/s, 128 B, ${owner[$client]} client, $protocol" \
				    "Apache's bookie" "$(java_run ours "$client" "$protocol")" \
				    "$(java_run java "$client" "$protocol")" ">= 1"
			done
		done
	done
}

java_run() { # BOOKIE CLIENT PROTOCOL
	TMPDIR=$dir t/interop/run --bench "$@" 5 || die "java $*"
}
