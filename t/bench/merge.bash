# merge.bash: the speed of bk-read --merge. Loaded by run.
# shellcheck shell=bash disable=SC2034,SC2154

# read_logs OPTION...: prints the elapsed milliseconds of reading all logs, and the
# milliseconds of processor time that bk-read used.
read_logs() {
	local TIMEFORMAT='%R %U %S'
	{ time "$bin/bk-read" --match 'app.*' "$@" >/dev/null; } 2>"$dir/time" ||
	    die "bk-read $*"
	awk '{print $1 * 1000, ($2 + $3) * 1000}' "$dir/time"
}

# Deals an access log out to 100 concurrent writers, 100 lines at a time. Compares
# merging their logs with reading them in turn.
measure_merge() {
	local i fd merged in_turn inputs=() writers=()
	local -x BK_CLUSTER=local:$dir/store
	reset_servers
	start_bookie b1
	# The writers start one by one, since they share the embedded store's lock.
	for i in {0..99}; do
		mkfifo "$dir/input$i"
		one_copy bk-add "app.$i" <"$dir/input$i" &
		writers+=($!)
		exec {fd}>"$dir/input$i"
		inputs+=("$fd")
		echo first >&"$fd"
		until "$bin/bk-ledger" show "app.$i" >/dev/null 2>&1; do
			kill -0 "${writers[-1]}" || die "bk-add"
			sleep 0.01
		done
	done
	access_log "$access_lines" |
	    awk -v to="$dir/input" '{print >(to int(NR / 100) % 100)}'
	for fd in "${inputs[@]}"; do exec {fd}>&-; done
	for i in "${writers[@]}"; do wait "$i" || die "bk-add"; done
	while next_round 5; do
		merged=$(read_logs --merge) && in_turn=$(read_logs) || exit
		merge_row "entries/s, merge of 100 logs" first ">= 0.5"
		merge_row "the same per CPU second of bk-read" second ""
	done
}

merge_row() { # DESCRIPTION COLUMN TARGET
	compare "$1" "read in turn" "$(per_second "$("$2" <<<"$merged")")" \
	    "$(per_second "$("$2" <<<"$in_turn")")" "$3"
}
