# small: what one user waits for, what daemons at rest take, and what is installed.
# Loaded by run.
# shellcheck shell=bash disable=SC2154

# median_ms COMMAND...: of 11 runs.
median_ms() {
	local began
	for _ in $(seq 11); do
		began=${EPOCHREALTIME/[.,]/}
		"$@" >/dev/null 2>&1 </dev/null || die "$*"
		echo $((${EPOCHREALTIME/[.,]/} - began))
	done | median | awk '{printf "%.1f\n", $1 / 1000}'
}

# say_small TEXT FIGURE UNIT BAR
say_small() { printf 'small  %-44s %8s %s  (at most %s)\n' "$@"; }

first_ever() { echo hi | "$bin/bk-add" t && "$bin/bk-read" t; }

one_line() { echo hi | "$bin/bk-add" t; }

slowest_help() {
	local program
	for program in "$bin"/*; do
		median_ms "$program" --help
	done | median_max
}

# All that ask and change nothing.
slowest_query() {
	local words
	for words in list 'show t' bookies check cluster dump metrics config \
	    'replicate --status'; do
		# shellcheck disable=SC2086 # words
		median_ms "$bin/bk-ledger" $words
	done | median_max
}

# What is started on demand under $HOME leaves by itself; not here.
local_bookies() { pgrep -f "$bin/bk-bookied .*$HOME"; }

resident_mb() { awk '/^VmRSS/ {printf "%.1f", $2 / 1024}' "/proc/$1/status"; }

installed_mb() {
	make -s install DESTDIR="$dir/root" >/dev/null || die "make install"
	find "$dir/root" -type f -printf '%s\n' |
	    awk '{n += $1} END {printf "%.1f", n / 1048576}'
}

# From a fresh clone to the end of the demo, where the packages are there.
demo_seconds() {
	local began=${EPOCHREALTIME/[.,]/}
	git clone -q . "$dir/clone" || die "git clone"
	env -u MAKEFLAGS make -s -C "$dir/clone" demo >"$dir/demo" 2>&1 ||
	    die "make demo: $(tail -n 3 "$dir/demo")"
	echo $(((${EPOCHREALTIME/[.,]/} - began) / 1000000))
}

# ZooKeeper's server, by class, as the tests start it.
start_zookeeper() { # PORT
	local jars=/usr/share/java/zookeeper.jar:/etc/zookeeper/conf
	mkdir -p "$dir/zk"
	printf '%s\n' tickTime=2000 "dataDir=$dir/zk/data" "clientPort=$1" \
	    clientPortAddress=127.0.0.1 admin.enableServer=false \
	    '4lw.commands.whitelist=*' >"$dir/zk/cfg"
	java -Xmx128m -cp "$jars:/usr/share/java/*" \
	    org.apache.zookeeper.server.quorum.QuorumPeerMain "$dir/zk/cfg" \
	    >"$dir/zk/log" 2>&1 &
	pids+=($!)
	for _ in $(seq 300); do
		"$bin/bk-ledger" cluster init --cluster "zk://127.0.0.1:$1/l" \
		    >/dev/null 2>&1 && return
		sleep 0.1
	done
	die "ZooKeeper did not start"
}

small() {
	local began port
	port=$(t/lib/shell/free-port)
	fresh
	export HOME=$dir/home XDG_STATE_HOME=$dir/home/state XDG_CONFIG_HOME=$dir/home/config
	mkdir -p "$HOME"
	unset BK_CLUSTER BK_CONFIG
	began=${EPOCHREALTIME/[.,]/}
	first_ever >/dev/null 2>&1 || die "first add and read"
	say_small "first ever add and read, nothing configured" \
	    $(((${EPOCHREALTIME/[.,]/} - began) / 1000)) ms "1000 ms"
	say_small "one-line bk-add, warm" "$(median_ms one_line)" ms "50 ms"
	say_small "slowest --help of all programs" "$(slowest_help)" ms "3 ms"
	say_small "slowest query of bk-ledger, embedded" \
	    "$(slowest_query)" ms "10 ms"
	local_bookies | xargs -r kill
	start_zookeeper "$port"
	export BK_CLUSTER=zk://127.0.0.1:$port/l
	"$bin/bk-bookied" --listen 127.0.0.1:0 --data "$dir/zk/b1" 2>/dev/null &
	pids+=($!)
	until echo hi | "$bin/bk-add" -E 1 -W 1 -A 1 t 2>/dev/null; do
		sleep 0.1
	done
	say_small "slowest query of bk-ledger, ZooKeeper" \
	    "$(slowest_query)" ms "25 ms"
	unset BK_CLUSTER
	fresh
	start_bookie b1
	say_small "idle bookie, resident" "$(resident_mb "${pids[-1]}")" MB "8 MB"
	start_hub h1
	say_small "idle hub, resident" "$(resident_mb "${pids[-1]}")" MB "8 MB"
	say_small "installed, besides libraries" "$(installed_mb)" MB "2 MB"
	fresh
	say_small "fresh clone to the end of make demo" "$(demo_seconds)" s "60 s"
}
