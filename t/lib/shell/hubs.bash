# shellcheck shell=bash disable=SC2034,SC2154
# hubs: publishers and subscribers under load while something befalls hubs and
# bookies, and what must hold afterwards. Loaded after lib.

TOPICS=6   # a test may want more
PAUSE=0.02 # s between 60 messages

# region N [OPTION...]: three bookies, hubs h1 to hN, and the subscriptions x
# and y to topics t0, t1 and so on.
region() {
	local n=$1 i
	shift
	new_cluster
	printf 'ensemble 2\nwrite-quorum 2\nack-quorum 2\n' >config
	export BK_CONFIG=$dir/config
	start_bookies 3
	for ((i = 1; i <= n; i++)); do
		start_hub "h$i" "$@" || return
	done
	subscribe
}

subscribe() {
	seq -f 't%g' 0 $((TOPICS - 1)) >topics
	hub-sub -s x -c 0 --topics topics
	hub-sub -s y -c 0 --topics topics
}

# figure HUB FILTER: of its counters.
figure() {
	local before
	before=$(figures "$1" | wc -l)
	kill -USR1 "${pid[$1]}"
	wait_until 60 more_figures "$1" "$before"
	figures "$1" | tail -n 1 | jq "$2"
}

# figures HUB: what it has told so far; of a line that is being written the end is
# not there yet.
figures() {
	grep '^{.*}$' "$1.log"
}

more_figures() {
	[ "$(figures "$1" | wc -l)" -gt "$2" ]
}

# A publisher or subscriber that is killed has a successor: NAME.1, then NAME.2,
# up to 9.
declare -gA turn

# begin_publisher NAME: numbered messages to all topics in turn, until
# end_load; what it was told is stored is in NAME.*.told.
begin_publisher() {
	turn[$1]=$((${turn[$1]:-0} + 1))
	start "$1" publish_numbers "$1.${turn[$1]}"
}

publish_numbers() {
	exec hub-pub -i '%t %s' -o '%t %s\n' < <(numbers "$1") >"$1.told"
}

numbers() {
	perl -e 'for (my $i = 1; !-e "enough"; $i += 60) {
		print map { "t" . $_ % $ARGV[1] . " $ARGV[0] $_\n" } $i .. $i + 59;
		$| = 1;
		select undef, undef, undef, $ARGV[2];
	}' "$1" $TOPICS "$PAUSE"
}

# begin_subscriber NAME: what it gets is in NAME.*.got.
begin_subscriber() {
	turn[$1]=$((${turn[$1]:-0} + 1))
	start "$1" receive "$1" "$1.${turn[$1]}"
}

receive() {
	exec hub-sub -s "$1" --force --topics topics --ack=write \
	    -o '%t %i %s\n' >"$2.got"
}

begin_load() {
	begin_publisher a
	begin_publisher b
	begin_subscriber x
	begin_subscriber y
	moves 1
}

# moves N [NAME...]: so many messages more come to each subscriber, or to those
# named, and every topic is among them.
moves() {
	local more=$1 name
	shift
	[ $# -gt 0 ] || set -- x y
	for name; do
		wait_until 60 has_more "$name" $(($(received "$name") + more)) ||
		    return
	done
}

received() {
	cat "$1".*.got | wc -l
}

has_more() {
	[ "$(received "$1")" -ge "$2" ] &&
	    [ "$(tail -n 600 "$1.${turn[$1]}.got" | cut -d ' ' -f 1 |
		sort -u | wc -l)" -ge "$TOPICS" ]
}

# end_load: the publishers are content, and the subscribers have all there is.
end_load() {
	local name
	touch enough
	for name in a b; do
		wait_until 60 has_ended "${pid[$name]}"
		await $name
		[ "$status" -eq 0 ] || fail "publisher $name: $status"
	done
	for name in x y; do
		wait_until 60 has_all $name
		stop $name
		[ "$status" -eq 0 ] || fail "subscriber $name: $status"
	done
	is_kept x
	is_kept y
}

has_all() {
	[ "$(hub-sub -s "$1" --lag --topics topics | grep -c '	0$')" -eq \
	    $TOPICS ]
}

# is_kept NAME: what publishers were told is stored has come to the subscriber:
# each message once, in the order of its publisher; then again only what came
# last, at most what hub-sub(1) says: a window and 10,000 messages.
is_kept() {
	# The last line may have been cut with its writer.
	perl -ne 'print "$ARGV $_" if /\n$/' "$1".?.got ./*.told |
	    awk -v n=$TOPICS -v who="$1" '
	    function bad(why) { print who ": " why ": " $0; wrong = 1; exit 1 }
	    $1 ~ /told$/ {
		told++
		if ($4 > number[$2, $3])
			bad("lost")
		next
	    }
	    $3 <= last[$2] {
		if (text[$2, $3] != $4 " " $5)
			bad("another message of this id")
		if (last[$2] - $3 >= 10000 + 4096)
			bad("comes again after " last[$2])
		again++
		next
	    }
	    {
		if (($2, $4) in number ? $5 != number[$2, $4] + n : $5 > n)
			bad("behind " number[$2, $4])
		number[$2, $4] = $5
		last[$2] = $3
		text[$2, $3] = $4 " " $5
	    }
	    END {
		if (wrong)
			exit 1
		print who ": " told " were told, " again + 0 " came again"
		exit told == 0
	    }'
}
