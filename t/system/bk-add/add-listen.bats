#!/usr/bin/env bats
# bk-listen stores the lines and datagrams of many senders in one log. senders.bats
# has the cases with nginx and the unit.
# limit: 240 s
# sanitizers
# shellcheck disable=SC2154,SC2030,SC2031 # variables of bats and of common.bash

load ../../lib/shell/common

setup() {
	enter_own_folder
	new_cluster
	printf '%s\n' "cluster $BK_CLUSTER" {ensemble,write-quorum,ack-quorum}' 1' >config
	export BK_CONFIG=$dir/config
	start_bookies 1
	at=$(free_port)
	tcp=/dev/tcp/127.0.0.1/$at udp=/dev/udp/127.0.0.1/$at
}

# start_receiver [OPTION|ADDRESS...]: receives on TCP and UDP for the log "in".
start_receiver() {
	start receiver with_ready_fd receiver.ready bk-listen --ready-fd 5 \
	    in "tcp://127.0.0.1:$at" "udp://127.0.0.1:$at" "$@"
	await_ready receiver
}

stop_receiver() {
	stop receiver
	[ "$status" -eq 0 ]
}

# send [OPTION...]: sends standard input, and waits for the connection to close.
send() {
	socat -t 240 "$@" - "TCP:127.0.0.1:$at,nodelay"
}

# sender SCRIPT: runs Python, in which tcp() and udp() return connected sockets.
sender() {
	python3 -c "from socket import *
def tcp(): return create_connection(('127.0.0.1', $at))
def udp(): s = socket(type=SOCK_DGRAM); s.connect(('127.0.0.1', $at)); return s
$1"
}

has() {
	[ "$(bk-read in | grep -ac -- "$1")" -ge "${2:-1}" ]
}

entries() {
	bk-read -0 in | tr '\0\n' '|~'
}

# Stops the bookie, and stores the entry "outage" once it is back.
begin_outage() {
	stop b1
	echo outage >"$udp"
	wait_until 120 grep -q 'in: waiting' receiver.log
}

is_closed() {
	! listens "$at"
}

# bats test_tags=ci
@test "senders that stay connected are stored at once, and a stalled line stays whole" {
	start_receiver
	exec 6<>"$tcp" 7<>"$tcp"
	printf 'one\nbegun ' >&6
	wait_until 60 has one
	echo two >&7
	wait_until 60 has two
	printf 'a\ndatagram\n' | dd bs=99 iflag=fullblock >"$udp"
	wait_until 60 has datagram
	echo 'and ended' >&6
	stop_receiver
	[ "$(entries)" = 'one|two|a~datagram|begun and ended|' ]
	prints_nothing cat <&6
	[ ! -s receiver.log ]
}

@test "concurrent senders keep their order through an outage" {
	local name
	start_receiver
	begin_outage
	for name in {a..h}; do
		seq -f "$name %060g" 9000 >"$name.in"
		[ "$name" != a ] || echo 'a short one' >a.in
		start "$name" socat -b 1001 -t 240 "OPEN:$name.in!!STDOUT" "TCP:127.0.0.1:$at"
	done
	start_bookie b1
	for name in {a..h}; do
		await "$name"
		[ "$status" -eq 0 ]
	done
	stop receiver KILL
	bk-ledger recover in
	bk-read in | grep -vx outage | sort -s -k 1,1 | cmp - <(cat {a..h}.in)
}

# bats test_tags=extra
@test "a line that was read but is not stored gets a reset instead of a close" {
	start_receiver
	exec 6<>"$tcp"
	echo first >&6
	wait_until 60 has first
	stop b1
	sender 's = socket(fileno=6); s.send(b"unstored\n"); s.shutdown(SHUT_WR)'
	wait_until 120 grep -q 'in: waiting' receiver.log
	run -1 read -r -t 0 -u 6
	stop receiver KILL
	run -1 cat <&6
	[[ $output = *'reset by peer' ]]
}

# bats test_tags=extra
@test "logger works over TCP, UDP and Unix sockets, and with octet counting" {
	start_receiver unix:stream unixgram:datagram
	printf 'tcp%s\n' 1 2 | logger -n 127.0.0.1 -P "$at" -T
	printf 'udp%s\n' 1 2 | logger -n 127.0.0.1 -P "$at" -d
	printf 'counted%s\n' 1 2 | logger -n 127.0.0.1 -P "$at" -T --octet-count
	logger -n 127.0.0.1 -P "$at" -T --octet-count $'two\nlines'
	logger -u stream stream
	logger -u datagram datagram
	stop_receiver
	[ "$(entries | tr '|' '\n' | sed 's/^<13>.* //' | sort | xargs)" = \
	    'counted1 counted2 datagram stream tcp1 tcp2 two~lines udp1 udp2' ]
	[ ! -e stream ]
	[ ! -e datagram ]
}

# bats test_tags=extra
@test "rsyslog forwards over UDP, and over TCP with both framings" {
	local action="action(type=\"omfwd\" target=\"127.0.0.1\" port=\"$at\""
	start_receiver
	cat >rsyslog.conf <<-END
		module(load="imuxsock" SysSock.Use="off")
		input(type="imuxsock" Socket="$dir/log")
		$action protocol="udp")
		$action protocol="tcp")
		$action protocol="tcp" TCP_Framing="octet-counted")
	END
	start rsyslog rsyslogd -n -f "$dir/rsyslog.conf" -i "$dir/rsyslog.pid"
	wait_until 60 test -S log
	seq 50 | logger -u log -t shop
	wait_until 60 has shop: 150
	bk-read in | sed -n 's/^<13>.* shop: //p' | sort -n | cmp - <(seq 50 | sed 'p;p')
}

@test "only digits, a space and < select octet counting, however the bytes arrive" {
	local size text want='3 apples|4 <1>a|1700000000 <x>|42|7 | <1>|<1>a~b|<2>|xy|<1>|junk|<cut|'
	start_receiver
	for size in 8192 1; do
		for text in '3 apples\n4 <1>a\n' '1700000000 <x>\n' 42 '7 ' ' <1>' '' \
		    '6 <1>a\nb4 <2>\n\r\n0 2 xy' '3 <1>junk\n' '999999999 <cut'; do
			printf %b "$text" | send -b $size
		done
	done
	stop_receiver
	[ "$(entries)" = "$want$want" ]
	[ "$(grep -c 'invalid octet count' receiver.log)" -eq 2 ]
	[ "$(grep -c 'in the middle of a message' receiver.log)" -eq 2 ]
}

@test "--framing forces either framing, and -d and --skip-empty apply" {
	start_receiver --framing lines -d '\r\n' --skip-empty
	printf '3 <1>a\r\n\r\nb\r\n' | send
	printf '\r\n' >"$udp"
	stop_receiver
	start_receiver --framing octets
	printf '1 c2 de' | send
	stop_receiver
	[ "$(entries)" = '3 <1>a|b|c|de|' ]
}

@test "--multiline stores an idle sender's record, without the lines of other senders" {
	start_receiver --multiline='^[A-Z]'
	exec 6<>"$tcp" 7<>"$tcp"
	printf 'A\n a\nB\n b\nC' >records
	cat records >&6
	wait_until 60 has A
	echo ' other' >&7
	wait_until 60 has ' b'
	wait_until 60 has other
	printf 'c\n c\n' >records
	cat records >&6
	stop_receiver
	[ "$(entries | sed 's/| other|/|/')" = 'A~ a|B~ b|Cc~ c|' ]
	[ ! -s receiver.log ]
}

@test "--line-time dates senders with different formats, frames and datagrams" {
	start_receiver --line-time
	echo '2020-01-01T00:00:01Z iso' | send
	echo '::1 - - [01/Jan/2020:00:00:02 +0000] "GET /" 200 1' | send
	printf '28 <13>1 2020-01-01T00:00:03Z x' | send
	echo '{"time":"2020-01-01T00:00:04Z"}' >"$udp"
	wait_until 60 has time
	[ "$(bk-read -o '%T\n' in)" = "$(seq 1577836801000 1000 1577836804000)" ]
}

@test "Python's messages are stored while it stays connected, even with a traceback" {
	start_receiver
	exec 6<>"$tcp"
	sender "import logging.handlers as h, logging
for kind in SOCK_STREAM, SOCK_DGRAM:
    logging.root.addHandler(h.SysLogHandler(('127.0.0.1', $at), socktype=kind))
logging.root.handlers[0].socket = socket(fileno=6)
for text in 'one', 'two\nValueError', 'three\nKeyError': logging.error(text)"
	wait_until 60 has KeyError 2
	[ "$(entries | tr '|' '\n' | LC_ALL=C sort | xargs)" = \
	    '<11>one <11>one <11>three <11>three~KeyError <11>two <11>two~ValueError KeyError ValueError' ]
}

@test "NUL ends only syslog messages, and only without a delimiter or an octet count" {
	local size text want='<1>a|<22>b|<191>c|<1>d|a@b|<x>@|<1234>@|<1>a@b@|'
	start_receiver
	for size in 8192 1; do
		for text in '<1>a\0<22>b\n\0<191>c\0\n<1>d\n' 'a\0b\n<x>\0\n<1234>\0' '7 <1>a\0b\0'; do
			printf %b "$text" | send -b $size
		done
	done
	env printf '<1>a\nb\0c\n' | send
	printf '<1>a\0b\0\0' >"$udp"
	stop_receiver
	start_receiver -d '\n'
	printf '<1>a\0b\n' | send
	printf '<1>c\0' >"$udp"
	stop_receiver
	[ "$(bk-read in | tr '\0\n' '@|')" = "$want$want<1>a|b@c|<1>a@b@|<1>a@b|<1>c@|" ]
}

@test "--with-sender prefixes each entry, after its time and its record are found" {
	local day=2020-01-01T00:00
	start_receiver --with-sender --line-time --multiline unix:stream unixgram:datagram
	env printf '%s\n' "$day:01Z" ' at' "$day:0"{2,3}Z | socat -t 240 - "TCP:127.0.0.1:$at,bind=127.0.0.2"
	printf '26 <13>1 %s' "$day:04Z" | send
	echo "$day:05Z" | socat -t 240 - UNIX:stream
	echo "$day:06Z" | socat -u - "UDP:127.0.0.1:$at,bind=127.0.0.3"
	wait_until 60 has 06Z
	echo "$day:07Z" | socat -u - UNIX-SENDTO:datagram
	stop_receiver
	[ "$(entries | sed "s/$day://g; s/127.0.0//g")" = \
	    '.2 01Z~ at|.2 02Z|.2 03Z|.1 <13>1 04Z|local 05Z|.3 06Z|local 07Z|' ]
	[ "$(bk-read -o '%T\n' in)" = "$(seq 1577836801000 1000 1577836807000)" ]
	[ "$(bk-read --find '127.0.0.3 ' in)" = "127.0.0.3 $day:06Z" ]
}

@test "--with-sender prefixes empty and oversized lines, and those of a reset connection" {
	start_receiver --with-sender
	{ echo; head -c 6000000 /dev/zero; } | send
	suspend_process receiver
	sender 'import struct
s = tcp(); s.send(b"reset\n"); s.setsockopt(SOL_SOCKET, SO_LINGER, struct.pack("ii", 1, 0))'
	kill -CONT "${pid[receiver]}"
	stop_receiver
	[ "$(bk-read in | tr -d '\0')" = "$(printf '127.0.0.1 %s\n' '' '' '' reset)" ]
	[ "$(bk-read in | tr -cd '\0' | wc -c)" -eq 6000000 ]
}

@test "a TLS handshake is refused with a warning, but similar bytes are stored" {
	start_receiver
	run -1 timeout 60 socat -u - "OPENSSL:127.0.0.1:$at,verify=0" <<<secret
	printf '\26\3\1abc\n' | send -b 1
	printf '\26' | send
	stop_receiver
	[[ $(wc -l <receiver.log) = 1 && $(<receiver.log) = *'uses TLS'*socat* ]]
	[ "$(entries)" = $'\26\3\1abc|\26|' ]
}

@test "HTTP and RELP get one warning each and are stored, but similar lines get none" {
	local size text
	start_receiver
	for size in 8192 1; do
		for text in 'POST /in?a=b HTTP/1.1\r\nHost: a\r\n\r\nGET / HTTP/1.1\r\n' \
		    '1 open 30 relp_version=0\ncommands=syslog\n' 'GET / HTTP/1.1 200\r\n' \
		    'GET / HTTP/1.1\n' 'a\nGET / HTTP/1.1\r\n' '1 open 30 files\n'; do
			printf %b "$text" | tee -a sent | send -b $size
		done
	done
	stop_receiver
	bk-read in | cmp - sent
	[ "$(grep -c 'uses HTTP.*http://HOST:PORT' receiver.log)" -eq 2 ]
	[ "$(grep -c 'uses RELP.*tcp://HOST:PORT' receiver.log)" -eq 2 ]
	[ "$(wc -l <receiver.log)" -eq 4 ]
}

# restart_under_rsyslog COMMAND...: the command starts each of the receivers, while rsyslog
# forwards a steady stream with both framings.
restart_under_rsyslog() {
	local action="action(type=\"omfwd\" target=\"127.0.0.1\" port=\"$at\" protocol=\"tcp\"
	    action.resumeRetryCount=\"-1\" action.resumeInterval=\"1\" queue.type=\"LinkedList\"
	    queue.size=\"1000000\""
	cat >rsyslog.conf <<-END
		module(load="imuxsock" SysSock.Use="off")
		input(type="imuxsock" Socket="$dir/log")
		template(name="lines" type="string" string="<13>lines%msg%\n")
		template(name="octets" type="string" string="<13>octets%msg%")
		$action template="lines")
		$action template="octets" TCP_Framing="octet-counted")
	END
	"$@"
	start rsyslog rsyslogd -n -f "$dir/rsyslog.conf" -i "$dir/rsyslog.pid"
	wait_until 60 test -S log
	start source python3 -c 'import os, socket, time
s, n = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM), 0
while not os.path.exists("enough"):
    n += 1
    s.sendto(b"<13>shop: %d" % n, "log")
    time.sleep(.001)
print(n)'
	for _ in 1 2; do
		await_both_framings
		stop_receiver
		[ ! -s receiver.log ]
		"$@"
	done
	touch enough
	await source
	wait_until 60 has "s $(<source.out)\$" 2
	stop_receiver
	bk-read in | sort | cmp - <({
		seq -f '<13>lines %.0f' "$(<source.out)"
		seq -f '<13>octets %.0f' "$(<source.out)"
	} | sort)
}

await_both_framings() {
	local framing
	for framing in lines octets; do
		wait_until 60 has $framing $(($(bk-read in | grep -c $framing) + 100))
	done
}

# bats test_tags=extra
@test "restarts lose nothing that rsyslog sends over TCP" {
	restart_under_rsyslog start_receiver
}

# Gets the socket from the process "keeper", and passes it on as systemd does.
start_activated() {
	start receiver with_ready_fd receiver.ready python3 -c 'import os, socket
s = socket.socket(socket.AF_UNIX)
s.connect("keeper")
os.dup2(socket.recv_fds(s, 1, 1)[1][0], 3)
os.set_inheritable(3, True)
os.environ.update(LISTEN_PID=str(os.getpid()), LISTEN_FDS="1")
os.execlp("bk-listen", "bk-listen", "--ready-fd", "5", "in", "-")'
	await_ready receiver
}

# bats test_tags=extra
@test "restarts under socket activation lose nothing that rsyslog sends" {
	start keeper python3 -c "import socket
s = socket.create_server(('127.0.0.1', $at))
k = socket.create_server('keeper', family=socket.AF_UNIX)
while True: socket.send_fds(k.accept()[0], [b'x'], [s.fileno()])"
	wait_until 60 test -S keeper
	restart_under_rsyslog start_activated
}

@test "a syslog client that writes just as it is closed loses nothing" {
	start_receiver
	exec 6<>"$tcp"
	echo '<13>first' >&6
	wait_until 60 has first
	sender "import os; s = socket(fileno=6); os.kill(${pid[receiver]}, 15)
assert s.recv(1) == b''; s.send(b'<13>late\n')"
	await receiver
	[ "$status" -eq 0 ]
	[ "$(entries)" = '<13>first|<13>late|' ]
}

# sees_no_close FIRST [OPTION...]: a connection that begins with this line and keeps sending
# is reset by a stop, without a half-close.
sees_no_close() {
	start_receiver "${@:2}"
	sender "import os, select; s = tcp(); s.send(b'$1\n'); os.kill(${pid[receiver]}, 15)
try:
    while not select.select([s], [], [], .01)[0]: s.send(b'<13>more\n')
    s.recv(1); exit('closed')
except ConnectionResetError: pass"
	await receiver
}

@test "a stop half-closes no sender without a priority, and none with --framing=lines" {
	sees_no_close plain
	sees_no_close '<13>first' --framing=lines
}

# bats test_tags=extra
@test "a stop confirms no unstored syslog line to nc -N or to an idle sender" {
	start_receiver --wait=1h
	suspend_process b1
	exec 6<>"$tcp"
	echo '<13>idle' >&6
	start nc sh -c "echo '<13>finished' | nc.openbsd -N 127.0.0.1 $at" 6<&-
	wait_until 60 sh -c "ss -Htn state close-wait sport = :$at | grep -q ."
	kill "${pid[receiver]}"
	run -142 read -r -t 1 -u 6
	run -1 has_ended "${pid[nc]}"
	kill -CONT "${pid[b1]}"
	await nc
	await receiver
	[ "$status" -eq 0 ]
	has '<13>' 2
}

# The pauses of the bookie make the stop last longer than a sender may keep sending.
@test "SIGTERM reads a closed sender to its end, although its kernel still holds the input" {
	start_receiver --window 1,16k --wait=1h
	suspend_process b1
	sender 's = tcp(); s.settimeout(.5); total = 0
try:
    while total < 4e6: total += s.send(b"x" * 999 + b"\n")
except timeout: pass
print(total - total // 1000)' >sent
	kill "${pid[receiver]}"
	for _ in {1..14}; do
		kill -CONT "${pid[b1]}"
		sleep .02
		kill -STOP "${pid[b1]}"
		sleep .25
	done
	kill -CONT "${pid[b1]}"
	await receiver
	[ "$status" -eq 0 ]
	[ "$(bk-read --raw in | wc -c)" -eq "$(<sent)" ]
}

@test "a sender that keeps trickling does not hold up a stop" {
	start_receiver
	start trickle bash -c "while echo line; do sleep .05; done >$tcp"
	wait_until 60 has line
	stop_receiver
}

@test "oversized lines and frames are stored in parts" {
	start_receiver
	head -c 6000000 /dev/zero >big
	send <big
	{ printf '6000001 <' && cat big && printf '4 last'; } | send
	stop_receiver
	bk-read --raw in | cmp - <(cat big && printf '<' && cat big && printf last)
	[ "$(bk-read -n 1 in)" = last ]
	[ "$(grep -c 'in parts, because it exceeds' receiver.log)" -eq 2 ]
}

@test "endless lines are stored when they fill the memory, and a short one stays whole" {
	local fd
	start_receiver
	exec 6<>"$tcp"
	printf 'begun ' >&6
	for _ in {1..36}; do
		exec {fd}<>"$tcp"
		head -c 1000000 /dev/zero >&"$fd"
	done
	wait_until 120 grep -q 'incomplete messages of all senders' receiver.log
	echo 'and ended' >&6
	wait_until 60 has '^begun and ended$'
	stop_receiver
	[ "$(bk-read --raw in | wc -c)" -eq 36000015 ]
}

@test "a flooding sender holds up neither another sender nor a stop" {
	start_receiver --window 100
	start flood bash -c "exec yes $(printf %0999d 0) >$tcp"
	timeout 60 bk-read -F -c 1 in
	echo quiet | send
	stop_receiver
	[ "$(bk-read in | awk 'length != 999')" = quiet ]
}

# bats test_tags=extra
@test "an outage blocks the senders on TCP and Unix sockets" {
	start_receiver unixgram:datagram
	begin_outage
	sender 'u = socket(AF_UNIX, SOCK_DGRAM)
u.connect("datagram")
total = 0
for s in tcp(), u:
    s.settimeout(1)
    try:
        while total < 1e8: total += s.send(b"x" * 50000)
    except timeout: pass
print(total)' >sent
	(($(<sent) < 100000000))
	start_bookie b1
	has_all() { [ "$(bk-read --raw in | tr -cd x | wc -c)" -eq "$(<sent)" ]; }
	wait_until 120 has_all
}

# The kernel holds no unread datagram.
is_drained() {
	grep -q "0100007F:$(printf %04X "$at") [^ ]* 07 00000000:00000000" /proc/net/udp
}

# bats test_tags=extra
@test "every datagram of a flood is stored or counted, and another sender loses none" {
	local web dropped
	web=127.0.0.1:$(free_port)
	start_receiver --metrics "$web"
	begin_outage
	exec 6>"$udp" 7>"$udp"
	# First the kernel's buffer overflows, and then the receiver's queue.
	suspend_process receiver
	dd if=/dev/zero bs=60000 count=400 >&6
	kill -CONT "${pid[receiver]}"
	for _ in {1..6}; do
		wait_until 60 is_drained
		dd if=/dev/zero bs=60000 count=100 >&6
	done
	wait_until 60 is_drained
	dd if=/dev/zero bs=60001 count=1 >&7
	wait_until 60 grep -q 'dropped [0-9]* datagrams' receiver.log
	curl -sf "http://$web/metrics" >metrics
	dropped=$(sed -n 's/^bk_shipper_dropped_datagrams_total //p' metrics)
	((dropped > 700))
	start_bookie b1
	wait_until 120 grep -q continuing receiver.log
	stop_receiver
	grep -F "($dropped in total)" receiver.log
	[ "$(bk-read -o '%S\n' in | uniq -c | xargs)" = "1 6 $((1000 - dropped)) 60000 1 60001" ]
}

@test "senders beyond the limit wait for a free connection, and SIGTERM stores them too" {
	start_receiver --max-connections 1
	exec 6<>"$tcp" 7<>"$tcp"
	echo second >&7
	echo third >"$tcp"
	wait_until 60 grep -q 'raise --max-connections' receiver.log
	echo first >&6
	exec 6>&-
	wait_until 60 has second
	[ "$(entries)" = 'first|second|' ]
	stop_receiver
	[ "$(entries)" = 'first|second|third|' ]
}

@test "SIGTERM during an outage waits, and stores all that has arrived" {
	start_receiver --wait=1h
	begin_outage
	exec 6<>"$tcp"
	printf 'line\nunfinished' >&6
	kill "${pid[receiver]}"
	wait_until 60 is_closed
	start_bookie b1 6>&-
	await receiver
	[ "$status" -eq 0 ]
	[ "$(entries)" = 'outage|line|unfinished|' ]
}

@test "SIGTERM before the log is open stores what has arrived" {
	start first bk-listen in unix:socket
	wait_until 60 test -S socket
	echo first | socat -t 240 - UNIX:socket
	start receiver bk-listen --wait=1h in "tcp://127.0.0.1:$at"
	wait_until 60 grep -q waiting receiver.log
	echo early >"$tcp"
	kill "${pid[receiver]}"
	wait_until 60 is_closed
	stop first
	await receiver
	[ "$status" -eq 0 ]
	[ "$(entries)" = 'first|early|' ]
}

@test "the earlier drops of an inherited socket are reported as such" {
	start receiver python3 -c "import os, socket
s = socket.socket(type=socket.SOCK_DGRAM)
s.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1)
s.bind(('127.0.0.1', $at))
for _ in range(99): s.sendto(b'old', s.getsockname())
os.dup2(s.fileno(), 0)
os.execlp('bk-listen', 'bk-listen', 'in', '-')"
	wait_until 60 has old
	stop_receiver
	grep 'before this process began to read' receiver.log
	run -1 grep faster receiver.log
}

@test "without a state directory, an exit during an outage reports the unstored input" {
	export STATE_DIRECTORY=/dev/null
	start_receiver
	begin_outage
	kill "${pid[receiver]}"
	wait_until 60 is_closed
	stop receiver
	[[ $status = @(69|75) ]]
	grep 'received input that is not stored' receiver.log

	start receiver bk-listen in "tcp://127.0.0.1:$at"
	wait_until 60 grep -q waiting receiver.log
	echo early >"$tcp"
	kill "${pid[receiver]}"
	wait_until 60 is_closed
	stop receiver
	[ "$status" -eq 75 ]
	grep 'received input that is not stored' receiver.log
}

# bats test_tags=extra
@test "systemd can pass a datagram socket, which replaces the addresses" {
	start receiver systemd-socket-activate --datagram -l "127.0.0.1:$at" -E BK_CONFIG -E HOME \
	    bk-listen in unix:unused
	wait_until 60 is_drained
	echo hello >"$udp"
	wait_until 60 has hello
	[ ! -e unused ]
	stop_receiver
	grep 'ignoring the address unix:unused' receiver.log
}

# bats test_tags=extra
@test "inetd's wait mode serves lasting senders, and starts a successor after a stop" {
	local kind to
	printf '#!/bin/sh\necho $$ >%s/server\nexec %s -C %s in -\n' \
	    "$dir" "$(type -P bk-listen)" "$BK_CONFIG" >serve
	chmod +x serve
	for kind in 'stream tcp' 'dgram udp'; do
		echo "127.0.0.1:$at $kind wait $(id -un) $dir/serve serve"
	done >inetd.conf
	start inetd /usr/sbin/inetd -i "$dir/inetd.conf"
	wait_until 60 listens "$at"
	wait_until 60 is_drained
	for to in "1$tcp" "2$tcp" "3$udp"; do
		exec 6>"${to:1}" 7>"${to:1}"
		echo "$to" >&6
		echo "$to" >&7
		wait_until 60 has "$to" 2
		kill "$(<server)"
		wait_until 60 has_ended "$(<server)"
	done
}

@test "invalid addresses and conflicting options are refused" {
	local word
	for word in 5140 127.0.0.1:5140 tcp://5140 tcp://localhost udp://127.0.0.1:70000 unix: in; do
		run -64 bk-listen in "$word"
		[[ $output = *'is not tcp://HOST:PORT'* ]]
	done
	for word in -F -T -mx -r -w -n --raw --unacked=x --framing=x --max-connections=0 file; do
		run -64 bk-listen in "$word" unix:socket
	done
	run -64 bk-listen 7 unix:socket
	run -78 bk-listen in - </dev/null
	start_receiver unixgram:datagram
	for word in {tcp,udp}"://127.0.0.1:$at" unixgram:datagram; do
		run -71 bk-listen other unix:socket "$word"
		[[ $output = *'address in use'* ]]
		[ ! -e socket ]
	done
	[ "$(bk-ledger logs -o '%n\n')" = in ]
}

@test "a bookie's settings do not reach bk-add" {
	printf '%s\n' "listen unix:$dir/socket" 'max-connections 1' >>config
	echo piped | timeout 60 bk-add in
	start_receiver
	exec 6<>"$tcp"
	echo sent | send
	[ ! -e socket ]
	stop_receiver
	[ "$(entries)" = 'piped|sent|' ]
}

reports_waiters() {
	bk-ledger status >report || :
	[ "$(grep -c 'cannot store' report)" -eq "$1" ]
}

@test "status reports a blocked sender and a blocked receiver, but no standby writer or pipeline" {
	mkfifo idle busy
	start_receiver
	start standby sh -c 'exec bk-add --wait in <>idle'
	wait_until 60 grep -q waiting standby.log
	start queued bash -c 'exec bk-add --wait in < <(echo line)'
	wait_until 60 grep -q waiting queued.log
	start blocked sh -c 'exec bk-add --wait in <>busy'
	start second bk-listen in unix:socket
	echo line >busy
	wait_until 120 reports_waiters 2
	grep -w "${pid[blocked]}" report
	grep -w "${pid[second]}" report
	run -1 grep -w kill report
	stop blocked
	stop second
	wait_until 60 reports_waiters 0
}
