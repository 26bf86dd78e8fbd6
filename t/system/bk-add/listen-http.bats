#!/usr/bin/env bats
# bk-listen confirms the bodies of HTTP requests once they are stored. listen-http-load.bats
# has the costly cases, listen-http-warnings.bats the warnings, listen-safety.bats the early
# confirmations, and senders.bats the cases with nginx and syslog-ng.
# limit: 240 s
# sanitizers
# shellcheck disable=SC2154,SC2030,SC2031,SC2034 # variables of bats and of common.bash

load ../../lib/shell/common
load listen-http

@test "health checks and empty bodies get 200, and a last line needs no newline" {
	start_receiver
	gets 200
	gets 200 --head
	gets 200 -X OPTIONS
	sender 'assert statuses(connect(b"OPTIONS * HTTP/1.0\r\n\r\n")) == [200]'
	gets 200 --data-binary $'one\n\nthree'
	gets 200 --data-binary ''
	gets 200 --data-binary $'four\n'
	has_stored 'one||three|four|'
	[ ! -s receiver.log ]
}

@test "keep-alive, pipelining, chunks and Expect work" {
	start_receiver
	[ "$(curl -so /dev/null -o /dev/null -w '%{num_connects}' -d kept "$url"/{a,b})" = 10 ]
	gets 200 -H 'Expect: 100-continue' --expect100-timeout 240 -d expected
	grep '100 Continue' reply
	echo streamed | gets 200 -X POST -T -
	sender 's = connect(post(b"first") + chunked(b"in\npieces", 2) + post(b"last"))
assert statuses(s) == [200] * 3'
	has_stored 'kept|kept|expected|streamed|first|in|pieces|last|'
}

@test "empty lines after a request are skipped, and so are chunk extensions" {
	start_receiver
	sender 'assert statuses(connect(post(b"a") + b"\r\n" + post(b"b") + b"\r\n")) == [200] * 2
s = connect(post(b"c"))
assert b" 200 " in s.recv(4096)
for part in b"\r", b"\n":
    s.sendall(part)
    await_read(s)
s.sendall(post(b"\nd"))
assert statuses(s) == [200]
start = chunked(b"", 1)[:-5]
assert statuses(connect(start + b"3;x=y\r\ne;f\r\n0;z\r\nTrailer: t\r\n\r\n")) == [200]
assert statuses(connect(start + b"2\r\nno\r\n;x\r\n\r\n"))[0] >= 400'
	has_stored 'a|b|c||d|e;f|'
}

@test "a body is octet-counted only if its counts fit all of it" {
	start_receiver
	gets 200 --data-binary $'200 <main> done\nnext\n'
	gets 200 --data-binary $'3 <a> b\n4 <c> d'
	gets 200 --data-binary $'1 a\n'
	gets 200 --data-binary $'7 <13>a\nb5 <13>c\r\n5 <13>d\n'
	has_stored '200 <main> done|next|3 <a> b|4 <c> d|1 a|<13>a~b|<13>c|<13>d|'
}

@test "gzip may have several members, and a damaged body stores nothing" {
	local cut
	seq 100000 >lines
	gzip -k lines
	start_receiver
	for cut in 1 4 8 1000; do
		head -c "-$cut" lines.gz >bad
		gets_gzip 400 bad
	done
	{ head -c -8 lines.gz; printf 'CRC!'; tail -c 4 lines.gz; } >bad
	gets_gzip 400 bad
	{ head -c -4 lines.gz; printf 'size'; } >bad
	gets_gzip 400 bad
	cat lines.gz lines >bad
	gets_gzip 400 bad
	gets_gzip 400 lines
	grep 'refusing an HTTP request: the gzip data is corrupt' receiver.log
	# Some of these headers, which contain a file name, span two reads.
	echo short >a-rather-long-name
	gzip -c a-rather-long-name >member
	perl -0777 -ne 'print $_ x 3000' member | cat lines.gz - >good
	gets_gzip 200 good
	stop_receiver
	bk-read in | cmp - <(zcat good)
}

@test "a body over 32 MiB gets 413, before or after decompression" {
	yes "$(printf %01023d 0)" | head -c 32M >largest
	{ cat largest; echo; } >large
	gzip -1k large largest
	start_receiver
	gets 413 --data-binary @large
	gets 413 -X POST -T - <large
	gets_gzip 413 large.gz
	sender 'assert statuses(connect(post(bytes(40 * MIB)))) == [413]'
	gets 200 --data-binary @largest
	gets_gzip 200 largest.gz
	stop_receiver
	bk-read in | cmp - <(cat largest largest)
}

# bats test_tags=quick
@test "web pages, other methods and encodings, and bodies of unknown length are refused" {
	start_receiver
	gets 403 -H 'Origin: http://example.org' -d no
	gets 403 -H 'Origin: null'
	gets 405 -X PUT -d no
	grep '^Allow: .*POST' reply
	gets 405 -X GET -d no
	gets 415 -H 'Content-Encoding: zstd' -d no
	gets 415 -H 'Content-Encoding: identity' -H 'Content-Encoding: zstd' -d no
	gets 411 -X POST
	sender 'for rest in b"1.1\r\n\r\nno", b"1.0\r\n\r\n":
    assert statuses(connect(b"POST / HTTP/" + rest)) == [411]
s = connect(b"POST / HTTP/1.1\r\nTransfer-Encoding: gzip\r\n\r\n")
assert statuses(s)[0] >= 400
for lengths in [(2, 5), (5, 2), (2, 50), (50, 2), (0, 5)]:
    s = connect(post_with(b"Content-Length: %d\r\ncontent-length: %d" % lengths, b"no no"))
    assert statuses(s) == [400], "conflicting lengths are accepted"
for other in b"Content-Length: 12", b"Transfer-Encoding: gzip":
    s = connect(post_with(b"Transfer-Encoding: chunked\r\n" + other, b"2\r\nno\r\n0\r\n\r\n"))
    assert statuses(s) in ([400], [411])
assert statuses(connect(b"CONNECT a:1 HTTP/1.1\r\n\r\n" + post(b"no"))) == [405]
assert statuses(connect(b"a plain line\n")) == [400]
assert statuses(connect(post(b"never\ncomplete")[:-1])) == []'
	echo zipped | gzip >good
	{ head -c -8 good; printf 'CRC!'; tail -c 4 good; } >bad
	gets_gzip 400 bad
	gets 200 -H 'Content-Encoding: identity' -H 'Content-Encoding: GZIP' --data-binary @good
	gets 415 -H 'Content-Encoding: gzip, gzip' --data-binary @good
	gets 200 -H 'Content-Encoding: identity' -H 'Content-Length: 3' -H 'Content-Length: 3' -d yes
	has_stored 'zipped|yes|'
}

@test "a sender that disconnects before its replies does not stop the receiver" {
	start_receiver
	sender 'for _ in range(20): connect(post(b"") * 5).close()'
	gets 200 -d alive
	has_stored 'alive|'
}

@test "the options for streams apply to bodies, and the metrics count them" {
	metrics=$(free_port)
	start_receiver --with-sender --line-time --multiline --skip-empty \
	    --metrics "127.0.0.1:$metrics"
	gets 200 --interface 127.0.0.2 \
	    --data-binary $'2020-01-01T00:00:00Z old\n  more\n2021-01-01T00:00:00Z new'
	wait_until 60 has_connections 0
	exec 6<>"/dev/tcp/127.0.0.1/$at"
	wait_until 60 has_connections 1
	curl -s "127.0.0.1:$metrics/metrics" | grep '^bk_.*stored.* 2$'
	has_stored '127.0.0.2 2020-01-01T00:00:00Z old~  more|127.0.0.2 2021-01-01T00:00:00Z new|'
	[ "$(bk-read --since 2020-06-01 --until 2021-06-01 in)" = '127.0.0.2 2021-01-01T00:00:00Z new' ]
}

@test "-0 applies, and an oversized entry is stored in parts" {
	{ printf 'two\nlines\0'; head -c 6M /dev/zero | tr '\0' x; } >body
	start_receiver -0
	gets 200 --data-binary @body
	stop_receiver
	grep 'storing a message in parts' receiver.log
	[ "$(bk-read -0 in | tr -s x | tr '\0\n' '|~')" = 'two~lines|x|x|' ]
}

@test "a body's entries stay together among other bodies, streams and datagrams" {
	local plain name
	plain=127.0.0.1:$(free_port)
	start_receiver "tcp://$plain" "udp://$plain" --window 100
	start stream bash -c "exec socat -u 'EXEC:yes stream' TCP:$plain"
	start datagrams bash -c "while :; do echo datagram; sleep 0.01; done >/dev/udp/${plain/://}"
	wait_until 60 bash -c 'bk-read in | grep -q datagram'
	sender 'bodies = [b"".join(b"%d %070d\n" % (i, n) for n in range(3000)) for i in range(6)]
assert in_parallel(lambda i: statuses(connect(post(bodies[i]))), 6) == [200] * 6'
	stop stream
	stop datagrams
	stop_receiver
	for name in {0..5}; do
		bk-read in | grep -m 1 -A 2999 "^$name " | cmp - <(seq -f "$name %070g" 0 2999)
	done
}

@test "an outage gives 503, then 503 at once without storing, until the writer progresses" {
	speed_up 3
	start_receiver
	gets 200 -d before
	stop b1
	# The timeout of 10 s is 30 s for the receiver.
	gets 503 -d 'timed out' -m 10
	grep -i '^Retry-After: [0-9]' reply
	gets 503 -d refused -m 5
	grep -i '^Retry-After: [0-9]' reply
	gets 503 -m 5
	start_bookie b1
	wait_until 120 gets 200
	gets 200 -d after
	has_stored 'before|timed out|after|'
}

@test "without a bookie at the start, requests get 503 and store nothing" {
	stop b1
	speed_up 4
	launch_receiver
	wait_until 60 listens "$at"
	gets 503
	gets 503 -d early
	start_bookie b1
	await_ready receiver
	gets 200 -d late
	has_stored 'late|'
}

# bats test_tags=zk-client
@test "without a metadata store at the start, requests get 503" {
	speed_up 10
	BK_CLUSTER=zk://127.0.0.1:$(free_port)/bk launch_receiver
	wait_until 60 listens "$at"
	gets 503 -d early
	grep -i '^Retry-After: [0-9]' reply
	gets 503
}

@test "SIGTERM confirms the complete requests, and refuses the others" {
	start_receiver
	gets 200 -d before
	suspend_process b1
	sender "import signal
whole, partial, late = connect(post(b'whole')), connect(post(b'partial')[:-1]), connect()
await_read(whole); await_read(partial)
os.kill(${pid[receiver]}, signal.SIGTERM)
while True:
    try: connect().close()
    except ConnectionError: break
late.sendall(post(b'late'))
assert statuses(late) == [503]
os.kill(${pid[b1]}, signal.SIGCONT)
assert statuses(whole) == [200]
assert b' 503 ' in partial.recv(99)"
	await receiver
	[ "$status" -eq 0 ]
	[ "$(bk-read in | xargs)" = 'before whole' ]
}

@test "a receiver that gives up replies with 503" {
	start_receiver --wait=1s
	stop b1
	gets 503 -d unstored
	await receiver
	[ "$status" -ne 0 ]
}

@test "above 168 MiB, the newest incomplete request is refused, and the others complete" {
	start_receiver
	sender 'request, all = post((b"x" * 1023 + b"\n") * 30 * 1024), []
for _ in range(6):
    all.append(connect(request[:-1]))
    await_read(all[-1])
assert statuses(all.pop()) == [503]
assert statuses(connect(post(b"small"))) == [200]
all[0].sendall(b"\n")
assert statuses(all[0]) == [200]'
	grep 'refusing the newest HTTP request' receiver.log
	stop_receiver
	[ "$(bk-read in | wc -l)" -eq $((30 * 1024 + 1)) ]
}

@test "two stalled uploads of small chunks leave room for the largest body" {
	start_receiver
	sender 'body = (b"x" * 1023 + b"\n") * 32 * 1024
stalled = [connect(chunked(body[:-MIB], 4096)[:-5]) for _ in range(2)]
for s in stalled: await_read(s)
assert statuses(connect(post(body))) == [200]
time.sleep(1.1)  # The receiver calls a large request stalled after one second.
fourth = connect(post(body)[:-1])
await_read(fourth)
assert statuses(connect(post(body))) == [200]'
	grep 'refusing a stalled HTTP request' receiver.log
}

@test "uploads that fill the memory leave room for small requests" {
	start_receiver
	sender 'line = b"x" * 1023 + b"\n"
large = [connect(post(line * (28 * 1024 - 100))[:-2]) for _ in range(6)]
for s in large: await_read(s)
small = [connect(post(line * 700)[:-1]) for _ in range(8)]
for s in small: await_read(s)
large[0].sendall(b"x")
await_read(large[0])
for s in small: s.sendall(b"\n")
assert [statuses(s) for s in small] == [[200]] * 8'
	run -1 grep refusing receiver.log
}

@test "a fourth request displaces none of three uploads of small chunks" {
	start_receiver
	sender 'request = chunked((b"x" * 1023 + b"\n") * 25 * 1024, 8192)
uploads = [connect(request[:-5]) for _ in range(3)]
for s in uploads: await_read(s)
assert statuses(connect(post(b"small"))) == [200]
for s in uploads: s.sendall(request[-5:])
assert [statuses(s) for s in uploads] == [[200]] * 3'
}

@test "a chunk-size line may not be endless, but a chunk needs no newline" {
	start_receiver
	sender 'start = chunked(b"line", 4)[:-5]
for first in start, post(b"first") + start:
    s = connect(first + b"0" * 9000)
    with s.makefile("rb") as replies:
        assert b" 400 " in replies.read()
assert statuses(connect(chunked(b"x" * 99999, 50000) * 2)) == [200, 200]'
	grep 'chunk-size line exceeds' receiver.log
}

@test "closed connections leave no descriptors" {
	metrics=$(free_port)
	start_receiver --metrics "127.0.0.1:$metrics"
	prlimit -p "${pid[receiver]}" --nofile=100:
	sender 'for _ in range(300): assert statuses(connect(post(b"line"))) == [200]'
	wait_until 60 has_connections 0
}

@test "idle connections and stalled requests time out" {
	speed_up 30
	start_receiver
	sender 'for s in connect(), connect(head(9)): assert s.recv(1) == b""'
}

@test "--max-connections counts HTTP and plain connections together" {
	local plain
	plain=$(free_port) metrics=$(free_port)
	start_receiver --max-connections 2 "tcp://127.0.0.1:$plain" \
	    --metrics "127.0.0.1:$metrics"
	exec 6<>"/dev/tcp/127.0.0.1/$plain" 7<>"/dev/tcp/127.0.0.1/$at"
	wait_until 60 grep -q 'further senders must wait, because 2' receiver.log
	gets 000 -m 1
	exec 6>&-
	gets 200 -d http
	grep -i '^Connection: close' reply
	exec 6<>"/dev/tcp/127.0.0.1/$at"
	wait_until 60 has_connections 2
	run -124 timeout 1 socat -t 60 OPEN:/dev/null "TCP:127.0.0.1:$plain"
	exec 6>&-
	echo plain | socat -t 60 - "TCP:127.0.0.1:$plain"
	has_stored 'http|plain|'
}

@test "a sender waits while the descriptors are used up" {
	start_receiver
	prlimit -p "${pid[receiver]}" --nofile=3:
	start curl curl -sf -d waited "$url"
	wait_until 60 grep -q 'temporarily unable to accept' receiver.log
	prlimit -p "${pid[receiver]}" --nofile=1000:
	await curl
	[ "$status" -eq 0 ]
	has_stored 'waited|'
}

# bats test_tags=extra
@test "a socket from systemd serves HTTP if an http:// address names its port" {
	local plain
	plain=$(free_port)
	start receiver systemd-socket-activate -l "127.0.0.1:$plain" -l "127.0.0.1:$at" \
	    -E BK_CONFIG -E HOME bk-listen in "$url"
	wait_until 60 listens "$at"
	gets 200 -d http
	echo plain | socat -t 60 - "TCP:127.0.0.1:$plain"
	has_stored 'http|plain|'
	run -1 grep ignoring receiver.log
}

@test "an HTTP address needs a port, and has no path or TLS" {
	local address
	for address in http://127.0.0.1 "$url/path" "${url/http/https}"; do
		run -64 bk-listen in "$address"
		[[ $output = *'is not '*http://HOST:PORT* ]]
	done
}
