#!/usr/bin/env bats
# Follows "Securing a new cluster" of bk-operate(7) on machines that run the supplied units.
# limit: 600 s
# bats file_tags=root,slow,release
# suite: ops

# shellcheck disable=SC2016,SC2029,SC2154 # shells of the machines; variables of common.bash
load ../../lib/shell/common
load ../../lib/shell/examples
load ../../lib/shell/machine

teardown() {
	if [ -z "${BATS_TEST_COMPLETED:-}" ]; then
		for host in bk1 bk2 bk3; do
			ssh $host 'journalctl -n 50 -u "bk-*" -u "hub-*"' || :
		done
	fi
	machines destroy
	leave_own_folder
}

ssh() {
	machines root "$1" "set -e -o pipefail; ${*:2}"
}

# follow: runs the procedure as root on bk1.
follow() {
	local line first
	display bk-operate.7 'Securing a new cluster' >script
	while read -r -u 5 line; do
		first=${line%%|*}
		[[ $line = ssh* ]] || line="ssh bk1 ${first@Q} ${line#"$first"}"
		echo "$SECONDS s: $line"
		eval "$line"
	done 5<script
}

# has_entry LOG TEXT: a member of bk-users finds the text in the log.
has_entry() {
	machines user bk2 "bk-read $1" 2>read.log | grep -F "$2"
}

# feed_services TEXT: every shipper and the worker store the text.
feed_services() {
	local log
	ssh bk3 "echo $1 | tee -a /var/log/{app,one,many/a}.log >/dev/tcp/127.0.0.1/5140
	    logger $1
	    hub-pub -m $1 jobs"
	for log in app.bk3 one "--match 'many.*'" journal.bk3 received.bk3 results; do
		wait_until 120 has_entry "$log" "$1"
	done
}

@test "the supplied units work after three machines are secured" {
	local host
	PACKAGES=zookeeperd machines create bk1 bk2 bk3
	for host in bk1 bk2 bk3; do
		ssh $host 'printf "%s\n" "cluster zk://bk1/ledgers" "shards 8" \
		    "bk-bookied.listen 3181" "hub-relay.listen 4080" >>/etc/bk/config'
		[ $host = bk1 ] || ssh $host systemctl disable --now zookeeper
	done
	wait_until 300 ssh bk1 bk-ledger cluster init
	for host in bk1 bk2 bk3; do
		ssh $host systemctl enable --now bk-bookied
	done
	for host in bk1 bk2; do
		ssh $host systemctl enable --now hub-relay bk-replicate bk-{backup,compact,index}.timer
	done
	ssh bk2 usermod -aG bk-users alice
	ssh bk3 'mkdir /var/log/many
	    echo COMMAND=bk-add results >/etc/bk/sub-jobs.env
	    echo LOG=one >/etc/bk/add-one.env
	    systemctl enable --now bk-ship@app bk-ship@one bk-ship-dir@many bk-journal \
		bk-listen.socket hub-sub@jobs'
	feed_services before-securing

	follow
	feed_services after-securing
	ssh bk2 systemctl start bk-{backup,compact,index}.service
	ssh bk2 hub-sub --list | grep jobs
	machines user bk2 bk-ledger logs | grep app.bk3
	wait_until 120 machines user bk2 bk-ledger status
	run -77 machines user bk2 bk-ledger delete -y results
	run -77 ssh bk2 bk-read -C /dev/null --cluster zk://bk1/ledgers results
	for host in bk1 bk2 bk3; do
		prints_nothing ssh $host 'systemctl --no-legend --failed list-units "bk-*" "hub-*"'
	done
}
