# tally.bash: counts most lines of a JSON log, with this tree and with release 0.8.0. Loaded by
# run.
# shellcheck shell=bash disable=SC2034,SC2154

release_0_8=46c6688bca791158f04d715dd1655dd1760a92af

# Prints the first two processors that this process may use, as a list for taskset.
two_processors() {
	python3 -c 'import os; print(*sorted(os.sched_getaffinity(0))[:2], sep=",")'
}

# against_release DESCRIPTION OPTION...
against_release() {
	local query=(--where 'status<300' --tally "${@:2}" app)
	cost_of ours "$bookie" taskset -c "$processors" "$bin/bk-read" "${query[@]}"
	cost_of peer "$bookie" taskset -c "$processors" "$old/bk-read" "${query[@]}"
	is_our_answer <"$dir/peer.out" || die "the answers differ: $1"
	report "% on one thread, $1" "${cost[ours,share]}" "<= 30"
	compare "CPU ms, $1" "release 0.8.0" "${cost[ours,cpu]}" "${cost[peer,cpu]}" "<= 0.7"
	compare "ms, $1" "release 0.8.0" "${cost[ours,wall]}" "${cost[peer,wall]}" "<= 0.6"
}

measure_tally() {
	local top=$PWD release=$release_0_8 optimized=yes old bookie processors
	local -A cost
	local -x BK_CLUSTER=local:$dir/store
	# shellcheck source=/dev/null
	. t/lib/shell/releases.bash
	build_release >&2 || die "cannot build release 0.8.0"
	processors=$(two_processors)
	store_requests json
	while next_round 5; do
		against_release "a count of many matches"
		against_release "many matches by path" -o '%{path}'
	done
	reset_servers
}
