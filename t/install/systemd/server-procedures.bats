#!/usr/bin/env bats
# Follows the procedures for three machines of bk-operate(7) and the tour under systemd, while
# a shipper and a queue work.
# limit: 1500 s
# bats file_tags=root,slow,release
# suite: ops

# shellcheck disable=SC2016,SC2029,SC2154 # shells of the machines; variables of common.bash
load ../../lib/shell/common
load ../../lib/shell/examples
load ../../lib/shell/servers
load ../../lib/shell/server-work
load ../../lib/shell/past

power_off_and_reboot_each() {
	local host
	for host in "${servers[@]}"; do
		machines kill "$host"
		[ "$host" = "${workers[0]}" ] || await_progress
		machines boot "$host"
		ssh "$host" bk-server wait
		machines reboot "$host"
		ssh "$host" bk-server wait
		await_progress
	done
}

# replace HOST
replace() {
	machines kill "$1"
	run -1 ssh "${from:-one}" bk-ledger status
	[[ $output = *'Replacing a machine'* ]]
	machines replace "$1"
	set_up "$1"
}

# follows_tour TITLE N: the commands print what the display shows.
follows_tour() {
	display bk-tour.7 "$@" >printed
	ssh one "$(commands <printed)" >out && grep -v '^\$ ' printed | diff - out
}

@test "a new cluster admits a client, and survives outages and a replacement" {
	boot "${servers[@]}" web1
	follow 'Creating three servers'
	follows_tour 'Creating the cluster' 1
	await_health
	follow 'Admitting a client machine'
	follow 'Admitting a client machine'
	ssh web1 '[ ! -e /etc/bk/server-keys ]'
	run -77 ssh web1 bk-add -m line counts
	start_work web1
	make_past

	power_off_and_reboot_each
	replace three
	follows_tour 'Losing a machine' 1
	follow 'Replacing a machine'
	follow 'Replacing a machine'
	follows_tour 'Losing a machine' 2
	# The repetition has not accepted a later loss.
	ssh three 'systemctl stop bk-bookied; mv /var/lib/bk-bookied /root'
	run ! ssh three systemctl start bk-bookied
	ssh three 'systemctl stop bk-bookied; rm -r /var/lib/bk-bookied; mv /root/bk-bookied /var/lib
	    systemctl start bk-bookied'
	ssh one systemctl start bk-compact bk-index
	# With one more machine gone, the replacement must do its share.
	machines kill one
	await_progress
	machines boot one
	finish_work
	finish_past
	follows_tour Topics 1
	wait_until 300 follows_tour 'Topics in the cluster' 1
}

@test "a running bk-cluster grows to three servers, and survives the loss of its machine" {
	boot "${servers[@]}"
	ssh one 'systemctl enable --now bk-cluster; seq 1000 | bk-add single
	    systemctl enable --now bk-bookied@b2; seq 1000 | bk-add double'
	start_work one
	make_past_data
	procedure 'Growing to three servers' | sed -E '/^systemctl (en|dis)able/s/$/ bk-bookied@b2/' >grow
	run_as_root < <(head -n 8 grow)
	# The old cluster works until the move.
	await_progress
	run -75 ssh one bk-server move
	run -78 ssh one bk-server init
	run_as_root < <(head -n 10 grow)
	# An interrupted move has left a copy, and the old cluster has been used since.
	new='-C /dev/null --cluster zk://127.0.0.1/ledgers'
	new+=' --auth-file /etc/bk/new-keys/server-keys/zookeeper.auth'
	wait_until 300 serves one
	ssh one "bk-ledger cluster init $new; bk-ledger dump | bk-ledger load $new
	    bk-ledger set --keep-time 9d single"
	run -73 ssh one bk-server move
	ssh one "$(sed -n 's/.*stale copy with: //p' <<<"$output") -y"
	# The move is killed once the cluster exists in ZooKeeper.
	ssh one 'setsid bk-server move & move=$!
	    until bk-ledger cluster -C /dev/null --cluster zk://127.0.0.1/ledgers \
		--auth-file "$(find /etc/bk -name zookeeper.auth | head -n 1)"; do :; done 2>/dev/null
	    kill -KILL -- -$move || :'
	run_as_root <grow
	[ "$(ssh two "bk-ledger bookies -o '%i\n'" | xargs)" = 'b2 local three:3181 two:3181' ]
	[ "$(ssh two "bk-ledger list -o '%W\n'" | sort -u)" = 3 ]
	excludes_strangers
	await_progress
	run_as_root <grow
	power_off_and_reboot_each
	finish_work

	ssh two bk-ledger bookie --retire --wait b2
	from=two
	replace one
	run_as_root < <(procedure 'Replacing a machine' | sed 's/three/one/')
	ssh two bk-ledger bookie --retire --wait local
	# The lost machine's shipper would cause a warning after some minutes.
	wait_until 300 ssh two bk-ledger cluster dismiss one
	await_health
	ssh one 'for log in single double; do bk-read $log | cmp - <(seq 1000); done'
	finish_past
}

# cron_ships N: a user's shipper, which exits at the end of its file, stores a further line.
cron_ships() {
	machines user web2 "echo $1 >>cron.log; bk-ship cron.%h cron.log"
	ssh web2 bk-read cron.web2 | cmp - <(seq "$1")
}

@test "a single server grows to three, and its machines survive its loss untouched" {
	boot "${servers[@]}" web1 web2 old
	ssh one 'bk-server keys one; systemctl enable --now bk-server; bk-server wait
	    seq 1000 | bk-add single'
	follow 'Admitting a client machine'
	ssh one bk-server admit web2 | ssh web2 bk-server import
	ssh web2 usermod -aG bk-writers alice
	cron_ships 1
	start_work web1
	start_work one
	ssh web2 'mkfifo /run/lines; systemd-run --unit piped sh -c "exec bk-add piped.web2 <>/run/lines"
	    echo 1 >/run/lines'
	{ etc_files web1; etc_files web2; } >before
	make_past

	# The single server works until the move, and still admits and revokes machines.
	follow 'Growing to three servers' 8
	ssh one bk-server admit old | ssh old bk-server import
	ssh one bk-server revoke old
	machines reboot one
	await_progress
	run -75 ssh one bk-server move
	follow 'Growing to three servers'
	[ "$(ssh two "bk-ledger list -o '%W\n'" | sort -u)" = 3 ]
	run -77 ssh old bk-add -m line app.old
	await_progress
	follow 'Growing to three servers'
	await_progress
	[ "$(ssh two "bk-ledger list -o '%W\n'" | sort -u)" = 3 ]

	# The first server's own shipper has lost no line.
	ssh one systemctl disable --now feed
	worker=one wait_until 300 has_everything
	workers=(web1)

	# Only the sandboxed units have connected from web1, and only alice does from web2.
	machines user web2 bk-read cron.web2
	machines kill one
	machines reboot web1
	from=two
	cron_ships 2
	await_progress
	ssh web2 'systemctl is-active piped; echo 2 >/run/lines'
	wait_until 300 ssh two 'bk-read piped.web2 | cmp - <(seq 2)'
	ssh two bk-read single | cmp - <(seq 1000)
	{ etc_files web1; etc_files web2; } | diff before -
	run -75 ssh three bk-server revoke web2
	run -77 ssh web2 bk-add -m line late.web2
	machines boot one
	finish_work
	finish_past
}

@test "the example of bk-server(8) gives a rebooted machine the entries that it missed" {
	boot "${servers[@]}"
	follow 'Creating three servers'
	ssh one 'bk-ledger replicate --off=2h'
	machines kill three
	ssh one 'seq 1000 | bk-add missed'
	machines boot three
	ssh three bk-server wait
	run -1 ssh one bk-ledger check missed
	ssh three "$(display bk-server.8 EXAMPLES)"
	ssh one bk-read --bookie three:3181 missed | cmp - <(seq 1000)
}

empty_zookeeper() {
	stop_units
	on_each "$(procedure 'Emptying the ZooKeeper of bk-server')"
	on_each 'systemctl start bk-zookeeper'
	wait_until 300 serves one
}

# After a restore, the work continues, bk-users can only read, and web2 stays revoked.
check_restored() {
	await_progress
	[ "$(ssh two hub-sub -s me --peek jobs)" = job ]
	machines user three bk-read numbers | cmp - <(seq 1000)
	run -77 machines user three bk-add -m line numbers
	run -77 ssh web2 bk-add -m line app.web2
	[ "$(ssh three bk-server admit | cut -f 1 | sort | xargs)" = 'readmitted web1' ]
	has_past
}

@test "three servers are restored from a dump, and then from a backup" {
	boot "${servers[@]}" web1 web2
	follow 'Creating three servers'
	follow 'Admitting a client machine'
	ssh two bk-server admit web2 | ssh web2 bk-server import
	start_work web1
	make_past
	ssh three usermod -aG bk-users alice
	ssh one 'hub-sub -s me -c 0 jobs; seq 1000 | bk-add numbers; hub-pub -m job jobs
	    bk-ledger backup /srv/backup; bk-ledger dump >/srv/ledgers.dump'
	ssh two bk-server revoke web2
	await_progress

	empty_zookeeper
	run -0 ssh one "cd /srv; $(procedure 'From a dump')"
	[[ $output = *'admits web1'* ]]
	finish_restore
	check_restored

	empty_zookeeper
	ssh one bk-ledger cluster init
	on_each 'mv /var/lib/bk-bookied/* "$(mktemp -d)"; systemctl start bk-bookied'
	ssh one bk-server init
	ssh one "$(procedure 'Restoring a backup')"
	forget_jobs
	start_units
	check_restored
	finish_work
	finish_past
}
