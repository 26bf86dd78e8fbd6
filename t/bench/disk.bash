# disk.bash: the disk space of logs after the nightly compaction, and the delay that its
# recompression causes for writers. Loaded by run.
# shellcheck shell=bash disable=SC2034,SC2154

disk_mb=20 disk_logs=20 disk_runs=48

# Restarts the last bookie, which makes it flush as it would between two runs of cron.
flush_bookie() {
	stop "${pids[-1]}"
	unset 'pids[-1]'
	rm "$dir/b1"/{ready,ports}
	start_bookie b1
}

start_fresh_bookie() {
	kill_bookies
	rm -rf "${dir:?}"/{b1,store,in}
	start_bookie b1
}

# Prints the size of all files in kB.
files_kb() { find "$@" -type f -printf '%s\n' | awk '{ n += $1 } END { print n / 1000 }'; }

store_in_bulk() {
	local file
	for file in "$dir"/set/*; do
		one_copy bk-add "log.${file##*/}" "$file" || die "bk-add"
	done
}

# ship_in_runs [OPTION...]: lets the files grow, and ships them after each step.
ship_in_runs() {
	local run file
	mkdir "$dir/in"
	for ((run = 1; run <= disk_runs; run++)); do
		for file in "$dir"/set/*; do
			split -n "l/$run/$disk_runs" "$file" >>"$dir/in/${file##*/}"
		done
		one_copy bk-ship "$@" 'log.%f' "$dir/in/*" || die "bk-ship"
		flush_bookie
	done
}

# disk_after COMMAND...: stores the set with the command, and runs the nightly compaction.
# Sets $ours to the size of the entry logs.
disk_after() {
	start_fresh_bookie
	"$@"
	"$bin/bk-ledger" compact --recompress=30m || die "bk-ledger compact"
	ours=$(files_kb "$dir/b1" -name '*.log')
	"$bin/bk-read" --match 'log.*' | cmp - "$dir/log" >&2 || die "the logs differ: $*"
}

# Stores the set with one stream for each file, and sets $peer to the size.
disk_of_victoria() {
	local file victoria victoria_url
	for file in "$dir"/set/*; do
		to_json_lines <"$file" | sed "s/^{/{\"f\":\"${file##*/}\",/"
	done >"$dir/json"
	start_victoria
	victoria_get 'insert/jsonline?_stream_fields=f' -X POST -T "$dir/json" \
	    -H 'Content-Type: application/stream+json' || die "VictoriaLogs refuses the lines"
	victoria_get internal/force_flush -X POST || die "VictoriaLogs cannot flush"
	settle_victoria
	stop "$victoria"
	peer=$(files_kb "$dir/victoria")
}

measure_disk() {
	local ours peer gzipped
	local -x BK_CLUSTER=local:$dir/store
	reset_servers
	mkdir "$dir/set"
	"$tools/mixed_log" "$disk_mb" >"$dir/log" || die "mixed_log"
	split -n "l/$disk_logs" "$dir/log" "$dir/set/" || die "split"
	gzipped=$(gzip -6 -nc "$dir"/set/* | wc -c | awk '{ print $1 / 1000 }')
	disk_after store_in_bulk
	compare "kB of disk, bulk" "gzip -6" "$ours" "$gzipped" "<= 1"
	disk_after ship_in_runs --window 1
	compare "kB of disk, live" "gzip -6" "$ours" "$gzipped" "<= 1.1"
	disk_after ship_in_runs
	compare "kB of disk, cron" "gzip -6" "$ours" "$gzipped" "<= 1"
	disk_of_victoria
	compare "kB of disk, cron" VictoriaLogs "$ours" "$peer" "<= 0.95"
	reset_servers
}

# steady_p99 FIRST_LEDGER: adds 2000 entries per second for three seconds.
steady_p99() { "$tools/adds" -b "$1" -r 2000 -n 6000 -o 1000 "$address" | third; }

# The recompression must outlast the adds, and is then ended by a pause.
measure_recompress() {
	local ours idle command
	local -x BK_CLUSTER=local:$dir/store
	reset_servers
	"$tools/mixed_log" 100 >"$dir/log" || die "mixed_log"
	while next_round 5; do
		start_fresh_bookie
		one_copy bk-add app "$dir/log" || die "bk-add"
		flush_bookie
		idle=$(steady_p99 1000) || die "adds"
		"$bin/bk-ledger" compact --recompress &
		command=$!
		until grep -q 'command: compact recompress' "$dir/b1/log"; do
			kill -0 "$command" || die "bk-ledger compact"
			sleep 0.01
		done
		ours=$(steady_p99 2000) || die "adds"
		kill -0 "$command" || die "the recompression ended before the adds"
		"$bin/bk-ledger" compact --pause 1h || die "bk-ledger compact --pause"
		wait "$command" || die "bk-ledger compact"
		compare "p99 us, adds during recompression" "without it" "$ours" "$idle" "<= 2"
	done
	reset_servers
}
