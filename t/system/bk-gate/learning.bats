#!/usr/bin/env bats
# An admitted machine learns the cluster's servers and its number of copies from a gate.
# stores: local

# shellcheck disable=SC2154 # variables of common.bash
load ../../lib/shell/common
load ../../lib/shell/gate

# The machine web is configured with the port $first. The gate also names the port $second.
two_ports() {
	new_gated_cluster
	admit_machine web
	mkdir learnt-servers
	first=${port[gate]} second=$(free_port)
	move_gate "$first"
}

# move_gate PORT [SERVERS]
move_gate() {
	stop gate
	port[gate]=$1
	start_gate --servers "${2-127.0.0.1:$first,127.0.0.1:$second}"
}

has_lines() {
	[ "$(bk-read app.web | xargs)" = "$1" ]
}

has_reconnected() {
	(($(grep -c 'metadata store: reconnected' shipper.log) >= $1))
}

# bats test_tags=quick
@test "a new process uses the servers that an earlier one has learnt" {
	two_ports
	on web bk-add -m 1 app.web
	[ "$(stat -c %a learnt-servers/*)" = 644 ]
	move_gate "$second"
	on web bk-add -m 2 app.web
	has_lines '1 2'
	# The list of one cluster does not apply to another.
	run -69 on web bk-read --cluster "bk://127.0.0.1:$(free_port)" app.web
	bk-ledger revoke web
	run -77 on web bk-add -m 3 app.web
}

@test "a running process learns the servers without a file, and a new list replaces them" {
	local third
	two_ports
	rmdir learnt-servers
	echo 1 >app.log
	start shipper exec_on web bk-ship -v -F app.web app.log
	wait_until 60 has_lines 1
	third=$(free_port)
	move_gate "$second" "127.0.0.1:$second,127.0.0.1:$third"
	wait_until 60 has_reconnected 1
	move_gate "$third"
	wait_until 60 has_reconnected 2
	echo 2 >>app.log
	wait_until 60 has_lines '1 2'
}

@test "a damaged file of learnt servers does no harm, and is replaced" {
	local file damage
	two_ports
	on web bk-add -m 1 app.web
	file=$(echo learnt-servers/*)
	cp "$file" intact
	for damage in ': >' 'head -c 9999 /dev/urandom >' 'echo "a@b:c/,[" >' mkfifo \
	    'ln -s ../web.conf'; do
		rm "$file"
		eval "$damage $file"
		prints_nothing on web bk-add -m 1 app.web
		cmp intact "$file"
	done
	rm "$file"
	mkdir "$file"
	prints_nothing on web bk-add -m 1 app.web
	[ "$(echo learnt-servers/*)" = "$file" ]
}

# bats test_tags=quick
@test "a learnt server that now belongs to another cluster is skipped" {
	local third
	two_ports
	third=$(free_port)
	move_gate "$first" "127.0.0.1:$second,127.0.0.1:$third"
	on web bk-add -m 1 app.web
	move_gate "$third"
	echo "* $(bk-bookied --keygen other.key)" >other.peers
	bk-ledger cluster init --cluster "local:$dir/other"
	start other with_ready_fd other.ready bk-gate --cluster "local:$dir/other" --ready-fd 5 \
	    --listen "127.0.0.1:$second" --key-file other.key --peers-file other.peers
	await_ready other
	on web bk-add -m 2 app.web
	has_lines '1 2'
}

# quorums LOG: prints the ensemble size and the quorums of each ledger.
quorums() {
	bk-ledger list -o '%E%W%A\n' "$1" | xargs
}

@test "the server's copies are a writer's settings of lowest priority" {
	new_gated_cluster 3
	admit_machine web
	printf '%s\n' 'ensemble 3' 'write-quorum 3' >>server.conf
	stop gate
	start_gate
	on web bk-add -m 1 app.web
	on web bk-add -E 1 -m 1 option.web
	echo 'ensemble 2' >>web.conf
	on web bk-add -m 1 setting.web
	[ "$(quorums app.web) $(quorums option.web) $(quorums setting.web)" = '332 111 222' ]
}

@test "a running shipper uses the server's new number of copies from its next ledger on" {
	new_gated_cluster 3
	admit_machine web
	echo 1 >app.log
	start shipper exec_on web bk-ship -F app.web app.log
	wait_until 60 has_lines 1
	printf '%s\n' 'ensemble 3' 'write-quorum 3' >>server.conf
	stop gate
	start_gate
	bk-ledger replicate --copies 3
	echo 2 >>app.log
	wait_until 60 has_lines '1 2'
	[ "$(quorums app.web | xargs -n 1 | sort -u)" = 332 ]
}
