# shellcheck shell=bash disable=SC2154
# faults: writers under load while something befalls the cluster, and what must
# hold of them afterwards. Loaded after lib.

# begin_load NAME [OPTION...]: bk-add NAME in the background, as ${pid[add]},
# fed with numbered lines until end_load; what it acknowledged is in add.out.
# Returns when the first line is acknowledged.
begin_load() {
	local name=$1
	shift
	rm -f enough add.out lines
	mkfifo lines
	start feeder feed_lines
	start add in_place "${writer_place:-}" \
	    bk-add -o '%s\n' "$@" "$name" lines
	wait_until 60 test -s add.out
}

feed_lines() {
	local i=0
	until [ -e enough ]; do
		seq $((i * 200 + 1)) $((i * 200 + 200)) || break
		i=$((i + 1))
		sleep 0.01
	done >lines 2>/dev/null
}

# in_place NETNS COMMAND...: becomes the command, in that network or in ours.
in_place() {
	local place=$1
	shift
	[ -z "$place" ] || set -- ip netns exec "$place" "$@"
	exec "$@"
}

# end_load: no more lines; the writer's exit status is in $status.
end_load() {
	touch enough
	wait_until 60 has_ended "${pid[add]}" || return
	await add
}

# kill_load: the writer is killed, whatever it was about to do.
kill_load() {
	stop add KILL
	touch enough
}

# moves: entries are being acknowledged: more than before, within 20 s.
moves() {
	local before
	before=$(stat -c %s add.out)
	wait_until 60 grew add.out "$before" || fail "no entry is acknowledged"
}

grew() {
	[ "$(stat -c %s "$1")" -gt "$2" ]
}

# keeps NAME: what was acknowledged is read back: all of it, in order, and
# nothing but it where the writer ended well.
keeps() {
	(in_place "${writer_place:-}" bk-read "$1") >read.out || return
	if [ "$status" -eq 0 ]; then
		cmp read.out add.out
		return
	fi
	# The last line may have been cut with its writer.
	sed -n '$!p' add.out >acked
	head -n "$(wc -l <acked)" read.out | cmp - acked
}

# listed N: that many bookies are registered.
listed() {
	[ "$(bk-ledger bookies 2>/dev/null | grep -c writable)" -eq "$1" ]
}

# injected NAME SYSCALL:HOW COMMAND...: the bookie's system call is meddled with
# while the command runs.
injected() {
	local name=$1 what=$2 tracer status=0
	shift 2
	strace -qq -f -o /dev/null -e "trace=${what%%:*}" -e "inject=$what" \
	    -p "${pid[$name]}" 2>strace.log 3>&- 4>&- &
	tracer=$!
	wait_until 60 is_traced "${pid[$name]}"
	"$@" || status=$?
	kill "$tracer" 2>/dev/null || true
	# It may wait for ever for one that ends just now.
	wait_until 60 has_ended "$tracer" || kill -KILL "$tracer" || true
	wait "$tracer" 2>/dev/null || true
	return "$status"
}

# Or gone already.
is_traced() {
	has_ended "$1" ||
	    grep -q '^TracerPid:[[:space:]]*[1-9]' "/proc/$1/status"
}

# Networks. The writer's is $hub; each bookie has one of its own behind it, with
# the address 10.77.N.2 there and 10.77.N.1 on the writer's side.

# begin_networks N
begin_networks() {
	local i
	hub=bk$$-hub
	writer_place=$hub
	networks=("$hub")
	ip netns add "$hub"
	ip -n "$hub" link set lo up
	for ((i = 1; i <= $1; i++)); do
		networks+=("bk$$-$i")
		ip netns add "bk$$-$i"
		ip -n "$hub" link add "v$i" type veth \
		    peer name v0 netns "bk$$-$i"
		ip -n "$hub" addr add "10.77.$i.1/24" dev "v$i"
		ip -n "$hub" link set "v$i" up
		ip -n "bk$$-$i" addr add "10.77.$i.2/24" dev v0
		ip -n "bk$$-$i" link set v0 up
		ip -n "bk$$-$i" link set lo up
	done
}

end_networks() {
	local network
	for network in "${networks[@]}"; do
		ip netns del "$network"
	done
}

# start_far_bookie I [OPTION...]: bookie bI in network I.
start_far_bookie() {
	local i=$1
	shift
	start "b$i" with_ready_fd "b$i.ready" ip netns exec "bk$$-$i" bk-bookied \
	    --listen "10.77.$i.2:3181" \
	    --journal "$dir/b$i/journal" --data "$dir/b$i/data" \
	    --ready-fd 5 "$@"
	await_ready "b$i"
}

# cut_links RULE: what goes out of the hub, comes in or goes on meets a rule of
# nft: "ip daddr 10.77.1.2 drop". mend: no more of it.
cut_links() {
	ip netns exec "$hub" nft -f - <<-END
		table inet cut {
			chain in { type filter hook input priority 0; $1; }
			chain out { type filter hook output priority 0; $1; }
			chain on { type filter hook forward priority 0; $1; }
		}
	END
}

mend() {
	ip netns exec "$hub" nft delete table inet cut
}
