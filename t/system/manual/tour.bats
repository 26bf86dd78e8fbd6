#!/usr/bin/env bats
# Runs the commands of bk-tour(7) for three machines, and compares their output with the page.
# examples.bats types those for one machine, and server.bats runs those that need systemd.
# limit: 180 s
# suite: ops

load ../../lib/shell/common
load ../../lib/shell/examples

# columns: squeezes tabs and spaces to one space, because the formatted page has no
# tabs.
columns() {
	tr -s '\t ' ' '
}

# output_matches_page: runs the commands in the file "printed", and checks that they
# print exactly the output shown there. A busy machine can add a warning about slow hubs.
output_matches_page() {
	commands <printed >script
	bash script 2>&1 | grep -v ': no hub is responding$' | columns >got
	grep -v '^\$ ' printed | columns >want
	diff want got
}

# start_server NAME: a bookie stands in for this machine. The tests in t/install/systemd run
# the commands that create the cluster.
start_server() {
	start "$1" bk-bookied --id "$1:3181" --data "$1" --listen "127.0.0.1:${port[$1]}"
}

bookies_are() {
	[ "$(bk-ledger bookies -o '%s\n' | grep -cx up)" -eq "$1" ]
}

is_written() {
	bk-ledger list million 2>/dev/null | grep -q OPEN
}

@test "the examples for three machines work, and survive a killed bookie" {
	start_zookeeper
	export BK_CLUSTER=zk://$ZK/ledgers
	bk-ledger cluster init
	local b
	for b in one two three; do
		port["$b"]=$(free_port)
		start_server $b
	done
	wait_until 60 bookies_are 3
	display bk-tour.7 'Creating the cluster' >printed
	output_matches_page

	# Kill a bookie while the million lines are being written. The second half of the
	# input waits for the kill, so the ledger is still open at that point.
	{ declare -p idle_pipe; declare -f wait_until fail; } >script
	cat >>script <<-'END'
		seq() {
			command seq "$1" $(($2 / 2))
			wait_until 120 test -e killed
			command seq $(($2 / 2 + 1)) "$2"
		}
	END
	display bk-tour.7 'Losing a machine' 1 | commands >>script
	start million bash -e script
	wait_until 60 is_written
	stop two KILL
	touch killed
	wait_until 60 has_ended "${pid[million]}"
	[ "$(cat million.out)" = $'stored\nidentical' ]
	start_server two
	wait_until 60 bookies_are 3
	display bk-tour.7 'Losing a machine' 2 >printed
	output_matches_page
	start repair bk-ledger replicate --follow

	start hub hub-relay --listen 127.0.0.1:0
	display bk-tour.7 Topics >printed
	wait_until 60 hub-pub --probe health
	output_matches_page
	display bk-tour.7 'Topics in the cluster' 1 >printed
	wait_until 120 output_matches_page || fail "$(cat report)"
}

@test "with one of three machines down, a writer and a hub start" {
	local b
	start_zookeeper
	export BK_CLUSTER=zk://$ZK/ledgers
	bk-ledger cluster init
	for b in one two three; do
		port["$b"]=$(free_port)
		start_server $b
	done
	wait_until 60 bookies_are 3
	start hub hub-relay --listen 127.0.0.1:0
	wait_until 60 hub-sub -s alice -c 0 news
	hub-pub -m before news

	# A clean stop ends the registration without a wait for the session to expire.
	stop two
	stop hub KILL
	bk-add -m line app
	start standby hub-relay --listen 127.0.0.1:0
	hub-pub --wait=60 -m after news
	[ "$(hub-sub -s alice -c 2 news)" = $'before\nafter' ]
}
