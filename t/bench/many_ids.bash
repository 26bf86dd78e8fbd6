# many_ids.bash: searches a log for 1,000 request ids, Cyrillic names or long lines at once. Loaded by run.
# shellcheck shell=bash disable=SC2034,SC2154

# against_zstd_rg DESCRIPTION TARGET [-i]: searches for the ids, and compares the answers.
against_zstd_rg() {
	search_ours --find-from "$dir/ids" "${@:3}"
	# shellcheck disable=SC2016 # the inner shell expands the folder
	cost_of peer 0 sh -c 'zstd -dc "$0/log.zst" | rg --no-config -Ff "$0/ids" "$@"' "$dir" "${@:3}"
	is_our_answer <"$dir/peer.out" || die "the answers differ: $1"
	compare "CPU ms, $1" "zstd, rg -Ff" "${cost[ours,cpu]}" "${cost[peer,cpu]}" "$2"
}

measure_many_ids() {
	local bookie
	local -A cost
	local -x BK_CLUSTER=local:$dir/store
	reset_servers
	start_bookie b1
	bookie=${pids[-1]}
	"$tools/mixed_log" "$search_mb" >"$dir/log" || die "mixed_log"
	one_copy bk-add app "$dir/log" || die "bk-add"
	grep -o '_id=[0-9a-f]*' "$dir/log" | cut -c 5- | uniq |
	    shuf -n 1000 --random-source "$dir/log" >"$dir/ids"
	zstd -q -1 --rm "$dir/log" || die "zstd"
	"$bin/bk-ledger" compact -q || die "bk-ledger compact"
	while next_round 3; do against_zstd_rg "1,000 ids" "<= 1"; done
	"$bin/bk-ledger" index -q app || die "bk-ledger index"
	while next_round 3; do against_zstd_rg "1,000 ids with an index" "<= 1"; done
	reset_servers
	start_bookie b1
	bookie=${pids[-1]}
	"$tools/mixed_log" $((search_mb / 10 + 1)) |
	    awk '{ print $0, "клиент=иванов" NR % 50000 "-й" }' >"$dir/log"
	one_copy bk-add app "$dir/log" || die "bk-add"
	seq -f 'ИВАНОВ%g-Й' 1 50 50000 >"$dir/ids"
	zstd -q -1 --rm "$dir/log" || die "zstd"
	"$bin/bk-ledger" compact -q || die "bk-ledger compact"
	while next_round 3; do against_zstd_rg "1,000 Cyrillic names with -i" "<= 1" -i; done
	reset_servers
	start_bookie b1
	bookie=${pids[-1]}
	"$tools/request_log" json $((search_mb / 10 + 1)) >"$dir/log" || die "request_log"
	one_copy bk-add app "$dir/log" || die "bk-add"
	awk 'length > 256 && ++n % 7 == 0 && n <= 7000' "$dir/log" >"$dir/ids"
	zstd -q -1 --rm "$dir/log" || die "zstd"
	"$bin/bk-ledger" compact -q || die "bk-ledger compact"
	while next_round 3; do against_zstd_rg "1,000 lines of over 256 bytes" "<= 0.5"; done
	reset_servers
}
