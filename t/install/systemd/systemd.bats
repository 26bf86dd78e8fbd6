#!/usr/bin/env bats
# Follows the README and the recipes on Debian machines that run systemd.
# limit: 300 s
# bats file_tags=root,slow
# suite: ops

# shellcheck disable=SC2016,SC2154 # shells of the machines; variables of common.bash
load ../../lib/shell/common
load ../../lib/shell/examples
load ../../lib/shell/machine

# has_whole_journal: the log has each entry of the journal up to now once.
has_whole_journal() {
	local mark=mark$((++marks))
	root "logger $mark"
	soon_prints "$mark" "bk-read --find $mark journal.one | jq -r '.MESSAGE | select(. == \"$mark\")'"
	root 'bk-read journal.one' >stored.json
	root 'journalctl --all -o json' >journal.json
	for file in stored journal; do
		jq -c '[._BOOT_ID, .__MONOTONIC_TIMESTAMP, .MESSAGE]' $file.json |
		    sed "/\"$mark\"/q" >$file.entries
	done
	diff journal.entries stored.entries
}

# fire NAME: makes the timer elapse now, and waits until its service has succeeded.
fire() {
	root "systemctl is-active $1.timer
	    mkdir /run/systemd/system/$1.timer.d
	    printf '%s\n' [Timer] OnActiveSec=1ms AccuracySec=1ms RandomizedDelaySec=0 \
		>/run/systemd/system/$1.timer.d/now.conf
	    systemctl daemon-reload
	    systemctl restart $1.timer"
	soon_prints 'done' "journalctl -o json UNIT=$1.service JOB_TYPE=start |
	    jq -r '.JOB_RESULT // empty' | tail -n 1"
}

# feed_services N: gives each service of "One machine" the input N, and checks all its input.
feed_services() {
	user "date '+%F %T live $1' | sudo tee -a /var/log/app/web.log
	    logger --tcp -n 127.0.0.1 -P 5140 sent $1
	    hub-pub -m id$1 orders"
	soon_prints "$(root 'cd /var/log/app; zcat -f web.log.2.gz web.log.1 web.log')" \
	    'bk-read app.one.web.log'
	soon_prints "$(seq -f 'sent %g' "$1")" 'bk-read received.one | grep -o "sent .*"'
	soon_prints "$(seq -f id%g "$1")" 'journalctl -t hub-sub -o cat | grep ^id | uniq'
	has_whole_journal
}

# try_inetd: serves one sender with the README's inetd line instead of bk-listen.socket.
# The group that may write to bk-cluster is bk-users. The machine has the host's release,
# so it borrows the host's inetd.
try_inetd() {
	ldd /usr/sbin/inetd | grep -oP '=> /\K\S+' | tar -chC / usr/sbin/inetd -T - |
	    root 'tar -xC / --skip-old-files'
	readme_block 6 | sed s/bk-writers/bk-users/ | root 'cat >/etc/inetd.conf'
	root 'echo tcp 6 TCP >>/etc/protocols
	    systemctl stop bk-listen.socket
	    systemd-run --unit inetd /usr/sbin/inetd -i'
	wait_until 300 root 'echo through inetd >/dev/tcp/127.0.0.1/5140'
	soon_prints 'through inetd' 'bk-read received.one'
	root 'systemctl stop inetd; systemctl start bk-listen.socket'
}

@test "a user follows the README and adds services, each timer fires, and a reboot loses nothing" {
	machines create one
	day=$(root 'date -d "last tuesday" +%F')
	trace="$day 02:05:00 request 7f3a9c21 failed status=502"$'\n  at main'
	root "mkdir /var/log/{app,web}
	    printf '%s\n' '$day 01:59:59 before' '$trace' | gzip >/var/log/app/web.log.2.gz
	    echo '$day 02:10:00 after' >/var/log/app/web.log.1
	    echo '$day 03:00:00 current' >/var/log/app/web.log
	    echo 'GET /' >/var/log/web/access.log"
	# The day is fixed, because the test may run across midnight.
	readme_block 2 | commands | sed "s/last tuesday/$day/g" >import

	user "$(readme_block 1 | commands)" >out
	[ "$(<out)" = 100000 ]
	user "$(<import)" >out
	[ "$(head -n 4 out)" = "$trace"$'\n'"$trace" ]
	user "$(readme_block 3 | commands)" >out
	[ "$(<out)" = '{"id":1}' ]
	[ "$(user 'hub-sub --peek bad')" = garbage ]
	user "$(display bk-operate.7 'One machine')"
	try_inetd
	readme_block 5 | sed 's,^\*/5,*,' | user 'crontab -'
	feed_services 1
	for timer in "$top"/*/units/*.timer; do
		fire "$(basename "$timer" .timer)"
	done

	machines reboot one
	wait_until 300 root 'systemctl -q is-active bk-cluster'
	feed_services 2
	[ "$(user "$(grep -m 2 ^bk-read import)")" = "$trace"$'\n'"$trace" ]
	[ "$(user 'bk-read -C /dev/null numbers | wc -l')" = 100000 ]
	soon_prints 'GET /' 'bk-read web.one.access.log'
	user 'sudo bk-ledger restore -n /var/lib/bk-backup; bk-ledger check'
	wait_until 300 user 'bk-ledger status'
	prints '' 'systemctl list-units --no-legend --failed "bk-*" "hub-*"'
}

@test "shippers and workers that start before their cluster begin when it does" {
	machines create one
	root 'mkdir /var/log/app
	    echo early | tee /var/log/app.log /var/log/app/a.log
	    echo COMMAND=tee done >/etc/bk/sub-jobs.env
	    systemctl enable --now bk-{ship,ship-dir}@app bk-journal bk-listen.socket hub-sub@jobs
	    echo early >/dev/tcp/127.0.0.1/5140'
	for unit in bk-{ship,ship-dir}@app bk-journal bk-listen hub-sub@jobs; do
		soon_prints auto-restart "systemctl show -P SubState $unit"
	done
	root 'systemctl enable --now bk-cluster'
	for log in app.one app.one.a.log received.one; do
		soon_prints early "bk-read $log"
	done
	has_whole_journal
	soon_prints 0 'hub-sub -s jobs --lag jobs'
	root 'hub-pub -m job jobs'
	soon_prints job 'cat /var/lib/hub-sub-jobs/done'
}

@test "a worker has subscribed when its start returns, even if it starts slowly" {
	boot_cluster
	root 'mkdir /etc/systemd/system/hub-sub@.service.d
	    { printf "[Service]\nExecStart=\n"
	    systemctl cat hub-sub@ | sed -n "s,^ExecStart=/,&etc/bk/slowly /,p"; } >/tmp/slow.conf
	    mv /tmp/slow.conf /etc/systemd/system/hub-sub@.service.d'
	printf '#!/bin/sh\nsleep 1\n"$@"\n' | root 'install /dev/stdin /etc/bk/slowly'
	printf '#!/bin/sh\necho "$(cat)$NOTIFY_SOCKET" >>done\n' |
	    root 'install /dev/stdin /etc/bk/sub-list; cp /etc/bk/sub-{list,pattern}'
	root 'echo TOPICS=a b c >/etc/bk/sub-list.env
	    echo "TOPICS=--match new.*" >/etc/bk/sub-pattern.env
	    systemctl enable --now hub-sub@list
	    hub-pub -m first c
	    systemctl enable --now hub-sub@pattern
	    hub-pub -m second new.topic'
	soon_prints $'first\nsecond' 'cat /var/lib/hub-sub-{list,pattern}/done'
	run -1 root 'systemctl start hub-sub@without-command'
	# With --wait, an outage would outlast systemd's limit for the start.
	root 'printf "%s\n" COMMAND=cat HUB_SUB_NOTIFY=1 \
		"OPTIONS=--wait --cluster zk://127.0.0.1/ledgers" >/etc/bk/sub-outage.env
	    systemctl start hub-sub@outage
	    systemctl is-active hub-sub@outage'
}

@test "the boot waits for no service during an outage" {
	machines create one
	units=$(cd "$top" && grep -l multi-user.target -- */units/*.service | sed 's,.*/,,; s/@/@3182/')
	# This worker's start never ends.
	root "echo cluster zk://127.0.0.1/ledgers >>/etc/bk/config
	    printf '%s\n' COMMAND=cat OPTIONS=--wait HUB_SUB_NOTIFY=9999 >/etc/bk/sub-3182.env
	    printf '%s\n' [Service] TimeoutStartSec=infinity |
		install -D -m 644 /dev/stdin /etc/systemd/system/hub-sub@.service.d/wait.conf
	    echo DefaultTimeoutStartSec=infinity >>/etc/systemd/system.conf
	    systemctl enable ${units//$'\n'/ }"
	machines reboot one
	root 'systemctl show -P After multi-user.target' >after
	grep -q basic.target after
	run -1 grep -E 'bk-|hub-' after
	run -3 root 'systemctl is-active hub-sub@3182'
}

@test "Ship a directory: backslashes and spaces reach bk-ship, and a restart reuses the ledger" {
	boot_cluster
	root 'mkdir /srv/shop
	    printf "Starting\nfailed\n  at Cart\nserved\n" | tee /srv/shop/a.log >/var/log/app.log'
	follow_recipe
	plain bk-operate.7 | grep -o "OPTIONS='.*" | root 'cat >/etc/bk/add-app.env'
	root 'systemctl start bk-ship@app'
	for log in shop.one.a.log app.one; do
		soon_prints $'Starting|failed\n  at Cart|served|' "bk-read -o '%s|' $log"
	done
	root 'bk-ledger logs' | grep '^shop.*30d'
	root 'systemctl restart bk-ship-dir@shop; echo again >>/srv/shop/a.log'
	soon_prints again 'bk-read -n 1 shop.one.a.log'
	prints 1 'bk-ledger list shop.one.a.log | wc -l'

	plain bk-operate.7 | grep -o "LINE_TIME='[^']*'" | root 'cat >/etc/bk/ship-dir-de.env'
	root 'mkdir /var/log/de
	    echo 09.03.2025 14:05:07 old >/var/log/de/a.log
	    systemctl start bk-ship-dir@de'
	soon_prints 2025-03-09 'bk-read -o "%T{%F}" de.one.a.log'

	plain bk-operate.7 | grep -oE "(OMIT|MASK)='[^']*'" |
	    root 'cd /etc/bk; tee {add-rules,ship-dir-rules,journal,listen}.env'
	printf '%s\n' 'GET /healthz' 'GET /healthzone?token=abc end' | root 'cat >/var/log/rules.log'
	root 'cd /var/log; mkdir rules; cp rules.log rules/a.log
	    systemctl start bk-ship{,-dir}@rules bk-journal bk-listen.socket
	    systemd-cat -t rules <rules.log
	    cat rules.log >/dev/tcp/127.0.0.1/5140'
	for log in rules.one rules.one.a.log received.one \
	    "--where SYSLOG_IDENTIFIER=rules -o '%{MESSAGE}' journal.one"; do
		soon_prints 'GET /healthzone?token=*** end' "bk-read $log"
	done
}

@test "the start of a directory's shipper fails if a setting is wrong" {
	boot_cluster
	root 'systemctl start bk-ship-dir@app'
	for setting in LIMITS=30d LOG=shop 'FILES=/srv/**/*.log'; do
		root "echo '$setting' >/etc/bk/ship-dir-app.env"
		run -1 root 'systemctl restart bk-ship-dir@app'
	done
	wait_until 300 root 'journalctl -t bk-ship | grep "the log name needs %f"'
}

# cannot_start UNIT...: status names exactly these units.
cannot_start() {
	soon_prints "$(printf '%s\n' "$@" | sort)" '{ bk-ledger status --all || :; } |
	    sed -n "s/.*shipper one:\(.*\)\.service cannot start: .*--keep-tme.*/\1/p" | sort'
}

@test "status names each service with a rejected option, until it starts or is dismissed" {
	local shippers=(bk-journal bk-ship-dir@app bk-ship@app bk-ship@gone own)
	boot_cluster
	printf '%s\n' '[Service]' EnvironmentFile=/etc/bk/journal.env \
	    'ExecStart=/usr/local/bin/bk-ship -F $LIMITS own /var/log/app.log' |
	    root 'cat >/etc/systemd/system/own.service'
	root "mkdir /var/log/app; echo line | tee /var/log/app.log /var/log/app/a.log
	    cd /etc/bk
	    echo LIMITS=--keep-tme 30d | tee {add-app,add-gone,journal,listen,ship-dir-app}.env
	    printf '%s\n' COMMAND=cat OPTIONS=--bad >sub-jobs.env
	    systemctl start bk-listen ${shippers[*]} hub-sub@jobs || :"
	for unit in "${shippers[@]}" hub-sub@jobs; do
		soon_prints 'failed 64' "echo \$(systemctl show -P ActiveState $unit) \
		    \$(systemctl show -P ExecMainStatus $unit)"
	done
	soon_prints auto-restart 'systemctl show -P SubState bk-listen'
	run -64 user 'sudo bk-ship --keep-tme 30d typed /var/log/app.log'
	cannot_start bk-listen "${shippers[@]}"

	root 'systemctl disable --now bk-ship@gone
	    cd /etc/bk
	    echo LIMIT=--keep-time 30d | tee {add-app,journal,listen,ship-dir-app}.env
	    printf "%s\n" COMMAND=cat OPTION=--bad >sub-jobs.env
	    systemctl restart bk-listen bk-journal bk-ship@app own hub-sub@jobs'
	cannot_start bk-ship@gone bk-ship-dir@app
	root 'systemctl start bk-ship-dir@app; bk-ledger cluster dismiss one:bk-ship@gone.service'
	cannot_start
	for unit in bk-listen bk-journal bk-ship{,-dir}@app; do
		soon_prints 'LIMIT; did you mean LIMITS?' \
		    "journalctl -u $unit | sed -n 's/.*ignores the variable //p'"
	done
	soon_prints 'OPTION; did you mean OPTIONS?' \
	    "journalctl -u hub-sub@jobs | sed -n 's/.*ignores the variable //p'"
	prints 2min 'systemctl show -P TimeoutStartUSec hub-sub@jobs'

	root "systemctl stop bk-listen.socket bk-listen ${shippers[*]}"
	run -66 root 'bk-ledger cluster -n dismiss one'

	# The instances for single connections share one record.
	root 'cd /etc/systemd/system
	    printf "%s\n" [Socket] ListenStream=127.0.0.1:5140 Accept=yes >each.socket
	    printf "%s\n" [Service] StandardInput=socket StandardOutput=journal \
		"ExecStart=/usr/local/bin/bk-listen --keep-tme 1d log -" >each@.service
	    systemctl daemon-reload
	    systemctl start each.socket
	    cat </dev/tcp/127.0.0.1/5140; cat </dev/tcp/127.0.0.1/5140'
	prints one:each@ 'bk-ledger cluster -n dismiss one'
}

@test "the service's cluster is restored from its nightly backup, and all units run again" {
	local units='bk-cluster bk-journal bk-listen.socket bk-backup.timer'
	machines create one
	root "systemctl enable --now $units
	    bk-add -m saved app
	    systemctl start bk-backup
	    bk-ledger delete -y app"
	root "$(display bk-operate.7 'Restoring a backup' 2)"
	prints saved 'bk-read app'
	soon_prints active "systemctl is-active $units | uniq"
	root 'systemctl start bk-backup'
	root "$(display bk-operate.7 'RESTORING METADATA')"
	root "$(display bk-operate.7 'After either procedure' 3)"
	soon_prints active "systemctl is-active $units | uniq"
}

@test "Find one syslog sender: a message that mentions the address is left out" {
	boot_cluster
	root 'printf "[Socket]\nListenStream=10.0.0.1:5140\nFreeBind=yes\n" |
		install -D -m 644 /dev/stdin /etc/systemd/system/bk-listen.socket.d/network.conf
	    systemctl enable --now bk-listen.socket'
	follow_recipe
	root 'echo 127.0.0.1 is down >/dev/tcp/10.0.0.1/5140; echo up >/dev/tcp/127.0.0.1/5140'
	soon_prints 2 'bk-read received.one | wc -l'
	prints '127.0.0.1 up' "$(display bk-recipes.7 'Find one syslog sender' 2)"
}

@test "Receive HTTP as a service: the running unit gains the port, and keeps syslog" {
	boot_cluster
	root 'systemctl enable --now bk-listen.socket; echo one >/dev/tcp/127.0.0.1/5140'
	soon_prints one 'bk-read received.one'
	follow_recipe
	prints 200 'exec 3<>/dev/tcp/127.0.0.1/8514
	    printf "POST / HTTP/1.1\r\nHost: one\r\nContent-Length: 3\r\n\r\ntwo" >&3
	    read -r -t 120 -u 3 _ status _; echo $status'
	root 'echo three >/dev/tcp/127.0.0.1/5140'
	soon_prints 'one two three' 'bk-read received.one | xargs'
}

@test "Ship all of /var/log: text files are stored, even private ones, and binary files are not" {
	boot_cluster
	root 'cd /var/log
	    umask 077
	    mkdir -p a/b sysstat
	    echo needle 0 | gzip >syslog.1.gz
	    echo needle binary | tee -a wtmp wtmp.1 btmp lastlog faillog sysstat/sa01
	    echo needle 1 >syslog; echo needle 2 >a/mainlog; echo needle 3 >a/b/0.log'
	follow_recipe
	soon_prints "$(seq -f 'needle %g' 0 3)" 'bk-read --match "var?.*" --find needle | sort'
	# Each level has a file even on a bare machine.
	soon_prints 2 'bk-ledger list --names | grep -c "^var[23].*empty"'
	root 'bk-ledger list --names' >names
	run -1 grep -E 'journal|tmp|lastlog|faillog|sysstat' names
}

@test "Read a shipped journal: the output is that of journalctl" {
	boot_cluster
	root 'systemctl enable --now bk-journal
	    logger -t sample "$(printf "two\nlines")"
	    logger -t sample "$(printf "binary \1")"
	    logger -t sample last'
	has_whole_journal
	follow_recipe >ours
	root 'journalctl -q' >theirs
	diff <(sed '/sample.*last/q' theirs) <(sed '/sample.*last/q' ours)
	root "$(display bk-recipes.7 'Read a shipped journal' 2 | sed s/ssh/bk-journal/)" >ours
	grep -q 'systemd\[1]: Started bk-journal' ours
	run -1 grep sample ours
}

@test "a stop of bk-server leaves no socket that would start its servers again" {
	machines create one
	# Only the dependencies matter here, so the servers use the store of bk-cluster.
	root 'systemctl mask bk-zookeeper
	    printf "%s\n" [Service] ExecStart= ExecStart=/bin/true |
		install -D -m 644 /dev/stdin /etc/systemd/system/bk-server.service.d/local.conf
	    systemctl enable --now bk-bookied.socket hub-relay.socket'
	for _ in 1 2; do
		# The start returns before the sockets listen, and hub-pub waits for the servers.
		root 'systemctl start bk-server
		    hub-pub --lossy -m x news
		    systemctl is-active {bk-bookied,hub-relay}.socket
		    systemctl stop bk-server'
		soon_prints '' 'systemctl list-jobs --no-legend'
		prints '' 'systemctl list-units --no-legend --state=active "bk-bookied*" "hub-*"'
	done
}

@test "make uninstall removes an earlier release, which lacks some units" {
	boot_cluster
	root 'rm /usr/local/lib/systemd/system/bk-{server,zookeeper}.service
	    systemctl daemon-reload
	    make -s -C /usr/src/bk uninstall BUILD=/usr/src/build'
	prints '' 'systemctl list-units --no-legend --state=active "bk-*" "hub-*"'
	prints '' 'find /usr/local /etc/systemd ! -type d \( -name "*bk*" -o -name "hub-*" \)'
}
