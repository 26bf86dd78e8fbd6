# library.bash: appends and takeovers through libbk's public interface. Loaded by run.
# shellcheck shell=bash disable=SC2034,SC2154

# Like add_latency, but with the library as the client.
measure_append() {
	local out
	reset_servers
	start_bookie b1
	while next_round 15; do
		out=$(BK_CLUSTER=local:$dir/store "$tools/library" append "log$round" 1000 \
		    'ensemble 1') || die library
		compare "p50 us, one bk_append() at a time" "raw synced echo" \
		    "$(first <<<"$out")" \
		    "$("$tools/raw_echo" "$dir/raw" 1000 | first)" "<= 1.25"
	done
}

# results_of NAME: prints the lines of the caller's $out that start with NAME.
results_of() { sed -n "s/^$1 //p" <<<"$out"; }

# t/interop/java/bench/Library.java describes the runs. Apache gets its best run.
measure_library() {
	local out ours
	reset_servers
	out=$(TMPDIR=$dir t/interop/run --bench-library 1) || die "java: $out"
	for ours in $(results_of pipeline); do
		compare "appends/s, 128 B, 3 replicas" "Apache's" \
		    "$ours" "$(results_of apache | first)" ">= 5"
	done
	for ours in $(results_of takeover | first); do
		compare "us, takeover until the first append" "Apache's" \
		    "$ours" "$(results_of apache | second)" "<= 0.7"
	done
}
