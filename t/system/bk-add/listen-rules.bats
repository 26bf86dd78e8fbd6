#!/usr/bin/env bats
# bk-listen with --omit and --mask. t/random/rules adds kills, saved lines and changing rules.
# shellcheck disable=SC2154 # variables of bats and of common.bash

load ../../lib/shell/common
load listen-http

rules=(--omit '^noise$' --mask '^token=\K\w+')

# send_tcp: sends standard input, and waits for the confirmation.
send_tcp() {
	python3 -c 'import socket, sys
peer = socket.create_connection(("127.0.0.1", int(sys.argv[1])))
peer.sendall(sys.stdin.buffer.read())
peer.shutdown(socket.SHUT_WR)
assert peer.recv(1) == b""' "$plain"
}

# bats test_tags=ci
@test "the rules see each input's messages without the prefix, and omitted ones are confirmed" {
	plain=$(free_port)
	start_receiver "${rules[@]}" --with-sender {tcp,udp}"://127.0.0.1:$plain"
	gets 200 --data-binary noise
	gets 200 --data-binary $'noise\ntoken=a\nnoise\nhttp'
	echo noise | send_tcp
	printf 'token=ab\nnoise\ntcp' | send_tcp
	printf '3 <1>5 noise9 token=abc7 noise\nx' | send_tcp
	echo noise >"/dev/udp/127.0.0.1/$plain"
	echo token=abcd >"/dev/udp/127.0.0.1/$plain"
	has_stored "$(printf '127.0.0.1 %s|' 'token=*' http 'token=**' tcp '<1>' 'token=***' \
	    'noise~x' 'token=****')"
}

# bats test_tags=quick
@test "a log's size includes the omitted messages, with their prefixes" {
	local size
	plain=$(free_port)
	start_receiver "${rules[@]}" --with-sender {tcp,udp}"://127.0.0.1:$plain"
	gets 200 --data-binary $'noise\nfirst\nnoise'
	echo noise | send_tcp
	echo noise >"/dev/udp/127.0.0.1/$plain"
	echo final >"/dev/udp/127.0.0.1/$plain"
	has_stored '127.0.0.1 first|127.0.0.1 final|'
	size=$(bk-ledger export in | bk-ledger import copy && bk-ledger du --format '%L\n' in copy | xargs)
	[ "$size" = '90 90' ] || fail "the sizes are $size"
}

# shapes: prints each entry as the lengths of its runs of equal bytes.
shapes() {
	bk-read in | python3 -c 'import itertools, sys
for line in sys.stdin:
    print(*(f"{len(list(run))}{c}" for c, run in itertools.groupby(line[:-1])), end="|")'
}

# bats test_tags=quick
@test "1 KiB is masked on each side of a cut, and no part is omitted" {
	local max=5242748 got
	plain=$(free_port)
	start_receiver --omit '^a' --mask secret "tcp://127.0.0.1:$plain"
	{ head -c $((max + 2000)) /dev/zero | tr '\0' a; printf '\nb'; } | send_tcp
	{ printf '1 <3000 '; head -c 2000 /dev/zero | tr '\0' a; } | send_tcp
	printf '1 <ret\nb\n' | send_tcp
	stop_receiver
	got=$(shapes)
	[ "$got" = "$((max - 1024))a 1024*|1024* 976a|1b|1<|976a 1024*|1<|3*|1b|" ] ||
	    fail "the entries are $got"
}
