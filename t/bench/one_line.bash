# one_line.bash: the exact costs of storing, reading and finding one line. Loaded by run.
# shellcheck shell=bash disable=SC2034,SC2154

# lockstep [OPTION...] -- COMMAND...: $routes is as in distance.bash.
lockstep() {
	# shellcheck disable=SC2046 # a list of options
	python3 -S t/lib/shell/lockstep.py $(printf -- '--route %s:%s ' "${routes[@]}") \
	    --count "$dir/trips" "$@" </dev/null >"$dir/out"
}

count_trips() { lockstep -- "$@" && cat "$dir/trips"; }

# unhindered PROGRAM ARGUMENT...: runs it through a proxy that withholds nothing.
unhindered() { lockstep --at 0 -- "$bin/$1" "${@:2}" || die "$*"; }

# one_line_row DESCRIPTION TARGET PROGRAM ARGUMENT...: the shipped file first gains a line.
one_line_row() {
	echo line >>"$dir/growing"
	report "round trips, $1" "$(count_trips "$bin/$3" "${@:4}")" "<= $2"
}

# start_lockstep_hub CLUSTER: the hub reaches its bookie without the proxy.
start_lockstep_hub() {
	local port
	port=$(t/lib/shell/free-port)
	"$bin/bk-ledger" cluster init --cluster "$1" >/dev/null || die "cluster init"
	local bookie_options=(--cluster "$1")
	start_bookie hub-bookie
	start_hub h1 --cluster "$1" --shards 1 --advertise "127.0.0.1:$port"
	routes+=("$port" "${address#*:}")
}

# Starts ZooKeeper and three bookies, and sets $routes, $BK_CLUSTER and ZooKeeper's own
# port $direct.
start_lockstep_cluster() {
	local port name
	reset_servers
	direct=$(t/lib/shell/free-port) port=$(t/lib/shell/free-port)
	start_zookeeper "$direct"
	routes=("$port" "$direct")
	BK_CLUSTER=zk://127.0.0.1:$port/l
	for name in b1 b2 b3; do
		start_distant_bookie $name "zk://127.0.0.1:$direct/l"
	done
}

round_trip_rows() {
	local routes direct hubs
	local -x BK_CLUSTER
	start_lockstep_cluster
	hubs=${BK_CLUSTER%/l}/hubs
	start_lockstep_hub "zk://127.0.0.1:$direct/hubs"
	echo line >"$dir/growing"
	unhindered bk-add -m line single
	unhindered bk-add -m line lines
	unhindered bk-ship --plain shipped "$dir/growing"
	unhindered bk-ship app "$dir/growing"
	unhindered bk-ship 'web.%h.%f' "$dir/grow*"
	unhindered hub-sub --cluster "$hubs" -s s -c 0 topic
	while next_round 3; do
		one_line_row bk-add 11 bk-add -m line lines
		one_line_row "bk-ship --plain" 17 bk-ship --plain shipped "$dir/growing"
		one_line_row bk-ship 17 bk-ship app "$dir/growing"
		one_line_row "bk-ship with %f" 28 bk-ship 'web.%h.%f' "$dir/grow*"
		one_line_row bk-read 7 bk-read single
		one_line_row hub-pub 8 hub-pub --cluster "$hubs" -m line topic
	done
	reset_servers
}

finding_row() {
	local routes direct id file trips
	local -x BK_CLUSTER
	start_lockstep_cluster
	mkdir "$dir/in"
	"$tools/mixed_log" 36 >"$dir/log" || die "mixed_log"
	split -n l/30 --additional-suffix=.log "$dir/log" "$dir/in/"
	unhindered bk-ship 'app.%h.%f' "$dir/in/*.log"
	unhindered bk-ledger index -q --match 'app.*'
	for file in "$dir"/in/*; do tail -n 100 "$dir/log" >>"$file"; done
	unhindered bk-ship 'app.%h.%f' "$dir/in/*.log"
	while next_round 3; do
		id=$(sed -n "$((round * 9000)),\${/ - - /{s/.*=//p;q}}" "$dir/log")
		trips=$(count_trips "$bin/bk-read" --match 'app.*' --find "$id")
		grep -qw "$id" "$dir/out" || die "bk-read has not found $id"
		report "round trips, --find in 30 logs" "$trips" "<= 35"
	done
	reset_servers
}

instructions_row() {
	reset_servers
	start_bookie b1
	set -- "$bin/bk-add" --cluster "local:$dir/store" -E 1 -W 1 -A 1 -m line log
	"$@" || die "bk-add"
	valgrind -q --tool=callgrind --callgrind-out-file="$dir/profile" "$@" || die "valgrind"
	report "million instructions, bk-add" \
	    "$(awk '/^totals:/ { print $2 / 1e6 }' "$dir/profile")" "<= 7.5"
	reset_servers
}

measure_one_line() {
	round_trip_rows
	finding_row
	instructions_row
}
