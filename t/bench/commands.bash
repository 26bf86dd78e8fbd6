# commands.bash: the response time of single commands, the memory of idle daemons
# and the installed size. Loaded by run.
# shellcheck shell=bash disable=SC2154

# median_ms COMMAND...: prints the median duration of 11 runs.
median_ms() {
	local began
	for _ in $(seq 11); do
		began=${EPOCHREALTIME/[.,]/}
		"$@" >/dev/null 2>&1 </dev/null || die "$*"
		echo $((${EPOCHREALTIME/[.,]/} - began))
	done | median | awk '{printf "%.1f\n", $1 / 1000}'
}

first_ever() { echo hi | "$bin/bk-add" t && "$bin/bk-read" t; }

one_line() { echo hi | "$bin/bk-add" t; }

slowest_help() {
	local program
	for program in "$bin"/*; do
		median_ms "$program" --help
	done | maximum
}

# Times every bk-ledger command that changes nothing.
slowest_query() {
	local words
	for words in list 'show t' bookies check cluster dump metrics config \
	    'replicate --status'; do
		# shellcheck disable=SC2086 # words
		median_ms "$bin/bk-ledger" $words
	done | maximum
}

# Stops the on-demand bookies, which would otherwise stay until they are idle.
stop_local_bookies() {
	"$bin/bk-ledger" bookies -o '%p\n' | grep -x '[1-9][0-9]*' | xargs -r kill
}

resident_mb() { awk '/^VmRSS/ {printf "%.1f", $2 / 1024}' "/proc/$1/status"; }

installed_mb() {
	make -s install-programs DESTDIR="$dir/root" >/dev/null || die "make install"
	find "$dir/root" -type f -printf '%s\n' |
	    awk '{n += $1} END {printf "%.1f", n / 1048576}'
}

# Times a clone, the build and the demo. The packages are already installed.
demo_seconds() {
	local began=${EPOCHREALTIME/[.,]/}
	git clone -q . "$dir/clone" || die "git clone"
	env -u MAKEFLAGS make -s -C "$dir/clone" demo >"$dir/demo" 2>&1 ||
	    die "make demo: $(tail -n 3 "$dir/demo")"
	echo $(((${EPOCHREALTIME/[.,]/} - began) / 1000000))
}

measure_commands() {
	local began port
	local -x HOME XDG_STATE_HOME XDG_CONFIG_HOME
	port=$(t/lib/shell/free-port)
	reset_servers
	export HOME=$dir/home XDG_STATE_HOME=$dir/home/state XDG_CONFIG_HOME=$dir/home/config
	mkdir -p "$HOME"
	unset BK_CLUSTER BK_CONFIG
	began=${EPOCHREALTIME/[.,]/}
	first_ever >/dev/null 2>&1 || die "first add and read"
	report "ms, first add and read, no set-up" \
	    $(((${EPOCHREALTIME/[.,]/} - began) / 1000))
	report "ms, bk-add of one line" "$(median_ms one_line)"
	report "ms, slowest --help" "$(slowest_help)"
	report "ms, /bin/true" "$(median_ms /bin/true)"
	report "ms, slowest bk-ledger query, embedded" "$(slowest_query)"
	stop_local_bookies
	start_zookeeper "$port"
	export BK_CLUSTER=zk://127.0.0.1:$port/l
	"$bin/bk-bookied" --listen 127.0.0.1:0 --data "$dir/zk/b1" 2>/dev/null &
	pids+=($!)
	until echo hi | "$bin/bk-add" -E 1 -W 1 -A 1 t 2>/dev/null; do
		sleep 0.1
	done
	report "ms, slowest bk-ledger query, ZooKeeper" "$(slowest_query)"
	unset BK_CLUSTER
	reset_servers
	start_bookie b1
	report "MB resident, idle bookie" "$(resident_mb "${pids[-1]}")" "<= 8"
	start_hub h1
	report "MB resident, idle hub" "$(resident_mb "${pids[-1]}")" "<= 8"
	report "MB installed, without dependencies" "$(installed_mb)" "<= 3"
	reset_servers
	report "s, make demo in a new clone" "$(demo_seconds)"
}
