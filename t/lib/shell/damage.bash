# shellcheck shell=bash disable=SC2034,SC2154
# Helpers that damage stored data and apply the advised remedy. Load after
# common.

# single_copy_cluster: starts a cluster with one bookie, so that any corruption
# loses data.
single_copy_cluster() {
	new_cluster
	printf 'ensemble 1\nwrite-quorum 1\nack-quorum 1\n' >config
	export BK_CONFIG=$dir/config
	start_bookie b1
}

# corrupt BOOKIE PATTERN: restarts the bookie with one byte changed in each extent
# that has a match of the Perl pattern. The pattern is applied to the uncompressed
# payloads of each entry log.
corrupt() {
	stop "$1"
	perl -0777 -e 'my $pattern = shift;
	    for my $log (@ARGV) {
		open my $in, "-|", "unpack-log", $log or die "unpack-log: $!";
		my @extents = unpack "(N N N/a)*", <$in>;
		my ($data, @ends, %hit);
		while (my ($offset, $length, $text) = splice @extents, 0, 3) {
			$data .= $text;
			push @ends, [length $data, $offset + $length - 1];
		}
		while ($data =~ /$pattern/gs) {
			$hit{(grep { $_->[0] > $-[0] } @ends)[0][1]} = ++$found;
		}
		open my $f, "+<", $log or die "$log: $!";
		my $bytes = <$f>;
		for (keys %hit) {
			seek $f, $_, 0;
			print $f ~substr $bytes, $_, 1;
		}
	    }
	    $found or die "not found: $pattern"' "$2" "$1"/data/current/*.log
	start_bookie "$1"
}

# kill_local ID: kills a bookie that was started on demand, and waits until it is
# down.
kill_local() {
	local process
	process=$(bk-ledger bookies -o '%p\n' "$1")
	kill -KILL "$process"
	wait_until 60 bookie_is_down "$process"
}

# bookie_is_down PID: the bookie has exited and is not registered.
bookie_is_down() {
	local pids
	has_ended "$1" || return
	pids=$(bk-ledger bookies -o ' %p ') && [[ $pids != *" $1 "* ]]
}

# uncompressed: turns compression off, for a test that depends on the size or the
# text of files.
uncompressed() {
	mkdir -p "$XDG_CONFIG_HOME/bk"
	echo 'compression none' >>"${BK_CONFIG:-$XDG_CONFIG_HOME/bk/config}"
}

# give_up [LEDGER]: runs each "recover --lose-entries" command that "bk-ledger
# check" advises, and checks that no fault remains.
give_up() {
	local advice
	run -1 --separate-stderr bk-ledger check --deep -o '%m\n' "$@"
	for advice in "${lines[@]}"; do
		[[ $advice == *'give up: bk-ledger recover --lose-entries '* ]]
		bk-ledger recover -y --lose-entries "${advice##* }"
	done
	bk-ledger check --deep "$@"
}

# await_text FILE PATTERN: waits until a line of FILE matches PATTERN.
await_text() {
	wait_until 60 grep -q -e "$2" "$1"
}

# numbered FIRST LAST: prints numbered lines of about 1 kB.
numbered() {
	seq -f "line%07g $(printf %01000d 0)" "$1" "$2"
}

# one_shard [OPTION]...: starts one bookie and the hub h1 with a single shard.
one_shard() {
	single_copy_cluster
	start_hub h1 --shards 1 "$@"
}

# crash_hub: kills h1 and closes its ledgers, which leaves a log without a final
# snapshot.
crash_hub() {
	stop h1 KILL
	bk-ledger list -o '%l\n' | xargs bk-ledger close
}

# publish_large TOPIC WORD: publishes a message that fills an extent of its own.
publish_large() {
	printf '%s %070000d\n' "$2" 0 | hub-pub "$1"
}

# accounts_for NAME LAST: checks that the subscriber either printed each id up
# to LAST or reported it as lost, and never both.
accounts_for() {
	await_text "$1.out" "^$2\$"
	sed -n 's/.*ids \([0-9]*\) to \([0-9]*\): .* are lost.*/\1 \2/p' "$1.log" |
	    xargs -r -n 2 seq | sort -n - "$1.out" | cmp - <(seq "$2")
}

# shard_has_version N: checks the format version of the only shard's node.
shard_has_version() {
	[[ $(tree-check "$BK_CLUSTER" get -bk/shards/00000) == "bkshard $1"* ]]
}

ledger_is_deleted() {
	local ids
	ids=$(bk-ledger list -o ' %l ') && [[ $ids != *" $1 "* ]]
}

# publish_numbered TOPIC FIRST LAST: publishes in batches, so that the positions of
# index records and snapshots do not depend on how much is in flight.
publish_numbered() {
	numbered "$2" "$3" | split -l 400 --filter "hub-pub $1"
}
