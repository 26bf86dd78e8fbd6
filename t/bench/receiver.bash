# receiver.bash: the speed and the memory of bk-listen. Loaded by run.
# shellcheck shell=bash disable=SC2034,SC2154

# start_receiver LOG: sets $pid and $port.
start_receiver() {
	port=$(t/lib/shell/free-port)
	: >"$dir/receiver.ready"
	"$bin/bk-listen" -E 1 --ready-fd 5 "$1" "tcp://127.0.0.1:$port" \
	    5>"$dir/receiver.ready" &
	pids+=("$((pid = $!))")
	until [ -s "$dir/receiver.ready" ]; do
		kill -0 "$pid" || die "bk-listen"
		sleep 0.05
	done
}

# The time of the senders ends when the receiver has confirmed all lines by closing their
# connections. Each idle sender has sent a line, and the start of another.
measure_receiver() {
	local -x BK_CLUSTER=local:$dir/store
	local pid port senders=(python3 -S t/bench/senders.py)
	reset_servers
	link_access_log "$dir/input"
	start_bookie b1
	one_copy bk-add warm-up "$dir/input" || die "bk-add"
	while next_round 5; do
		start_receiver "received$round"
		compare "lines/s from 100 TCP senders" bk-add \
		    "$(line_rate "${senders[@]}" busy "$port" 100 "$dir/input")" \
		    "$(line_rate one_copy bk-add "plain$round" "$dir/input")" ">= 0.5"
		kill "$pid"
		wait "$pid" || die "bk-listen"
	done
	[ "$("$bin/bk-read" received5 | wc -lc)" = "$("$bin/bk-read" plain5 | wc -lc)" ] ||
	    die "read-back"
	start_receiver idle
	"${senders[@]}" idle "$port" 5000 "$bin/bk-read" -F -c 5000 idle >/dev/null ||
	    die "idle senders"
	report "MB at most, 5,000 idle senders" "$(awk "BEGIN { print $(peak "$pid") / 1024 }")" "<= 50"
	reset_servers
}
