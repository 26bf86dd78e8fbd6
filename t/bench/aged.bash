# aged.bash: compares the metadata requests of everyday commands for old and young logs.
# Loaded by run.
# shellcheck shell=bash disable=SC2034,SC2154

aged_logs=300
[ -z "${BENCH_LINES-}" ] || aged_logs=3

# ship_days FOLDER LEDGERS: stores logs with a ledger for each day. Two of a day's three
# lines are out of order, and today's ledger is parked.
ship_days() {
	local file ship=(one_copy bk-ship --plain --line-time)
	mkdir "$dir/$1"
	perl -MPOSIX -e 'for $day (reverse 1 .. shift) {
	    print strftime("%FT%T", gmtime($^T - $day * 86400)), ".${_}Z work\n"
		for 100, 203, 200 }' $(($2 - 1)) >"$dir/days"
	for ((file = 0; file < aged_logs; file++)); do cp "$dir/days" "$dir/$1/$file"; done
	"${ship[@]}" --roll-size 80B "$1.%f" "$dir/$1/*" || die "bk-ship"
	"$bin/bk-ledger" set -qy --roll-size 0 --match "$1.*" || die "bk-ledger set"
	date -u '+%FT%T.000Z recent' | tee -a "$dir/$1"/* >/dev/null
	"${ship[@]}" "$1.%f" "$dir/$1/*" || die "bk-ship"
}

zookeeper_received() {
	local fd
	exec {fd}<>"/dev/tcp/127.0.0.1/$port" || die "ZooKeeper"
	printf srvr >&$fd
	awk '/^Received/ { print $2 }' <&$fd
	exec {fd}>&-
}

# requests_of FOLDER PROGRAM ARGUMENT...: prints the cost of the command for these logs.
requests_of() {
	local before
	before=$(zookeeper_received)
	"$bin/$2" "${@:3}" --match "$1.*" >"$dir/out" || die "${*:2}"
	[ -s "$dir/out" ] || die "no output: ${*:2}"
	echo $(($(zookeeper_received) - before))
}

compare_ages() {
	compare "requests, 100 ledgers: ${*:2}" "10 ledgers" \
	    "$(requests_of old "$@")" "$(requests_of young "$@")" "<= 2"
}

measure_aged() {
	local bookie_options port
	local -x BK_CLUSTER
	reset_servers
	port=$(t/lib/shell/free-port)
	start_zookeeper "$port"
	BK_CLUSTER=zk://127.0.0.1:$port/l
	bookie_options=(--cluster "$BK_CLUSTER" --gc-interval 1d)
	start_bookie b1
	ship_days young 10
	ship_days old 100
	while next_round 3; do
		compare_ages bk-ledger logs
		compare_ages bk-read --merge -c 10
		compare_ages bk-read --since 1h
	done
	reset_servers
}
