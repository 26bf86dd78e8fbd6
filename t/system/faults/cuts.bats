#!/usr/bin/env bats
# Links between a writer and its bookies that are cut both ways or one way,
# lose, or are reset, in network namespaces.
# limit: 300 s

# shellcheck disable=SC2154 # variables of lib and faults
load ../../lib/shell/common
load ../../lib/shell/faults

setup() {
	enter_own_folder
	export BK_CLUSTER=local:$dir/cluster
	begin_networks 4
	for i in 1 2 3 4; do start_far_bookie "$i"; done
	wait_until 60 listed 4
}

teardown() {
	leave_own_folder
	end_networks
}

@test "a link cut both ways: the member is replaced, and all is there" {
	begin_load both -E 3 -W 3 -A 3
	cut_links "ip daddr 10.77.1.2 drop; ip saddr 10.77.1.2 drop"
	moves
	mend
	moves
	end_load
	[ "$status" -eq 0 ]
	keeps both
}

@test "7.2-58: answers of a member are lost, requests are not" {
	begin_load answers -E 3 -W 3 -A 3
	cut_links "ip saddr 10.77.1.2 drop"
	moves
	end_load
	mend
	[ "$status" -eq 0 ]
	keeps answers
}

@test "requests to a member are lost, by a blackhole" {
	begin_load requests -E 3 -W 3 -A 3
	ip -n "$hub" route add blackhole 10.77.2.2/32
	moves
	end_load
	ip -n "$hub" route del blackhole 10.77.2.2/32
	[ "$status" -eq 0 ]
	keeps requests
}

@test "7.2-17: who recovers is cut from a member that the writer still has" {
	begin_load split -E 3 -W 3 -A 2
	# The writer's bookies are all there; ours are those but one.
	ip netns add "bk$$-other"
	networks+=("bk$$-other")
	local i
	for i in 1 2 3 4; do
		ip -n "$hub" link add "w$i" type veth \
		    peer name "v$i" netns "bk$$-other"
		ip -n "$hub" addr add "10.78.$i.1/24" dev "w$i"
		ip -n "$hub" link set "w$i" up
		ip -n "bk$$-other" addr add "10.78.$i.2/24" dev "v$i"
		ip -n "bk$$-other" link set "v$i" up
		ip -n "bk$$-other" route add "10.77.$i.0/24" via "10.78.$i.1"
		ip -n "bk$$-$i" route add "10.78.$i.0/24" via "10.77.$i.1"
	done
	ip netns exec "$hub" sysctl -qw net.ipv4.ip_forward=1
	ip -n "bk$$-other" route replace blackhole 10.77.1.0/24
	(in_place "bk$$-other" bk-ledger close --fence split)
	end_load
	[ "$status" -eq 77 ]
	keeps split
}

@test "7.2-56: connections of a member are reset again and again" {
	begin_load reset -E 3 -W 3 -A 2
	cut_links "ip daddr 10.77.1.2 tcp dport 3181 numgen random mod 40 == 0 reject with tcp reset"
	moves
	moves
	moves
	mend
	end_load
	[ "$status" -eq 0 ]
	keeps reset
}

@test "7.2-47: every link loses 5 % of what it carries" {
	begin_load lossy -E 3 -W 3 -A 2
	cut_links "ip daddr 10.77.0.0/16 numgen random mod 20 == 0 drop"
	moves
	moves
	mend
	end_load
	[ "$status" -eq 0 ]
	keeps lossy
}

@test "7.2-10: a member that takes nothing: memory of the writer stays bounded" {
	# A sanitizer is to keep less of what was freed.
	ASAN_OPTIONS+=:quarantine_size_mb=16
	begin_load bounded -E 3 -W 3 -A 2
	cut_links "ip saddr 10.77.1.2 drop"
	moves
	moves
	resident=$(awk '/VmHWM/ {print $2}' "/proc/${pid[add]}/status")
	mend
	end_load
	[ "$status" -eq 0 ]
	[ "$resident" -lt 200000 ]
	keeps bounded
}
