#!/usr/bin/env bats
# Checks bk-server's refusals and its configuration, with real ZooKeeper servers.
# limit: 900 s
# bats file_tags=root,slow
# suite: ops

# shellcheck disable=SC2016,SC2029,SC2154 # shells of the machines; variables of common.bash
load ../../lib/shell/common
load ../../lib/shell/examples
load ../../lib/shell/servers

# does_not_start HOST TEXT: the start of bk-server fails, and the journal has the text.
does_not_start() {
	run ! ssh "$1" systemctl start bk-server
	wait_until 60 has_logged "$1" "$2"
	ssh "$1" 'systemctl stop bk-server bk-zookeeper "bk-bookied*" "hub-relay*" bk-replicate'
}

@test "the procedures of bk-operate(7) stay within their limits of length" {
	[ "$(procedure 'Creating three servers' | wc -l)" -le 10 ]
	[ "$(procedure 'Admitting a client machine' | wc -l)" -le 2 ]
	[ "$(procedure 'Growing to three servers' | wc -l)" -le 16 ]
	[ "$(procedure 'Replacing a machine' | wc -l)" -le 5 ]
	[ "$(procedure 'After the theft of a server' | wc -l)" -le 11 ]
	[ "$(procedure 'Replacing a server by one of another name' | wc -l)" -le 12 ]
	[ "$(procedure 'Growing to five servers' | wc -l)" -le 16 ]
}

@test "bk-server refuses wrong lists, other keys and another ZooKeeper's port" {
	boot one two
	refuses 64 usage one bk-server
	refuses 64 twice one bk-server keys one two ONE
	refuses 64 'not a host name' one "bk-server keys one 'two;reboot'"
	refuses 78 hostnamectl one bk-server keys two three four
	refuses 78 'bk-server keys' one bk-server create
	run -77 machines user one /usr/local/sbin/bk-server keys one
	ssh one 'echo cluster zk://other/ledgers >>/etc/bk/config'
	refuses 78 /etc/bk/config: one bk-server keys one two
	ssh one 'sed -i \$d /etc/bk/config; [ ! -e /etc/bk/server-keys ]'

	ssh one bk-server keys one two
	etc_files one >before
	ssh one bk-server keys two one
	refuses 73 'another cluster' one bk-server keys one two three
	etc_files one | diff before -

	ssh one bk-server export server >keys.tgz
	etc_files two >before
	refuses 65 'not the complete' two bk-server import < <(head -c -4 keys.tgz)
	refuses 65 'not the complete' two bk-server import </dev/null
	etc_files two | diff before -
	ssh two 'bk-ledger cluster credentials /etc/bk; rm -r /etc/bk/server-keys'
	refuses 78 'export server' two bk-server create
	ssh two 'rm -r /etc/bk/client-keys; bk-server keys one two'
	etc_files two >before
	refuses 73 differs two bk-server import <keys.tgz
	etc_files two | diff before -

	ssh one 'sed -i /two/d /etc/hosts'
	refuses 69 'cannot reach two' one bk-server create
	ssh two 'mkdir /var/lib/other; printf "%s\n" dataDir=/var/lib/other clientPort=2181 \
	    admin.enableServer=false >/etc/other.cfg
	    systemd-run -u other java -cp /usr/share/java/zookeeper.jar \
		org.apache.zookeeper.server.ZooKeeperServerMain /etc/other.cfg'
	wait_until 120 has_mode two standalone
	# The other server creates its transaction log for any client.
	other_files='find /var/lib/{other,zookeeper} /etc/zookeeper -type f ! -name "log.*" -ls'
	ssh two "$other_files" >before
	refuses 78 'port 2181' two bk-server create
	does_not_start two 'disable --now zookeeper'
	ssh two "$other_files" | diff before -
	# The bookie starts in spite of the refusal, and needs its id.
	ssh two grep -x "'advertise two'" /var/lib/bk-cluster/config
	ssh one 'echo 10.0.0.2 two >>/etc/hosts'
	ssh two 'systemctl stop other; bk-server create; rm -r /etc/bk/server-keys'
	ssh two 'bk-server import; systemctl start bk-zookeeper' <keys.tgz
	wait_until 120 ssh one ': <>/dev/tcp/two/3888'
	# A closed gate does not prove that ZooKeeper is stopped.
	ssh two 'systemctl is-active bk-gate; systemctl stop bk-gate'
	refuses 73 'already runs on two' one bk-server create
	ssh one '[ ! -e /var/lib/bk-zookeeper/initialize ]'
}

@test "create names a missing jar, and the certificate is valid with any clock" {
	boot one
	create_zookeeper_keys one
	ssh one 'openssl x509 -noout -dates -in /etc/bk/server-keys/quorum.pem' >dates
	printf '%s\n' 'notBefore=Jan  1 00:00:00 1970 GMT' 'notAfter=Dec 31 23:59:59 9999 GMT' |
	    diff - dates
	ssh one 'printf "%s\r\n" "# JAVA_OPTIONS=-cp /none" \
	    "JAVA_OPTIONS=\"-cp /usr/share/java/zookeeper.jar\"" >/etc/bk/zookeeper.env'
	refuses 69 'lacks netty-codec.jar;' one bk-server create
	ssh one 'rm /etc/bk/zookeeper.env; mv /usr/share/java/netty-handler.jar /root'
	refuses 69 'lacks netty-handler.jar;' one bk-server create
	ssh one '[ ! -e /var/lib/bk-zookeeper/initialize ]
	    mv /root/netty-handler.jar /usr/share/java; bk-server create'
	prints_nothing ssh one 'find /tmp -name zoo.cfg; find /proc/[0-9]*/exe -lname "*/java" 2>/dev/null || :'
}

@test "one server without keys creates no cluster by itself, purges, and stops ZooKeeper last" {
	boot one
	ssh one 'echo cluster zk://one/ledgers >>/etc/bk/config'
	run -0 ssh one bk-server create
	[[ $output = *'firewall must close'* ]]
	ssh one systemctl start bk-server
	wait_until 120 ssh one 'journalctl -u bk-bookied | grep -F "cluster init"'
	ssh one 'bk-server init; bk-add -E1 -W1 -A1 -m line log; systemctl stop bk-server'
	ssh one 'journalctl -o cat _PID=1 | grep -oP "^Stopp(ed|ing) \K(bk|hub)-[a-z]+(?=.service)"' |
	    tail -n 3 | xargs >order
	[ "$(<order)" = 'bk-zookeeper bk-zookeeper bk-server' ]

	ssh one 'cd /var/lib/bk-zookeeper/version-2
	    for n in 1 2 3; do cp -p snapshot.0 snapshot.$n; done
	    install -o bk /dev/null log.9000fffff
	    echo hub-relay.shards many >>/etc/bk/config; systemctl start bk-zookeeper'
	wait_until 120 ssh one '[ ! -e /var/lib/bk-zookeeper/version-2/snapshot.0 ]'
	wait_until 120 serves one
	refuses 73 'created without keys' one bk-server keys one
	ssh one 'systemctl stop bk-zookeeper; sed -i \$d /etc/bk/config; rm -r /var/lib/bk-zookeeper'
	refuses 73 'bookie has data' one bk-server create
	refuses 66 survivor one bk-server export data
}

check_configuration() {
	local setting
	ssh two cat /run/bk-zookeeper/zoo.cfg >zoo.cfg
	for setting in dataDir=/var/lib/bk-zookeeper autopurge.purgeInterval=1 \
	    maxClientCnxns=0 clientPortAddress=127.0.0.1 sslQuorum=true server.1=one:2888:3888 \
	    server.2=three:2888:3888 server.3=0.0.0.0:2888:3888; do
		grep -x $setting zoo.cfg
	done
	[ "$(ssh two cat /var/lib/bk-zookeeper/myid)" = 3 ]
	# The others must connect to the server with the lowest id.
	ssh one systemctl restart bk-zookeeper
	ssh two bk-server wait
	serves one
	run ! ssh two ': <>/dev/tcp/127.0.0.1/8080'
	# ZooKeeper's default limit is 60 connections.
	ssh two 'for i in {1..100}; do exec {fd}<>/dev/tcp/127.0.0.1/2181; done
	    echo srvr >&$fd; timeout 60 grep Mode: <&$fd'
	[ "$(ssh two "bk-ledger bookies -o '%i %a\n'" | xargs)" = \
	    'one:3181 one:3181 three:3181 three:3181 two:3181 two:3181' ]
}

# A machine with the right name, but with another quorum password or none, gets no data.
check_stranger() {
	excludes_strangers
	ssh three 'systemctl stop bk-server; cp -a /etc/bk/server-keys /root
	    rm -r /var/lib/bk-zookeeper; printf %064d 0 >/etc/bk/server-keys/quorum.auth
	    systemctl start bk-zookeeper'
	wait_until 120 has_logged one 'Failed to authenticate using SASL'
	ssh three 'rm /etc/bk/server-keys/quorum.auth; systemctl restart bk-zookeeper'
	wait_until 120 has_logged one 'authentication is required'
	run ! serves three
	ssh three 'systemctl stop bk-zookeeper
	    [ -z "$(find /var/lib/bk-zookeeper -name "snapshot.*")" ]
	    cp -a /root/server-keys /etc/bk'
}

check_changed_list() {
	ssh two 'systemctl stop bk-server; echo cluster bk://one,two,four >>/etc/bk/config'
	prints_nothing ssh two "systemctl --no-legend --state=active,deactivating \
	    list-units 'bk-*.service' 'bk-*.timer' 'hub-*'"
	does_not_start two 'belongs to server 3 of one:2181 three:2181 two:2181'
	ssh two 'sed -i "\$s/two/five/" /etc/bk/config'
	does_not_start two 'must name this machine'
	ssh two 'sed -i \$d /etc/bk/config; mv /etc/bk/server-keys/quorum.auth /root'
	does_not_start two 'without a quorum password; restore'
	ssh two 'mv /root/quorum.auth /etc/bk/server-keys'
}

# Nothing can keep an operator from forcing a new cluster beside a stopped survivor.
check_forced_majority() {
	local host
	ssh one systemctl stop bk-server
	for host in two three; do
		ssh $host systemctl stop bk-zookeeper
	done
	for host in two three; do
		ssh $host bk-server create --force
	done
	for host in two three; do
		ssh $host systemctl start bk-zookeeper
	done
	wait_until 120 serves two
	for host in two three; do
		ssh $host systemctl stop bk-gate
	done
	ssh one systemctl start bk-zookeeper
	wait_until 120 has_logged one 'no gate responds there'
	ssh two systemctl start bk-gate
	wait_until 120 has_logged one 'would erase its data'
	ssh one systemctl stop bk-zookeeper
	for host in two three; do
		ssh $host 'systemctl stop bk-zookeeper; mv /var/lib/bk-zookeeper /root'
	done
}

# The emptied servers must ignore each other's votes.
check_emptied_majority() {
	local host
	for host in two three; do
		ssh $host 'rm -r /var/lib/bk-zookeeper'
		refuses 73 'has been started' $host bk-server create
		ssh $host 'mv /etc/bk/server-keys/started /var/lib/bk-bookied /root'
		refuses 73 'already runs on one' $host bk-server create
		ssh $host 'mv /root/bk-bookied /var/lib'
	done
	for host in two three; do
		ssh $host 'sed -i "s/\$/ -Dorg.slf4j.simpleLogger.log.org.apache.zookeeper.server.quorum.FastLeaderElection=debug/" \
		    /etc/bk/zookeeper.env; systemctl start bk-zookeeper'
	done
	for host in two three; do
		wait_until 120 has_logged $host 'Ignoring notification as our zxid is -1'
	done
	for host in "${servers[@]}"; do
		run ! serves "$host"
	done
}

# recover BODY: pastes the recovery into a shell that goes on after errors. The command
# bk-ledger is a function with this body.
recover() (
	eval "bk-ledger() { $1; }"
	for program in systemctl bk-server; do
		eval "$program() { ssh one $program \"\$@\"; }"
	done
	set +e
	trap - ERR
	eval "$(<recovery)" </dev/null
)

@test "on a machine of bk-cluster, keys names the procedure, and nothing advises cluster init" {
	local options='-C /dev/null --cluster zk://127.0.0.1/ledgers'
	grep -q 'three fresh machines' "$top/man/bk-operate.7"
	boot one
	ssh one systemctl start bk-cluster
	run -0 create_zookeeper_keys one
	[[ $output = *'Growing to three servers'* ]]
	refuses 78 'bk-server move' one bk-server rekey
	ssh one 'bk-server create; systemctl start bk-zookeeper'
	wait_until 120 serves one
	# The other servers have these keys installed.
	ssh one 'bk-server export server | tar -C /etc/bk -xz'
	refuses 78 'Growing to three servers' one "bk-ledger list $options"
	[[ $output != *'cluster init'* ]]
	refuses 1 'bk-server move' one "bk-ledger status $options"
	[[ $output != *'cluster init'* ]]
}

@test "a move succeeds after another gate has stored a revocation, and removes its mark" {
	local mark=/etc/bk/server-keys/moving
	boot one
	ssh one 'systemctl start bk-cluster; bk-add -m line log'
	create_zookeeper_keys one
	ssh one bk-server export server | tar -tz server-keys/moving
	ssh one 'bk-server create; systemctl start bk-zookeeper'
	# Like the gates of the other servers, this one connects before the cluster exists.
	ssh one 'cp -a /etc/bk/new-keys/server-keys /root/keys; cd /root/keys; chown root *
	    printf "bk-admitted 1\nrevoked web7 %s\n" "$(bk-bookied --keygen old.key)" >revoked
	    systemd-run --unit other-gate --same-dir bk-gate -C /dev/null --listen 3999 \
		--cluster zk://127.0.0.1/ledgers --auth-file super.auth \
		--key-file server.key --peers-file peers'
	wait_until 120 ssh one 'grep -q /ledgers-bk/admitted /var/lib/bk-zookeeper/version-2/log.*'
	ssh one "systemctl stop other-gate
	    systemctl disable --now bk-cluster bk-bookied hub-relay; bk-server move"
	ssh one test ! -e $mark
	# The other servers remove the mark when they start, once their bookie has joined.
	ssh one "touch $mark; mv /var/lib/bk-bookied /root
	    /usr/local/share/bk/bk-ledger/prepare-server.sh; test -e $mark
	    mv /root/bk-bookied /var/lib
	    /usr/local/share/bk/bk-ledger/prepare-server.sh; test ! -e $mark"
}

@test "a server works with lost+found, an unreachable address and a retired bookie" {
	boot one two
	# Of the added addresses, the first does not respond, and the others have no route.
	ssh one 'mkdir -m 700 /var/lib/bk-zookeeper{,/lost+found}
	    printf "%s two\n" 10.0.0.99 2001:db8::2 >>/etc/hosts
	    echo 2001:db8::1 one >>/etc/hosts; echo multi on >/etc/host.conf
	    bk-server keys one two; bk-server create
	    rm /var/lib/bk-zookeeper/initialize; mv /etc/bk/*-keys /root'
	create_single_server
	ssh one 'systemctl start bk-bookied@3182; systemctl stop bk-bookied'
	run -124 ssh one timeout 5 bk-server wait
	ssh one 'bk-ledger bookie --retire --force --wait one:3181
	    systemctl stop bk-bookied@3182; timeout 60 bk-server wait'
	ssh two 'echo 2001:db8::1 one >>/etc/hosts; echo multi on >/etc/host.conf
	    bk-server keys one two'
	refuses 73 'already runs on one' two bk-server create
}

@test "a created cluster excludes strangers, and survives two emptied ZooKeeper servers" {
	boot "${servers[@]}"
	follow 'Creating three servers' 6
	# The first server starts alone, before the other names resolve.
	ssh one 'cp /etc/hosts /root; sed -i "/two\|three/d" /etc/hosts
	    systemctl start bk-server'
	wait_until 120 has_logged one 'UnknownHostException'
	ssh one 'cp /root/hosts /etc'
	follow 'Creating three servers'
	ssh one 'seq 1000 | bk-add numbers'
	etc_files one >before
	follow 'Creating three servers'
	etc_files one | diff before -
	check_configuration
	check_stranger
	check_changed_list
	check_emptied_majority
	check_forced_majority
	follow 'Recovering ZooKeeper' 5
	procedure 'Recovering ZooKeeper' >recovery
	run ! recover 'return 77'
	run ! ssh one systemctl is-active bk-server
	run ! ssh two systemctl is-active bk-server
	recover 'ssh one bk-ledger "$@"'
	await_health
	ssh three 'bk-read numbers | cmp - <(seq 1000)'
}
