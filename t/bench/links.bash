# links.bash: transfers over links of limited speed. Needs root. Loaded by run.
# shellcheck shell=bash disable=SC2034,SC2154

# shellcheck source=/dev/null
. t/lib/shell/sites.bash

# start_sites SITE...: creates the sites, starts ZooKeeper in the centre and sets
# $BK_CLUSTER.
start_sites() {
	local site
	reset_servers
	new_centre || die "cannot create a network namespace; run as root"
	for site; do new_site "$site" || die "cannot create a link"; done
	pids+=("${netns_pid[@]}")
	start_zookeeper 2181 "$centre" exec_at centre
	BK_CLUSTER=zk://$centre:2181/l
}

# start_bookie_at PLACE N: starts the bookie bN.
start_bookie_at() {
	local home=$dir/b$2
	mkdir "$home"
	exec_at "$1" "$bin/bk-bookied" --listen "${site_address[$1]-$centre}:318$2" \
	    --data "$home" --ports-file "$home/ports" --ready-fd 5 \
	    5>"$home/ready" >"$home/log" 2>&1 &
	await_ready "b$2"
}

# over_link COMMAND...: sets $ms and $bytes to the command's time and traffic. A warning
# fails the measurement.
over_link() {
	bytes=$(link_bytes office)
	ms=$(duration "$@" 2>"$dir/warnings")
	bytes=$(($(link_bytes office) - bytes))
	[ ! -s "$dir/warnings" ] || die "$(head -n 3 "$dir/warnings")"
}

# share_rows PROGRAM COPIES COMMAND...: compares the command with socat, which has moved
# one copy of the data.
share_rows() {
	over_link "${@:3}"
	compare "ms for socat at $mbit Mbit/s" "$1" $((${raw_ms%.*} * $2)) "$ms" ">= 0.9"
	compare "bytes of $1 at $mbit Mbit/s" socat "$bytes" $((raw_bytes * $2)) "<= 1.15"
}

# link_rows MBIT: one copy of the data needs ten seconds.
link_rows() {
	local mbit=$1 n ms bytes raw_ms raw_bytes
	local -x BK_CLUSTER
	start_sites office
	shape_link office $((mbit * 1000))
	head -c $((mbit * 1250000)) /dev/urandom >"$dir/input"
	exec_at centre socat -U TCP-LISTEN:4000,fork "OPEN:$dir/input" &
	pids+=($!)
	for n in 1 2 3 4; do start_bookie_at centre $n; done
	at centre "$bin/bk-add" --raw stored "$dir/input" || die "bk-add"
	at centre "$bin/bk-ledger" export stored >"$dir/exported" || die "bk-ledger export"
	while next_round 3; do
		over_link prints "$dir/input" at office socat -u "TCP:$centre:4000" -
		raw_ms=$ms raw_bytes=$bytes
		share_rows bk-add 3 at office "$bin/bk-add" --raw "added-$round" "$dir/input"
		share_rows import 3 at office "$bin/bk-ledger" import -q "copy-$round" \
		    <"$dir/exported"
		share_rows bk-read 1 prints "$dir/input" at office "$bin/bk-read" --raw "added-$round"
		share_rows export 1 prints "$dir/exported" at office "$bin/bk-ledger" export stored
	done
	reset_servers
}

measure_link10() { link_rows 10; }
measure_link2() { link_rows 2; }

# with_bad_bookie none|frozen|slow|trickling COMMAND...: prints the command's milliseconds
# while the third bookie has that fault.
with_bad_bookie() {
	case $1 in
	frozen) kill -STOP "${pids[-1]}" ;;
	slow) shape_link site3 8000 ;;
	trickling) shape_link site3 64 ;;
	esac
	duration "${@:2}"
	kill -CONT "${pids[-1]}"
	shape_link site3 80000
	until [ "$(at centre "$bin/bk-ledger" bookies | grep -c writable)" = 3 ]; do sleep 1; done
}

# time_add FAULT
time_add() { with_bad_bookie "$1" at centre "$bin/bk-add" -q --raw added "$dir/input"; }

# time_read FAULT: a reader chooses its first bookie at random, and loses time if that is the
# bad one. The result is therefore the mean of four reads.
time_read() {
	for _ in 1 2 3 4; do
		with_bad_bookie "$1" prints "$dir/input" at centre "$bin/bk-read" -q --raw stored
	done | awk '{ sum += $1 } END { if (NR == 4) print sum / NR }'
}

# A healthy transfer takes about 4.2 s. The target adds the 2.3 s that a bad bookie may cost in
# t/sim/cluster/bad_bookie.c.
measure_bad_bookie() {
	local n fault command healthy
	local -x BK_CLUSTER
	start_sites site{1,2,3}
	for n in 1 2 3; do
		shape_link site$n 80000
		start_bookie_at site$n $n
	done
	head -c 40000000 /dev/urandom >"$dir/input"
	at centre "$bin/bk-add" --raw stored "$dir/input" || die "bk-add"
	while next_round 3; do
		for command in add read; do
			healthy=$("time_$command" none)
			for fault in frozen slow trickling; do
				compare "ms for bk-$command, one $fault bookie" "healthy cluster" \
				    "$("time_$command" $fault)" "$healthy" "<= 1.6"
			done
		done
	done
	reset_servers
}
