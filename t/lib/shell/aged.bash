# Helpers for the tests of logs that have many ledgers. They need ZooKeeper.
# shellcheck shell=bash

# ship FOLDER [OPTION...]: stores each file FOLDER/N.log in the log FOLDER.N.log.
ship() {
	bk-ship --plain --line-time "${@:2}" "$1.%f" "$PWD/$1/*.log"
}

# make_logs FOLDER LOGS DAYS: ships files that have a line for each past day, with a ledger
# for each line. The line of file N that is D days old has the word idNxD.
make_logs() {
	mkdir "$1"
	perl -MPOSIX -e 'my ($folder, $logs, $days) = @ARGV;
	    for my $n (1 .. $logs) {
		open(my $f, ">", "$folder/$n.log") or die;
		print $f strftime("%FT%TZ", gmtime(time - $_ * 86400)), " request id${n}x$_\n"
		    for reverse 1 .. $days;
	    }' "$@"
	ship "$1" --roll-size 1B
	bk-ledger set -qy --roll-size 0 --match "$1.*"
}

# add_lines FOLDER: appends a line with the current time to each file.
add_lines() {
	local file
	for file in "$1"/*.log; do
		TZ=UTC printf '%(%FT%TZ)T a recent line\n' -1 >>"$file"
	done
}

# zookeeper_figure NAME: prints one of ZooKeeper's statistics.
zookeeper_figure() {
	ask_zookeeper mntr | awk -v name="zk_$1" '$1 == name { print $2 }'
}

# measure COMMAND...: runs the command with its output in the file "out". It sets $requests to
# the number of requests that ZooKeeper has received meanwhile, and prints the cost.
measure() {
	local TIMEFORMAT='%1U+%1S' result=0
	requests=$(zookeeper_figure packets_received)
	{ time "$@" >out 2>err || result=$?; } 2>cpu
	requests=$(($(zookeeper_figure packets_received) - requests))
	printf '# %7d requests %9s s  %s\n' "$requests" "$(<cpu)" "$*"
	cat err >&2
	return $result
}

# start_quiet_cluster: starts one bookie, which sends no requests for its periodic work.
start_quiet_cluster() {
	mkdir -p "$XDG_CONFIG_HOME/bk"
	echo 'ensemble 1' >"$XDG_CONFIG_HOME/bk/config"
	new_cluster
	start_bookie b1 --gc-interval 1d
}

ship_new_lines() {
	add_lines "$1"
	ship "$1"
}

read_recent() {
	bk-read --since 10m --match "$1.*"
}

# compare_with_new_logs: the logs of the folder "old" need at most twice as many requests as
# those of the folder "new".
compare_with_new_logs() {
	local step limit
	for step in ship ship_new_lines read_recent; do
		measure $step new
		limit=$((2 * requests))
		measure $step old
		((requests <= limit))
	done
	[ -s out ]
}
