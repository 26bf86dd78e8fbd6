# regions.bash: replication between two regions that share this machine's
# processors. Loaded by run.
# shellcheck shell=bash disable=SC2034,SC2154

# in_region NAME COMMAND...: runs the command in the region's folder.
in_region() {
	local dir=$dir/$1
	shift
	"$@"
}

# begin_region NAME OTHER: starts a bookie, and a hub that has OTHER as its peer.
begin_region() {
	mkdir -p "$dir/$1"
	in_region "$1" start_bookie b1
	in_region "$1" start_hub h1 --region "$1" --peers-file "$dir/plain" \
	    --listen "unix:$dir/$1/socket" --peer "$2=unix:$dir/$2/socket"
}

# arrived REGION: prints the number of messages that the region has received.
arrived() {
	"$bin/hub-relay" --hub "unix:$dir/$1/socket" --list regions -J | jq .received
}

# replicate_log DESCRIPTION TARGET: compares the rate at which the lines of an access log
# arrive in "far" with the rate at which "near" publishes them at full speed.
replicate_log() {
	local began published before ms lines
	million_lines "$dir/lines"
	lines=$(wc -l <"$dir/lines") before=$(arrived far)
	"$bin/hub-sub" --hub "unix:$dir/far/socket" -s x -c 0 news || die hub-sub
	began=$EPOCHREALTIME
	"$bin/hub-pub" --hub "unix:$dir/near/socket" news "$dir/lines" || die hub-pub
	published=$(rate_since "$began" "$EPOCHREALTIME" "$lines")
	ms=$(await_arrival $((before + lines))) || exit
	prints "$dir/lines" "$bin/hub-sub" --hub "unix:$dir/far/socket" -s x -c "$lines" news ||
	    die "read-back"
	compare "$1" "publish rate" $((lines * 1000 / ms)) "$published" "$2"
}

measure_region() {
	while next_round 3; do
		reset_servers
		echo '* plain' >"$dir/plain"
		begin_region near far
		begin_region far near
		replicate_log "messages/s replicated, 1 topic" ">= 0.7"
	done
}

rate_since() { # BEGAN ENDED COUNT
	awk -v a="$1" -v b="$2" -v n="$3" 'BEGIN {printf "%d\n", n / (b - a)}'
}

# publish_to COUNT: publishes one message to each of the first COUNT topics.
publish_to() { scale -t "$1" -n "$1" -c 1 publish >/dev/null; }

# await_arrival COUNT: waits for COUNT messages, and prints the ms since $began.
await_arrival() {
	for _ in $(seq 6000); do
		[ "$(arrived far)" = "$1" ] && break
		sleep 0.05
	done
	[ "$(arrived far)" = "$1" ] || die "$(arrived far) of $1 messages arrived"
	awk -v a="$began" -v b="$EPOCHREALTIME" \
	    'BEGIN {printf "%d\n", 1000 * (b - a)}'
}

# One region subscribes to all topics and the other publishes to each. At the end, every
# message must have arrived exactly once.
replicate_topics() {
	local near_address far_address began published ms
	reset_servers
	echo '* plain' >"$dir/plain"
	begin_region near far
	near_address=$address
	begin_region far near
	far_address=$address
	hub_address=$far_address scale -s 1 -t "$topics" subscribe >/dev/null
	began=$EPOCHREALTIME
	hub_address=$near_address publish_to "$topics"
	published=$(rate_since "$began" "$EPOCHREALTIME" "$topics")
	ms=$(await_arrival "$topics") || exit
	compare "messages/s replicated, $topics topics" "publish rate" \
	    $((topics * 1000 / ms)) "$published" ">= 0.7"
	hub_address=$far_address scale -s 1 -t "$topics" -n "$topics" read >/dev/null
}

measure_region_topics() {
	while next_round 3; do replicate_topics; done
}
