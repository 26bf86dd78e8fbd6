# merge.bash: the speed of bk-read --merge. Loaded by run.
# shellcheck shell=bash disable=SC2034,SC2154

read_logs() { "$bin/bk-read" --match 'app.*' "$@"; }

# Deals an access log out to 100 concurrent writers, 100 lines at a time. Compares
# merging their logs with reading them in turn.
measure_merge() {
	local i fd inputs=() writers=()
	local -x BK_CLUSTER=local:$dir/store
	reset_servers
	start_bookie b1
	# The writers start one by one, since they share the embedded store's lock.
	for i in {0..99}; do
		mkfifo "$dir"/{input,ready}"$i"
		one_copy bk-add --ready-fd 5 "app.$i" <"$dir/input$i" 5>"$dir/ready$i" &
		writers+=($!)
		exec {fd}>"$dir/input$i"
		inputs+=("$fd")
		read -r <"$dir/ready$i" || die "bk-add"
	done
	link_access_log "$dir/access.log"
	awk -v to="$dir/input" '{print >(to int(NR / 100) % 100)}' "$dir/access.log"
	for fd in "${inputs[@]}"; do exec {fd}>&-; done
	for i in "${writers[@]}"; do wait "$i" || die "bk-add"; done
	while next_round 5; do
		compare "entries/s, merge of 100 logs" "read in turn" \
		    "$(line_rate read_logs --merge)" "$(line_rate read_logs)" ">= 0.5"
	done
}
