# batches.bash: how bk-add, bk-read and repair behave with other kinds and sizes of
# input. Loaded by run.
# shellcheck shell=bash disable=SC2034,SC2154

# usage COMMAND...: prints the command's seconds and its peak memory in KiB.
usage() {
	/usr/bin/time -f '%e %M' -o "$dir/usage" "$@" >/dev/null || die "$*"
	cat "$dir/usage"
}

# Prints the median time to find the middle one of the log's entries by its time.
search_ms() { # NAME ENTRIES
	local time
	time=$("$bin/bk-read" -n +$(($2 / 2)) -c 1 -o '%T{iso}' "$1") ||
	    die "bk-read $1"
	median_ms "$bin/bk-read" --since "$time" -c 1 "$1"
}

# Compares an access log with one of ten times its size, each on a new bookie.
measure_growth() {
	local n add=() read=() search=() bookie=()
	local -x BK_CLUSTER=local:$dir/store
	link_access_log "$work/growth1"
	repeated 10 "$work/growth1" >"$work/growth10" || die "cannot write the log"
	while next_round 3; do
		for n in 1 10; do
			reset_servers
			sync
			start_bookie b1
			add[n]=$(usage "$bin/bk-add" -E 1 -W 1 -A 1 log "$work/growth$n")
			read[n]=$(usage "$bin/bk-read" log)
			search[n]=$(search_ms log $((n * access_lines)))
			bookie[n]=$(peak "${pids[-1]}")
		done
		growth "s, bk-add" "${add[10]% *}" "${add[1]% *}" "<= 12"
		growth "s, bk-read" "${read[10]% *}" "${read[1]% *}" "<= 12"
		growth "ms, bk-read --since" "${search[10]}" "${search[1]}" "<= 2"
		growth "peak kB, bk-add" "${add[10]#* }" "${add[1]#* }" "<= 1.5"
		growth "peak kB, bk-read" "${read[10]#* }" "${read[1]#* }" "<= 1.5"
		growth "peak kB, bookie" "${bookie[10]}" "${bookie[1]}" "<= 3"
	done
	rm "$work"/growth{1,10}
	sleep 30
	report "MB resident, bookie 30 s after that" \
	    "$(resident_mb "${pids[-1]}")" "<= 8"
}

growth() { compare "$1, 10 access logs" "1 access log" "${@:2}"; }

# Compares adding random bytes with and without the attempt to compress them. The
# second row is for lines that are each acknowledged before the next is written.
measure_compression() {
	local i line writer
	local -x BK_CLUSTER=local:$dir/store
	reset_servers
	start_bookie b1
	head -c 50000000 /dev/urandom >"$dir/random"
	echo 'compression = none' >"$dir/none.conf"
	# A new bookie is slower, because it is still creating its journal segments.
	one_copy bk-add warm-up "$dir/random" "$dir/random" "$dir/random" ||
	    die "bk-add"
	while next_round 25; do
		compare "ms, bk-add of random bytes" "no compression" \
		    "$(duration one_copy bk-add "zstd$round" "$dir/random")" \
		    "$(BK_CONFIG=$dir/none.conf duration one_copy bk-add "none$round" \
		    "$dir/random")" "<= 1.1"
	done

	reset_servers
	start_bookie b1
	access_log 30000 >"$dir/input"
	coproc one_copy bk-add -o '%e\n' log
	writer=$!
	while IFS= read -r line; do
		echo "$line" >&"${COPROC[1]}"
		read -r _ <&"${COPROC[0]}" || die "bk-add of single lines"
	done <"$dir/input"
	i=${COPROC[1]}
	exec {i}>&-
	wait "$writer" || die "bk-add of single lines"
	compare "kB on disk, lines added one at a time" "their size" \
	    "$(data_kb b1)" "$(du -k "$dir/input" | cut -f1)" "<= 0.25"
}

# Kills one of the two bookies that have a log, and repairs the log on a third.
measure_repair() {
	local added repaired
	local -x BK_CLUSTER=local:$dir/store
	while next_round 3; do
		reset_servers
		link_access_log "$dir/input"
		start_bookie b1
		added=$(line_rate one_copy bk-add one "$dir/input")
		start_bookie b2
		"$bin/bk-add" -E 2 -W 2 -A 2 two "$dir/input" || die "bk-add"
		stop "${pids[-1]}"
		start_bookie b3
		repaired=$(line_rate "$bin/bk-ledger" replicate -q two)
		stop "${pids[0]}"
		prints "$dir/input" "$bin/bk-read" two || die "read-back"
		compare "entries/s, bk-ledger replicate" bk-add "$repaired" "$added" ">= 0.5"
	done
}

# repair_in_place DESCRIPTION TARGET COMMAND...: repairs the bookie b2 after COMMAND has
# removed its data, and then copies the same log to a spare bookie.
repair_in_place() {
	local refilled copied
	local -x BK_CLUSTER=local:$dir/store
	while next_round 3; do
		reset_servers
		link_access_log "$dir/input"
		start_bookie b1
		start_bookie b2
		"$bin/bk-add" -E 2 -W 2 -A 2 two "$dir/input" || die "bk-add"
		stop "${pids[-1]}"
		"${@:3}" || die "$3"
		start_bookie b2
		refilled=$(duration "$bin/bk-ledger" replicate -q two)
		stop "${pids[0]}"
		start_bookie b3
		copied=$(duration "$bin/bk-ledger" replicate -q two)
		prints "$dir/input" "$bin/bk-read" --bookie b3 two || die "read-back"
		compare "$1" "copy to a spare" "$refilled" "$copied" "$2"
	done
}

replace_disk() {
	rm -r "$dir/b2" && "$bin/bk-ledger" bookie --accept-damage b2 >/dev/null
}

measure_refill() {
	repair_in_place "ms, refill of a new disk" "<= 2" replace_disk
	repair_in_place "ms, repair of lost entry logs" "<= 4" \
	    find "$dir/b2" -name '*.log' -delete
}
