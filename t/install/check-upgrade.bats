#!/usr/bin/env bats
# Runs lib/check-upgrade on a temporary root directory.
# bats file_tags=quick

# shellcheck disable=SC1003,SC2016,SC2154 # text for other shells; variables of common.bash
load ../lib/shell/common

units=/etc/systemd/system

# put PATH LINE...: writes a file of the root directory.
put() {
	mkdir -p "root${1%/*}"
	printf '%s\n' "${@:2}" >"root$1"
}

# link TARGET PATH
link() {
	mkdir -p "root${2%/*}"
	ln -s "$1" "root$2"
}

# put_script PATH <TEXT
put_script() {
	install -D /dev/stdin "root$1"
}

check() {
	DPKG_ROOT=$dir/root sh "${script:-$top/lib/check-upgrade}" "${1:-upgrade}" 0.7.0 2>&1
}

accepts() {
	run -0 check
	[ -z "$output" ] || fail "$output"
}

# refuses PLACE...: the check reports exactly these places.
refuses() {
	run -1 check
	diff <(printf '%s\n' "$@" | sort) <(sed '1d; $d; s/: .*//' <<<"$output" | sort)
}

# refuses_each_line PATH
refuses_each_line() {
	local places
	mapfile -t places < <(seq -f "$1:%g" "$(wc -l <"root$1")")
	refuses "${places[@]}"
}

@test "a new system and the supplied files are accepted" {
	mkdir root
	accepts
	mkdir -p root$units root/etc/{bk,cron.d}
	cp "$top"/*/etc/*.service root$units
	cp "$top/bk-bookied/etc/crontab" root/etc/cron.d/bk
	sed 's/^#\([a-z]\)/\1/' "$top/bk-bookied/etc/config" >root/etc/bk/config
	sed 's/^#\([0-9]\)/\1/' "$top"/*/etc/inetd.conf >root/etc/inetd.conf
	accepts
}

@test "commands that only resemble an old spelling are accepted" {
	put_script /etc/cron.daily/jobs <<-'END'
		tail -F x | bk-add log
		bk-add log < <(tail -F x)
		bk-add log && foo --resume
		bk-add log; foo -F
		bk-add log 2>&1 | grep -F error
		bk-add log "$(grep -F x list)" `ls -F`
		bk-add -- --resume -F
		bk-add -m -F log
		bk-add -qm '--resume' log
		bk-add --message --follow log
		bk-add --message=--follow -dF -mFailed log
		bk-add -m 'bk-add --resume has failed' log
		bk-add --reuse-ledger --line-time --multiline --wait --fram log
		bk-add log # bk-add -F log file
		# bk-add -F log file \
		bk-ship -F --rotated old --exclude '*.gz' --linger 1s log file
		bk-journal -F --lin 1s log -- --merge -o json
		bk-read -F --match 'app.*' --grep --a
		bk-read --since 08:00 --for "$(date +%M)min" --format '%m\n' log
		hub-sub --resume -s jobs topic -- grep -F --l
		bk-ledger cluster status
		bk-ledger show cluster upgrade
		bk-ledger check --a
		my-bk-add --resume; bk-add.sh -F
		echo bk-add --resume is gone
		notify 'bk-add --resume has failed'
		grep bk-add -F file
		ssh other bk-add -F log file
		podman run image bk-add -F log file
		systemctl status bk-journal -o cat
		ps -C bk-ship -o pid= | bk-add memory
		[ -x /usr/bin/bk-ship -o -x /opt/bk-ship ]
		flock /run/lock/bk-add tail -F x
		systemd-cat -t bk-add bk-ship -F log file
		unused='bk-add --resume log file'
	END
	put /etc/crontab '* * * * * root bk-add log%--resume -F' '# * * * * * root bk-add -F a b'
	accepts
}

@test "an old spelling is found however the command is written" {
	put_script /etc/cron.daily/jobs <<-'END'
		bk-add --resume log file
		/usr/local/bin/bk-add log file --res
		"/usr/bin/bk-add" '--follow' log file
		bk-add -qvF log file
		bk-add -d , -F log file
		bk-add --listen=udp://:514 log
		bk-add --linger 1s log
		bk-add "log.$(hostname)" --resume file
		bk-add log.`hostname` --resume file
		bk-add --multiline='^(a|b) #' -F log file
		bk-add log file 2>&1 --resume>out
		cd / && TZ=UTC nice -n 5 flock -n /run/lock/x bk-add --resume log file || true
		if ! sudo -u bk bk-add --resume log file; then exit 1; fi
		sg bk-writers -c 'bk-add --resume log file'
		su bk -c 'cd /; bk-add --resume log file'
		sh -ec "TZ=UTC bk-add --resume log 'a b'"
		echo "$(bk-add --resume log file)"
		hub-sub -s jobs topic -- bk-add --resume log file
		bk-ledger cluster upgrade
		bk-ledger -C /etc/bk/other cluster -y upgrade
		bk-read --j log
		bk-read --for '%m\n' log
		bk-read log --for=%m
		bk-ledger compact --r=1M
	END
	refuses_each_line /etc/cron.daily/jobs
}

@test "the report gives the file, the line and the replacement" {
	put /etc/cron.d/logs MAILTO=root '@hourly root bk-add --resume app /var/log/app.log' \
	    '0 * * * * root bk-add -F --journal journal' '@reboot bk bk-add --lis udp://:514 syslog'
	run -1 check
	diff - <(echo "$output") <<-'END'
		bk: this release would stop these services or jobs:
		/etc/cron.d/logs:2: bk-add --resume: use "bk-ship --plain [-F] NAME FILE"
		/etc/cron.d/logs:3: bk-add --journal: use "bk-journal [-F] NAME"
		/etc/cron.d/logs:4: bk-add --lis: use "bk-listen NAME ADDRESS..."
		bk: nothing is installed; make these changes, or set BK_FORCE_UPGRADE=1
	END
}

@test "BK_FORCE_UPGRADE overrides a refusal, and an aborted upgrade is not checked" {
	put /etc/crontab '@daily root bk-add --resume app file'
	run -1 check install
	BK_FORCE_UPGRADE=0 run -1 check
	BK_FORCE_UPGRADE=1 run -0 check
	[[ $output = */etc/crontab:1:* ]]
	prints_nothing check abort-upgrade
}

@test "continuation lines, variables, CRLF, a BOM and a missing newline hide nothing" {
	printf '%s\r\n' '#!/bin/sh' 'bk-add \' '  --resume\' ' log file' 'bk-add log file -F' |
	    put_script /etc/cron.hourly/a
	printf '\xef\xbb\xbfbk-add -F log file' | put_script /etc/cron.weekly/b
	put /etc/cron.d/c 'ADD = /usr/bin/bk-add' 'HOW="--resume"' '@daily root $ADD ${HOW} log file'
	refuses /etc/cron.hourly/a:{2,5} /etc/cron.weekly/b:1 /etc/cron.d/c:3
}

@test "every crontab and inetd.conf are read, but no file that cron ignores" {
	local job='* * * * * root bk-add -F log file' name
	for name in a.dpkg-old a.bak a~ .a '#a#'; do
		put "/etc/cron.d/$name" "$job"
		put_script "/etc/cron.daily/$name" <<<'bk-add -F log file'
	done
	put /etc/cron.daily/not-executable 'bk-add -F log file'
	put /etc/inetd.conf '#5140 stream tcp wait nobody /usr/bin/bk-add bk-add --listen - log' \
	    '5141 stream tcp nowait nobody /usr/bin/bk-add bk-add --wait --split log'
	accepts

	put /etc/crontab "$job"
	put /var/spool/cron/crontabs/joe.doe "${job/root /}"
	put /var/spool/cron/ann '@reboot bk-add -F log file'
	put /etc/inetd.conf $'5140\tstream\ttcp\twait\tnobody\t/usr/bin/bk-add\tlogs --listen - log' \
	    '5141 stream tcp wait nobody /usr/libexec/tcpd /usr/bin/bk-add --listen - log'
	put /etc/anacrontab '@monthly 15 logs bk-add --resume log file'
	set -- /etc/{,ana}crontab:1 /var/spool/cron/{crontabs/joe.doe,ann}:1 /etc/inetd.conf:{1,2}
	refuses "$@"
	put /usr/sbin/crond
	refuses "$@" /etc/cron.{d,daily}/a.{dpkg-old,bak}:1
}

@test "a unit's settings may have the options of its program" {
	put /etc/bk/add-a.env '#OPTIONS=--history' ';OPTIONS=--history' LOG=--history \
	    "OPTIONS='--line-time --multiline=^(a|b) --split --exclude x'" 'LIMITS=--keep-time 30d'
	put /etc/bk/add-b.env OPTIONS=--history OPTIONS=
	put /etc/bk/add-c.env.bak OPTIONS=--history
	put /etc/bk/journal.env 'OPTIONS=--host web1 --linger 0'
	put /etc/bk/listen.env 'OPTIONS=http://127.0.0.1:8514 --reuse-ledger --framing lines'
	put /etc/bk/sub-jobs.env 'OPTIONS=--match x --retry-for 1h' 'COMMAND=bk-add results'
	put /etc/bk/other.env OPTIONS=--history
	accepts
}

@test "an option that a unit's program lacks is found in its settings and drop-in files" {
	put /etc/bk/add-a.env FILE=/a $'OPTIONS=--multiline=^(a|b) --history\r'
	put /etc/bk/add-b.env ' OPTIONS = "--split' '  --hist"'
	put /etc/bk/ship-dir-a.env 'LIMITS=--keep-time 1d \' --reuse-ledger
	put /etc/bk/journal.env "OPTIONS='--line-time'"
	put /etc/bk/listen.env 'OPTIONS=--listen udp://:514'
	put /etc/bk/sub-a.env 'OPTIONS=--retry 1s' 'COMMAND=/usr/bin/bk-add --resume log file'
	put_script /etc/bk/sub-b <<<'bk-add --resume log file'
	put $units/bk-ship@.service.d/a.conf '[Service]' 'Environment=A=b "OPTIONS=-q --history"'
	put $units/bk-journal.service.d/a.conf '[Service]' EnvironmentFile=-/etc/default/journal
	put /etc/default/journal OPTIONS=-T
	refuses /etc/bk/{add-a.env:2,{add-b,ship-dir-a,journal,listen}.env:1,sub-a.env:{1,2},sub-b:1} \
	    $units/bk-ship@.service.d/a.conf:2 /etc/default/journal:1
	[[ $output = *'add-a.env:2: bk-ship --history: remove it'* ]]
}

@test "the administrator's units are read as systemd reads them" {
	local old='ExecStart=/usr/bin/bk-add -F log file'
	put $units/text.service 'Description=bk-add -F' "#$old" ";$old"
	put $units/converted.service "$old"
	put $units/converted.service.d/new.conf ExecStart= 'ExecStart=/usr/bin/bk-ship -F log file'
	put $units/converted.service.d/old.conf.bak "$old"
	put $units/own.service.bak "$old"
	link /dev/null $units/masked.service
	put $units/masked.service.d/a.conf "$old"
	put $units/bk-add@.service.d/a.conf "$old"
	put /usr/local/lib/systemd/system/bk-ship@.service "$old"
	put /opt/bk-journal.service "$old"
	link ../../../opt/bk-journal.service $units/bk-journal.service
	accepts

	put $units/a.service 'ExecStart=-/usr/bin/bk-add --multiline=(a|b) \' '# note' '-F log file'
	put $units/b.service 'ExecStart=/usr/bin/bk-add $HOW log file' Environment=HOW=--resume
	put $units/c.service 'ExecStartPre=/bin/sh -c "date; bk-ledger cluster upgrade"'
	put $units/bk-ship@app.service.d/a.conf ExecStart= "$old"
	put $units/bk-listen.service 'ExecStart=/usr/bin/bk-add --listen - log'
	put /usr/local/lib/systemd/system/d.service "$old"
	set -- $units/{{a,b,c}.service:1,bk-ship@app.service.d/a.conf:2} \
	    /usr/local/lib/systemd/system/d.service:1
	refuses "$@" $units/bk-listen.service:1
	UNITDIR=$units refuses "$@"
}

@test "enabled instances, other packages' units and dependencies are read" {
	local wants=$units/multi-user.target.wants
	put /lib/systemd/system/vendor.service 'ExecStart=/usr/bin/bk-add -F log file'
	put $units/bk-ship@.service.d/a.conf EnvironmentFile=/etc/default/bk-%i
	put /etc/default/bk-app OPTIONS=--history
	put /etc/default/bk-web OPTIONS=--plain
	link /lib/systemd/system/bk-ship@.service $wants/bk-ship@web.service
	accepts

	link /lib/systemd/system/bk-ship@.service $wants/bk-ship@app.service
	link /lib/systemd/system/vendor.service $wants/vendor.service
	put $units/app.service Requires=bk-add@app.service
	link $units/app.service $wants/app.service
	refuses {/etc/default/bk-app,/lib/systemd/system/vendor.service,$units/app.service}:1
	put $units/vendor.service 'ExecStart=/usr/bin/bk-ship -F log file'
	refuses {/etc/default/bk-app,$units/app.service}:1
}

@test "a removed unit is refused if it is enabled, unless it is masked or the administrator's" {
	local one=$units/multi-user.target.wants/bk-add@app.service
	local two=$units/sockets.target.wants/bk-receive.socket
	put /lib/systemd/system/bk-add@.service 'ExecStart=/usr/bin/bk-add -F %i file'
	put /etc/bk/add-app.env FILE=/srv/app.log
	link /lib/systemd/system/bk-ship@.service "${one/add/ship}"
	accepts

	link /lib/systemd/system/bk-add@.service $one
	link /lib/systemd/system/bk-receive.socket $two
	refuses $one $two
	[[ $output = *'LOG=app in /etc/bk/add-app.env, '*'enable --now bk-ship@app" after'* ]]
	[[ $output = *'LOG=received'*'enable --now bk-listen.socket" after'* ]]
	[[ $output != *drop-in* ]]
	put $units/bk-add@app.service.d/a.conf User=bk
	refuses $one $two
	[[ $output = *"drop-in files of $units/bk-add@app.service.d"* ]]

	link /dev/null $units/bk-receive.socket
	put $units/bk-add@.service 'ExecStart=/usr/bin/bk-ship -F %i file'
	accepts
}

@test "a removed unit is refused while it runs" {
	mkdir -p root/run/systemd/system
	install -D /dev/stdin bin/systemctl <<<"#!/bin/sh"$'\n'"cat $dir/active"
	PATH=$dir/bin:$PATH
	: >active
	accepts
	echo 'bk-add@app.service loaded active running Store a log file' >active
	refuses running
	[[ $output = *'systemctl disable --now bk-add@app.service'* ]]
}

@test "a row of the table can test a value, a missing option and a setting" {
	local script=$dir/script
	sed "/^rules='/a config | shards=[0-9] | | raise it\nhub-sub | -s=old | !-y !--y[es] | add -y" \
	    "$top/lib/check-upgrade" >script
	put /etc/bk/config '# shards 1' 'shards 10' 'include more' 'include config'
	put /etc/bk/more 'hub-relay.Shards = "2" # few' 'shards: 3'
	put /var/spool/cron/crontabs/root '@daily hub-sub -s old t' '@daily hub-sub -ys old t' \
	    '@daily hub-sub -s older t' '@daily hub-sub -sold --ye t'
	refuses /etc/bk/more:{1,2} /var/spool/cron/crontabs/root:1
}

@test "a retention limit without a unit, or with the unit m, is reported" {
	put /etc/bk/config 'keep-time 7' 'bk-add.keep_size = "10"' 'peer-keep 6 m' \
	    'peer-keep-size 1000' 'keep-time 1h30m'
	put /etc/bk/journal.env 'LIMITS=--keep-time 30d --keep-size 10'
	put_script /etc/cron.daily/jobs <<-'END'
		bk-ledger truncate -y --older 30 app
		bk-ledger truncate -y --size=1000 app
		bk-ledger set --keep-t '6 m' app
		hub-pub --keep 1G,10m t
		hub-relay --peer-keep 7
	END
	refuses /etc/bk/config:{1..5} /etc/bk/journal.env:1 /etc/cron.daily/jobs:{1..5}

	put /etc/bk/config 'keep-time 0' 'keep-size 10m' 'peer-keep 5 min' 'keep-time 100ms' \
	    'keep-time none' 'roll-time 60' 'keep-time 0m' 'keep-size 1 G'
	put /etc/bk/journal.env 'LIMITS=--keep-time 30d --keep-size 10M --roll-size 4096'
	put_script /etc/cron.daily/jobs <<-'END'
		bk-ledger truncate -y --older "$AGE" --size 0 --count 3 app
		bk-ledger backup --keep 14 backups
		hub-pub --keep 10M,5min,1000 t
		bk-read --since 10m app
	END
	accepts
}

@test "a worker service with --since or -n needs -y" {
	put /etc/bk/sub-a.env 'OPTIONS=--since 1h'
	put /etc/bk/sub-b.env 'OPTIONS=-n5'
	put $units/own.service 'ExecStart=/usr/bin/hub-sub --subscriber=x --number 1 t -- run -y'
	refuses /etc/bk/sub-{a,b}.env:1 $units/own.service:1
	[[ $output = *'--since=1h: add -y'* ]]

	put /etc/bk/sub-a.env 'OPTIONS=--since 1h --yes'
	put /etc/bk/sub-c.env 'OPTIONS=-n +0'
	put /etc/bk/sub-b.env 'OPTIONS=--where k=v --bound 5' 'COMMAND=head -n 1'
	put $units/own.service 'ExecStart=/usr/bin/hub-sub -ys x -n 1 t' \
	    'ExecStartPre=/usr/bin/hub-sub -n 1 t' 'ExecStop=/usr/bin/hub-sub -s x --peek -n 1 t'
	accepts
}

@test "a --where with the operator of another tool is reported" {
	put /etc/bk/sub-a.env 'OPTIONS=--where kind==mail'
	put /etc/bk/sub-b.env 'OPTIONS=--where=n=<5'
	put /etc/cron.d/alert "@daily root bk-read --where 'user~=ann' app"
	refuses /etc/bk/sub-{a,b}.env:1 /etc/cron.d/alert:1

	put /etc/bk/sub-a.env 'OPTIONS=--where key=YQ=='
	put /etc/bk/sub-b.env 'OPTIONS=--where=id=<a@b>'
	put /etc/cron.d/alert "@daily root bk-read --where 'n>=5' --where 'm=a~=b' app"
	accepts
}

@test "a worker whose command forwards the exact bytes needs an option for framing" {
	put /etc/bk/sub-a.env 'COMMAND=curl --data-binary @- localhost'
	put /etc/bk/sub-c.env 'COMMAND=curl --data-binary @/etc/x.json localhost'
	put /etc/bk/sub-b.env 'COMMAND=hub-pub -w copy' 'OPTIONS=--raw'
	put_script /etc/cron.daily/jobs <<-'END'
		hub-sub -s x t -- sh -c 'date; bk-add --whole log'
		hub-sub -s x --raw t -- hub-pub -w copy
		hub-sub -s x t -- hub-pub copy; hub-pub -w t file
	END
	refuses /etc/bk/sub-a.env:1 /etc/cron.daily/jobs:1
}

@test "a daemon that serves other machines must have been told to" {
	local told
	put /etc/bk/config 'cluster zk://192.0.2.1:2181/bk'
	accepts
	link /lib/systemd/system/bk-cluster.service $units/multi-user.target.wants/bk-cluster.service
	refuses /etc/bk/config:1 /etc/bk/config:1
	[[ $output = *'"bk-bookied.listen 3181"'* && $output = *'"hub-relay.listen 4080"'* ]]
	for told in 'peers-file peers' 'advertise 192.0.2.2' 'cluster zk://localhost,[::1]:2181/bk'; do
		put /etc/bk/config 'cluster zk://192.0.2.1:2181/bk' "$told"
		accepts
	done
	put /etc/bk/config 'peer far=192.0.2.1:4080'
	refuses /etc/bk/config:1
	put $units/hub-relay.service.d/listen.conf ExecStart= 'ExecStart=hub-relay --listen 4080'
	accepts
	link /lib/systemd/system/bk-bookied@.service $units/multi-user.target.wants/bk-bookied@3182.service
	put /etc/bk/config 'cluster zk://192.0.2.1:2181/bk' 'listen 3181'
	refuses /etc/bk/config:1
	[[ $output = *'"bk-bookied@3182.listen 3182"'* ]]
}

@test "a daemon with a client on another machine must have been told to serve it" {
	mkdir -p root/run/systemd/system
	install -D /dev/stdin bin/systemctl <<<$'#!/bin/sh\necho hub-relay.service loaded active'
	install -D /dev/stdin bin/ss <<<"#!/bin/sh"$'\n'"cat $dir/connections"
	PATH=$dir/bin:$PATH
	printf '0 0 %s:4080 %s:5000\n' 127.0.0.2 127.0.0.1 192.0.2.2 192.0.2.2 >connections
	accepts
	echo '0 0 192.0.2.2:4080 192.0.2.1:5000' >>connections
	refuses running
}

@test "a key without a peers file is reported" {
	put /etc/bk/config 'bk-add.key-file key' 'hub-relay.peers-file peers'
	refuses /etc/bk/config:1
	put /etc/bk/config 'bk-add.key-file key' 'peers-file peers'
	accepts
	put /etc/bk/config 'bk-bookied.key-file key' 'bk-bookied@3182.peers-file peers'
	accepts
	put /etc/bk/config 'bk-ship.key-file key'
	put /etc/bk/add-app.env 'OPTIONS=--peers-file peers'
	accepts
}

@test "the upgrade is refused if the check itself fails" {
	install -D /bin/false bin/awk
	PATH=$dir/bin:$PATH run -1 check
	[[ $output = *'the check of the configuration failed'* ]]
}
