#!/usr/bin/env bats
# The directories of bk-operate(7) work under the shipped systemd units. The test
# machine need not run systemd: each service runs in a private mount namespace with the
# read-only mounts that its unit asks for, and as the user nobody instead of bk.
# stores: local zk
# bats file_tags=root
# suite: ops

# shellcheck disable=SC2016,SC2154 # inner shells; variables of common.bash
load ../../lib/shell/common
load ../../lib/shell/examples
load ../../lib/shell/journal
load ../../lib/shell/recipes

setup() {
	enter_own_folder
	open_way
	cp -r "$build/bin" "$build/lib" .
	cp "$top"/*/units/*.service .
	mkdir srv
	local cluster=local:/srv/store
	[ "$store" != zk ] || cluster=zk://$ZK/units-$BATS_TEST_NUMBER
	chmod -R a+rX bin lib srv
	{
		echo "cluster $cluster"
		display bk-operate.7 'Creating a cluster' 2 | grep -v -e ^cluster -e '\.listen '
		printf '%s\n' 'ensemble 1' 'write-quorum 1' 'ack-quorum 1' \
		    'listen 127.0.0.1:0' 'id b1'
	} >config
	chmod a+r config
	export BK_CONFIG=$dir/config PATH=$dir/bin:$PATH
	case $store in
	zk) bk-ledger cluster init ;;
	local) on_machine install -d -o nobody /srv/store /srv/hub ;;
	esac
}

# on_machine COMMAND...: runs the command with the test's folder srv mounted on /srv.
on_machine() {
	unshare --mount sh -ec 'mount --bind srv /srv; exec "$@"' sh "$@"
}

as_service_user() {
	on_machine runuser -u nobody -- "$@"
}

# run_display TITLE N: runs this display of bk-operate(7) as root.
run_display() {
	display bk-operate.7 "$@" |
	    sed "s,/etc/bk/config,$dir/config,; s,-\([ou]\) bk ,-\1 nobody ," >script
	[ -s script ]
	on_machine bash -e script
}

# exec_unit NAME: execs the unit's command. As systemd.exec(5) describes for
# ProtectSystem=strict, everything but /dev, /proc, /sys and the ReadWritePaths is
# read-only.
exec_unit() {
	local command
	grep -qx ProtectSystem=strict "$1.service"
	command=$(sed -n "s,/etc/bk/config,$dir/config,; s,^ExecStart=[^ ]*/,,p" "$1.service")
	exec unshare --mount bash -ec '
		mount --bind srv /srv
		kept="/dev|/proc|/sys"
		for path in $(sed -n "s/^ReadWritePaths=//p" "$1.service" |
		    sed -E "s/(^| )-/ /g"); do
			[ -d "$path" ] || continue
			mount --rbind "$path" "$path"
			kept+="|$path"
		done
		findmnt -rno TARGET | grep -Ev "^($kept)(/|$)" | while read -r path; do
			mount -o remount,bind,ro "$path" || [ "$path" != / ]
		done
		exec setpriv --reuid=nobody --regid=nogroup --clear-groups \
		    --no-new-privs $2 --ready-fd 5' bash "$1" "$command" 5>"$1.ready"
}

start_unit() {
	start "$1" exec_unit "$1"
	await_ready "$1"
}

# fails_to_start: the bookie's unit exits with an error.
fails_to_start() {
	start bk-bookied exec_unit bk-bookied
	await bk-bookied
	[ "$status" -ne 0 ]
}

@test "the bookie, the hub and the repair service run with the manual's directories" {
	run_display 'Creating a cluster' 3
	start_unit bk-bookied
	start_unit hub-relay
	start_unit bk-replicate
	as_service_user bk-add -m one app
	as_service_user hub-pub --lossy -m hello topic
	wait_until 60 as_service_user bk-ledger status
	stop bk-replicate
	stop hub-relay
	stop bk-bookied

	run_display 'Adding a disk' 1
	start_unit bk-bookied
	as_service_user bk-add -m two app
	[ "$(as_service_user bk-read app | xargs)" = 'one two' ]
	ls srv/{journal,data,data2}/current/VERSION
}

@test "a bookie names the remedy for a directory that it cannot write to" {
	fails_to_start
	grep '/srv/data: user nobody cannot write' bk-bookied.log
	run_display 'Creating a cluster' 3

	install -d -o nobody nvme
	sed -i "s,/srv/journal,$dir/nvme," config
	fails_to_start
	grep -o "ReadWritePaths=[^']*" bk-bookied.log >drop-in
	[ "$(cat drop-in)" = "ReadWritePaths=$dir/nvme" ]
	cat drop-in >>bk-bookied.service
	start_unit bk-bookied
	as_service_user bk-add -m one app
}

# bats test_tags=store:local
@test "systemd keeps restarting a bookie whose data disk is not mounted yet" {
	run_display 'Creating a cluster' 3
	start_unit bk-bookied
	stop bk-bookied
	mv srv/data srv/disk
	install -d -o nobody srv/data
	fails_to_start
	run -1 grep -E "^RestartPreventExitStatus=(.* )?$status\b" bk-bookied.service
	prints_nothing grep -Lx StartLimitIntervalSec=0 bk-bookied{,@}.service hub-relay.service
	rmdir srv/data
	mv srv/disk srv/data
	start_unit bk-bookied
}

# exec_shipper UNIT HOST: execs the command of the unit, or of its instance "app", as
# an unprivileged user of the unit's groups on a machine with this host name.
exec_shipper() {
	local command groups
	command=$(sed -n 's,^ExecStart=[^ ]*/,,p' "$1.service" | sed 's/%i/app/g; s/%%/%/g')
	groups=$(sed -n 's/^SupplementaryGroups=\(.*\) bk-users$/\1/p' "$1.service")
	FILE=$dir/$2.txt with_journal unshare --uts sh -ec "hostname $2
	    exec setpriv --reuid=nobody --regid=nogroup --groups=$groups $command"
}

# has_text LOG TEXT: the log consists of this text.
has_text() {
	[ "$(bk-read "$1" 2>/dev/null)" = "$2" ]
}

# bats test_tags=store:zk
@test "the shipping units give each machine its own logs" {
	local host
	run_display 'Creating a cluster' 3
	start_unit bk-bookied
	start_journald
	for host in web1 web2; do
		echo "from $host" >"$host.txt"
		chmod a+r "$host.txt"
		start "$host" exec_shipper bk-ship@ "$host"
		wait_until 60 has_text "app.$host" "from $host"
	done

	chmod -R a+rX journal
	start journal exec_shipper bk-journal web1
	wait_until 60 has_journal journal.web1
	stop journal
	journal_say 'while stopped'
	start journal exec_shipper bk-journal web1
	wait_until 60 has_journal journal.web1
	[ ! -s journal.log ]
}
