# search.bash: searches a mixed application log with bk-read, with VictoriaLogs, and with
# rg on zstd files. All answers must agree. Loaded by run.
#
# Go builds VictoriaLogs into build/peers, unless victoria-logs is in the PATH.
# shellcheck shell=bash disable=SC2034,SC2154

victoria_package=github.com/VictoriaMetrics/VictoriaLogs/app/victoria-logs@v1.52.5
# The size of the log. A line has about 200 bytes.
search_mb=$((${BENCH_LINES:-5000000} < 400000 ? 80 : ${BENCH_LINES:-5000000} / 5000))

# cost_of KEY SERVER_PIDS COMMAND...: runs the command with its output in $dir/KEY.out, and
# stores what it has cost in the caller's array $cost.
cost_of() {
	local figures
	figures=$("$tools/command_cost" "$dir/$1.out" "${@:2}") || die "${*:3}"
	read -r "cost[$1,cpu]" "cost[$1,wall]" "cost[$1,kB]" "cost[$1,MB]" \
	    "cost[$1,share]" <<<"$figures"
}

victoria_get() { curl -sf --noproxy '*' "$victoria_url/$1" "${@:2}"; }

# await_victoria PATTERN PATH [CURL_OPTION...]: waits until the response matches.
await_victoria() {
	for _ in {1..600}; do
		[[ $(victoria_get "${@:2}") != *"$1"* ]] || return 0
		sleep 0.2
	done
	die "VictoriaLogs did not report $1"
}

# Sets $victoria to the server's process id, and $victoria_url.
start_victoria() {
	local peers=$PWD/build/peers/${victoria_package##*/}
	local PATH=$PATH:$peers
	command -v victoria-logs >/dev/null ||
	    GOBIN=$peers CGO_ENABLED=0 go install "$victoria_package" >&2 ||
	    die "Go cannot build VictoriaLogs"
	victoria_url=127.0.0.1:$(t/lib/shell/free-port)
	victoria-logs -storageDataPath="$dir/victoria" -httpListenAddr="$victoria_url" \
	    -memory.allowedBytes=1GB -search.maxQueryDuration="${limit}s" &>>"$dir/victoria.log" &
	victoria=$!
	pids+=("$victoria")
	await_victoria OK health
}

# Turns lines into VictoriaLogs' input, with ascending times in the recent past.
to_json_lines() {
	perl -ne 'BEGIN { $ms = (time - 86400) * 1000 }
	    chomp; s/"/\\"/g; s/\t/\\t/g; $ms++; print qq({"_time":"$ms","_msg":"$_"}\n)'
}

# Stores the log on new servers, and prints the rows about that.
store_mixed_log() {
	kill_bookies
	rm -rf "${dir:?}"/{b1,store,victoria}
	start_bookie b1
	bookie=${pids[-1]}
	cost_of add "$bookie" "$bin/bk-add" -E 1 -W 1 -A 1 app "$dir/log"
	cost_of index "$bookie" "$bin/bk-ledger" index -q app
	cost_of flush "$bookie" "$bin/bk-ledger" compact -q
	start_victoria
	cost_of peer "$victoria" curl -sf --noproxy '*' -X POST -T "$dir/json" \
	    -H 'Content-Type: application/stream+json' "$victoria_url/insert/jsonline" \
	    --next -sf --noproxy '*' -X POST "$victoria_url/internal/force_flush"
	compare "CPU ms to store and index $search_mb MB" VictoriaLogs \
	    "$(awk "BEGIN {print ${cost[add,cpu]} + ${cost[index,cpu]} + ${cost[flush,cpu]}}")" \
	    "${cost[peer,cpu]}" "<= 0.4"
	report "index, % of the stored log" "$("$bin/bk-ledger" du --disk -o '%d ' |
	    awk '{print 100 * $2 / $1}')" "<= 10"
	report "MB of memory, bk-ledger index" "${cost[index,MB]}" "<= 150"
}

# Lets VictoriaLogs merge its files, so that no search pays for work in the background.
settle_victoria() {
	local count=("\"$(wc -l <"$dir/log")\"" select/logsql/query -d 'query=* | count()')
	await_victoria "${count[@]}"
	victoria_get internal/force_merge -X POST >/dev/null || die "VictoriaLogs cannot merge"
	sleep 1
	await_victoria 'vl_active_force_merges 0' metrics
	stop "$victoria"
	unset 'pids[-1]'
	start_victoria
	await_victoria "${count[@]}"
}

search_ours() {
	cost_of ours "$bookie" "$bin/bk-read" "$@" app
	echo "${cost[ours,MB]}" >>"$dir/memory"
}

# Compares the lines of standard input with the answer of search_ours.
is_our_answer() {
	local -x LC_ALL=C
	[ -s "$dir/ours.out" ] && sort | cmp - <(sort "$dir/ours.out") >&2
}

# against_victoria DESCRIPTION TARGET QUERY [CURL_OPTION...]
against_victoria() {
	cost_of peer "$victoria" curl -sf --noproxy '*' "$victoria_url/select/logsql/query" \
	    --data-urlencode "query=$3" "${@:4}"
	jq -r ._msg "$dir/peer.out" | is_our_answer || die "the answers differ: $1"
	compare "CPU ms, $1" VictoriaLogs "${cost[ours,cpu]}" "${cost[peer,cpu]}" "$2"
}

# against_rg DESCRIPTION RG_ARGUMENT...
against_rg() {
	cost_of peer 0 rg --no-config -zI "${@:2}" "$dir"/part??.zst
	is_our_answer <"$dir/peer.out" || die "the answers differ: $1"
	compare "ms, $1" "rg -z" "${cost[ours,wall]}" "${cost[peer,wall]}" "<= 1.1"
}

# Prints an access line of the log "app", another one in each round.
sample_request() {
	"$bin/bk-read" -n "+$((round * search_mb * 250))" -c 200 app |
	    awk '/ - - / && !seen++'
}

measure_search() {
	local bookie victoria victoria_url line
	local expression='POST /api/v1/(basket|booking) HTTP/1.1. 5[0-9][0-9] '
	local -A cost
	local -x BK_CLUSTER=local:$dir/store
	reset_servers
	"$tools/mixed_log" "$search_mb" >"$dir/log" || die "mixed_log"
	to_json_lines <"$dir/log" >"$dir/json"
	# shellcheck disable=SC2016 # split sets the variable
	split -n l/8 --filter 'zstd -q -1 >"$FILE.zst"' "$dir/log" "$dir/part" || die "zstd"
	while next_round 3; do store_mixed_log; done
	settle_victoria
	rm "$dir"/{log,json}
	while next_round 5; do
		line=$(sample_request) || die "bk-read"
		: >"$dir/memory"
		search_ours --find "${line##*=}"
		against_victoria "one id" "<= 2" "\"${line##*=}\" | fields _msg"
		report "kB of traffic, one id" "${cost[ours,kB]}" "<= 1000"
		search_ours --find "${line%% *}"
		against_victoria "one client address" "<= 0.2" "\"${line%% *}\" | fields _msg"
		search_ours -n 10 --find ERROR
		against_victoria "last ten matches" "<= 0.5" 'ERROR | fields _time, _msg' -d limit=10
		search_ours --find WARN
		against_rg "a common word" -wF WARN
		search_ours --grep "$expression"
		against_rg "an expression" "$expression"
		report "MB of memory, a search" "$(maximum <"$dir/memory")" "<= 50"
	done
	reset_servers
}

time_large_search() {
	clock find prints "$dir/ours.out" "$bin/bk-read" --find "${line##*=}" large
}

# The log "large" starts with the lines of "app", and has ten times their size.
measure_search_large() {
	local routes=() proxy='' direct port bookie line
	local -A cost elapsed
	local -x BK_CLUSTER
	reset_servers
	direct=$(t/lib/shell/free-port) port=$(t/lib/shell/free-port)
	start_zookeeper "$direct"
	routes+=("$port" "$direct")
	BK_CLUSTER=zk://127.0.0.1:$port/l
	start_distant_bookie b1 "zk://127.0.0.1:$direct/l"
	bookie=${pids[-1]}
	set_delay 0
	"$tools/mixed_log" "$search_mb" | one_copy bk-add app || die "bk-add"
	"$tools/mixed_log" $((10 * search_mb)) | one_copy bk-add large || die "bk-add"
	cost_of index 0 "$bin/bk-ledger" index -q app large
	report "MB of memory to index $((10 * search_mb)) MB" "${cost[index,MB]}" "<= 150"
	"$bin/bk-ledger" compact -q || die "bk-ledger compact"
	while next_round 5; do
		set_delay 0
		line=$(sample_request) || die "bk-read"
		search_ours --find "${line##*=}"
		cost_of large "$bookie" "$bin/bk-read" --find "${line##*=}" large
		is_our_answer <"$dir/large.out" || die "the answers differ"
		compare "CPU ms, one id in $((10 * search_mb)) MB" "in $search_mb MB" \
		    "${cost[large,cpu]}" "${cost[ours,cpu]}" "<= 4"
		both_passes time_large_search
		trips_row find "round trips, one id in $((10 * search_mb)) MB" "<= 20"
	done
	reset_servers
}
