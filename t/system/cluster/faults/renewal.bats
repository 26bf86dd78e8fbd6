#!/usr/bin/env bats
# Running clients continue, without a signal, while keys, certificates and peers
# files are replaced.

load ../../../lib/shell/common

setup() {
	enter_own_folder
	new_cluster
	printf 'ensemble 1\nwrite-quorum 1\nack-quorum 1\n' >config
	export BK_CONFIG=$dir/config
	: >app.log
}

make_cert() {
	"$top/t/lib/shell/make-cert" "$@"
}

# start_clients OPTION...: ships app.log to a named log, and follows that log.
start_clients() {
	start shipper bk-ship --plain "$@" -F app app.log
	start follower bk-read "$@" -F --wait app
	passes first
}

# passes LINE: the running clients carry this line from app.log to their output.
passes() {
	echo "$1" >>app.log
	wait_until 60 grep -qx "$1" follower.out
}

keygen() {
	local name
	for name; do
		bk-bookied --keygen "$name.key" >"$name.pub"
	done
}

@test "a shipper and a follower survive a new key of the bookie, and one of their own" {
	keygen old new client renewed
	printf '%s\n' "127.0.0.1:* $(<old.pub)" "client $(<client.pub)" >peers
	start_bookie b1 --key-file old.key --peers-file peers
	start_clients --key-file client.key --peers-file peers

	echo "127.0.0.1:* $(<new.pub)" >>peers
	stop b1
	start_bookie b1 --key-file new.key --peers-file peers
	passes second

	mv renewed.key client.key
	printf '%s\n' "127.0.0.1:* $(<new.pub)" "client $(<renewed.pub)" >peers
	kill -HUP "${pid[b1]}"
	wait_until 60 grep -q 'removed from the peers file' b1.log
	passes third
	cmp follower.out app.log
}

@test "unencrypted clients switch to keys when the bookie starts to require them" {
	keygen server client
	echo '127.0.0.1* plain' | tee server.peers >client.peers
	start_bookie b1 --key-file server.key --peers-file server.peers
	start_clients --key-file client.key --peers-file client.peers
	echo "127.0.0.1:* $(<server.pub)" >client.peers
	echo "client $(<client.pub)" >server.peers
	kill -HUP "${pid[b1]}"
	wait_until 60 grep -q 'removed from the peers file' b1.log
	passes second
}

@test "a shipper and a follower survive the move to a new CA" {
	local server=(--tls-cert server.pem --tls-key server.key --tls-ca ca.pem
	    --tls-client-auth)
	make_cert ca server
	make_cert ca client
	start_bookie b1 "${server[@]}"
	start_clients --tls-cert client.pem --tls-key client.key --tls-ca ca.pem
	rm ca.pem
	make_cert ca server
	make_cert ca client
	stop b1
	start_bookie b1 "${server[@]}"
	passes second
}

@test "a subscriber and a hub survive new keys of the hub and the bookie" {
	local peers=(--peers-file peers)
	keygen bookie hub client bookie2 hub2
	for name in bookie hub client; do echo "* $(<$name.pub)"; done >peers
	start_bookie b1 --key-file bookie.key "${peers[@]}"
	start_hub h1 --shards 1 --key-file hub.key "${peers[@]}"
	hub-sub --key-file client.key "${peers[@]}" -s app -c 0 news
	start sub hub-sub --key-file client.key "${peers[@]}" -s app news
	hub-pub --key-file client.key "${peers[@]}" -m first news
	wait_until 60 grep -qx first sub.out

	for name in bookie2 hub2; do echo "* $(<$name.pub)"; done >>peers
	stop b1
	start_bookie b1 --key-file bookie2.key "${peers[@]}"
	hub-pub --key-file client.key "${peers[@]}" -m second news
	stop h1
	start_hub h1 --shards 1 --key-file hub2.key "${peers[@]}"
	hub-pub --key-file client.key "${peers[@]}" -m third news
	wait_until 60 grep -qx third sub.out
	grep -qx second sub.out
}

@test "a follower reads the encryption key file again when it needs a new key" {
	start_bookie b1
	bk-ledger keygen seal >id
	bk-add --seal seal -m first app
	start follower bk-read --seal seal -F app
	wait_until 60 grep -qx first follower.out
	bk-ledger keygen new >id
	cat seal >>new
	mv new seal
	bk-add --seal seal -m second app
	wait_until 60 grep -qx second follower.out
}

@test "a client whose key was withdrawn still exits 77" {
	keygen server client
	printf '%s\n' "127.0.0.1:* $(<server.pub)" "client $(<client.pub)" >peers
	start_bookie b1 --key-file server.key --peers-file peers
	start_clients --key-file client.key --peers-file peers
	sed -i /^client/d peers
	kill -HUP "${pid[b1]}"
	await follower
	[ "$status" -eq 77 ]
}

@test "status reports a certificate that expires soon, until it is renewed" {
	with_clock -360d openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 \
	    -nodes -subj /CN=ca -days 3650 -keyout ca.key -out ca.pem 2>/dev/null
	with_clock -360d "$top/t/lib/shell/make-cert" ca server IP:127.0.0.1 365
	start_bookie b1 --tls-cert server.pem --tls-key server.key
	run -1 bk-ledger status
	[[ $output = *"the TLS certificate of bookie 127.0.0.1:${port[b1]} expires in 5 day(s)"* ]]
	run -1 bk-ledger status --tls-ca ca.pem --tls-cert server.pem --tls-key server.key
	[[ $output = *'the TLS certificate of this program expires in 5 day(s)'* ]]

	make_cert ca server IP:127.0.0.1 3
	kill -HUP "${pid[b1]}"
	wait_until 60 bk-ledger status
	run --separate-stderr -0 bk-ledger status
	[[ $stderr = *'expires in 3 day(s)' ]]
	run --separate-stderr -1 bk-ledger status --strict -q
	[[ $output = $'warning\t'*$'expires in 3 day(s)\nfix\tsystemctl reload'* ]]
	run -1 with_clock +3285d bk-ledger status --tls-ca ca.pem
	[[ $output = *'the CA certificate of this program expires in 5 day(s)'* ]]
}
