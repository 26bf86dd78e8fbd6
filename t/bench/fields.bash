# fields.bash: counts the paths of failed requests with bk-read, VictoriaLogs, jq and mawk,
# summarizes their times, and selects a request by its id. All answers must agree. Loaded
# by run.
# shellcheck shell=bash disable=SC2016,SC2034,SC2154

# store_requests FORMAT: stores a log on a new bookie as "app", and in log.zst.
store_requests() {
	reset_servers
	start_bookie b1
	bookie=${pids[-1]}
	"$tools/request_log" "$1" "$search_mb" >"$dir/log" || die "request_log"
	one_copy bk-add app "$dir/log" || die "bk-add"
	"$bin/bk-ledger" compact -q || die "bk-ledger compact"
	zstd -qf -1 "$dir/log" || die "zstd"
}

count_failures() { search_ours --where 'status>=500' --tally -o '%{path}'; }

# against_pipeline DESCRIPTION PEER TARGET COMMAND: the command reads the log, and prints
# counts and paths.
against_pipeline() {
	cost_of peer 0 sh -c "zstd -dc \"\$0\" | $4" "$dir/log.zst"
	awk '{print $1 "\t" $2}' "$dir/peer.out" | is_our_answer || die "the answers differ: $1"
	compare "CPU ms, $1" "$2" "${cost[ours,cpu]}" "${cost[peer,cpu]}" "$3"
}

# against_stats DESCRIPTION TARGET FILTER
against_stats() {
	cost_of peer "$victoria" curl -sf --noproxy '*' "$victoria_url/select/logsql/query" \
	    --data-urlencode "query=$3 status:>=500 | stats by (path) count() n"
	jq -r '[.n, .path] | @tsv' "$dir/peer.out" | is_our_answer || die "the answers differ: $1"
	compare "CPU ms, $1" VictoriaLogs "${cost[ours,cpu]}" "${cost[peer,cpu]}" "$2"
}

# The percentiles are approximate on both sides, so only the other figures must agree.
against_quantiles() {
	search_ours --stats ms -o '%{path}'
	cost_of peer "$victoria" curl -sf --noproxy '*' "$victoria_url/select/logsql/query" \
	    --data-urlencode 'query=* | unpack_json fields (ms, path) | stats by (path)
	    count() n, sum(ms), min(ms) min, avg(ms), max(ms) max,
	    quantile(0.5, ms), quantile(0.9, ms), quantile(0.99, ms)'
	jq -r '[.n, (.min, .max | tonumber), .path] | @tsv' "$dir/peer.out" | sort |
	    cmp - <(cut -f 1,3,8,9 "$dir/ours.out" | sort) >&2 || die "the answers differ: --stats"
	compare "CPU ms, percentiles by path in JSON" VictoriaLogs \
	    "${cost[ours,cpu]}" "${cost[peer,cpu]}" "<= 0.5"
}

# fill_victoria FILE QUERY_STRING: starts an empty server, and stores the file's JSON lines.
fill_victoria() {
	rm -rf "${dir:?}/victoria"
	start_victoria
	curl -sf --noproxy '*' -X POST -T "$1" -H 'Content-Type: application/stream+json' \
	    "$victoria_url/insert/jsonline?$2" \
	    --next -sf --noproxy '*' -X POST "$victoria_url/internal/force_flush" ||
	    die "VictoriaLogs cannot store the log"
	settle_victoria
}

measure_fields() {
	local bookie victoria victoria_url id
	local -A cost
	local -x BK_CLUSTER=local:$dir/store
	store_requests json
	to_json_lines <"$dir/log" >"$dir/json"
	fill_victoria "$dir/json" ''
	rm "$dir/json"
	while next_round 3; do
		count_failures
		against_stats "top paths in JSON" "<= 0.5" '* | unpack_json fields (status, path) | filter'
		against_pipeline "top paths in JSON, with jq" "zstd, jq" "<= 0.1" \
		    "jq -r 'select(.status >= 500) | .path' | sort | uniq -c"
		against_quantiles
	done
	stop "$victoria"
	unset 'pids[-1]'
	fill_victoria "$dir/log" _msg_field=msg
	while next_round 3; do
		count_failures
		against_stats "top paths, parsed when storing" "" ''
	done
	while next_round 3; do
		search_ours --stats ms -o '%{path}'
		cut -f 1,9 "$dir/ours.out" >"$dir/counts"
		cost_of peer "$bookie" "$bin/bk-read" --tally -o '%{path}' app
		cmp "$dir/counts" "$dir/peer.out" >&2 || die "the answers differ: --stats"
		compare "CPU ms, --stats by path in JSON" --tally "${cost[ours,cpu]}" "${cost[peer,cpu]}" "<= 2.5"
	done
	"$bin/bk-ledger" index -q app || die "bk-ledger index"
	"$bin/bk-ledger" compact -q || die "bk-ledger compact"
	while next_round 5; do
		id=$("$bin/bk-read" -n "+$((round * search_mb * 150))" -c 1 app | jq -r .id)
		search_ours --where "id=$id"
		cost_of peer "$bookie" "$bin/bk-read" --find "$id" app
		is_our_answer <"$dir/peer.out" || die "the answers differ: one id"
		compare "CPU ms, --where with one id" --find "${cost[ours,cpu]}" "${cost[peer,cpu]}" "<= 1.5"
	done
	store_requests access
	while next_round 3; do
		count_failures
		against_pipeline "top paths in an access log" "zstd, mawk" "<= 0.7" \
		    "mawk '\$9 >= 500 { sub(/[?].*/, \"\", \$7); n[\$7]++ } END { for (p in n) print n[p], p }'"
	done
	rm "$dir"/log{,.zst}
	reset_servers
}
