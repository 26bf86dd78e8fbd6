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
	follows_tour 'Creating the cluster' 2
	await_health
	follow 'Admitting a client machine'
	follow 'Admitting a client machine'
	ssh web1 '[ ! -e /etc/bk/server-keys ]; usermod -aG bk-users alice'
	machines user web1 bk-read -n 1 counts
	run -77 machines user web1 bk-add -m line counts
	start_work web1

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
	follows_tour Topics 1
	wait_until 300 follows_tour 'Topics in the cluster' 1
}

@test "a running bk-cluster grows to three servers, and survives the loss of its machine" {
	boot "${servers[@]}"
	ssh one 'systemctl enable --now bk-cluster; seq 1000 | bk-add single
	    systemctl enable --now bk-bookied@b2; seq 1000 | bk-add double'
	start_work one
	procedure 'Growing to three servers' | sed -E '/^systemctl (en|dis)able/s/$/ bk-bookied@b2/' >grow
	run_as_root < <(head -n 9 grow)
	# The old cluster works until the move.
	await_progress
	run -75 ssh one bk-server move
	run -78 ssh one bk-server init
	run_as_root < <(head -n 10 grow)
	# An interrupted move has left a copy, and the old cluster has been used since.
	new='-C /dev/null --cluster zk://one,two,three/ledgers'
	new+=' --auth-file /etc/bk/new-keys/server-keys/writer.auth'
	ssh one "bk-ledger cluster init $new; bk-ledger dump | bk-ledger load $new
	    bk-ledger set --keep-time 9d single"
	run -73 ssh one bk-server move
	ssh one "$(sed -n 's/.*stale copy with: //p' <<<"$output") -y"
	# The move is killed once the cluster exists in ZooKeeper.
	ssh one 'setsid bk-server move & move=$!
	    until bk-ledger cluster -C /dev/null --cluster zk://one,two,three/ledgers \
		--auth-file "$(find /etc/bk -name writer.auth | head -n 1)"; do :; done 2>/dev/null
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
	await_health
	ssh one 'for log in single double; do bk-read $log | cmp - <(seq 1000); done'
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

# on_each COMMANDS
on_each() {
	local host
	for host in "${servers[@]}"; do
		ssh "$host" "$1"
	done
}

empty_zookeeper() {
	on_each "$(procedure 'RESTORING METADATA')"
	on_each "$(procedure 'Emptying the ZooKeeper of bk-server')"
	on_each 'systemctl start bk-zookeeper'
	wait_until 300 serves one
}

# After a restore, all units start, and bk-users can read but not write.
check_restored() {
	on_each "$(display bk-operate.7 'After either procedure' 3)"
	wait_until 300 ssh two hub-sub -s me --lag jobs
	[ "$(ssh two hub-sub -s me --peek jobs)" = job ]
	machines user three bk-read numbers | cmp - <(seq 1000)
	run -77 machines user three bk-add -m line numbers
}

@test "three servers are restored from a dump, and then from a backup" {
	boot "${servers[@]}"
	follow 'Creating three servers'
	ssh three usermod -aG bk-users alice
	wait_until 300 ssh one hub-sub -s me -c 0 jobs
	ssh one 'seq 1000 | bk-add numbers; hub-pub -m job jobs
	    bk-ledger backup /srv/backup; bk-ledger dump >/srv/ledgers.dump'

	empty_zookeeper
	ssh one "cd /srv; $(procedure 'From a dump')"
	on_each "$(procedure 'After either procedure')"
	ssh one bk-server init
	check_restored

	empty_zookeeper
	ssh one bk-ledger cluster init
	on_each 'mv /var/lib/bk-bookied/* "$(mktemp -d)"; systemctl start bk-bookied'
	ssh one bk-server init
	ssh one "$(procedure 'Restoring a backup')"
	check_restored
	await_health
}
