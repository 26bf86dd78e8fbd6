#!/usr/bin/env bats
# Another version of the programs, on what the one before has left, and while
# everybody goes on.
# limit: 300 s

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and of lib
load ../lib/shell/common
load ../lib/shell/hubs

# take_over ARCHIVE: a cluster of t/upgrade, served by the programs of now.
take_over() {
	local b
	tar x --zstd -f "$1"
	export BK_CLUSTER=local:$dir/store BK_CONFIG=$dir/config
	printf 'ensemble 2\nwrite-quorum 2\nack-quorum 2\n' >config
	for b in b1 b2; do
		start $b with_ready_fd $b.ready bk-bookied --id $b \
		    --listen 127.0.0.1:0 --journal $b --data $b --ready-fd 5
	done
	await_ready b1
	await_ready b2
}

give_up() {
	stop b1
	stop b2
	rm -rf b? store east key loss
}

@test "what bookies of each earlier format have is there, and can be added to" {
	local archive count=0
	for archive in "$top"/t/upgrade/*.tar.zst; do
		echo "${archive##*/}"
		take_over "$archive"
		bk-read numbers | cmp - <(seq 400)
		bk-read --raw bytes | cmp - <(printf 'a\0b\n\nc')
		[ "$(bk-read open | tail -n 1)" = 50 ]
		seq 51 60 | bk-add open
		bk-read open | cmp - <(seq 60)
		[ ! -e key ] || bk-read --seal key sealed | cmp - <(seq 10)
		bk-read --verify numbers bytes open
		bk-ledger check
		give_up
		count=$((count + 1))
	done
	[ $count -ge 3 ]
}

in_east() {
	BK_CLUSTER=local:$dir/east BK_CONFIG=$dir/east.config "$@"
}

# begin_hubs: one, or one of each region where there are two.
begin_hubs() {
	if [ ! -e east ]; then
		start_hub west
		return
	fi
	printf 'ensemble 1\nwrite-quorum 1\nack-quorum 1\n' >east.config
	echo '* plain' >plain
	port[west]=$(free_port)
	port[east]=$(free_port)
	in_east start b3 with_ready_fd b3.ready bk-bookied --id b3 \
	    --listen 127.0.0.1:0 --journal b3 --data b3 --ready-fd 5
	await_ready b3
	start_hub west --region west --peers-file plain \
	    --peer "east=tcp://127.0.0.1:${port[east]}"
	in_east start_hub east --region east --peers-file plain \
	    --peer "west=tcp://127.0.0.1:${port[west]}"
}

# What one region had of the other when its hubs were killed does not come again.
@test "what hubs of each earlier format have is there, and can be added to" {
	local archive
	for archive in "$top"/t/upgrade/*.tar.zst; do
		[[ $archive != */2026-12-01-* ]] || continue # there were none
		echo "${archive##*/}"
		take_over "$archive"
		begin_hubs
		echo 101 | hub-pub news
		timeout 60 hub-sub -s reader -c 61 news | cmp - <(seq 41 101)
		if [ -e loss ]; then
			echo 4 | hub-pub lossy
			timeout 60 hub-sub -s reader -c 2 lossy 2>warnings | cmp - <(seq 3 4)
			grep -q 'are lost' warnings
		fi
		if [ -e east ]; then
			echo 51 | in_east hub-pub far
			timeout 60 hub-sub -s reader far | sed '/^51$/q' |
			    grep -vx first | cmp - <(seq 51)
			stop east
			stop b3
		fi
		stop west
		give_up
	done
}

# t/unit/bookie/formats.c and hub_formats.c compare that file with what is written now.
@test "the sums of formats came with a sample" {
	local archive
	for archive in "$top"/t/upgrade/*.tar.zst; do
		tar xO --zstd -f "$archive" formats 2>/dev/null |
		    cmp -s - "$top/t/upgrade/formats" && return
	done
	fail 'commit, then run t/upgrade/make HEAD'
}

# raise FILE AT VERSION SUM BEGIN: the version in the head at AT, and the checksum
# behind it, CRC32C from BEGIN on, as a later program would have them.
raise() {
	perl -e '
		my ($file, $at, $version, $sum, $begin) = @ARGV;
		open my $f, "+<", $file or die;
		seek $f, $at, 0;
		read $f, my $head, $sum;
		substr $head, $version, 4, pack "N", 99;
		my $crc = $begin;
		for (unpack "C*", $head) {
			$crc ^= $_;
			$crc = $crc >> 1 ^ ($crc & 1 ? 0x82f63b78 : 0) for 1 .. 8;
		}
		seek $f, $at, 0;
		print $f $head, pack "N", $crc ^ $begin;
	' "$@"
}

# refuses FILE: b1 does not start, names the file, and changes nothing.
refuses() {
	cp -a b1 before
	run -78 timeout 60 bk-bookied --id b1 --listen 127.0.0.1:0 \
	    --journal b1 --data b1
	[[ $output = *"${1##*/}"*newer* ]]
	diff -r -x LOCK before b1
	rm -r before
}

@test "going back is refused, by name, where a file is of a later format" {
	local archive index journal
	archive=$(printf '%s\n' "$top"/t/upgrade/*.tar.zst | tail -n 1)
	take_over "$archive"
	stop b1
	cp -a b1 kept
	index=$(printf '%s\n' b1/current/*.index | tail -n 1)
	raise "$index" $(($(stat -c %s "$index") - 68)) 8 64 0
	refuses "$index"
	rm -r b1
	cp -a kept b1
	for journal in b1/current/journal.*; do
		raise "$journal" 0 4 48 4294967295
		raise "$journal" 4096 4 48 4294967295
	done
	refuses journal
}

# ticks: numbers, one every 10 ms, until there is a file "enough".
ticks() {
	perl -e '$| = 1;
		for (my $i = 1; !-e "enough"; $i++) {
			print $ARGV[0] ? "t" . $i % $ARGV[0] . " $i\n" : "$i\n";
			select undef, undef, undef, 0.01;
		}' "$@"
}

# pauses NAME: copies lines; the longest time in which no line with the same first
# word came, in ms, is in NAME.pause.
pauses() {
	perl -MTime::HiRes=time -ne '
		BEGIN { $| = 1; $name = shift; $longest = -1 }
		my $key = /^(t\d+) / ? $1 : "";
		my $pause = time - ($last{$key} // time);
		$last{$key} = time;
		print;
		next if $pause <= $longest;
		$longest = $pause;
		open my $f, ">", "$name.pause";
		printf $f "%d\n", $longest * 1000;
	' "$1"
}

add_ticks() { ticks | bk-add -o '%s\n' log | pauses add; }
publish_ticks() {
	ticks "$TOPICS" | hub-pub -i '%t %s' -o '%t %s\n' | pauses publish
}
receive_ticks() {
	exec hub-sub -s x --topics topics --ack=write -o '%t %s\n' \
	    > >(pauses receive)
}

# goes_on: everybody gets 100 lines more.
goes_on() {
	local name
	for name in add publish receive; do
		wait_until 60 has_lines $name.out \
		    $(($(wc -l <$name.out) + 100)) || return
	done
}

has_lines() {
	[ "$(wc -l <"$1")" -ge "$2" ]
}

all_received() {
	cmp -s <(sort publish.out) <(sort -u receive.out)
}

# The longest pauses are printed for information. The target is 2 s.
@test "bookies and hubs are restarted in turn: nothing is lost, clients continue" {
	local name
	region 2
	start add add_ticks
	start publish publish_ticks
	start receive receive_ticks
	goes_on
	for name in b1 b2 b3 h1 h2; do
		stop $name
		[ "$status" -eq 0 ]
		case $name in
		b?) start_bookie $name ;;
		h?) start_hub $name ;;
		esac
		goes_on
	done
	touch enough
	await add
	await publish
	bk-read log | cmp - add.out
	cmp add.out <(seq "$(wc -l <add.out)")
	wait_until 60 all_received
	stop receive
	[ "$status" -eq 0 ]
	for name in add publish receive; do
		echo "# $name: nothing for at most $(cat $name.pause) ms" >&3
	done
}
