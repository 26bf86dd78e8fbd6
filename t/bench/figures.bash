# figures.bash: tables and graphs of throughput, latency, memory and failover time
# as the load grows. Loaded by run.
# shellcheck shell=bash disable=SC2034,SC2154

# The output folder. With -w it is t/bench/figures.
figures=build/figures

# Varies the number of ledgers and of outstanding adds, with entries of 128 bytes.
add_points() {
	local ledgers outstanding n out
	echo '# ledgers, outstanding adds, adds/s, p50, p99, p99.9 and longest in us'
	for ledgers in 1 400 100000; do
		for outstanding in 1 4 16 64 256 1024 4096; do
			reset_servers
			start_bookie b1
			n=$((outstanding * 2000))
			[ "$n" -lt 400000 ] || n=400000
			out=$("$tools/adds" -l $ledgers -o $outstanding -n $n \
			    "$address") || die adds
			echo "$ledgers $outstanding $out"
		done
		printf '\n\n'
	done
}

# Varies the number of topics up to BENCH_TOPICS, with ten subscriptions each.
topic_points() {
	local most=$topics bytes
	echo '# topics, resident bytes of the hub, ms until publishing resumes after failover'
	for topics in 1000 10000 100000 1000000; do
		[ "$topics" -le "$most" ] || break
		subscriptions=$((topics * 10))
		build
		bytes=$(resident "$hub")
		take_over h2
		echo "$topics $bytes ${ms% *}"
	done
	topics=$most
	subscriptions=$((topics * 10))
	hub=
}

measure_figures() {
	[ -z "$write" ] || figures=t/bench/figures
	mkdir -p $figures
	add_points >$figures/adds.txt
	topic_points >$figures/topics.txt
	gnuplot -e "folder='$figures'" t/bench/figures.gnuplot || die gnuplot
	echo "bench: the graphs are in $figures" >&2
}
