#!/usr/bin/env bats
# One log server and the machines that it admits, under systemd and without Java.
# limit: 900 s
# bats file_tags=root,slow
# suite: ops

# shellcheck disable=SC2016,SC2029,SC2034,SC2154 # shells of the machines; variables of common.bash
load ../../lib/shell/common
load ../../lib/shell/examples
load ../../lib/shell/modes
load ../../lib/shell/servers
load ../../lib/shell/past

servers=(logs web7 web8)
from=logs

machines() {
	"$top/t/install/systemd/machines" "$dir/machines" "$@"
}

# admit HOST [NAME [RIGHT...]]
admit() {
	ssh logs bk-server admit "${2:-$1}" "${@:3}" | ssh "$1" bk-server import
}

start_server() {
	ssh logs 'bk-server keys logs; systemctl enable --now bk-server; bk-server wait'
}

# has_lines LOG N: the log has the numbers from 1 to N, each once.
has_lines() {
	ssh logs bk-read "$1" 2>/dev/null | cmp -s - <(seq "$2")
}

# ship FIRST LAST: both senders log these numbers.
ship() {
	local host
	for host in web7 web8; do
		ssh $host "seq $1 $2 >>/var/log/app.log"
	done
}

syslog() {
	ssh web7 "echo $1 >/dev/tcp/127.0.0.1/5140"
}

await_lines() {
	wait_until 120 has_lines app.web7 "$1"
	wait_until 120 has_lines app.web8 "$1"
}

# Starts the other supplied clients on the server itself.
start_units() {
	ssh logs 'mkdir /var/log/shop; echo "COMMAND=bk-add results" >/etc/bk/sub-work.env
	    systemctl enable --now bk-ship-dir@shop bk-journal bk-listen.socket hub-sub@work'
}

# await_units N: each of those units handles the number N, after all smaller ones.
await_units() {
	local log
	wait_until 300 ssh logs hub-sub -s work --lag work
	ssh logs "echo $1 >>/var/log/shop/a.log; echo $1 >/dev/tcp/127.0.0.1/5140
	    hub-pub --wait -m $1 work; echo mark-$1 | systemd-cat"
	for log in shop.logs.a.log received.logs results; do
		wait_until 300 has_lines $log "$1"
	done
	wait_until 300 ssh logs "bk-read journal.logs | grep mark-$1 >/dev/null"
}

# alice is a member of bk-users.
limits_groups() {
	machines user logs bk-read app.logs >/dev/null
	run -77 machines user logs bk-ledger delete -y app.logs
	run -77 machines user logs hub-pub -m job work
	run ! machines user logs ls /var/lib/bk-cluster/store
}

# bats test_tags=release
@test "the README's single server survives a reboot, and is restored onto a fresh machine" {
	boot logs web7 web8
	run ! ssh logs command -v java
	readme_block 4 | commands | sed 's/  *#.*//' >printed
	[ "$(wc -l <printed)" -le 4 ]
	ship 1 100
	run_as_root <printed
	run_as_root < <(grep web7 printed | sed s/web7/web8/g)
	await_lines 100

	machines reboot logs
	ship 101 200
	await_lines 200
	ssh logs bk-server revoke web8
	admit web8
	make_past

	ssh web7 systemctl enable --now bk-listen.socket
	syslog 1
	wait_until 120 has_lines received.web7 1
	ssh logs "$(display bk-server.8 'Restoring a single server' 1)"
	ssh logs 'cp -a /srv/backup /srv/server-keys.tgz /mnt'
	ship 201 300
	await_lines 300
	machines replace logs
	set_up logs
	ship 301 400
	syslog 2
	run -0 ssh logs "cp -a /mnt/backup /mnt/server-keys.tgz /srv
	    $(display bk-server.8 'Restoring a single server' 2)"
	[[ $output = *'admits web7'* && $output = *'admits web8'* && $output != *'admits revoked'* ]]
	await_lines 400
	[ "$(ssh logs stat -c %a /var/lib/bk-cluster/store)" = 700 ]
	wait_until 120 has_lines received.web7 2
	finish_past
	ssh logs bk-server revoke web7
	run -77 ssh web7 bk-add -m late other.web7
}

@test "a single server stores lines, and an admitted machine can only append to its own logs" {
	boot logs web7
	refuses 78 'no gate' logs bk-server admit web7
	refuses 78 'no gate' logs bk-server revoke web7
	refuses 78 hostnamectl logs bk-server keys other
	ssh logs 'bk-server keys logs; bk-server create; systemctl enable --now bk-server
	    bk-server init; bk-add -m secret app.logs'
	etc_files logs >before
	ssh logs bk-server keys logs
	refuses 69 'ZooKeeper is missing' logs bk-server keys logs web7 web8
	refuses 78 'use the port 3180' logs bk-server keys logs:4000 web7 web8
	refuses 78 'bk-server keys' logs bk-server move
	refuses 78 'needs ZooKeeper' logs bk-server replace
	refuses 64 usage logs bk-server admit web7 --force
	etc_files logs | diff before -

	ssh logs 'bk-server wait; bk-server admit web7' >first.tgz
	refuses 65 'not the complete' web7 bk-server import < <(head -c -4 first.tgz)
	refuses 73 'is a server' logs bk-server import <first.tgz
	run -0 ssh web7 bk-server import <first.tgz
	[ -z "$output" ]
	[ "$(ssh web7 'stat -c "%G %a" /etc/bk/client-keys/machine.key')" = 'bk-writers 640' ]
	[ "$(ssh web7 'bk-add -m one app.%h; bk-read app.web7')" = one ]
	run -77 ssh web7 bk-read app.logs
	run -77 ssh web7 bk-ledger delete -y app.web7

	ssh logs bk-server admit --rights web7 read=app.logs
	[ "$(ssh web7 bk-read app.logs)" = secret ]
	ssh web7 cp -p /etc/bk/client-keys/machine.key /root/old.key
	ssh logs bk-server admit web7 >second.tgz
	ssh web7 bk-add -m two app.web7
	ssh web7 bk-server import <second.tgz
	[ "$(ssh logs bk-server admit)" = $'web7\town read=app.logs' ]
	run -77 ssh web7 bk-read --key-file /root/old.key app.web7
	ssh logs bk-server revoke web7
	run -77 ssh web7 bk-add -m three app.web7
	admit web7
	[ "$(ssh web7 bk-read app.web7 | xargs)" = 'one two' ]
	prints_nothing ssh logs 'systemctl --no-legend --failed list-units "bk-*" "hub-*"'
}

@test "import chooses the name for %h, and lists the units that lack rights" {
	boot logs web7
	start_server
	ssh web7 'systemctl enable bk-ship@app bk-ship@web bk-journal
	    echo LOG=shared >/etc/bk/add-web.env'
	run -0 admit web7 front
	[[ $output = *'%h stands for front'*'log shared of bk-ship@web'* ]]
	[[ $output != *bk-ship@app* && $output != *bk-journal* ]]
	ssh logs "${output##*run: }"
	run -0 admit web7 front
	[[ $output != *'do not cover'* ]]
	ssh web7 'echo "OPTIONS=\"--multiline=x --host other\"" >/etc/bk/add-app.env
	    echo OPTIONS=--host=front >/etc/bk/journal.env'
	run -0 admit web7 front
	[[ $output = *'log app.other of bk-ship@app'* && $output != *bk-journal* ]]
	ssh web7 rm /etc/bk/add-app.env /etc/bk/journal.env
	[ "$(ssh web7 'bk-add -m one app.%h; bk-read app.front')" = one ]

	admit web7
	ssh web7 bk-add -m two app.%h
	run -0 admit web7 back
	[[ $output = *'%h still stands for web7'*'log app.web7 of bk-ship@app'* ]]

	ssh logs systemctl stop hub-relay
	run -69 admit web7
	[[ $output = *'no hub'* ]]
}

@test "a running bk-cluster keeps its data, its copies and its local programs" {
	boot logs web7
	ssh logs 'usermod -aG bk-users alice; seq 10 >/var/log/app.log
	    systemctl enable --now bk-cluster bk-bookied@b2 bk-ship@app
	    hub-sub -s x -c 0 jobs; hub-pub -m job jobs'
	wait_until 300 has_lines app.logs 10
	ssh logs 'bk-ledger bookies -o "%i\n"' >ids
	start follower ssh logs hub-sub -s y -c 2 news
	wait_until 60 ssh logs 'hub-sub --list | grep news'
	ssh logs hub-pub -m before news
	wait_until 60 grep -q before follower.out
	start_server
	ssh logs hub-pub -m after news
	await follower
	[[ $status -eq 0 && $(xargs <follower.out) = 'before after' ]]
	ssh logs 'seq 11 20 >>/var/log/app.log'
	wait_until 300 has_lines app.logs 20
	ssh logs 'bk-ledger bookies -o "%i\n"' | diff ids -
	[ "$(machines user logs 'bk-add -m line own; hub-sub -s x -c 1 jobs')" = job ]

	admit web7
	ssh web7 bk-add -m line app.web7
	[ "$(ssh logs 'bk-ledger list -o "%W\n" app.web7')" = 2 ]
	# A bookie that is added later gets a port too.
	ssh logs systemctl start bk-bookied@b3
	ssh web7 bk-add -E 3 -W 3 -A 3 -m line wide.web7
	wait_until 120 machines user logs bk-ledger status

	start_units
	await_units 1
	ssh logs "$(ssh logs 'bk-ledger status -J || :' |
	    jq -r '.warnings[] | select(.problem | contains("bk-users")) | .fix')"
	limits_groups
	await_units 2
	ssh logs 'seq 21 30 >>/var/log/app.log'
	wait_until 300 has_lines app.logs 30
	ssh web7 bk-add -m line app.web7
}

@test "the units and the inetd line of a new single server work through its gate" {
	boot logs
	start_server
	ssh logs 'usermod -aG bk-users alice; seq 10 >/var/log/app.log
	    systemctl enable --now bk-ship@app bk-bookied@b2'
	start_units
	await_units 1
	wait_until 300 has_lines app.logs 10
	limits_groups
	machines reboot logs
	await_units 2
	ssh logs 'systemctl start bk-backup bk-index bk-compact'
	prints_nothing ssh logs 'systemctl --no-legend --failed list-units "bk-*" "hub-*"'
	ssh logs "find /etc/bk/*-keys /var/lib/bk-* -printf '$mode_format'" | has_private_files 'bk:*' \
	    'd 755 root:root @(/etc/bk/server-keys|/var/lib/bk-cluster)' \
	    'f 644 root:root */@(addresses|config|gate|peers)' \
	    'f 640 bin:bk-users */users.key' 'f 640 bin:bk-writers */writers.key'

	# The machine has the host's release, so it borrows the host's inetd.
	ldd /usr/sbin/inetd | grep -oP '=> /\K\S+' | tar -chC / usr/sbin/inetd -T - |
	    ssh logs tar -xC / --skip-old-files
	readme_block 6 | ssh logs 'cat >/etc/inetd.conf'
	ssh logs 'echo tcp 6 TCP >>/etc/protocols; systemctl stop bk-listen.socket bk-listen
	    systemd-run --unit inetd /usr/sbin/inetd -i'
	wait_until 300 ssh logs 'echo 3 >/dev/tcp/127.0.0.1/5140'
	wait_until 300 has_lines received.logs 3
}
