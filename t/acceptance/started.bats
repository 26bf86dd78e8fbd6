#!/usr/bin/env bats
# limit: 240 s

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and of lib
load ../lib/shell/common
load ../lib/shell/frames

setup() {
	enter_own_folder
	new_cluster
	port[b1]=$(free_port)
}

# connects N: so many times, one after the other; each time an add is answered.
connects() {
	perl -MIO::Socket::INET -e '
	    my ($to, $n, @frames) = @ARGV;
	    my ($add, $added) = map { pack "H*", $_ } @frames;
	    for my $i (1 .. $n) {
		my $s = IO::Socket::INET->new(PeerAddr => $to, Timeout => 20)
		    or die "connection $i: $!\n";
		print $s $add;
		read $s, my $answer, length $added;
		$answer eq $added or die "connection $i: no answer\n";
	    }' "127.0.0.1:${port[b1]}" "$1" "$(add2 1 0)" "$(added2 0 1 0)"
}

nobody_serves() {
	! pgrep -f "bk-bookied --data $dir/b1" >/dev/null
}

@test "15: a thousand connections to inetd's bookie, which leaves in between" {
	cat >bookie <<-END
		#!/bin/sh
		HOME='$HOME' BK_CLUSTER='$BK_CLUSTER' exec '$build/bin/bk-bookied' \
		    --data '$dir/b1' --id one --idle-exit 1s --gc-interval 1h
	END
	chmod +x bookie
	echo "127.0.0.1:${port[b1]} stream tcp wait $(id -un) $dir/bookie bookie" \
	    >inetd.conf
	start inetd /usr/sbin/inetd -i "$dir/inetd.conf"
	wait_until 60 listens "${port[b1]}"
	connects 500
	wait_until 60 nobody_serves
	connects 500
}

@test "15: a thousand connections to systemd's bookie" {
	start activate systemd-socket-activate -l "127.0.0.1:${port[b1]}" \
	    --fdname=bookie -E BK_CLUSTER -E HOME "$build/bin/bk-bookied" \
	    --data "$dir/b1" --id one
	wait_until 60 listens "${port[b1]}"
	connects 1000
}
