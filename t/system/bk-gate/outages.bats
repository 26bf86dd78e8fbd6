#!/usr/bin/env bats
# The programs of an admitted machine lose and repeat nothing while its server fails.
# stores: local
# limit: 300 s

# shellcheck disable=SC2154 # variables of common.bash
load ../../lib/shell/common
load ../../lib/shell/gate

# Small ledgers make the writers use the metadata all the time.
writer=(--roll-size 200)

start_machine() {
	new_gated_cluster
	start_hub h1 --ensemble 1 --shards 1
	admit_machine web publish=jobs subscribe=jobs
	: >input
	mkfifo pipe
	exec 7<>pipe
	on web bk-add -m 0 "${writer[@]}" piped.web
	start shipper exec_on web bk-ship -F "${writer[@]}" shipped.web "$PWD/input"
	start piped exec_on web bk-add "${writer[@]}" piped.web pipe 7>&-
	BK_CLUSTER=bk://127.0.0.1:${port[gate]} start listener with_ready_fd listener.ready \
	    bk-listen -C web.conf --ready-fd 5 \
	    "${writer[@]}" heard.web unix:socket
	start follower exec_on web bk-read -F --wait piped.web
	on web hub-sub -s work --shared -c 0 jobs
	start worker exec_on web hub-sub -s work --shared jobs -- sh -c 'cat; echo'
	await_ready listener
	sent=0
}

# send: gives ten more numbers to each program.
send() {
	seq $((sent + 1)) $((sent += 10)) >numbers
	tee -a input <numbers >&7
	socat -u OPEN:numbers UNIX-CONNECT:socket
	cat numbers >>unpublished
}

has_all() {
	bk-read "$1" 2>/dev/null | grep -vx 0 | sort -n | cmp -s - input
}

has_printed_all() {
	grep -x '[1-9][0-9]*' "$1.out" | sort -n | cmp -s - input
}

catches_up() {
	send
	on web hub-pub jobs unpublished
	rm unpublished
	wait_until 90 has_all shipped.web
	wait_until 90 has_all piped.web
	wait_until 90 has_all heard.web
	wait_until 90 has_printed_all follower
	wait_until 90 has_printed_all worker
}

has_kept_order() {
	bk-read shipped.web | cmp - input
	bk-read piped.web | tail -n +2 | cmp - input
	tail -n +2 follower.out | cmp - input
	run -1 grep 'refused a request' gate.log
}

@test "programs continue across restarts and kills of the gate" {
	start_machine
	for signal in TERM KILL KILL TERM KILL; do
		catches_up
		send
		stop gate "$signal"
		send
		start_gate
	done
	catches_up
	has_kept_order
}

@test "programs continue after the gate was frozen or down for longer than their sessions" {
	start_machine
	catches_up
	send
	suspend_process gate
	send
	wait_until 60 grep -q 'no contact' shipper.log
	kill -CONT "${pid[gate]}"
	catches_up
	stop gate KILL
	send
	wait_until 60 grep -q 'cannot reconnect' shipper.log
	start_gate
	catches_up
	has_kept_order
}

@test "programs continue after a restart of the whole server" {
	start_machine
	catches_up
	# A killed hub may deliver its latest jobs again.
	stop h1
	stop gate KILL
	stop b1 KILL
	send
	start_bookie b1
	start_gate
	start_hub h1 --ensemble 1 --shards 1
	catches_up
	has_kept_order
}

@test "a piped writer outlasts a long outage of the server, unless its --wait ends" {
	new_gated_cluster
	admit_machine web
	mkfifo pipe impatient
	exec 7<>pipe 8<>impatient
	start piped exec_on web bk-add piped.web pipe 7>&- 8>&-
	start impatient exec_on web bk-add --wait=0 impatient.web impatient 7>&- 8>&-
	echo 1 | tee input impatient >&7
	wait_until 60 has_all piped.web
	wait_until 60 has_all impatient.web
	stop gate KILL
	stop b1 KILL
	echo 2 | tee -a input impatient >&7
	wait_until 90 has_ended "${pid[impatient]}"
	wait_until 90 grep -q 'piped.web: waiting' piped.log
	start_bookie b1 7>&- 8>&-
	start_gate 7>&- 8>&-
	echo 3 | tee -a input >&7
	exec 7>&-
	await piped
	[ "$status" = 0 ]
	bk-read piped.web | cmp - input
}

@test "a running writer that loses its rights names them" {
	new_gated_cluster
	admit_machine web add=orders read=orders
	echo 1 >input
	start shipper exec_on web bk-ship -F orders "$PWD/input"
	wait_until 60 has_all orders
	bk-ledger admit --rights web
	echo 2 >>input
	await shipper
	[ "$status" = 77 ]
	grep -F "needs the rights 'add=orders' and 'read=orders'" shipper.log
}

# bats test_tags=quick
@test "a gate admits the machines again that older metadata lacks, but no revoked one" {
	export STATE_DIRECTORY=$dir/state
	mkdir state
	new_gated_cluster
	admit_machine early
	stop gate
	stop b1
	cp -a cluster snapshot
	start_bookie b1
	start_gate
	admit_machine late read
	admit_machine stolen
	bk-ledger revoke stolen
	stop gate
	stop b1
	rm -r cluster
	mv snapshot cluster
	start_bookie b1
	start_gate
	wait_until 30 grep -q 'admits late again' gate.log || fail 'the machine is locked out'
	wait_until 30 on late bk-add -m 1 app.late
	[ "$(bk-ledger admit)" = $'early\town\nlate\town read' ]
	run -77 on stolen bk-add -m 1 app.stolen
}

@test "a gate does not advise a line in the peers file, which would have all rights" {
	new_gated_cluster
	new_machine stranger
	run -77 on stranger bk-add -m 1 app.stranger
	wait_until 30 grep -q "admit its machine with 'bk-server admit'" gate.log
	run -1 grep 'add this line' gate.log
}

@test "the lock of a killed machine ends with its session" {
	new_gated_cluster
	admit_machine web
	echo 1 >input
	start shipper exec_on web bk-ship -F log.web "$PWD/input"
	wait_until 60 has_all log.web
	suspend_process shipper
	echo 2 >>input
	bk-add --wait=1m -E 1 -W 1 -A 1 -m 2 log.web
	has_all log.web
}

start_shippers_and_listener() {
	start shipper exec_on web bk-ship -F shipped.web "$PWD/input"
	start several exec_on web bk-ship -F dir.web.%f "$PWD/d/*.log"
	BK_CLUSTER=bk://127.0.0.1:${port[gate]} start listener with_ready_fd listener.ready \
	    bk-listen -C web.conf --ready-fd 5 heard.web unix:socket
	await_ready listener
}

# end_after_restore COMMAND...: runs the command while the server is down, restores a backup
# onto a fresh server, and checks that all programs exit 78.
end_after_restore() {
	local name
	new_gated_cluster
	admit_machine web
	mkdir d
	echo 1 | tee input >d/a.log
	start_shippers_and_listener
	start follower exec_on web bk-read -F --wait shipped.web
	start matcher exec_on web bk-read -F --match 'dir.*'
	wait_until 60 test -s follower.out -a -s matcher.out
	bk-ledger backup backup
	stop gate KILL
	stop b1 KILL
	"$@"
	export BK_CLUSTER=local:$dir/fresh
	start_bookie b2
	bk-ledger restore backup
	start_gate
	for name in shipper several listener follower matcher; do
		wait_until 40 has_ended "${pid[$name]}" || fail "$(tail ./*.log)"
		await "$name"
		[ "$status" = 78 ] || fail "$name exited $status: $(cat "$name.log")"
	done
}

add_line() {
	echo 2 | tee -a input d/a.log | socat -u - UNIX-CONNECT:socket
}

@test "after a restore, writers with unstored lines exit 78, and store them at their next start" {
	end_after_restore add_line
	start_shippers_and_listener
	wait_until 60 has_all shipped.web
	wait_until 60 has_all dir.web.a.log
	[ "$(bk-read -F -c 1 heard.web)" = 2 ]
}

@test "after a restore, idle programs exit 78, which their units restart" {
	local name
	end_after_restore :
	for name in "$top"/bk-add/units/bk-{ship@,ship-dir@,journal,listen}.service \
	    "$top/hub-sub/units/hub-sub@.service"; do
		grep -qx Restart=on-failure "$name"
		run -1 grep -E '^(RestartPrevent|Success)ExitStatus=.*(78|CONFIG)' "$name"
	done
}

# The bookie b2 reaches the metadata through the gate, and the clients open the store itself.
# bats test_tags=quick
@test "the first admitted machine may retry at a bookie that has lost its gate" {
	new_gated_cluster
	start_bookie b2 --cluster "bk://127.0.0.1:${port[gate]}"
	bk-add -E 2 -W 2 -A 2 -m 1 app.web
	key=$(new_machine web)
	read_b2() {
		bk-read --key-file web.key --bookie "127.0.0.1:${port[b2]}" app.web
	}
	is_undecided() {
		run read_b2
		[[ $status != @(0|77) ]] && grep -q 'not current' b2.log
	}
	run -77 read_b2
	suspend_process gate
	bk-ledger admit web "$key"
	wait_until 60 is_undecided
	kill -CONT "${pid[gate]}"
	wait_until 60 read_b2
}
