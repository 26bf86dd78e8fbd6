# Helpers for tests of hub-sub, which use the subscription x and the topic t.
# Load after common.bash.
# shellcheck shell=bash disable=SC2154

# sub OPTION...: runs hub-sub with a time limit.
sub() {
	timeout 60 hub-sub "$@"
}

# publish_backlog N [TOPIC]: creates subscription x and publishes the numbers 1
# to N.
publish_backlog() {
	hub-sub -s x -c 0 "${2:-t}"
	seq 1 "$1" | hub-pub "${2:-t}"
}

# next_message_between MIN MAX [OPTION...]: the next message for subscription x
# is a number in this range. The message is not acknowledged.
next_message_between() {
	local min=$1 max=$2 got
	shift 2
	got=$(sub -s x -c 1 --ack=none "$@" t)
	echo "the next message is $got"
	[ "$got" -ge "$min" ] && [ "$got" -le "$max" ]
}
