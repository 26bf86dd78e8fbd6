# Draws the tables of figures.bash as SVG and PNG graphs:
#	gnuplot -e "folder='t/bench/figures'" t/bench/figures.gnuplot

set style data linespoints
set grid back linetype 1 linewidth 0.7 linecolor rgb "#dddddd"
set border 3
set tics nomirror
set key top left
set linetype 1 linewidth 2 pointtype 7 linecolor "#1f6fb4"
set linetype 2 linewidth 2 pointtype 5 linecolor "#d9702a"
set linetype 3 linewidth 2 pointtype 9 linecolor "#3a9150"
adds = folder . "/adds.txt"
topics = folder . "/topics.txt"

do for [kind in "svg png"] {
	if (kind eq "svg") {
		set terminal svg size 720,440 font "sans-serif,13"
	} else {
		set terminal pngcairo size 1080,660 font "sans,13" fontscale 1.3
	}

	set logscale xy
	set format "%.0s%c"
	set output folder . "/adds." . kind
	set title "Adds a second, 128 bytes, each on disk"
	set xlabel "adds on their way at a time"
	plot adds index 0 using 2:3 title "one ledger", \
	    adds index 1 using 2:3 title "400 ledgers", \
	    adds index 2 using 2:3 title "100,000 ledgers"

	set output folder . "/latency." . kind
	set title "Time to add, 400 ledgers"
	set ylabel "ms"
	set format y "%g"
	plot adds index 1 using 2:($6 / 1000) title "p99.9", \
	    adds index 1 using 2:($5 / 1000) title "p99", \
	    adds index 1 using 2:($4 / 1000) title "p50"

	set output folder . "/memory." . kind
	set title "Memory of a hub, ten subscriptions a topic"
	set xlabel "topics"
	set ylabel "MB"
	plot topics using 1:($2 / 1e6) notitle

	set output folder . "/failover." . kind
	set title "A hub is killed: until another has taken messages to its topics"
	set ylabel "s"
	unset logscale y
	set yrange [0:]
	plot topics using 1:($3 / 1000) notitle
	set yrange [*:*]
	unset ylabel
	unset output
}
