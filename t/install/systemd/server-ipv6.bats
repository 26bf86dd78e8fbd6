#!/usr/bin/env bats
# The printed set-ups of bk-server work on machines that have only IPv6.
# limit: 600 s
# bats file_tags=root,slow,release
# suite: ops

# shellcheck disable=SC2029,SC2034,SC2154 # shells of the machines; variables of lib
load ../../lib/shell/common
load ../../lib/shell/examples
load ../../lib/shell/servers

export IPV6_ONLY=1

# has_line LOG: the log has the line "hello".
has_line() {
	[ "$(ssh "${from:-one}" bk-read "$1" 2>/dev/null)" = hello ]
}

# gates_are_up N
gates_are_up() {
	await_health
	[ "$(ssh "${from:-one}" bk-ledger metrics | grep -c '^bk_cluster_gate_up.* 1$')" = "$1" ]
}

@test "the README's single server stores the lines of an admitted machine" {
	servers=(logs web7) from=logs
	boot "${servers[@]}"
	[[ $(ssh logs hostname -I) != *.* ]]
	ssh web7 'echo hello >/var/log/app.log'
	run_as_root < <(readme_block 4 | commands | sed 's/  *#.*//')
	wait_until 120 has_line app.web7
	gates_are_up 1
}

@test "three servers store the lines of an admitted machine, also without one of them" {
	boot "${servers[@]}" web1
	follow 'Creating three servers'
	gates_are_up 3
	follow 'Admitting a client machine'
	machines kill three
	ssh web1 bk-add --wait=5m -m hello app.web1
	has_line app.web1
}
