# receiver.bash: the speed and the memory of bk-listen. Loaded by run.
# shellcheck shell=bash disable=SC2034,SC2154

# start_receiver LOG [SCHEME]: sets $pid and $port.
start_receiver() {
	port=$(t/lib/shell/free-port)
	: >"$dir/receiver.ready"
	"$bin/bk-listen" -E 1 --ready-fd 5 "$1" "${2:-tcp}://127.0.0.1:$port" \
	    5>"$dir/receiver.ready" &
	pids+=("$((pid = $!))")
	until [ -s "$dir/receiver.ready" ]; do
		kill -0 "$pid" || die "bk-listen"
		sleep 0.05
	done
}

# The time of the senders ends when the receiver has confirmed all lines by closing their
# connections. Each idle sender has sent a line, and the start of another.
measure_receiver() {
	local -x BK_CLUSTER=local:$dir/store
	local pid port senders=(python3 -S t/bench/senders.py)
	reset_servers
	link_access_log "$dir/input"
	start_bookie b1
	one_copy bk-add warm-up "$dir/input" || die "bk-add"
	while next_round 5; do
		start_receiver "received$round"
		compare "lines/s from 100 TCP senders" bk-add \
		    "$(line_rate "${senders[@]}" busy "$port" 100 "$dir/input")" \
		    "$(line_rate one_copy bk-add "plain$round" "$dir/input")" ">= 0.5"
		kill "$pid"
		wait "$pid" || die "bk-listen"
	done
	[ "$("$bin/bk-read" received5 | wc -lc)" = "$("$bin/bk-read" plain5 | wc -lc)" ] ||
	    die "read-back"
	start_receiver idle
	"${senders[@]}" idle "$port" 5000 "$bin/bk-read" -F -c 5000 idle >/dev/null ||
	    die "idle senders"
	report "MB at most, 5,000 idle senders" "$(awk "BEGIN { print $(peak "$pid") / 1024 }")" "<= 50"
	reset_servers
}

# curl_config URL FILE...: makes curl post each file over one connection.
curl_config() {
	local file between=
	for file in "${@:2}"; do
		printf '%s\n' "$between" "url = $1" "data-binary = @$file" silent fail 'noproxy = *' \
		    'header = "Content-Type: application/stream+json"' 'header = "Expect:"'
		between=next
	done
}

# Each side gets the same lines in the same number of bodies, and has them on disk at the end.
measure_http() {
	local -x BK_CLUSTER=local:$dir/store
	local pid port bookie victoria victoria_url body mb=$((search_mb / 4))
	local -A cost
	reset_servers
	"$tools/mixed_log" "$mb" | split -a 3 -C 1000000 - "$dir/body." || die "mixed_log"
	for body in "$dir"/body.*; do to_json_lines <"$body" >"$dir/json.${body##*.}"; done
	while next_round 3; do
		kill_bookies
		rm -rf "${dir:?}"/{b1,store,victoria}
		start_bookie b1
		bookie=${pids[-1]}
		start_receiver posted http
		curl_config "http://127.0.0.1:$port" "$dir"/body.* >"$dir/curl"
		cost_of ours "$bookie $pid" curl --fail-early -K "$dir/curl"
		cost_of flush "$bookie" "$bin/bk-ledger" compact -q
		kill "$pid"
		wait "$pid" || die "bk-listen"
		"$bin/bk-read" posted | cmp - <(cat "$dir"/body.*) >&2 || die "read-back"
		start_victoria
		curl_config "$victoria_url/insert/jsonline" "$dir"/json.* >"$dir/curl"
		cost_of peer "$victoria" curl --fail-early -K "$dir/curl" \
		    --next -sf --noproxy '*' -X POST "$victoria_url/internal/force_flush"
		await_victoria "\"$(cat "$dir"/body.* | wc -l)\"" select/logsql/query \
		    -d 'query=* | count()'
		compare "CPU ms for $mb MB in bodies of 1 MB" VictoriaLogs \
		    "$(awk "BEGIN {print ${cost[ours,cpu]} + ${cost[flush,cpu]}}")" \
		    "${cost[peer,cpu]}" "<= 0.5"
	done
	reset_servers
}
