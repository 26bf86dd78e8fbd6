#!/usr/bin/env bats
# Every block of the README runs as printed, one after the other in a home that is
# fresh at first, and prints what it says. What varies (ids, sizes, the home) is
# compared by pattern.
# limit: 300 s

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and of lib
load ../lib/shell/common
load ../lib/shell/examples
load ../lib/shell/regions

setup() {
	enter_own_folder
	export HOME=$BATS_FILE_TMPDIR/home
	export XDG_STATE_HOME=$HOME/.local/state
	mkdir -p "$HOME"
	cd "$HOME" || return
	dir=$HOME
	PATH=$HOME/bin:$PATH
}

# What a block has left running is there for the next one.
teardown() {
	if [ -z "${BATS_TEST_COMPLETED:-}" ]; then
		show_logs "$dir"/*.log "$XDG_STATE_HOME"/bk/*.log
	fi
}

teardown_file() {
	local folder
	for folder in "$BATS_FILE_TMPDIR" "$BATS_RUN_TMPDIR"/test/*/; do
		"$top/t/lib/shell/reap" "${folder%/}"
	done
}

# run_block N: the README's Nth block, with what it prints.
run_block() {
	readme_block "$1" >printed
	run_printed
}

# What the blocks take for granted.
materials() {
	mkdir src bin
	echo 'int main(void) { return 0; }' >src/main.c
	printf '#!/bin/sh\nseq 1 1000\n' >bin/big-export
	chmod +x bin/big-export
}

@test "19: try it" {
	run_block 1
}

@test "19: a log is followed while it grows" {
	echo first >app.log
	# On a terminal grep prints at once; here its output is a file.
	echo 'grep() { command grep --line-buffered "$@"; }' >script
	readme_block 2 | commands >>script
	start follow bash script
	wait_until 60 sh -c 'bk-read app 2>/dev/null | grep -q first'
	echo 'an ERROR' >>app.log
	wait_until 60 grep -qx 'an ERROR' follow.out
}

@test "19: a bookie is killed, and writing goes on" {
	readme_block 3 >printed
	commands <printed >script
	run -0 --separate-stderr bash -e script
	patterns <printed >want
	matches "$output"
}

@test "19: what was stored, line by line" {
	materials
	run_block 4
	[ "$(bk-read export)" = "$(seq 1 1000)" ]
}

@test "19: any bytes, any separator" {
	run_block 5
}

@test "19: sealed" {
	run_block 6
}

@test "19: publish and subscribe" {
	# What the reader has of his own: a command that charges, a web server.
	printf '#!/bin/sh\ncat >>charged\n' >charge
	printf '#!/bin/sh\ncat >>indexed\n' >bin/curl
	chmod +x charge bin/curl
	readme_block 7 >printed
	commands <printed >script
	start pubsub bash script
	wait_until 60 grep -qx '{"id":1}' charged
	is_copied() {
		echo more | hub-pub orders
		hub-pub -m page docs
		grep -qx more pubsub.out && [ -s indexed ]
	}
	wait_until 60 is_copied
	[ "$(head -n 1 pubsub.out)" = 1 ]
	# shellcheck disable=SC2016 # for the inner shell
	wait_until 60 sh -c '[ "$(hub-sub -s billing --lag orders)" = 0 ]'
}

@test "19: a cluster" {
	start_zookeeper
	readme_block 8 | sed "s,zk1\,zk2\,zk3/ledgers,$ZK/cluster," >printed
	grep -v bk-bookied printed | commands | sed '$d' >script
	export BK_CLUSTER=zk://$ZK/cluster
	bash -e script
	start_bookies 3
	run -0 bash -ec "$(commands <printed | tail -n 1)"
	patterns <printed >want
	matches "$output"
}

# The other region's hubs are where its name says; both are on this machine.
@test "19: two regions" {
	found ams fra
	at ams h1; ams=$address
	at fra h1; fra=$address
	mv plain peers
	readme_block 9 >printed
	for region in ams fra; do
		read -ra options < <(sed -n "s,tcp://hub.ams.example:4080,$ams,
		    s,tcp://hub.fra.example:4080,$fra,
		    s/^$region\$ hub-relay//p" printed)
		in_region $region start_hub $region-h1 "${options[@]}"
	done
	sed -n '/hub-relay/d; s/^\(...\)\$ \(.*\)/BK_CLUSTER=$\1 \2/p' printed |
	    sed 's/| hub-pub/| BK_CLUSTER=$ams hub-pub/' >script
	ams=${cluster[ams]} fra=${cluster[fra]} run -0 bash -e script
	[ "$output" = "$(tail -n 1 printed)" ]
}

@test "19: lines for cron" {
	readme_file cron >cron.tab
	[ "$(grep -c bk- cron.tab)" -eq 3 ]
	crontab -n cron.tab
}

# listens PORT: somebody does.
listens() {
	grep -q ":$(printf %04X "$1") 00000000:0000 0A" /proc/net/tcp
}

# send PORT: standard input there, and what comes back.
send() {
	timeout 60 socat -t 30 - "TCP:127.0.0.1:$1"
}

@test "19: lines for inetd" {
	local name program
	export BK_CLUSTER=local:$dir/inetd
	printf 'cluster %s\nid one\ndata %s\n' "$BK_CLUSTER" "$dir/inetd-b" \
	    >config
	printf 'ensemble 1\nwrite-quorum 1\nack-quorum 1\n' >>config
	# inetd hands on little environment; on a real machine /etc/bk/config
	# tells programs where the cluster is.
	mkdir inetd.bin
	for program in bk-bookied bk-ledger hub-pub hub-sub; do
		printf '#!/bin/sh\nBK_CONFIG=%s exec %s "$@"\n' "$dir/config" \
		    "$build/bin/$program" >inetd.bin/$program
		chmod +x inetd.bin/$program
	done
	readme_file inetd | sed "s, bk  , $(id -un)  ,; s, nobody , $(id -un) ,
	    s,/usr/local/s*bin/,$dir/inetd.bin/,; s,/etc/bk/config,$dir/config," \
	    >inetd.conf
	for name in bookie newsin newsout bkmetrics; do
		port["$name"]=$(free_port)
		sed -i "s/^$name /127.0.0.1:${port[$name]} /" inetd.conf
	done
	start inetd /usr/sbin/inetd -i "$dir/inetd.conf"
	wait_until 60 listens "${port[bkmetrics]}"

	# Whoever connects first has the bookie started.
	send "${port[bookie]}" </dev/null
	wait_until 60 eval 'bk-ledger bookies | grep -q writable'
	BK_CONFIG=$dir/config start_hub inetd-hub
	start shown socat -u "TCP:127.0.0.1:${port[newsout]}" STDOUT
	shown() {
		echo hello | send "${port[newsin]}"
		grep -qx hello shown.out
	}
	wait_until 60 shown
	printf 'GET /metrics HTTP/1.0\r\n\r\n' | send "${port[bkmetrics]}" |
	    grep -q '^bk_'
}

@test "19: a unit for systemd" {
	readme_file unit | sed "s,/usr/local/sbin,$build/bin," >bookie.service
	verify_units ./bookie.service
}

@test "19: run scripts for s6 and runit" {
	mkdir -p service web/log
	export BK_CLUSTER=local:$dir/supervised
	printf 'cluster %s\nid one\ndata %s\nlisten 127.0.0.1:0\n' "$BK_CLUSTER" \
	    "$dir/supervised-b" >config
	readme_file run 1 | sed "s/setuidgid bk/setuidgid $(id -un)/
	    s,/etc/bk/config,$dir/config," >service/run
	echo 3 >service/notification-fd
	chmod +x service/run
	start supervise s6-supervise service
	wait_until 60 s6-svwait -U -t 20000 service
	bk-add -E 1 -W 1 -A 1 -m hi t
	unset BK_CLUSTER

	readme_file run 2 >web/log/run
	printf '#!/bin/sh\necho served\nexec sleep 600\n' >web/run
	chmod +x web/run web/log/run
	start web runsv web
	wait_until 60 eval '[ "$(bk-read web-log 2>/dev/null)" = served ]'
	stop web
}
