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
	begin_hub "$1" "$2"
}

begin_hub() {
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

# begin_distant_region NAME OTHER: like begin_region, but each hub reaches the other
# through the proxy port in the caller's $entrance.
begin_distant_region() {
	mkdir -p "$dir/$1"
	in_region "$1" start_bookie b1
	in_region "$1" start_hub h1 --region "$1" --peers-file "$dir/plain" \
	    --listen "unix:$dir/$1/socket" --peer-address "127.0.0.1:${entrance[$1]}" \
	    --peer "$2=tcp://127.0.0.1:${entrance[$2]}"
	routes+=("${entrance[$1]}" "${address#*:}")
}

# Publishes a message in "near" and receives it in "far".
relay_one() {
	echo hello | "$bin/hub-pub" --hub "unix:$dir/near/socket" single &&
	    "$bin/hub-sub" --hub "unix:$dir/far/socket" -s x -c 1 single
}

# The first message waits for the link to come up, and is not timed.
measure_region_wan() {
	local routes proxy
	local -A entrance
	while next_round 3; do
		reset_servers
		routes=() proxy=
		entrance=([near]=$(t/lib/shell/free-port) [far]=$(t/lib/shell/free-port))
		echo '* plain' >"$dir/plain"
		begin_distant_region near far
		begin_distant_region far near
		set_delay "$rtt"
		"$bin/hub-sub" --hub "unix:$dir/far/socket" -s x -c 0 single || die hub-sub
		relay_one >/dev/null || die "the first message"
		report "ms from hub-pub to hub-sub, $rtt ms link" "$(duration relay_one)"
		replicate_log "messages/s replicated, $rtt ms link" ""
	done
	reset_servers
}

rate_since() { # BEGAN ENDED COUNT
	awk -v a="$1" -v b="$2" -v n="$3" 'BEGIN {printf "%d\n", n / (b - a)}'
}

# Prints the number of connections from the other region to the hub of "near".
links_between() {
	ss -xH state established src "$dir/near/socket" | wc -l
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

# kill_hub PID
kill_hub() { kill -9 "$1"; wait "$1" 2>/dev/null; }

# One region subscribes to all topics and the other publishes to each. Each hub is
# then killed in turn, and timed from its restart until all shards replicate again.
# At the end, every message must have arrived exactly once.
replicate_topics() {
	local near far some=$((topics / 100)) began published ms links memory=() again=()
	reset_servers
	echo '* plain' >"$dir/plain"
	begin_region near far
	near=${pids[-1]} near_address=$address
	begin_region far near
	far=${pids[-1]} far_address=$address
	hub_address=$far_address scale -s 1 -t "$topics" subscribe >/dev/null
	began=$EPOCHREALTIME
	hub_address=$near_address publish_to "$topics"
	published=$(rate_since "$began" "$EPOCHREALTIME" "$topics")
	ms=$(await_arrival "$topics") || exit
	compare "messages/s replicated, $topics topics" "publish rate" \
	    $((topics * 1000 / ms)) "$published" ">= 0.7"
	links=$(links_between)
	memory=($(($(resident "$near") / topics)) $(($(resident "$far") / topics)))

	kill_hub "$far"
	hub_address=$near_address publish_to $some
	began=$EPOCHREALTIME
	begin_hub far near
	far=${pids[-1]} far_address=$address
	again+=("$(await_arrival $some)") || exit
	kill_hub "$near"
	began=$EPOCHREALTIME
	begin_hub near far
	near_address=$address
	hub_address=$near_address publish_to $some
	again+=("$(await_arrival $((2 * some)))") || exit
	hub_address=$far_address scale -s 1 -t "$topics" -n $((topics + 2 * some)) \
	    read >/dev/null
	report "connections between the regions" "$links"
	report "bytes per topic, publishing region" "${memory[0]}"
	report "bytes per topic, subscribing region" "${memory[1]}"
	report "ms to resume, subscribing hub killed" "${again[0]}"
	report "ms to resume, publishing hub killed" "${again[1]}"
}

measure_region_topics() {
	while next_round 3; do replicate_topics; done
}
