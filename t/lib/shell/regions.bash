# Runs several regions on one machine. Each has its own metadata store, bookie
# and hubs, and replicates the others. Load after common.bash, and after
# hubs.bash if the test calls begin_traffic.
# shellcheck shell=bash disable=SC2034,SC2154

declare -gA port

# These are indexed by region: its cluster URI, the addresses of its hubs through
# start_wan, and a folder of wrapper scripts that in_region puts first in PATH.
declare -gA cluster wan_hubs wrappers

# create_regions NAME...: creates regions, each with a cluster and one bookie but no hub.
create_regions() {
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

# in_region NAME COMMAND...: runs the command with the region's cluster.
in_region() {
	local BK_CLUSTER=${cluster[$1]} PATH=${wrappers[$1]:+${wrappers[$1]}:}$PATH
	export BK_CLUSTER
	shift
	"$@"
}

# start_region_hub REGION HUB [OPTION...]: starts the hub REGION-HUB.
start_region_hub() {
	local region=$1 hub=$2
	shift 2
	in_region "$region" start_hub "$region-$hub" --region "$region" \
	    --shards 16 --peers-file plain "$@"
}

# locate_hub REGION HUB: sets $address to the hub's address, even before the hub is
# started.
locate_hub() {
	[ -n "${port[$1-$2]:-}" ] || port[$1-$2]=$(free_port)
	address=tcp://127.0.0.1:${port[$1-$2]}
}

# two_regions: creates the regions ams and fra, and sets $ams and $fra to the
# addresses that their hubs h1 will have.
two_regions() {
	create_regions ams fra
	locate_hub ams h1
	ams=$address
	locate_hub fra h1
	fra=$address
}

# is_linked REGION OTHER: all shards of REGION replicate from OTHER.
is_linked() {
	in_region "$1" hub-relay --list regions -J |
	    jq -es --arg other "$2" '
		map(select(.region == $other)) | length > 0 and
		all(.state == "up" and .followed == .shards)' >/dev/null
}

# is_caught_up REGION OTHER: OTHER has replicated all messages of REGION. The
# lag is known only after both regions are linked.
is_caught_up() {
	is_linked "$2" "$1" && is_linked "$1" "$2" &&
	    in_region "$1" hub-relay --list regions -J |
	    jq -e --arg other "$2" 'select(.region == $other).lag_ms == 0' \
		>/dev/null
}

# restore_region REGION BACKUP: destroys the region, and restores it without a hub.
restore_region() {
	stop "$1-h1" KILL
	stop "$1-b" KILL
	rm -r "$1" "$1-b"
	create_regions "$1"
	in_region "$1" bk-ledger restore "$2"
}

# start_wan REGION [OPTION...]: starts t/lib/helper/wan.c, a simulated long-distance
# link through which other regions reach the hubs h1 and h2 of REGION.
start_wan() {
	local region=$1 hub end pairs=() ends=()
	shift
	for hub in h1 h2; do
		locate_hub "$region" $hub
		end=$region-$hub-wan
		port[$end]=$(free_port)
		pairs+=("${port[$end]}" "${port[$region-$hub]}")
		ends+=("tcp://127.0.0.1:${port[$end]}")
	done
	wan_hubs[$region]=${ends[0]},${ends[1]}
	start "$region-wan" wan "$@" "${pairs[@]}"
	wait_until 60 test -s "$region-wan.out"
}

# start_wan_hub REGION HUB [OPTION...]: starts a hub that advertises its address
# on the simulated link to other regions.
start_wan_hub() {
	local region=$1 hub=$2
	shift 2
	start_region_hub "$region" "$hub" \
	    --peer-address "127.0.0.1:${port[$region-$hub-wan]}" "$@"
}

# begin_traffic REGION...: starts a publisher and a subscriber of all topics in
# each region.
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
	exec hub-pub -i '%t %s' -o '%t %s\n' < <(generate_messages "$1") >"$1.acked"
}

# await_messages_from REGION OTHER: waits until the subscriber in REGION has
# received 200 more messages that were published in OTHER.
await_messages_from() {
	local before
	before=$(count_from "$1" "$2")
	wait_until 60 has_received_from "$1" "$2" $((before + 200))
}

has_received_from() {
	[ "$(count_from "$1" "$2")" -ge "$3" ]
}

count_from() {
	awk -v region="$2" '$3 == region { n++ } END { print n + 0 }' "$1.got"
}

# end_traffic REGION...: ends the publishers and checks the messages of each
# region's subscriber.
end_traffic() {
	local region
	touch enough
	for region; do
		await "$region-pub"
		[ "$status" -eq 0 ] || fail "publisher in $region exited $status"
	done
	for region; do
		wait_until 60 has_all_messages "$region" "$@" ||
		    { check_replication "$region" "$@"; return 1; }
		stop "$region-sub"
		check_replication "$region" "$@"
	done
}

has_all_messages() {
	check_replication "$@" >/dev/null
}

# check_replication REGION SOURCE...: the subscriber in REGION received every message
# that was acknowledged in the source regions, under a single id and in order.
check_replication() {
	local at=$1
	shift
	perl -ne 'print "$ARGV $_" if /\n$/' "$at.got" "${@/%/.acked}" |
	    awk -v n="$TOPICS" -v who="$at" '
	    function bad(why) { print who ": " why ": " $0; wrong = 1; exit 1 }
	    $1 ~ /acked$/ {
		acked++
		if ($4 > number[$2, $3])
			bad("acknowledged but not delivered")
		next
	    }
	    $4 != $5 { bad("wrong region of origin") }
	    $3 <= last[$2] {
		if (text[$2, $3] != $5 " " $6)
			bad("two messages have this id")
		next
	    }
	    {
		if (($2, $5) in number ? $6 != number[$2, $5] + n : $6 > n)
			bad("out of order after number " number[$2, $5])
		number[$2, $5] = $6
		last[$2] = $3
		text[$2, $3] = $5 " " $6
	    }
	    END {
		if (wrong)
			exit 1
		print who ": " acked " acknowledged"
		exit acked == 0
	    }'
}
