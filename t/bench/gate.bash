# gate.bash: admitted machines that reach one server through its gate. Loaded by run.
# shellcheck shell=bash disable=SC2034,SC2154

gate_machines=1000
[ -z "${BENCH_LINES-}" ] || gate_machines=20

start_gate() {
	mkdir -p "$dir/gate"
	"$bin/bk-gate" --listen "127.0.0.1:$gate_port" --ports-file "$dir/gate/ports" \
	    --ready-fd 5 5>"$dir/gate/ready" >"$dir/gate/log" 2>&1 &
	await_ready gate
	gate_pid=${pids[-1]}
}

# start_gated_server [BOOKIE_OPTION...]: sets $BK_CONFIG to the server's, and $bookie_port.
start_gated_server() {
	local bookie_options=("$@")
	reset_servers
	BK_CONFIG=/dev/null
	echo "* $("$bin/bk-bookied" --keygen "$dir/server.key")" >"$dir/peers"
	printf '%s\n' "cluster local:$dir/store" "key-file $dir/server.key" \
	    "peers-file $dir/peers" >"$dir/config"
	BK_CONFIG=$dir/config
	start_bookie b1
	bookie_port=${address#*:}
	gate_port=$(t/lib/shell/free-port)
	start_gate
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
	port=$(t/lib/shell/free-port)
	# As on a real server, the gate reaches the bookie through its Unix socket.
	start_gated_server --advertise "127.0.0.1:$port" --listen "unix:$dir/socket"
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
		trips_row add "round trips of bk-add" "<= 14.5"
		trips_row read "round trips of bk-read" "<= 7.5"
		trips_row ship "round trips of bk-ship" "<= 24.5"
		trips_row ship-named "round trips of bk-ship with %f" "<= 37.5"
	done
}

gate_bulk_rows() {
	local log
	start_gated_server
	admit_sender web "$gate_port"
	million_lines "$dir/large"
	while next_round 5; do
		log=large$round
		compare "ms to write 108 MB" "no gate" \
		    "$(duration as_web bk-add "$log.web" "$dir/large")" \
		    "$(duration one_copy bk-add "$log" "$dir/large")" "<= 1.05"
		compare "ms to read 108 MB" "no gate" "$(duration as_web bk-read "$log.web")" \
		    "$(duration "$bin/bk-read" "$log")" "<= 1.05"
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

# A shipper can add to its open ledger without the gate, so also wait for its session.
fleet_resumes() {
	local end=$((SECONDS + 300))
	start_gate
	until kill -USR1 "$gate_pid" && sleep 0.2 &&
	    grep -q "\"sessions\": *$gate_machines\b" "$dir/gate/log"; do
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
		report "MB of the gate, $gate_machines machines" "$(gate_peak_mb)" "<= 200"
		stop "$gate_pid"
		began=${EPOCHREALTIME/[.,]/}
		fleet_resumes "round$round" >/dev/null
		report "ms until all store after a restart" \
		    $(((${EPOCHREALTIME/[.,]/} - began) / 1000)) "<= 30000"
	done
}

measure_gate() {
	local gate_port gate_pid bookie_port
	local -x BK_CONFIG
	gate_trip_rows
	gate_bulk_rows
	gate_fleet_rows
	reset_servers
}
