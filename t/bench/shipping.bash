# shipping.bash: the cost of storing each line of a file exactly once. Loaded by run.
# shellcheck shell=bash disable=SC2034,SC2154

# Compares the first run of bk-add --resume with a plain bk-add of the same file.
measure_resume() {
	local -x BK_CLUSTER=local:$dir/store
	reset_servers
	link_access_log "$dir/input"
	start_bookie b1
	# A new bookie is slower, because it is still creating its journal segments.
	one_copy bk-add warm-up "$dir/input" || die "bk-add"
	while next_round 5; do
		compare "lines/s, bk-add --resume" bk-add \
		    "$(line_rate one_copy bk-add --resume "resumed$round" "$dir/input")" \
		    "$(line_rate one_copy bk-add "plain$round" "$dir/input")" ">= 0.7"
	done
	prints "$dir/input" "$bin/bk-read" resumed5 || die "read-back"
}
