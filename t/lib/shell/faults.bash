# Runs bk-add under load, injects faults into system calls and network links,
# and checks the log afterwards. Load after common.bash.
# shellcheck shell=bash disable=SC2154

# begin_load NAME [OPTION...]: starts bk-add as the process "add" and feeds it
# numbered lines until end_load. The acknowledged lines go to add.out. Returns
# when the first line is acknowledged.
begin_load() {
	local name=$1
	shift
	rm -f enough add.out lines
	mkfifo lines
	start feeder feed_lines
	start add in_netns "${writer_netns:-}" \
	    bk-add -o '%s\n' "$@" "$name" lines
	wait_until 60 test -s add.out
}

# Writes 200 lines every 10 ms until the file "enough" exists.
# shellcheck disable=SC2016 # These are Perl variables.
feed_lines() {
	exec perl -e '$| = 1;
	    for (my $i = 1; !-e "enough"; $i += 200) {
		print join("\n", $i .. $i + 199), "\n";
		select undef, undef, undef, 0.01;
	    }' >lines
}

# in_netns NETNS COMMAND...: execs the command in the network namespace, or in
# the current one if NETNS is empty.
in_netns() {
	local netns=$1
	shift
	[ -z "$netns" ] || set -- ip netns exec "$netns" "$@"
	exec "$@"
}

# end_load: ends the writer's input and sets $status to its exit status.
end_load() {
	touch enough
	await add
}

# kill_writer: kills the writer and ends its input.
kill_writer() {
	stop add KILL
	touch enough
}

# await_progress: waits until the writer acknowledges more entries.
await_progress() {
	local before
	before=$(stat -c %s add.out)
	wait_until 60 is_larger add.out "$before" ||
	    fail "no further entry was acknowledged"
}

is_larger() {
	[ "$(stat -c %s "$1")" -gt "$2" ]
}

# check_log NAME: the log begins with all acknowledged lines, in order. If
# $status, the writer's exit status, is 0, the log contains nothing else.
check_log() {
	(in_netns "${writer_netns:-}" bk-read "$1") >read.out || return
	if [ "$status" -eq 0 ]; then
		cmp read.out add.out
		return
	fi
	# A killed writer may have printed only a part of its last line.
	sed -n '$!p' add.out >acked
	head -n "$(wc -l <acked)" read.out | cmp - acked
}

# has_bookies N: exactly N bookies are registered as writable.
has_bookies() {
	[ "$(bk-ledger bookies 2>/dev/null | grep -c writable)" -eq "$1" ]
}

# with_fault NAME SYSCALL:FAULT COMMAND...: strace injects the fault into the
# process NAME while the command runs. The syntax is that of "strace -e inject".
with_fault() {
	local name=$1 what=$2 tracer status=0
	shift 2
	strace -qq -f -o /dev/null -e "trace=${what%%:*}" -e "inject=$what" \
	    -p "${pid[$name]}" 2>strace.log 3>&- 4>&- &
	tracer=$!
	wait_until 60 is_traced "${pid[$name]}"
	"$@" || status=$?
	kill "$tracer" 2>/dev/null || true
	# strace can hang if the traced process exits at this moment.
	wait_until 60 has_ended "$tracer" || kill -KILL "$tracer" || true
	wait "$tracer" 2>/dev/null || true
	return "$status"
}

# is_traced PID: a tracer is attached to the process, or the process has exited.
is_traced() {
	has_ended "$1" ||
	    grep -q '^TracerPid:[[:space:]]*[1-9]' "/proc/$1/status"
}

# Network namespaces. The namespace $router has a link to each of the namespaces
# bk$$-1 to bk$$-N. Link I has the address 10.77.I.1 in $router and 10.77.I.2 at
# its other end. begin_load runs the writer in $router.

# begin_networks N: creates the router and N namespaces that are linked to it.
begin_networks() {
	local i
	router=bk$$-router
	writer_netns=$router
	networks=("$router")
	ip netns add "$router"
	ip -n "$router" link set lo up
	for ((i = 1; i <= $1; i++)); do
		networks+=("bk$$-$i")
		ip netns add "bk$$-$i"
		ip -n "$router" link add "v$i" type veth \
		    peer name v0 netns "bk$$-$i"
		ip -n "$router" addr add "10.77.$i.1/24" dev "v$i"
		ip -n "$router" link set "v$i" up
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

# start_netns_bookie I [OPTION...]: starts the bookie bI in namespace I.
start_netns_bookie() {
	local i=$1
	shift
	start "b$i" with_ready_fd "b$i.ready" ip netns exec "bk$$-$i" bk-bookied \
	    --listen "10.77.$i.2:3181" \
	    --journal "$dir/b$i/journal" --data "$dir/b$i/data" \
	    --ready-fd 5 "$@"
	await_ready "b$i"
}

# cut_links RULE: applies an nft rule, such as "ip daddr 10.77.1.2 drop", to all
# packets that the router sends, receives or forwards, until restore_links.
cut_links() {
	ip netns exec "$router" nft -f - <<-END
		table inet cut {
			chain in { type filter hook input priority 0; $1; }
			chain out { type filter hook output priority 0; $1; }
			chain on { type filter hook forward priority 0; $1; }
		}
	END
}

restore_links() {
	ip netns exec "$router" nft delete table inet cut
}
