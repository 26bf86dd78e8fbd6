#!/usr/bin/env bats
# Encrypted, authenticated connections between bookies, hubs and their clients,
# with correct, missing and wrong keys.

load ../../lib/shell/common

use_small_pages

setup() {
	enter_own_folder
	new_cluster
	printf 'ensemble 1\nwrite-quorum 1\nack-quorum 1\n' >config
	export BK_CONFIG=$dir/config
	local name
	for name in server client stranger; do
		key[$name]=$(bk-bookied --keygen "$name.key")
	done
	echo "someone ${key[client]}" >server.peers
	echo "127.0.0.1:* ${key[server]}" >client.peers
}

declare -gA key
as_server=(--key-file server.key --peers-file server.peers)
as_client=(--key-file client.key --peers-file client.peers)
denied="request denied: the bookie's peers file does not grant this program's key the right to make this request"

# start_recorder NAME PORT: starts a proxy for PORT that listens on
# ${port[NAME]}. It saves the requests in NAME.sent and the responses in
# NAME.got.
start_recorder() {
	port[$1]=$(free_port)
	start "$1" socat -r "$1.sent" -R "$1.got" \
	    "TCP-LISTEN:${port[$1]},bind=127.0.0.1,reuseaddr,fork" \
	    "TCP:127.0.0.1:$2"
	wait_until 60 listens "${port[$1]}"
}

@test "--keygen creates a private key file and never overwrites one" {
	[ "$(stat -c %a server.key)" = 600 ]
	grep -qF "${key[server]}" server.key
	run --separate-stderr -73 bk-bookied --keygen server.key
	[ "$stderr" = "bk-bookied: error: server.key: already exists" ]
	[ ${#key[server]} -eq 44 ]
	[ "$(hub-relay --keygen hub.key)" != "${key[server]}" ]
	chmod 644 client.key
	start_bookie b1
	run --separate-stderr -78 bk-add "${as_client[@]}" words </dev/null
	[[ $stderr = *"client.key: "*"accessible to other users; run chmod 600 on it" ]]
}

@test "entries are encrypted on the wire to and from a bookie" {
	port[b1]=$(free_port)
	start_recorder wire "${port[b1]}"
	start_bookie b1 "${as_server[@]}" --advertise "127.0.0.1:${port[wire]}"
	seq -f 'secret %g' 1 20000 >lines
	bk-add "${as_client[@]}" --compression none words <lines
	bk-read "${as_client[@]}" words | cmp - lines
	stop wire
	[ "$(stat -c %s wire.sent)" -gt 200000 ]
	[ "$(stat -c %s wire.got)" -gt 200000 ]
	run -1 grep -qa secret wire.sent wire.got
}

@test "a bookie with a peers file refuses unlisted clients" {
	start_bookie b1 "${as_server[@]}"
	run --separate-stderr -77 bk-add --key-file stranger.key \
	    --peers-file client.peers words <<<strange
	echo "$stderr" | grep -qF \
	    "rejected this program's key; add this public key to the peers file on the peer's host: ${key[stranger]}"
	# The bookie logs the refusal after it has sent it.
	wait_until 60 grep -qF \
	    "and add this line to server.peers: NAME ${key[stranger]}" b1.log
	run --separate-stderr -78 bk-add words <<<plain
	echo "$stderr" | grep -q 'serves only authenticated peers'
	echo "other ${key[stranger]} # let in" >>server.peers
	kill -HUP "${pid[b1]}"
	wait_until 60 grep -q 'configuration reloaded' b1.log
	bk-add --key-file stranger.key --peers-file client.peers words <<<known
}

@test "a client with a peers file refuses unlisted and unencrypted bookies" {
	start_bookie b1 --key-file stranger.key --peers-file server.peers
	run --separate-stderr -77 bk-add "${as_client[@]}" words <<<hello
	echo "$stderr" | grep -q 'another host may be impersonating the peer'
	stop b1
	start_bookie b1
	run --separate-stderr -77 bk-add "${as_client[@]}" words <<<hello
	echo "$stderr" |
	    grep -q 'does not offer encryption, although client.peers lists a key for it'
	: >client.peers
	run --separate-stderr -77 bk-add "${as_client[@]}" words <<<hello
	echo "$stderr" |
	    grep -q "add this line to client.peers: 127.0.0.1:${port[b1]} plain"
	echo '127.0.0.1:* plain' >client.peers
	bk-add "${as_client[@]}" words <<<hello
}

# bats test_tags=ci
@test "messages are encrypted on the wire to and from a hub" {
	start_bookie b1
	port[h1]=$(free_port)
	start_recorder wire "${port[h1]}"
	echo "127.0.0.1:${port[b1]} plain" >>server.peers
	start_hub h1 "${as_server[@]}" --advertise "127.0.0.1:${port[wire]}"
	hub-sub "${as_client[@]}" -s x -c 0 news
	seq -f 'secret %g' 1 5000 >lines
	hub-pub "${as_client[@]}" news <lines
	hub-sub "${as_client[@]}" -s x -c 5000 news | cmp - lines
	run --separate-stderr -77 hub-pub news -m plain
	said | sed -n 1p | grep -q 'only encrypted connections of known peers'
	stop wire
	[ "$(stat -c %s wire.sent)" -gt 50000 ]
	run -1 grep -qa secret wire.sent wire.got
}

# bats test_tags=quick
@test "a hub enforces each peer's permissions and reloads them on SIGHUP" {
	start_bookie b1
	cat >server.peers <<-END
		127.0.0.1:${port[b1]} plain
		reader ${key[client]} subscribe=news.* publish=news.x
		* plain publish=news.*
	END
	start_hub h1 "${as_server[@]}"
	local hub="hub tcp://127.0.0.1:${port[h1]}"
	local needs='not permitted; this machine needs the right'
	hub-sub "${as_client[@]}" -s x -c 0 news.x
	hub-pub news.x -m one
	run --separate-stderr -77 hub-pub weather -m two
	[ "$(said | sed -n 1,2p)" = "hub-pub: $hub: $needs publish=weather
hub-pub: weather: permission denied" ]
	run --separate-stderr -77 hub-sub -s y -c 0 news.x
	[ "$(said | sed -n 1p)" = "hub-sub: $hub: $needs subscribe=news.x" ]
	run --separate-stderr -77 hub-relay --list topics
	[ "$(said | sed -n 1p)" = "hub-relay: warning: $hub: $needs monitor" ]
	# A forbidden dead-letter topic is reported once, not at every attempt.
	hub-sub "${as_client[@]}" -s x -c 0 news.z
	seq 3 | hub-pub news.z
	start dead hub-sub "${as_client[@]}" -s x -j 3 --dead-letter dead news.z -- \
	    sh -c 'echo >>tried; exit 65'
	has_tried_three() {
		[ "$(wc -l <tried)" -ge 3 ]
	}
	wait_until 60 has_tried_three
	wait_until 60 grep -q 'dead: permission denied' dead.log
	stop dead
	[ "$(grep -c 'dead: permission denied' dead.log)" -eq 1 ]
	start x hub-sub "${as_client[@]}" -s x -c 2 news.x
	wait_until 60 grep -q one x.out
	run --separate-stderr -77 hub-pub "${as_client[@]}" news.y -m two
	sed -i '/^reader/s/x$/*/' server.peers
	kill -HUP "${pid[h1]}"
	wait_until 60 grep -q 'configuration reloaded' h1.log
	hub-pub --lossy "${as_client[@]}" news.y -m two
	hub-pub "${as_client[@]}" news.x -m three
	await x
	[ "$(cat x.out)" = $'one\nthree' ]
}

@test "a bookie refuses adds from a peer that may only read" {
	echo "reader ${key[stranger]} read" >>server.peers
	start_bookie b1 "${as_server[@]}"
	bk-add "${as_client[@]}" words <<<hello
	local as_reader=(--key-file stranger.key --peers-file client.peers)
	[ "$(bk-read "${as_reader[@]}" words)" = hello ]
	run --separate-stderr -77 bk-add "${as_reader[@]}" more <<<hello
	[ "${stderr_lines[0]}" = "bk-add: bookie 127.0.0.1:${port[b1]}: $denied; the request needs the right 'add=more'" ]
	[[ $stderr = *'bk-add: more: permission denied'* ]]
}

# bats test_tags=ci
@test "a bookie enforces add and read permissions for each named log" {
	local as_other=(--key-file stranger.key --peers-file client.peers)
	local create=(bk-ledger create -E 1 -W 1 -A 1) id
	printf '%s\n' "shop ${key[client]} add=orders.* read=orders.*" \
	    "press ${key[stranger]} add=news read" >server.peers
	start_bookie b1 "${as_server[@]}"
	bk-add "${as_client[@]}" orders.eu <<<one
	bk-add "${as_other[@]}" news <<<two
	[ "$(bk-read "${as_client[@]}" orders.eu)" = one ]
	[ "$(bk-read "${as_other[@]}" orders.eu)" = one ]
	run --separate-stderr -77 bk-read "${as_client[@]}" news
	[[ $stderr = *"$denied"* ]]
	run --separate-stderr -77 bk-add "${as_other[@]}" orders.eu <<<three
	[[ $stderr = *'bk-add: orders.eu: permission denied'* ]]
	id=$("${create[@]}")
	run -77 bk-add "${as_other[@]}" "$id" <<<three
	id=$("${create[@]}" --property bk.name=news)
	bk-add "${as_other[@]}" "$id" <<<three

	sed -i '/^shop/s/$/ read=news/' server.peers
	kill -HUP "${pid[b1]}"
	wait_until 60 grep -q 'configuration reloaded' b1.log
	[ "$(bk-read "${as_client[@]}" news)" = two ]
	run -77 bk-add "${as_client[@]}" news <<<four
}

@test "a waiting reader or subscriber exits 77 when its permission is revoked" {
	echo "127.0.0.1:* plain" >>server.peers
	start_bookies 3 "${as_server[@]}"
	start_hub h1 "${as_server[@]}"
	hub-sub "${as_client[@]}" -s x -c 0 news
	mkfifo pipe
	start writer sh -c 'exec bk-add words <pipe'
	exec 7>pipe
	echo one >&7
	echo two | hub-pub news
	start reader bk-read "${as_client[@]}" --wait -f words
	start x hub-sub "${as_client[@]}" -s x news
	wait_until 60 grep -q one reader.out
	wait_until 60 grep -q two x.out

	sed -i '/^someone/d' server.peers
	kill -HUP "${pid[b1]}" "${pid[b2]}" "${pid[b3]}" "${pid[h1]}"
	await reader
	[ "$status" -eq 77 ]
	[[ $(tail -n 1 reader.log) = 'bk-read: words: permission denied; '*"'read=words'" ]]
	await x
	[ "$status" -eq 77 ]
	[ "$(tail -n 1 x.log)" = 'hub-sub: news: x: permission denied' ]
	exec 7>&-
	await writer
	[ "$status" -eq 0 ]
}

# bats test_tags=slow
@test "a hub is not ready until it can use enough bookies" {
	cp server.peers hub.peers
	echo "hub ${key[server]}" >>server.peers
	start_bookie b1 "${as_server[@]}"
	port[web]=$(free_port)
	launch_hub h1 --key-file server.key --peers-file hub.peers \
	    --metrics "127.0.0.1:${port[web]}"
	wait_until 60 grep -q 'too few bookies accept its requests' h1.log
	grep -qF "bookie 127.0.0.1:${port[b1]}: unknown peer key; to trust it, add" \
	    h1.log
	[ "$(readiness)" = $'too few bookies serve it\n503' ]
	run -1 grep -q 'serving' h1.log
	[ ! -s h1.ready ]
	cat client.peers >>hub.peers
	kill -HUP "${pid[h1]}"
	await_ready h1
	[ "$(readiness)" = $'ready\n200' ]
	hub-pub "${as_client[@]}" --lossy news -m hello
}

# readiness: prints the body and the status code of the hub's /ready page.
readiness() {
	curl -sS --max-time 10 -w '%{http_code}' "127.0.0.1:${port[web]}/ready"
}

# remove_peer PEER DAEMON: deletes PEER from the daemon's peers file and makes
# the daemon reload the file.
remove_peer() {
	sed -i "/^$1 /d" "$2.peers"
	kill -HUP "${pid[$2]}"
}

@test "removing a peer closes its incoming and outgoing connections" {
	local gone='the peer was removed from the peers file'
	port[b1]=$(free_port)
	printf '%s\n' "hub ${key[server]}" "later ${key[client]}" >b1.peers
	printf '%s\n' "127.0.0.1:${port[b1]} ${key[stranger]}" \
	    "reader ${key[client]}" >h1.peers
	start_bookie b1 --key-file stranger.key --peers-file b1.peers
	start_hub h1 --key-file server.key --peers-file h1.peers
	hub-sub "${as_client[@]}" -s x -c 0 news
	hub-pub "${as_client[@]}" -m one news
	start x hub-sub "${as_client[@]}" -s x news
	wait_until 60 grep -q one x.out

	remove_peer reader h1
	wait_until 60 grep -q "connection from .*: $gone" h1.log
	await x
	[ "$status" -eq 77 ]
	remove_peer hub b1
	wait_until 60 grep -q "connection from .*: $gone" b1.log
	echo "hub ${key[server]}" >>b1.peers
	kill -HUP "${pid[b1]}"
	echo "reader ${key[client]}" >>h1.peers
	kill -HUP "${pid[h1]}"
	hub-pub "${as_client[@]}" -m two news
	remove_peer "127.0.0.1:${port[b1]}" h1
	wait_until 60 grep -q "bookie 127.0.0.1:${port[b1]}: $gone" h1.log
}

# open_stalled_connections PORT N: opens N connections that send nothing, half a
# frame, or only the first handshake message. Then creates the file "half-open"
# and waits until the server has closed them all.
open_stalled_connections() {
	perl -MIO::Socket::INET -e '
	    my ($port, $n, $seed) = @ARGV;
	    open(my $f, "<:raw", $seed) or die;
	    read($f, my $hello, 1000);
	    $hello = substr($hello, 1, 4 + unpack("N", substr($hello, 1, 4)));
	    my @all = map {
		my $s = IO::Socket::INET->new("127.0.0.1:$port") or die "$!";
		syswrite($s, substr($hello, 0, (0, 7, 1000)[$_ % 3]));
		$s;
	    } 1 .. $n;
	    open(my $up, ">", "half-open") or die;
	    for my $s (@all) { 1 while sysread($s, my $answer, 1000) }
	' "$1" "$2" "$data/fuzz/channel/bookie-calls"
}

# bats test_tags=slow
@test "stalled handshakes use little memory and time out" {
	start_bookie b1 "${as_server[@]}"
	local before after
	before=$(resident_kib b1)
	start slow open_stalled_connections "${port[b1]}" 600
	wait_until 60 test -e half-open
	after=$(resident_kib b1)
	seq 1 1000 | bk-add "${as_client[@]}" words
	[ "$(bk-read "${as_client[@]}" words | wc -l)" -eq 1000 ]
	[ $((after - before)) -lt 6000 ]
	await slow
	[ "$status" -eq 0 ]
}

# resident_kib NAME: prints the resident memory of the process in KiB.
resident_kib() {
	awk '/^VmRSS/ { print $2 }' "/proc/${pid[$1]}/status"
}
