# gate.bash: admitted machines that reach one server through its gate. Loaded by run.
# shellcheck shell=bash disable=SC2034,SC2154

gate_machines=1000
[ -z "${BENCH_LINES-}" ] || gate_machines=20
# A command that runs the gate, or nothing.
beside_bookie=()

start_gate() {
	# An earlier gate's files would pass for this one's, which SIGUSR1 kills until it is ready.
	rm -rf "$dir/gate"
	mkdir "$dir/gate"
	"${beside_bookie[@]}" "$bin/bk-gate" --listen "127.0.0.1:$gate_port" --ports-file "$dir/gate/ports" \
	    --cluster "$gate_store" --ready-fd 5 5>"$dir/gate/ready" >"$dir/gate/log" 2>&1 &
	await_ready gate
	gate_pid=${pids[-1]}
}

# start_gated_server [BOOKIE_OPTION...]: sets $BK_CONFIG to the server's, and $bookie_port.
start_gated_server() {
	local bookie_options=("$@")
	reset_servers
	BK_CONFIG=/dev/null
	gate_store=local:$dir/store gate_port=$(t/lib/shell/free-port)
	echo "* $("$bin/bk-bookied" --keygen "$dir/server.key")" >"$dir/peers"
	printf '%s\n' "key-file $dir/server.key" "peers-file $dir/peers" >"$dir/config"
	if [ -n "$behind" ]; then
		start_gated_zookeeper
		bookie_options+=(--cluster "bk://127.0.0.1:$gate_port")
	else
		echo "cluster $gate_store" >>"$dir/config"
	fi
	BK_CONFIG=$dir/config
	start_bookie b1
	bookie_port=${address#*:}
	[ -n "$behind" ] || start_gate
}

# The server's programs use the gate too, as they do on three servers.
start_gated_zookeeper() {
	local port
	port=$(t/lib/shell/free-port)
	start_zookeeper "$port"
	gate_store=zk://127.0.0.1:$port/ledgers
	"$bin/bk-ledger" cluster init --cluster "$gate_store" >/dev/null || die "cluster init"
	printf '%s\n' "cluster bk://127.0.0.1:$gate_port" 'ensemble 1' 'write-quorum 1' \
	    'ack-quorum 1' >>"$dir/config"
	BK_CONFIG=$dir/config start_gate
}

# admit_sender NAME PORT: creates the machine's key, and its configuration NAME.conf.
admit_sender() {
	"$bin/bk-ledger" admit -q "$1" "$("$bin/bk-bookied" --keygen "$dir/$1.key")" >/dev/null ||
	    die "bk-ledger admit"
	printf '%s\n' "cluster bk://127.0.0.1:$2" "key-file $dir/$1.key" \
	    "peers-file $dir/peers" >"$dir/$1.conf"
}

as_web() { "$bin/$1" -C "$dir/web.conf" "${@:2}"; }

time_gated_lines() {
	echo line >>"$dir/in/file"
	clock add as_web bk-add growing.web "$dir/line"
	clock read prints "$dir/line" as_web bk-read single.web
	clock ship as_web bk-ship fixed.web "$dir/in/file"
	clock ship-named as_web bk-ship 'named.web.%f' "$dir/in/*"
}

gate_trip_rows() {
	local routes=() proxy='' port delay=0 rtt=300
	local -A elapsed
	# As on a real server, the gate reaches the bookie without the delay. It uses the Unix
	# socket of an embedded cluster, and otherwise its own address for the bookie's name.
	# shellcheck disable=SC2016 # for the inner shell
	local beside_bookie=(unshare -rm sh -c 'mount --bind "$0" /etc/hosts && exec "$@"'
	    "$dir/.hosts")
	echo '127.0.0.2 localhost' >"$dir/.hosts"
	port=$(t/lib/shell/free-port)
	start_gated_server --advertise "localhost:$port" --listen "unix:$dir/socket" \
	    --listen "127.0.0.2:$port"
	routes+=("$port" "$bookie_port")
	port=$(t/lib/shell/free-port)
	routes+=("$port" "$gate_port")
	admit_sender web "$port"
	mkdir "$dir/in"
	echo line >"$dir/line"
	set_delay 0
	as_web bk-add single.web "$dir/line" || die "bk-add"
	time_gated_lines
	while next_round 3; do
		both_passes time_gated_lines
		trips_row add "${behind}round trips of bk-add" "<= 14.5"
		trips_row read "${behind}round trips of bk-read" "<= 7.5"
		trips_row ship "${behind}round trips of bk-ship" "<= 20.5"
		trips_row ship-named "${behind}round trips of bk-ship with %f" "<= 30.5"
	done
}

add_gated() { as_web bk-add "$1.web" "$dir/large"; }
add_direct() { one_copy bk-add --cluster "$gate_store" "$1" "$dir/large"; }
read_gated() { as_web bk-read "$1.web"; }
read_direct() { "$bin/bk-read" --cluster "$gate_store" "$1"; }

# bulk_row add|read DESCRIPTION: compares the medians of seven pairs. The sides take turns
# to go first.
bulk_row() {
	local n side sides=(gated direct)
	rm -f "$dir"/ms.*
	for n in {1..7}; do
		for side in "${sides[n % 2]}" "${sides[1 - n % 2]}"; do
			duration "$1_$side" "large$n" >>"$dir/ms.$side"
		done
	done
	compare "$2" "no gate" "$(sort -n "$dir/ms.gated" | sed -n 4p)" \
	    "$(sort -n "$dir/ms.direct" | sed -n 4p)" "<= 1.05"
}

gate_bulk_rows() {
	while next_round 5; do
		start_gated_server
		admit_sender web "$gate_port"
		million_lines "$dir/large"
		bulk_row add "${behind}ms to write 108 MB"
		bulk_row read "${behind}ms to read 108 MB"
	done
}

# Each of LMDB's two meta pages has the number of a transaction, and one is the latest.
store_transactions() {
	local page
	for page in 0 "$(getconf PAGESIZE)"; do
		od -An -tu8 -j $((page + 144)) -N8 "$dir"/store/data.mdb
	done | sort -n | tail -n 1
}

gate_shipment_rows() {
	local before
	while next_round 3; do
		start_gated_server
		admit_sender web "$gate_port"
		mkdir "$dir/in"
		"$tools/mixed_log" 6 >"$dir/log" || die "mixed_log"
		split -d -a 3 -n l/300 "$dir/log" "$dir/in/"
		before=$(store_transactions)
		as_web bk-ship -q 'app.web.%f' "$dir/in/*" || die "bk-ship"
		report "transactions, first bk-ship of 300 files" \
		    $(($(store_transactions) - before)) "<= 600"
	done
}

# fleet_stores WORD: gives each machine this line, and waits until all have stored it.
fleet_stores() {
	local n end=$((SECONDS + 300))
	for ((n = 1; n <= gate_machines; n++)); do echo "$1" >>"$dir/machines/$n/log"; done
	until [ "$("$bin/bk-read" -q --match 'file.*' -o '%s\n' | grep -cx "$1")" = "$gate_machines" ]
	do
		((SECONDS < end)) || die "some machines did not store '$1'"
		sleep 0.5
	done
}

# A shipper can add to its open ledger without the gate, so also wait for its session. With
# ZooKeeper, the bookie has one too.
fleet_resumes() {
	local end=$((SECONDS + 300))
	start_gate
	until kill -USR1 "$gate_pid" && sleep 0.2 &&
	    grep -q "\"sessions\": *$((gate_machines + (${#behind} > 0)))\b" "$dir/gate/log"; do
		((SECONDS < end)) || die "some machines did not reconnect"
	done
	fleet_stores "$1"
}

gate_peak_mb() { awk '/^VmHWM/ { print $2 / 1024 }' "/proc/$gate_pid/status"; }

gate_fleet_rows() {
	local n began
	start_gated_server
	for ((n = 1; n <= gate_machines; n++)); do
		admit_sender "m$n" "$gate_port"
		# In a shared directory, each line would wake all shippers.
		mkdir -p "$dir/machines/$n"
		: >"$dir/machines/$n/log"
	done
	for ((n = 1; n <= gate_machines; n++)); do
		"$bin/bk-ship" -C "$dir/m$n.conf" -qF "file.m$n" "$dir/machines/$n/log" &
		pids+=($!)
	done
	fleet_stores first
	while next_round 3; do
		report "${behind}MB of the gate, $gate_machines machines" "$(gate_peak_mb)" "<= 200"
		stop "$gate_pid"
		began=${EPOCHREALTIME/[.,]/}
		fleet_resumes "round$round" >/dev/null
		report "${behind}ms until all store after a restart" \
		    $(((${EPOCHREALTIME/[.,]/} - began) / 1000)) "<= 30000"
	done
}

measure_gate() {
	local gate_port gate_pid gate_store bookie_port
	# The prefix of the rows for which the gate serves ZooKeeper.
	local behind
	local -x BK_CONFIG
	for behind in '' 'zk: '; do
		gate_trip_rows
		gate_bulk_rows
		[ -n "$behind" ] || gate_shipment_rows
		gate_fleet_rows
	done
	reset_servers
}
