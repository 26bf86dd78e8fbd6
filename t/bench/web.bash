# web.bash: requests the page's first entries and its chart through bk-web, and runs the same
# commands directly. The answers must agree. The reference is the allowance: 1.2 times the sum of
# the commands' times, plus 100 ms. The browser's drawing is not included. Loaded by run.
# shellcheck shell=bash disable=SC2034,SC2154

# against_commands DESCRIPTION [NAME VALUE]: both queries have this further option.
against_commands() {
	local option=${2:+,[\"$2\",\"$3\"]} part
	cost_of entries 0 "$bin/bk-read" -J -n 100 ${2:+"--$2=$3"} app
	cost_of chart 0 "$bin/bk-read" -J --tally --every 1s ${2:+"--$2=$3"} app
	local request=(-sf --noproxy '*' -H "Bk-Token: ${address#*=}" "${address%#*}read" -d)
	cost_of web 0 curl --parallel --parallel-immediate --no-progress-meter \
	    "${request[@]}" '{"logs":["app"],"options":[["number","100"]'"$option]}" \
	    -o "$dir/entries.web" --next \
	    "${request[@]}" '{"logs":["app"],"options":[["tally"],["every","1s"]'"$option]}" \
	    -o "$dir/chart.web"
	for part in entries chart; do
		echo '["exit",0]' | cat "$dir/$part.out" - | cmp - "$dir/$part.web" >&2 ||
		    die "the answers differ: $1"
	done
	compare "ms, entries and chart of $search_mb MB, $1" "1.2 bk-read + 100" "${cost[web,wall]}" \
	    "$(awk "BEGIN {print 1.2 * (${cost[entries,wall]} + ${cost[chart,wall]}) + 100}")" "<= 1"
}

measure_web() {
	local address
	local -A cost
	local -x BK_CLUSTER=local:$dir/store
	reset_servers
	start_bookie b1
	"$tools/request_log" json "$search_mb" | one_copy bk-add app || die "bk-add"
	"$bin/bk-ledger" compact -q || die "bk-ledger compact"
	mkfifo "$dir/address"
	"$bin/bk-web" >"$dir/address" &
	pids+=($!)
	read -r address <"$dir/address" || die "bk-web"
	while next_round 3; do
		against_commands "all"
		against_commands "--where" where 'status>=500'
	done
	reset_servers
}
