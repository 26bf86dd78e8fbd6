# latency.bash: the latency of adds while a bookie has other work, and the speed
# of journal replay. Loaded by run.
# shellcheck shell=bash disable=SC2034,SC2154

# Prints half of the bookie's highest rate of adds.
half_speed() {
	local rate
	rate=$("$tools/adds" -b 9000 "$address" | first)
	echo $((rate / 2))
}

# On a virtual machine, the disk can stall for 0.3 s a few seconds after much of the
# page cache is dropped, even for a raw commit loop that runs alone. That stall would
# decide the p99 latency, so wait until it has passed.
uncache_and_settle() {
	uncache "$1"
	sleep 5
}

# Adds run while four readers read an uncached backlog. The reference is a raw commit
# loop beside a raw read of the same files, because the disk delays that too. The raw
# read bypasses the page cache: filling the cache can stall a virtual disk for 0.3 s,
# which would make the reference too easy to beat.
measure_backlog() {
	local ours raw rate readers first
	reset_servers
	start_bookie b1
	"$tools/adds" -b 2000 -n 10000000 "$address" >/dev/null || die adds
	rate=$(($(half_speed) / 2))
	while next_round 5; do
		uncache_and_settle b1
		readers=()
		for first in 2000 2100 2200 2300; do
			"$tools/adds" -R -p 25000 -b $first -n 2500000 -o 100 \
			    "$address" >/dev/null &
			readers+=($!)
		done
		ours=$("$tools/adds" -b "${round}5000" -r "$rate" -n $((rate * 10)) \
		    -o 1000000 "$address" | third)
		stop "${readers[@]}"
		uncache_and_settle b1
		find "$dir/b1" -name '*.log' -print0 | xargs -0 -I{} \
		    dd if={} of=/dev/null bs=1M iflag=direct status=none &
		raw=$("$tools/journal_raw" "$dir/raw" 128 $((rate * 10)) "$rate" | third)
		wait $! || die 'cannot read the entry logs'
		compare "p99 us, adds with 4 backlog readers" "raw group commit" \
		    "$ours" "$raw" "<= 2"
	done
}

# Divides the journal's size by the time that a killed bookie needs to become ready.
measure_replay() {
	local ours size began
	while next_round 3; do
		reset_servers
		bookie_options=(--memory 2G)
		start_bookie b1
		"$tools/adds" -n 5000000 "$address" >/dev/null || die adds
		kill_bookies
		uncache b1
		size=$(find "$dir/b1" -name 'journal.*' -printf '%s\n' |
		    awk '{n += $1} END {print n}')
		rm -f "$dir/b1/ready" "$dir/b1/ports"
		began=$EPOCHREALTIME
		start_bookie b1
		ours=$(rate_since "$began" "$EPOCHREALTIME" "$size")
		bookie_options=()
		kill_bookies
		find "$dir/b1" -name 'journal.*' -exec cat {} + >"$dir/all" || die "cat"
		compare "bytes/s, journal replay" "raw pread" \
		    "$ours" "$("$tools/raw_read" "$dir/all" "$size" | first)" ">= 0.5"
	done
}
