# journal.bash: the cost of a filter on the systemd journal. Loaded by run; needs root.
# shellcheck shell=bash disable=SC2034,SC2154

# in_journal COMMAND...: execs the command where a private journal is the system's.
in_journal() {
	# shellcheck disable=SC2016 # for the inner shell
	exec unshare --mount sh -ec 'mount --bind "$0/run" /run
	    mount --bind "$0/log" /var/log; exec "$@"' "$dir/journal" "$@"
}

# family_ms PID: prints the processor time of a process and of all its children.
family_ms() {
	local pid
	for pid in "$1" $(pgrep -P "$1"); do cat "/proc/$pid/stat"; done 2>/dev/null |
	    awk -v hz="$(getconf CLK_TCK)" '{t += $14 + $15 + $16 + $17} END {print int(t * 1000 / hz)}'
}

# ship_marker TEXT: adds an entry that passes the filter, until the log has it.
ship_marker() {
	local deadline=$((SECONDS + 60))
	until [[ $("$bin/bk-read" -n 1 journal 2>/dev/null) = *"\"$1\""* ]]; do
		((SECONDS < deadline)) || die "the journal entry $1 was not stored"
		(in_journal systemd-cat -t quiet <<<"$1") 2>/dev/null
		sleep 1
	done
}

# Compares bk-journal -F, which omits 30,000 entries in ten seconds, with printing them as JSON.
measure_journal() {
	local -x BK_CLUSTER=local:$dir/store
	local TIMEFORMAT='%3U %3S' pid before i
	reset_servers
	start_bookie b1
	mkdir -p "$dir"/journal/{log,run/systemd/journald.conf.d}
	printf '%s\n' '[Journal]' ReadKMsg=no Audit= ForwardToWall=no RateLimitBurst=0 \
	    >"$dir/journal/run/systemd/journald.conf.d/bench.conf"
	in_journal unshare --net /lib/systemd/systemd-journald >"$dir/journald.log" 2>&1 &
	pids+=("$!")
	in_journal "$bin/bk-journal" -E 1 -F journal -- -t quiet >"$dir/messages" 2>&1 &
	pids+=("$((pid = $!))")
	ship_marker start
	while next_round 3; do
		before=$(family_ms "$pid")
		for i in {1..20}; do
			seq -f "request $round $i %g" 1500
			sleep 0.5
		done | (in_journal systemd-cat -t noisy)
		ship_marker "round $round"
		compare "CPU ms, omit 30,000 journal entries" journalctl \
		    "$(($(family_ms "$pid") - before))" \
		    "$({ time journalctl -D "$dir/journal/run/log/journal" -a -o json -n 30000 >/dev/null; } 2>&1 |
		        awk '{print ($1 + $2) * 1000}')" "<= 0.2"
	done
}
