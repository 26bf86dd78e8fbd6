#!/usr/bin/env bats
# Upgrades three servers and their clients, which release 0.7.0 has set up, and converts them to
# gates while shippers and queues work.
# limit: 2400 s
# bats file_tags=root,slow,release
# suite: ops

# shellcheck disable=SC2016,SC2029,SC2034,SC2154 # shells of the machines; variables of lib
release=938f6ce229d5b7085f6c1e50974dbcb552f5af5e
load ../../lib/shell/common
load ../../lib/shell/examples
load ../../lib/shell/servers
load ../../lib/shell/server-work
load ../../lib/shell/past
load ../../lib/shell/releases
load ../../lib/shell/conversion

title='Converting a cluster to gates'

setup_file() {
	build_release
	RELEASE_TREE=$(realpath "${old%/build/bin}")
	export RELEASE_TREE
}

# create_old_cluster CLIENT...
create_old_cluster() {
	local host
	boot "${servers[@]}" "$@"
	follow 'Creating three servers'
	for host; do
		ssh one bk-server export client | ssh "$host" bk-server import
	done
	ssh one 'cp -a /etc/bk/client-keys /mnt/exported'
}

upgrade() {
	local host
	for host; do
		machines install "$host"
		ssh "$host" "systemctl daemon-reload; systemctl try-restart 'bk-*.service' 'hub-*.service'"
		ssh one bk-server wait
	done
}

# steps FIRST [LAST]: runs these commands of the procedure.
steps() {
	run_as_root < <(procedure "$title" | sed -n "$1,${2:-$1}p")
}

# ship HOST LOG: appends lines to a file, and ships it once, as a cron job would.
ship() {
	ssh "$1" "seq -f \"\$(date +%s%N) %g\" 100 >>/var/log/$2.log; bk-ship $2 /var/log/$2.log"
}

# has_shipped HOST LOG
has_shipped() {
	ssh one bk-read "$2" | cmp - <(ssh "$1" cat "/var/log/$2.log")
}

# lists HOST...: the last step refuses because of exactly these hosts, and changes nothing.
lists() {
	etc_files one >before
	refuses 75 'used the old keys' one bk-server convert --finish
	[ "$(grep -v ^bk-server: <<<"$output" | xargs)" = "$*" ] || fail "$output"
	etc_files one | diff before -
}

# refuses_without_three COMMAND: also checks that ZooKeeper has not restarted.
refuses_without_three() {
	local state='systemctl show -p MainPID bk-zookeeper; cat /etc/bk/server-keys/{config,peers}'
	machines kill three
	wait_until 120 serves one
	ssh one "$state" >before
	refuses 69 'the ZooKeeper of three' one "$1"
	ssh one "$state" | diff before -
	machines boot three
	ssh three bk-server wait
}

# interrupt HOST TRANSPORT COMMAND: kills the command as soon as it has set this transport.
interrupt() {
	ssh "$1" "setsid $3 & until grep -qsx $2 /etc/bk/server-keys/transport; do
	    kill -0 \$!; sleep 0.05; done; kill -KILL -- -\$!"
}

check_converted() {
	local host
	for host in "${servers[@]}"; do
		has_new_layout "$host"
		rejects_exported_keys "$host"
		run ! ssh web1 "exec 3<>/dev/tcp/$host/2181"
		ssh "$host" 'cd /etc/bk/server-keys; cksum *.key *.auth *.pem peers config' >"$host.sums"
		diff one.sums "$host.sums"
	done
	await_health
	run ! grep "$title" status.out
}

@test "the printed commands convert a working cluster, and no line is lost or stored twice" {
	(($(procedure "$title" | wc -l) <= 20))
	create_old_cluster web1
	start_work web1
	start_work two
	make_past_data
	ship web1 orders
	ssh one bk-ledger status --all >/dev/null

	upgrade "${servers[@]}" web1
	await_progress
	ship web1 orders
	await_health
	grep "$title" status.out
	ssh web1 bk-ledger status | grep "$title"

	# The worker's log "results.web1" is among the machine's own.
	follow "$title"
	await_progress
	ship web1 orders
	check_converted
	[ "$(ssh web1 ls /etc/bk/client-keys | grep -E '\.(key|auth)$')" = machine.key ]
	run -77 ssh web1 bk-read app.two

	follow "$title"
	ship web1 orders
	has_shipped web1 orders
	finish_work
	finish_past
	# The shipper's record has survived, so its death is still noticed.
	ssh web1 systemctl kill -s STOP bk-ship@app
	wait_until 300 ssh one bk-ledger cluster dismiss -n web1
}

@test "the steps survive interruptions and outages, and the last one names the hosts left behind" {
	create_old_cluster web1 cron queue
	upgrade "${servers[@]}" web1
	start_work web1
	# These two machines keep running 0.7.0. The worker never connects to ZooKeeper.
	ship cron nightly
	ssh queue 'echo hub tcp://one:4080,tcp://two:4080 >>/etc/bk/config
	    printf "%s\n" TOPICS=mail COMMAND=true >/etc/bk/sub-mail.env; systemctl start hub-sub@mail'

	refuses 75 "first run 'bk-server convert'" one bk-server convert --finish --force
	interrupt one accept-tls 'bk-server convert'
	steps 1
	refuses 78 'begun on another server' two bk-server convert
	refuses 78 "$title" one bk-server admit
	# The second round waits for the others.
	steps 1 4
	steps 4
	[ "$(ssh one cat /etc/bk/server-keys/transport)" = accept-tls ]
	[ "$(ssh two cat /etc/bk/server-keys/transport)" = accept-tls ]
	# Keep a copy of a server that has not begun, to catch up from there.
	ssh three cp -a /etc/bk /root/unconverted
	steps 5
	refuses_without_three 'bk-server convert'
	interrupt one send-tls 'bk-server convert'
	steps 6 7
	refuses 75 "'bk-server convert' on three" one bk-server convert --finish --force
	steps 8
	await_progress
	ship cron nightly

	lists cron queue web1
	# A client can be admitted while a server is down. Its programs still use the old keys.
	machines kill three
	ssh one bk-server admit web1 publish subscribe | ssh web1 bk-server import || [ $? = 69 ]
	machines boot three
	ssh three bk-server wait
	steps 9
	lists cron queue web1
	steps 10
	await_progress
	lists cron queue
	upgrade cron
	ssh one bk-server admit cron add=nightly read=nightly | ssh cron bk-server import
	ship cron nightly
	lists queue

	refuses_without_three 'bk-server convert --finish --force'
	interrupt one tls 'bk-server convert --finish --force'
	run -0 ssh one bk-server convert --finish
	[[ $output = *cron*nightly*'still work on three two'* ]] || fail "$output"
	steps 12 13
	check_converted

	# This server missed the whole conversion.
	ssh three 'systemctl stop bk-server; rm -r /etc/bk; cp -a /root/unconverted /etc/bk
	    rm -r /etc/bk/server-keys/next; systemctl start bk-server'
	follow "$title"
	check_converted
	ship cron nightly
	has_shipped cron nightly
	finish_work
}
