# shellcheck shell=bash disable=SC2034,SC2154
# Helpers that damage stored data and apply the advised remedy. Load after lib.

# single_copy_cluster: one bookie, so that one corrupt copy is a loss.
single_copy_cluster() {
	new_cluster
	printf 'ensemble 1\nwrite-quorum 1\nack-quorum 1\n' >config
	export BK_CONFIG=$dir/config
	start_bookie b1
}

# corrupt BOOKIE PATTERN: restarts the bookie with one byte changed at each match
# of the Perl pattern in its entry logs. That destroys the surrounding extent.
corrupt() {
	stop "$1"
	perl -0777 -e 'my $pattern = shift;
	    for (@ARGV) {
		open my $f, "+<", $_ or die "$_: $!";
		my $data = <$f>;
		while ($data =~ /$pattern/gs) {
			seek $f, $-[0], 0;
			print $f ~substr $data, $-[0], 1;
			$found++;
		}
	    }
	    $found or die "not found: $pattern"' "$2" "$1"/data/current/*.log
	start_bookie "$1"
}

# give_up [LEDGER]: runs the commands that check advises.
give_up() {
	local advice
	run -1 --separate-stderr bk-ledger check --deep -o '%m\n' "$@"
	for advice in "${lines[@]}"; do
		[[ $advice == *'give up: bk-ledger recover --lose-entries '* ]]
		bk-ledger recover -y --lose-entries "${advice##* }"
	done
	bk-ledger check --deep "$@"
}

# await_text FILE PATTERN
await_text() {
	wait_until 60 grep -q -e "$2" "$1"
}

# numbered FIRST LAST: lines of about 1 kB.
numbered() {
	seq -f "line%07g $(printf %01000d 0)" "$1" "$2"
}
