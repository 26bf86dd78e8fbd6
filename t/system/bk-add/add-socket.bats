#!/usr/bin/env bats
# bk-add stores what arrives on a connection, and no program loses data because it cannot
# write a diagnostic.
# shellcheck disable=SC2154 # set by run

load ../../lib/shell/common

etc=$top/bk-add/units

setup() {
	enter_own_folder
	new_cluster
	printf '%s\n' "cluster $BK_CLUSTER" {ensemble,write-quorum,ack-quorum}' 1' >config
	export BK_CONFIG=$dir/config
	start_bookies 1
	at=$(free_port)
}

# lines_of SENDER: prints more than the socket buffer of a waiting receiver holds.
lines_of() {
	seq -f "$1 %040g" 6000
}

# has_lines FILE N PATTERN: at least N lines of the file match.
has_lines() {
	[ "$(grep -o "$3" "$1" | wc -l)" -ge "$2" ]
}

has_entries() {
	[ "$(bk-read received 2>/dev/null | wc -l)" -ge "$1" ]
}

# survives_outage FILE: senders connect and leave while the bookie is down. Their lines are
# stored once and in order, and the warnings appear in the file.
survives_outage() {
	local sender
	wait_until 60 listens "$at"
	stop b1
	for sender in a b c d; do
		lines_of $sender >$sender.in
		start $sender socat -u "OPEN:$sender.in" "TCP:127.0.0.1:$at"
	done
	wait_until 60 has_lines "$1" 4 'received: waiting'
	start_bookie b1
	wait_until 120 has_entries 24000
	bk-read received | sort -s -k 1,1 | cmp - <(cat {a..d}.in)
}

# bats test_tags=root,extra
@test "the inetd line stores concurrent senders through an outage, and warns in syslog" {
	grep -xF "$(grep -v '^#' "$etc/inetd.conf" | tr '\t' ' ')" "$top/man/bk-recipes.7"
	mkdir dev
	start syslog socat -u UNIX-RECV:dev/log -
	wait_until 60 test -S dev/log
	: >dev/null
	sed "s/:5140/:$at/; s/nobody:bk-users/root/; s,/usr/local/bin/bk-add,$(type -P bk-add),
	    s,--wait,-C $BK_CONFIG &," "$etc/inetd.conf" >inetd.conf
	start inetd unshare --mount sh -ec "mount --bind /dev/null dev/null
	    mount --rbind dev /dev; exec /usr/sbin/inetd -i $dir/inetd.conf"
	survives_outage syslog.out
}

# start_per_connection: runs the command of the inetd line once for each connection.
start_per_connection() {
	start systemd systemd-socket-activate --accept --inetd -l "127.0.0.1:$at" \
	    -E BK_CONFIG -E HOME sh -c "exec $(grep -v '^#' "$etc/inetd.conf" | cut -f 7)"
}

# bats test_tags=extra
@test "more waiting senders than the store admits clients do not lock out the bookie" {
	local i
	start_per_connection
	wait_until 60 listens "$at"
	stop b1
	for i in {1..140}; do echo "$i" >"/dev/tcp/127.0.0.1/$at"; done
	wait_until 60 has_lines systemd.log 140 'waiting'
	run -1 serve close timeout 60 bk-add --wait=1s received <<<late
	[[ $output = *'exit status '@(69|75). ]]
	start_bookie b1
	wait_until 240 has_entries 140
	bk-read received | sort -n | cmp - <(seq 140)
	run -1 grep READERS_FULL systemd.log b1.log
}

# serve close|shutdown COMMAND...: sends standard input over TCP, and ends the connection
# in the given way. Then runs the command as inetd does, and prints what it has sent back.
serve() {
	python3 -c 'import socket, subprocess, sys
listener = socket.create_server(("127.0.0.1", 0))
listener.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 16384)
sender = socket.create_connection(listener.getsockname())
sender.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, 212992)
peer = listener.accept()[0]
sender.sendall(sys.stdin.buffer.read())
sender.close() if sys.argv[1] == "close" else sender.shutdown(socket.SHUT_WR)
subprocess.run(sys.argv[2:], stdin=peer, stdout=peer, stderr=peer, check=True)
peer.close()
if sys.argv[1] != "close":
    print(sender.makefile().read(), end="")' "$@"
}

@test "a diagnostic does not reset the connection of a sender that has left" {
	seq 20000 >lines
	# The tools log the debugging messages of -vv before they read any input.
	serve close bk-add -vv app <lines
	bk-read app | cmp - lines
	bk-ledger export app | serve close bk-ledger import -vv copy
	bk-read copy | cmp - lines
	start_hub h1 --shards 1
	hub-sub -s me -c 0 news
	serve close hub-pub -vv news <lines
	hub-sub -s me --peek news | cmp - lines
}

@test "a sender that stays gets acknowledgements, and the result only with -v" {
	[ "$(seq 2 | serve shutdown bk-add -o '%e ' --keep-time 9d app)" = '0 1 ' ]
	[[ $(seq 2 | serve shutdown bk-add -v app) = *'app: 2 entries stored'* ]]
}

# with_broken_stderr pipe|file COMMAND...: standard error is a pipe without a reader, or
# a file at its size limit.
with_broken_stderr() {
	if [ "$1" = pipe ]; then
		perl -e '$SIG{PIPE} = "DEFAULT"; pipe R, W; close R; open STDERR, ">&W";
		    exec @ARGV' "${@:2}"
	else
		truncate -s 100G full
		prlimit --fsize=$((100 << 30)) "${@:2}" 2>>full
	fi
}

@test "every tool finishes its work if it cannot write a diagnostic" {
	local kind
	seq 1000 >lines
	start_hub h1 --shards 1
	for kind in pipe file; do
		with_broken_stderr $kind bk-add -vv $kind <lines
		with_broken_stderr $kind bk-read -vv $kind | cmp - lines
		bk-ledger export $kind |
		    with_broken_stderr $kind bk-ledger import -vv $kind.copy
		bk-read $kind.copy | cmp - lines
		hub-sub -s me -c 0 $kind
		with_broken_stderr $kind hub-pub -vv $kind <lines
		with_broken_stderr $kind hub-sub -vv -s me -c 1000 $kind | cmp - lines
	done
}
