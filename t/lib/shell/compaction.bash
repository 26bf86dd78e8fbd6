# Fills and inspects the bookies of the tests of compaction. Load after common.bash.
# shellcheck shell=bash disable=SC2154

one_copy_by_default() {
	printf '%s 1\n' ensemble write-quorum ack-quorum >one-copy
	export BK_CONFIG=$dir/one-copy
}

# dated_lines FIRST LAST: prints lines that start with a time, and that compress better
# with more effort.
dated_lines() {
	perl -e 'srand 1; @words = map { join "", map chr(97 + rand 26), 0 .. 9 } 1 .. 500;
	    print 1600000000 + $_, " id$_ @words[map rand 500, 1 .. 4]\n"
		for $ARGV[0] .. $ARGV[1]' "$@"
}

fill_each_kind() {
	bk-ledger keygen key
	dated_lines 1 6000 >lines
	bk-add plain <lines
	bk-add --line-time timed <lines
	bk-add --digest hmac hmac <lines
	bk-add --digest crc32 crc32 <lines
	bk-add --seal key sealed <lines
	head -n 50 lines | bk-add --window 1 --seal key sealed
}

read_each_kind() {
	bk-read -o '%l %e %T %s\n' plain timed hmac crc32 &&
	    bk-read -o '%l %e %T %s\n' --seal key sealed &&
	    bk-read -o '%e\n' --since @1600004000 -c 3 timed
}

# entry_logs NAME: lists the bookie's entry logs.
entry_logs() { find "$1" -name '*.log' -printf '%f\n' | sort; }

# log_bytes NAME: prints the total size of the bookie's entry logs.
log_bytes() {
	find "$1" -name '*.log' -printf '%s\n' | awk '{n += $1} END {print n + 0}'
}

# recompression_is OUTCOME [OPTION...]: recompresses, and checks how that has ended.
recompression_is() {
	timeout 120 bk-ledger compact -v --recompress "${@:2}" 2>outcome
	grep "recompression: $1\$" outcome
}
