# paths.bash: compares bk-add and bk-read with zstd itself, and JSON with plain
# lines. One bookie keeps one copy, and the sides alternate. Loaded by run.
# shellcheck shell=bash disable=SC2034,SC2154

# compress_synced FILE: writes FILE.zst as durably as bk-add stores a log.
compress_synced() { zstd -qf1 -T2 "$1" && sync "$1.zst"; }

# json_payloads LOG: prints the payloads in the JSON output of bk-read.
json_payloads() { "$bin/bk-read" -J "$1" | jq -r .payload; }

# publish_cpu ARGUMENT...: prints the processor ms of hub-pub and the servers.
publish_cpu() {
	"$tools/command_cost" /dev/null "${pids[*]}" "$bin/hub-pub" "$@" | first
}

# The lines are those that hub-sub -J prints.
json_publish_rows() {
	million_lines "$dir/lines"
	start_hub h1
	"$bin/hub-sub" -s s -c 0 source || die "cannot subscribe"
	"$bin/hub-pub" source "$dir/lines" || die "hub-pub"
	"$bin/hub-sub" -s s --drain -J source >"$dir/json" || die "hub-sub"
	while next_round 5; do
		compare "CPU ms, hub-pub -J of an access log" "plain lines" \
		    "$(publish_cpu -J source "$dir/json")" \
		    "$(publish_cpu source "$dir/lines")" "<= 2.5"
	done
}

measure_paths() {
	local file=$dir/access.log read
	local -x BK_CLUSTER=local:$dir/store
	reset_servers
	link_access_log "$file"
	mkdir "$dir/b1"
	"$bin/bk-bookied" --id b1 --data "$dir/b1" --ballast 0 --listen "unix:$dir/socket" \
	    --ports-file "$dir/b1/ports" --ready-fd 5 5>"$dir/b1/ready" >"$dir/b1/log" 2>&1 &
	await_ready b1
	while next_round 5; do
		compare "ms, bk-add of an access log" "zstd -1 and sync" \
		    "$(duration one_copy bk-add "log$round" "$file")" \
		    "$(duration compress_synced "$file")" "<= 1.05"
		read=$(duration "$bin/bk-read" "log$round")
		compare "ms, bk-read of an access log" "zstd -d" \
		    "$read" "$(duration zstd -dc "$file.zst")" "<= 1.05"
		compare "ms, bk-read -J of an access log" "plain output" \
		    "$(duration "$bin/bk-read" -J "log$round")" "$read" "<= 3"
	done
	prints "$file" json_payloads log1 || die "bk-read -J printed other payloads"
	json_publish_rows
	reset_servers
}
