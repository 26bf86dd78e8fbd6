#!/usr/bin/env bats
# Runs the recipes of bk-recipes(7) with the real programs. The recipes that need a
# mail server or a database are tested in mail.bats and databases.bats, and the C program
# in libraries.bats. senders.bats has the programs that send to bk-listen.
# log-tasks.bats has further tasks with logs, and t/install/systemd those that need systemd.
# limit: 300 s
# suite: ops

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and of common.bash
load ../../lib/shell/common
load ../../lib/shell/examples
load ../../lib/shell/recipes
load ../../lib/shell/regions

# The tests share one local cluster.
setup() {
	enter_own_folder
	export XDG_STATE_HOME=$BATS_FILE_TMPDIR
	mkdir bin
	PATH=$dir/bin:$PATH
}

teardown_file() {
	"$top/t/lib/shell/reap" "$BATS_FILE_TMPDIR"
}

# stand_in NAME LINE...: shadows the program NAME with a shell script for this test.
stand_in() {
	printf '%s\n' '#!/bin/sh' "${@:2}" >"bin/$1"
	chmod +x "bin/$1"
}

# local_recipe N: prints a display, with the test's directories and user.
local_recipe() {
	recipe "$1" | sed -E "s,/(var/log|var/lib|etc/bk|srv)/,$dir/,g; s,-o bk ,-o $(id -un) ,
	    s,~/.local/state,$XDG_STATE_HOME,"
}

# follow N: runs a display in this shell.
follow() {
	local_recipe "$1" >script
	[ -s script ]
	# shellcheck source=/dev/null
	. ./script
}

@test "Import old logs: rotated files are stored once, with their own times" {
	export XDG_STATE_HOME=$dir/state
	echo '2025-03-09 13:59:00 early' | gzip >app.log.2.gz
	echo '2025-03-09 14:30:00 wanted' >app.log.1
	echo '2025-03-09 15:00:00 late' >app.log
	follow 1 >first
	follow 1 >second
	cmp first app.log.1
	cmp second app.log.1
	mkdir app
	cp -p app.log* app
	follow 2
	bk-read --match 'app.*.app.log' | cmp - <(zcat -f app.log.2.gz app.log.1 app.log)
}

@test "See stuck jobs: failed jobs are shown, retried and skipped" {
	hub-sub -s billing -c 0 orders
	printf '%s\n' one two | hub-pub orders
	stand_in charge '[ ! -e fixed ] || exec xargs' 'exit 1'
	start worker hub-sub -s billing --shared --retry-delay 1h orders -- charge
	wait_until 60 eval '[ "$(hub-sub -s billing --list -o %e, orders)" = retry,retry, ]'
	follow 2 >listed
	grep -P '^1\t.*\tretry\t1\t.*\t1$' listed
	grep -x '2 two' listed
	touch fixed
	follow 3
	wait_until 60 eval '[ "$(hub-sub -s billing --lag orders)" = 0 ]'
	[ "$(<worker.out)" = one ]
}

@test "Python: a message is acknowledged only after it has been handled" {
	for part in 1 2 3; do recipe $part; done >consumer
	hub-sub -s ledger -c 0 payments
	printf '{"amount": %s}\n' 1 2 | hub-pub payments
	# The third message is binary, and the fourth raises an exception.
	printf '{"amount": 3}' | iconv -t UTF-16 | hub-pub -w payments
	printf '%s\n' '{}' '{"amount": 5}' | hub-pub payments
	run -1 --separate-stderr timeout 60 python3 consumer
	[ "$output" = "$(seq 3)" ]
	wait_until 60 eval '[ "$(hub-sub -s ledger --lag payments)" = 2 ]'
	[ "$(timeout 60 hub-sub -s ledger --wait -c 1 payments)" = '{}' ]
	start consumer python3 consumer
	wait_until 60 eval '[ "$(hub-sub -s ledger --lag payments)" = 0 ]'
	[ "$(cat consumer.out)" = 5 ]
}

# bats test_tags=root
@test "A container: the shipper continues under a new host name" {
	mkdir app
	recipe | sed "s,/var/log/,$dir/," >entry
	for n in 1 2; do
		echo "$n" >>app/x.log
		NODE=node start container unshare --uts sh -c "hostname made$n; exec sh entry"
		wait_until 60 has "$n" app.node.x.log
		stop container
		[ "$status" = 0 ]
	done
	[ "$(bk-read app.node.x.log)" = "$(seq 2)" ]
}

@test "A Kubernetes node: a pod's traces are stored once through a rotation" {
	local pod=pods/shop_web-x2k4q_0a1b/web
	mkdir -p $pod
	printf '2025-03-09T14:05:07.1Z stderr F %s\n' '2025-03-09 14:05:07 failed' IOException '  at Cart' >trace
	gzip <trace >$pod/0.log.20250309-140508.gz
	touch -d yesterday $pod/*.gz
	printf '%(%FT%T%z)T stdout F 2025-03-09 14:05:08 %s\n' -1 one -1 two -1 three >new
	sed -n 1p new >$pod/0.log
	local_recipe 1 | sed 's/30d/30000d/' >entry
	NODE=node start shipper sh entry
	has_pod_line() { bk-read --match 'pods.*' | grep "$1"; }
	wait_until 60 has_pod_line one
	mv $pod/0.log "$pod/0.log.$(date +%Y%m%d-%H%M%S)"
	sed -n 2p new >$pod/0.log
	wait_until 60 has_pod_line two
	sed -n 3p new >$pod/1.log
	wait_until 60 has_pod_line three
	stop shipper
	bk-read --match 'pods.*' | cmp - <(cat trace new)
	follow 2 | grep -o '2025-03-09T.*' | cmp - trace
}

@test "Alert on a dead shipper: it is named until its host is dismissed" {
	new_cluster
	start_bookies 2
	echo line >shop.log
	start add bk-ship --plain -F --host web1 shop shop.log
	wait_until 60 has line shop
	recipe 1 >lines
	crontab -n lines
	sed -n 's/^.* \* //p' lines >check
	prints_nothing sh check
	stop add KILL
	run -1 env LD_PRELOAD="$build/t/preload/clock_jump.so" sh check
	[[ $output = $'warning\t'"shipper shop@web1:$dir/shop.log has been dead"* ]]
	recipe 2 | sh
	prints_nothing env LD_PRELOAD="$build/t/preload/clock_jump.so" sh check
}

@test "A period of time: recent entries are shown, and yesterday's are archived" {
	# The shared cluster already has a log "app", with entries of today.
	export XDG_STATE_HOME=$dir/state TZ=UTC FAKETIME_DONT_FAKE_MONOTONIC=1
	bk-add -q -m started setup
	for day in 13 14 15; do
		with_clock "2020-06-$day 00:00:00" bk-add -m "day $day" app
	done
	recipe >script
	[ "$(with_clock '2020-06-15 00:05:00' bash -e script)" = 'day 15' ]
	[ "$(zcat yesterday.json.gz | jq -r .payload)" = 'day 14' ]
}

@test "runit: output is stored directly and through svlogd" {
	mkdir -p web/log files
	stand_in serve 'echo served' 'exec sleep 600'
	cp bin/serve web/run
	recipe 1 >web/log/run
	chmod +x web/log/run
	start web runsv web
	wait_until 60 has served web-log
	stop web
	recipe 2 >files/config
	echo s100 >>files/config
	seq -f 'kept %g' 1 100 | svlogd files
	has 'kept 50' web-log
	grep -qx 'kept 50' files/@*.s
}

@test "s6: rotated log files are stored and also kept" {
	recipe | sed "s,/var/log/web,$dir/web," >script
	seq -f 'line %g' 1 100000 | bash -e script
	has 'line 50000' web-log
	grep -qx 'line 50000' web/@*.s
}

@test "cron: the crontab is valid, and its first job publishes the count" {
	recipe >lines
	crontab -n lines
	seq -f 'ERROR %g' 1 7 | bk-add -q app
	hub-sub -s x -c 0 errors
	{
		cron_environment
		sed -n 2p lines
	} >cron.tab
	start_cron cron.tab
	# Jobs can overlap on cron's fast clock, so a later job may publish its 0 first.
	start counts hub-sub -s x errors
	wait_until 60 grep -qvx 0 counts.out
	[ "$(grep -vx -m 1 0 counts.out)" = "$(bk-read app | grep -c ERROR)" ]
	stop cron
}

@test "cron: the maintenance jobs print nothing on a healthy cluster" {
	stand_in backup 'echo saved' 'echo skipped >&2'
	bk-ledger create -q --keep-time 30d backup
	recipe | sed -E '1,2d; s/^(0 3 \* \* \*|@hourly) +//' >script
	run -0 bash -e script
	[ -z "$output" ]
	[ "$(bk-read backup | xargs)" = 'saved skipped' ]
}

@test "A reminder: only the reminder that was not cancelled is sent" {
	stand_in mail 'echo "$2 to $3: $(cat)" >>sent'
	recipe 1 >script
	recipe 2 >>script
	bash -e script
	[ "$(hub-pub --list -o %s reminders)" = 'Send the weekly report' ]
	hub-pub --cancel all -y reminders
	hub-pub --delay 1ms -m 'Due now' reminders
	recipe 3 >script
	start mailer bash -e script
	wait_until 60 test -s sent
	[ "$(cat sent)" = 'Reminder to ann@example.org: Due now' ]
}

@test "A rate-limited service: a refused call is repeated when the service says" {
	local at
	at=$(free_port)
	cat >service.py <<-'END'
		import http.server, sys
		codes = {b"good": [200], b"bad": [400], b"refused": [429, 200]}
		class Handler(http.server.BaseHTTPRequestHandler):
		    def do_POST(self):
		        body = self.rfile.read(int(self.headers["Content-Length"]))
		        self.send_response(codes[body].pop(0))
		        self.send_header("Retry-After", "1")
		        self.end_headers()
		http.server.HTTPServer(("127.0.0.1", int(sys.argv[1])), Handler).serve_forever()
	END
	start service python3 service.py "$at"
	wait_until 60 listens "$at"
	hub-sub -s sms -c 0 texts
	printf '%s\n' good bad refused | hub-pub texts
	recipe 2 >send
	chmod +x send
	recipe 1 | sed 's/--shared/& --drain --retry-delay 1h/' >script
	SMS_URL=http://127.0.0.1:$at no_proxy='*' timeout 60 bash -e script
	[ "$(grep -c '" 200 ' service.log)" = 2 ]
	[ "$(hub-sub --peek texts.dead)" = bad ]
}

@test "Order per customer: a failing event holds back only its own customer" {
	cat >apply <<-'END'
		#!/bin/sh
		event="$HUB_TOPIC $(cat)"
		[ "$event" != 'customer.17 opened' ] || [ -e fixed ] || exit 1
		echo "$event" >>applied
	END
	chmod +x apply
	recipe 1 >script
	bash -e script
	start consumer bash -c "exec $(recipe 2)"
	wait_until 60 test -s applied
	touch fixed
	wait_until 120 grep -q closed applied
	[ "$(paste -sd, applied)" = 'customer.42 opened,customer.17 opened,customer.17 closed' ]
}

@test "Receiving lines on a port: the inetd line stores them" {
	inetd_stores "$(recipe)" received
}

@test "git: a push starts a build for the branch" {
	export GIT_CONFIG_GLOBAL=/dev/null GIT_AUTHOR_NAME=x GIT_AUTHOR_EMAIL=x \
	    GIT_COMMITTER_NAME=x GIT_COMMITTER_EMAIL=x
	git init -q --bare shop.git
	recipe 1 >shop.git/hooks/post-receive
	chmod +x shop.git/hooks/post-receive
	hub-sub -s builder -c 0 pushes
	git init -q work
	git -C work commit -q --allow-empty -m first
	git -C work push -q ../shop.git HEAD:refs/heads/main
	printf '%s\n' '#!/bin/sh' 'cat >pushed' >build
	chmod +x build
	recipe 2 >script
	start builder bash -e script
	wait_until 60 grep -q ' refs/heads/main$' pushed
	grep -q "$(git -C work rev-parse HEAD)" pushed
}

# redirect_ssh: makes "ssh HOST" reach a private sshd, whatever HOST is.
redirect_ssh() {
	ssh-keygen -q -t ed25519 -N '' -f key
	cp key.pub allowed
	cat >sshd_config <<-END
		HostKey $dir/key
		AuthorizedKeysFile $dir/allowed
		StrictModes no
		SetEnv GLIBC_TUNABLES=$GLIBC_TUNABLES PATH=$PATH XDG_STATE_HOME=$XDG_STATE_HOME
	END
	stand_in server "exec unshare -m sh -c 'mount -t tmpfs none /run &&
	    mkdir /run/sshd && exec /usr/sbin/sshd -i -f $dir/sshd_config'"
	stand_in ssh "exec /usr/bin/ssh -F none -i '$dir/key' -o BatchMode=yes \
	    -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null \
	    -o LogLevel=ERROR -o ProxyCommand='$dir/bin/server' \"\$@\""
}

@test "ssh: logs are copied intact to another machine" {
	redirect_ssh
	stand_in journalctl 'seq -f "message %g" 1 10'
	recipe 1 >script
	run -0 bash -e script
	[ "$(bk-read journal)" = "$(seq -f 'message %g' 1 10)" ]
	printf 'with\0any\nbytes' | bk-add -w bytes
	recipe 2 | sed 's/-r app/-r bytes/; s/-r app/-r copy/' >script
	run -0 bash -e script
	bk-read --raw copy | cmp - <(printf 'with\0any\nbytes')
}

# certificates NAME...: creates ca.pem, and for each NAME a file NAME.pem with a key and
# a certificate for localhost that ca.pem has signed.
certificates() {
	local name
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes \
	    -subj /CN=ours -keyout ca.key -out ca.pem 2>/dev/null
	for name; do
		openssl req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes \
		    -subj /CN=localhost -keyout "$name.key" -out "$name.csr" 2>/dev/null
		openssl x509 -req -in "$name.csr" -CA ca.pem -CAkey ca.key \
		    -CAcreateserial -out "$name.crt" 2>/dev/null
		cat "$name.key" "$name.crt" >"$name.pem"
	done
}

# arrives_by_tls PORT: checks that a line sent to PORT with a client certificate is
# published.
arrives_by_tls() {
	hub-sub -s x --seek end -c 0 news
	recipe 2 | sed "s,news\.example:4443,localhost:$1," >send
	wait_until 60 bash -o pipefail send
	[ "$(timeout 60 hub-sub -s x -c 1 news | cat)" = hello ]
}

@test "TLS with socat: only a client with a certificate can publish" {
	certificates here there
	port[tls]=$(free_port)
	recipe 1 | sed "s/4443/${port[tls]}/; 1s/^/exec /" >script
	start tls bash script
	arrives_by_tls "${port[tls]}"
	socat -u - "OPENSSL:localhost:${port[tls]},cafile=ca.pem" <<<bad || :
	wait_until 60 grep -q 'did not return a certificate' tls.log
	[ "$(hub-sub -s x --lag news)" -eq 0 ]
}

@test "Syslog over TLS: a client with a certificate reaches the receiver" {
	certificates here there
	port[tls]=$(free_port) port[plain]=$(free_port)
	start receiver bk-listen secured "tcp://127.0.0.1:${port[plain]}"
	recipe | sed "s/6514/${port[tls]},bind=127.0.0.1/; s/5140/${port[plain]}/; 1s/^/exec /" >script
	start tls bash script
	wait_until 60 listens "${port[plain]}"
	wait_until 60 listens "${port[tls]}"
	printf '9 <13>hello' | socat -t 60 - "OPENSSL:localhost:${port[tls]},cert=there.pem,cafile=ca.pem"
	wait_until 60 has '<13>hello' secured
}

# Both regions run on this machine, and local addresses replace the host names.
@test "Two regions: a message reaches a subscriber in the other region" {
	two_regions
	mv plain peers
	recipe >printed
	for region in ams fra; do
		read -ra options < <(sed -n "s,tcp://hub.ams.example:4080,$ams,
		    s,tcp://hub.fra.example:4080,$fra,
		    s/^$region\$ hub-relay//p" printed)
		in_region $region start_hub $region-h1 "${options[@]}"
	done
	sed -n '/hub-relay/d; s/^\(...\)\$ \(.*\)/BK_CLUSTER=$\1 \2/p' printed |
	    sed 's/| hub-pub/| BK_CLUSTER=$ams hub-pub/' >script
	ams=${cluster[ams]} fra=${cluster[fra]} run -0 --separate-stderr bash -e script
	[ "$output" = "$(tail -n 1 printed)" ]
}

# send PORT: sends standard input to PORT, and prints the response.
send() {
	timeout 60 socat -t 30 - "TCP:127.0.0.1:$1"
}

@test "inetd: all four services start on demand and work" {
	local name program
	export BK_CLUSTER=local:$dir/inetd
	printf 'cluster %s\nid one\ndata %s\n' "$BK_CLUSTER" "$dir/inetd-b" \
	    >config
	printf 'ensemble 1\nwrite-quorum 1\nack-quorum 1\n' >>config
	# inetd passes almost no environment. These wrappers name the configuration file,
	# which on a real machine is /etc/bk/config.
	mkdir inetd.bin
	for program in bk-bookied bk-ledger hub-pub hub-sub; do
		printf '#!/bin/sh\nBK_CONFIG=%s exec %s "$@"\n' "$dir/config" \
		    "$build/bin/$program" >inetd.bin/$program
		chmod +x inetd.bin/$program
	done
	recipe | sed "s, bk  , $(id -un)  ,; s, nobody , $(id -un) ,
	    s,/usr/local/sbin/,$dir/inetd.bin/,; s,$build/bin/,$dir/inetd.bin/,
	    s,/etc/bk/config,$dir/config," >inetd.conf
	for name in bookie newsin newsout; do
		port["$name"]=$(free_port)
		sed -i "s/^$name /127.0.0.1:${port[$name]} /" inetd.conf
	done
	start inetd /usr/sbin/inetd -i "$dir/inetd.conf"
	wait_until 60 listens "${port[newsout]}"

	# The first connection starts the bookie.
	send "${port[bookie]}" </dev/null
	wait_until 60 eval 'bk-ledger bookies | grep -q writable'
	BK_CONFIG=$dir/config start_hub inetd-hub
	start shown socat -u "TCP:127.0.0.1:${port[newsout]}" STDOUT
	shown() {
		echo hello | send "${port[newsin]}"
		grep -qx hello shown.out
	}
	wait_until 60 shown
}

@test "s6-supervise: the bookie reports that it is ready, and stores entries" {
	mkdir service
	export BK_CLUSTER=local:$dir/supervised
	printf 'cluster %s\nid one\ndata %s\nlisten 127.0.0.1:0\n' "$BK_CLUSTER" \
	    "$dir/supervised-b" >config
	recipe | sed "s/setuidgid bk/setuidgid $(id -un)/
	    s,/etc/bk/config,$dir/config," >service/run
	echo 3 >service/notification-fd
	chmod +x service/run
	start supervise s6-supervise service
	wait_until 60 s6-svwait -U -t 20000 service
	bk-add -E 1 -W 1 -A 1 -m hi t
}
