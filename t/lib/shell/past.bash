# Gives the cluster of servers.bash a past, and checks that a procedure has kept it. The
# commands run on the server $from, or on one. The files are in /mnt, so they outlive it.
# shellcheck shell=bash disable=SC2016,SC2029,SC2154 # shells of the machines; variables of lib

in_past() {
	ssh "${from:-one}" "mkdir -p /mnt/past; cd /mnt/past; $*"
}

# Rotates a file, and ships it as a cron job would, which parks the ledger.
rotate_and_ship() {
	in_past 'touch rotated.log rotated.all; n=$(wc -l <rotated.all)
	    echo "line $((n + 1))" | tee -a rotated.all >>rotated.log
	    [ $n != 0 ] || bk-ship past.rotated rotated.log
	    mv rotated.log rotated.log.1
	    echo "line $((n + 2))" | tee -a rotated.all >rotated.log
	    bk-ship past.rotated rotated.log'
}

# Leaves a rotated file, a parked ledger, the open ledger of a killed writer, delayed jobs, a
# dead letter, and a deleted log whose entries the bookies still have.
make_past_data() {
	rotate_and_ship
	in_past 'bk-ledger list past.rotated | grep -w PARKED'
	in_past 'seq 3 >killed.all; mkfifo /run/past
	    bk-add past.killed <>/run/past & cat killed.all >/run/past
	    timeout 300 sh -c "until bk-read past.killed | cmp -s - killed.all; do sleep 0.2; done"
	    kill -KILL $!'
	in_past 'hub-sub -s past -c 0 past.jobs; hub-pub -m bad past.jobs
	    hub-sub -s past -c 1 --dead-letter past.dead past.jobs -- sh -c "exit 65"
	    hub-pub --delay 1m -m soon past.jobs; hub-pub --delay 1d -m later past.jobs'
	in_past 'bk-add -m line past.deleted; bk-ledger delete -y past.deleted'
}

# admit_key NAME FILE: admits a machine of which only the key exists.
admit_key() {
	in_past "bk-server admit $1 | tar -xzO --wildcards '*/machine.key' |
	    install -m 600 /dev/stdin $2"
}

# add_as NAME FILE: appends a line to that machine's log.
add_as() {
	in_past "bk-add --cluster bk://\$HOSTNAME --key-file $2 -m line past.$1"
}

# Also leaves a revoked and a readmitted machine, so the cluster must have a gate.
make_past() {
	local name
	for name in revoked readmitted; do
		admit_key $name $name.old
		add_as $name $name.old
		in_past bk-server revoke $name
	done
	admit_key readmitted readmitted.key
	make_past_data
}

# Changes nothing, so a later restore may go back to an earlier backup.
has_past() {
	local name
	in_past 'bk-read past.rotated | cmp - rotated.all; bk-read past.killed | cmp - killed.all'
	run -66 in_past bk-read past.deleted
	[ "$(in_past hub-sub -s dead-letter --peek past.dead)" = bad ]
	[[ $(in_past hub-pub --list past.jobs) = *later ]]
	[ -e machines/shared/past/readmitted.key ] || return 0
	for name in revoked readmitted; do
		[ "$(in_past bk-read past.$name)" = line ]
		run -77 add_as $name $name.old
	done
}

is_strictly_healthy() {
	in_past bk-ledger status --strict >status.out 2>&1
}

# The past is readable, its writers and jobs can continue, and status has no warning. The
# compaction makes the bookies look for deleted ledgers now.
finish_past() {
	has_past
	in_past bk-ledger compact
	wait_until 300 is_strictly_healthy || fail "$(<status.out)"
	[ ! -e machines/shared/past/readmitted.key ] || add_as readmitted readmitted.key
	rotate_and_ship
	in_past 'echo 4 | tee -a killed.all | bk-add --wait past.killed
	    bk-read past.rotated | cmp - rotated.all; bk-read past.killed | cmp - killed.all
	    hub-sub --requeue all past.dead'
	[ "$(in_past hub-sub -s past -c 2 past.jobs | sort | xargs)" = 'bad soon' ]
}
