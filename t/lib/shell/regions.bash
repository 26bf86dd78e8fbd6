# shellcheck shell=bash disable=SC2034,SC2154
# regions: several of them on one machine, each with a store, a bookie and hubs
# of its own, which follow each other. Loaded after lib.

declare -gA port cluster far place

# found NAME...: regions without hubs yet.
found() {
	local name
	printf 'ensemble 1\nwrite-quorum 1\nack-quorum 1\n' >config
	echo '* plain' >plain
	export BK_CONFIG=$dir/config
	for name; do
		case $store in
		local) cluster[$name]=local:$dir/$name/cluster ;;
		zk)
			cluster[$name]=zk://$ZK/$name-$BATS_TEST_NUMBER-$RANDOM
			in_region "$name" bk-ledger cluster init
			;;
		esac
		mkdir -p "$name"
		in_region "$name" start_bookie "$name-b"
	done
}

# in_region NAME COMMAND...: with programs of ${place[NAME]}, if that is set.
in_region() {
	local BK_CLUSTER=${cluster[$1]} PATH=${place[$1]:+${place[$1]}:}$PATH
	export BK_CLUSTER
	shift
	"$@"
}

# hub_of REGION HUB [OPTION...]: one more hub there, ready to serve.
hub_of() {
	local region=$1 hub=$2
	shift 2
	in_region "$region" start_hub "$region-$hub" --region "$region" \
	    --shards 16 --peers-file plain "$@"
}

# at REGION HUB: its address, also before it is started.
at() {
	[ -n "${port[$1-$2]:-}" ] || port[$1-$2]=$(free_port)
	address=tcp://127.0.0.1:${port[$1-$2]}
}

# is_linked REGION OTHER: all shards there follow the other one.
is_linked() {
	in_region "$1" hub-relay --list regions -J |
	    jq -es --arg other "$2" '
		map(select(.region == $other)) | length > 0 and
		all(.state == "up" and .followed == .shards)' >/dev/null
}

# line REGION [OPTION...]: the line by which other regions reach its hubs h1 and h2
# (t/helper/wan); their far ends are in ${far[REGION]}.
line() {
	local region=$1 hub end pairs=() ends=()
	shift
	for hub in h1 h2; do
		at "$region" $hub
		end=$region-$hub-far
		port[$end]=$(free_port)
		pairs+=("${port[$end]}" "${port[$region-$hub]}")
		ends+=("tcp://127.0.0.1:${port[$end]}")
	done
	far[$region]=${ends[0]},${ends[1]}
	start "$region-line" wan "$@" "${pairs[@]}"
	wait_until 60 test -s "$region-line.out"
}

# far_hub_of REGION HUB [OPTION...]: one at the end of that line.
far_hub_of() {
	local region=$1 hub=$2
	shift 2
	hub_of "$region" "$hub" \
	    --peer-address "127.0.0.1:${port[$region-$hub-far]}" "$@"
}

# begin_traffic REGION...: in each one a publisher and a subscriber of all topics.
begin_traffic() {
	local region
	seq -f 't%g' 0 $((TOPICS - 1)) >topics
	for region; do
		in_region "$region" hub-sub -s x -c 0 --topics topics
	done
	for region; do
		in_region "$region" start "$region-sub" receive_all "$region"
		in_region "$region" start "$region-pub" publish_all "$region"
	done
}

receive_all() {
	exec hub-sub -s x --topics topics --ack=write \
	    -o '%t %i %r %s\n' >"$1.got"
}

publish_all() {
	exec hub-pub -i '%t %s' -o '%t %s\n' < <(numbers "$1") >"$1.told"
}

# hears REGION OTHER: messages of the other one come there, 200 more.
hears() {
	local before
	before=$(heard "$1" "$2")
	wait_until 60 hears_more "$1" "$2" $((before + 200))
}

hears_more() {
	[ "$(heard "$1" "$2")" -ge "$3" ]
}

heard() {
	awk -v region="$2" '$3 == region { n++ } END { print n + 0 }' "$1.got"
}

# end_traffic REGION...: each subscriber has what all publishers were told is
# stored: each message once, in the order of its publisher.
end_traffic() {
	local region
	touch enough
	for region; do
		wait_until 60 has_ended "${pid[$region-pub]}"
		await "$region-pub"
		[ "$status" -eq 0 ] || fail "publisher in $region: $status"
	done
	for region; do
		wait_until 60 has_heard_all "$region" "$@" ||
		    { is_complete "$region" "$@"; return 1; }
		stop "$region-sub"
		is_complete "$region" "$@"
	done
}

has_heard_all() {
	is_complete "$@" >/dev/null
}

is_complete() {
	local at=$1
	shift
	perl -ne 'print "$ARGV $_" if /\n$/' "$at.got" "${@/%/.told}" |
	    awk -v n="$TOPICS" -v who="$at" '
	    function bad(why) { print who ": " why ": " $0; wrong = 1; exit 1 }
	    $1 ~ /told$/ {
		told++
		if ($4 > number[$2, $3])
			bad("not here")
		next
	    }
	    $4 != $5 { bad("of another region") }
	    $3 <= last[$2] {
		if (text[$2, $3] != $5 " " $6)
			bad("another message of this id")
		next
	    }
	    {
		if (($2, $5) in number ? $6 != number[$2, $5] + n : $6 > n)
			bad("behind " number[$2, $5])
		number[$2, $5] = $6
		last[$2] = $3
		text[$2, $3] = $5 " " $6
	    }
	    END {
		if (wrong)
			exit 1
		print who ": " told " were told"
		exit told == 0
	    }'
}
