# many_logs.bash: the round trips of commands that handle 30 small logs. Loaded by run.
# shellcheck shell=bash disable=SC2034,SC2154

# many_logs_row DESCRIPTION TARGET ARGUMENT...
many_logs_row() {
	report "round trips, $1" "$(count_trips "$bin/bk-ledger" "${@:3}")" "<= $2"
}

measure_many_logs() {
	local routes direct n
	local -x BK_CLUSTER
	start_lockstep_cluster
	mkdir "$dir/in"
	for n in {10..39}; do seq 50 >"$dir/in/$n"; done
	while next_round 3; do
		unhindered bk-ship -q "app$round.%f" "$dir/in/*"
		compare "round trips, list --names" "bk-ledger logs" \
		    "$(count_trips "$bin/bk-ledger" list --names)" \
		    "$(count_trips "$bin/bk-ledger" logs)" "<= 1"
		many_logs_row "index --match" 30 index -q --match 'app*'
		many_logs_row truncate 45 truncate -qy --older 30d "app$round".{10..39}
		many_logs_row "delete --match" 45 delete -qy --match 'app*'
		[ "$(wc -l <"$dir/out")" = 30 ] || die "bk-ledger has not deleted the logs"
	done
	reset_servers
}
