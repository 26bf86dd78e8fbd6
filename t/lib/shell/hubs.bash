# Runs publishers and subscribers under load while a test injects faults, and
# checks the delivered messages afterwards. Load after common.bash.
# shellcheck shell=bash disable=SC2034,SC2154

TOPICS=6   # The number of topics; a test may change it.
PAUSE=0.02 # The seconds between two batches of 60 messages.

# region N [OPTION...]: starts three bookies and the hubs h1 to hN, and creates
# the subscriptions x and y on the topics t0, t1 and so on.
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

# metric HUB KEY: prints a number from the JSON line that SIGUSR1 makes the hub log.
# Tests poll this, so it starts no parser.
metric() (
	read_reports "$1"
	kill -USR1 "${pid[$1]}"
	wait_until 60 has_new_report "$1" "${#reports[@]}" || return
	[[ ${reports[-1]} =~ \"$2\":\ ?([0-9]+) ]] ||
	    fail "$1 does not report the metric $2" || return
	echo "${BASH_REMATCH[1]}"
)

# read_reports HUB: sets the array "reports" to the complete JSON lines of its log.
read_reports() {
	local line
	reports=()
	while read -r line; do
		[[ $line != '{'*'}' ]] || reports+=("$line")
	done <"$1.log"
}

has_new_report() {
	read_reports "$1"
	[ "${#reports[@]}" -gt "$2" ]
}

# How often each publisher or subscriber has been started, at most 9 times. Each
# run has its own output file: NAME.1.*, NAME.2.* and so on.
declare -gA generation

# begin_publisher NAME: publishes numbered messages to all topics in rotation
# until end_load. The acknowledged messages go to NAME.*.acked.
begin_publisher() {
	generation[$1]=$((${generation[$1]:-0} + 1))
	start "$1" publish_numbers "$1.${generation[$1]}"
}

publish_numbers() {
	exec hub-pub -i '%t %s' -o '%t %s\n' < <(generate_messages "$1") >"$1.acked"
}

# generate_messages SENDER: prints lines "TOPIC SENDER NUMBER" until the file
# "enough" exists.
generate_messages() {
	perl -e 'for (my $i = 1; !-e "enough"; $i += 60) {
		print map { "t" . $_ % $ARGV[1] . " $ARGV[0] $_\n" } $i .. $i + 59;
		$| = 1;
		select undef, undef, undef, $ARGV[2];
	}' "$1" $TOPICS "$PAUSE"
}

# begin_subscriber NAME: subscribes to all topics. The messages go to
# NAME.*.got.
begin_subscriber() {
	generation[$1]=$((${generation[$1]:-0} + 1))
	start "$1" receive "$1" "$1.${generation[$1]}"
}

# The subscriber y has a fixed window, and the others have the default one.
receive() {
	local window=()
	[ "$1" != y ] || window=(--window 4096)
	exec hub-sub -s "$1" --force --topics topics --ack=write "${window[@]}" \
	    -o '%t %i %s\n' >"$2.got"
}

# begin_load: starts the publishers a and b and the subscribers x and y.
begin_load() {
	begin_publisher a
	begin_publisher b
	begin_subscriber x
	begin_subscriber y
	await_messages 1
}

# await_messages N [NAME...]: waits until each subscriber (by default x and y)
# has received N more messages, and after those a message of every topic.
await_messages() {
	local more=$1 name
	shift
	[ $# -gt 0 ] || set -- x y
	for name; do
		wait_until 60 has_received "$name" $(($(received "$name") + more)) ||
		    return
	done
}

received() {
	cat "$1".*.got | wc -l
}

# has_received NAME N: every topic occurs after the first N messages.
has_received() {
	awk -v skipped="$2" -v missing="$TOPICS" '
	    NR > skipped && NF == 4 && !seen[$1]++ && --missing == 0 { exit }
	    END { exit missing > 0 }' "$1".*.got
}

# end_load: ends the publishers, lets the subscribers catch up, and checks that
# all of them exit 0 and that no message was lost.
end_load() {
	local name
	touch enough
	for name in a b; do
		await $name
		[ "$status" -eq 0 ] || fail "publisher $name exited $status"
	done
	for name in x y; do
		wait_until 60 has_no_lag $name
		stop $name
		[ "$status" -eq 0 ] || fail "subscriber $name exited $status"
	done
	check_delivery x
	check_delivery y
}

has_no_lag() {
	[ "$(hub-sub -s "$1" --lag --topics topics | grep -c '	0$')" -eq \
	    $TOPICS ]
}

# check_delivery NAME: the subscriber received every acknowledged message under
# a single id and in its publisher's order. Redelivery goes back no further than
# bk-queues(7) allows for the subscriber's window.
check_delivery() {
	# A killed process may have printed only a part of its last line.
	perl -ne 'print "$ARGV $_" if /\n$/' "$1".?.got ./*.acked |
	    awk -v n=$TOPICS -v who="$1" '
	    function bad(why) { print who ": " why ": " $0; wrong = 1; exit 1 }
	    $1 ~ /acked$/ {
		acked++
		if ($4 > number[$2, $3])
			bad("acknowledged but not delivered")
		next
	    }
	    $3 <= last[$2] {
		if (text[$2, $3] != $4 " " $5)
			bad("two messages have this id")
		if (last[$2] - $3 >= (who == "y" ? 10000 + 4096 : 1000000))
			bad("redelivered too late, after id " last[$2])
		again++
		next
	    }
	    {
		if (($2, $4) in number ? $5 != number[$2, $4] + n : $5 > n)
			bad("out of order after number " number[$2, $4])
		number[$2, $4] = $5
		last[$2] = $3
		text[$2, $3] = $4 " " $5
	    }
	    END {
		if (wrong)
			exit 1
		print who ": " acked " acknowledged, " again + 0 " redelivered"
		exit acked == 0
	    }'
}
