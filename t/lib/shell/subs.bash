# Subscribers of one region, and where they have got to. Load after lib and bars.
# shellcheck shell=bash disable=SC2154 # variables of bats and of lib

# sub OPTION...: hub-sub, which must not wait for ever.
sub() {
	timeout 60 hub-sub "$@"
}

# published N [TOPIC]: as many messages for x.
published() {
	hub-sub -s x -c 0 "${2:-t}"
	seq 1 "$1" | hub-pub "${2:-t}"
}

# next_is MIN MAX [OPTION...]: x goes on with a message between them.
next_is() {
	local min=$1 max=$2 got
	shift 2
	got=$(sub -s x -c 1 --ack=none "$@" t)
	echo "next is $got"
	[ "$got" -ge "$min" ] && [ "$got" -le "$max" ]
}
