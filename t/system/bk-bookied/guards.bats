#!/usr/bin/env bats
# Each security setting either applies, or causes the same warning with -t, at startup
# and on a reload.

load ../../lib/shell/common

setup() {
	enter_own_folder
	new_cluster
	printf 'ensemble 1\nwrite-quorum 1\nack-quorum 1\n' >config
	export BK_CONFIG=$dir/config
	echo "data $dir/data" >>config
	cp config server.conf
	server=$(bk-bookied --keygen server.key)
	client=$(bk-bookied --keygen client.key)
	echo "127.0.0.1:* $server" >client.peers
}

as_server=(--key-file server.key --peers-file peers)
as_client=(--key-file client.key --peers-file client.peers)
with_tls=(--tls-cert host.pem --tls-key host.key --tls-ca ca.pem)

make_cert() {
	"$top/t/lib/shell/make-cert" "$@"
}

# issue CA NAME DAYS EXTENSION: like make_cert, with any extension.
issue() {
	make_cert "$1" "$2" "" "$3" "$4"
}

# reload NAME: sends SIGHUP, waits for the result and sets $said to the new log lines.
reload() {
	local from=$(($(wc -l <"$1.log") + 1))
	kill -HUP "${pid[$1]}"
	wait_until 60 has_reloaded "$1" "$from"
}

has_reloaded() {
	said=$(tail -n "+$2" "$1.log")
	[[ $said = *'configuration reloaded'* || $said = *'reload failed'* ]]
}

# warns TEXT PROGRAM OPTION...: the configuration check passes, with this warning only.
warns() {
	run -0 "$2" -t "${@:3}" || return
	[[ ${#lines[@]} -eq 1 && $output = *"warning: $1"* ]] ||
	    fail "expected '$1' in: $output"
}

# file_warns TEXT LINE...: both daemons warn about a peers file with these lines.
file_warns() {
	printf '%s\n' "${@:2}" >peers
	warns "peers:$1" bk-bookied "${as_server[@]}" &&
	    warns "peers:$1" hub-relay "${as_server[@]}"
}

# can_add LINE...: with this peers file at b1, a client may add. Otherwise the client
# must have been denied.
can_add() {
	printf '%s\n' "$@" >peers
	reload b1
	run bk-add -m entry "log$((++logs))"
	[[ $status = @(0|77|78) ]] || exit
	return "$((status != 0))"
}

# start_at PREFIX HOST: starts b1, which listens on PREFIX followed by a port and
# advertises HOST.
start_at() {
	port[b1]=$(free_port)
	: >peers
	start b1 with_ready_fd b1.ready bk-bookied --listen "$1${port[b1]}" \
	    --advertise "$2:${port[b1]}" --peers-file peers --ready-fd 5
	await_ready b1
}

@test "an IPv4 line matches a client of the default dual-stack socket" {
	start_at '' 127.0.0.1
	can_add '127.0.0.* plain add read'
	can_add '127.0.0.1:* plain'
	run -1 can_add '127.0.0.* plain read' '* plain'
	run -1 can_add '[::1]:* plain'
	can_add '::ffff:127.0.0.1 plain'
	can_add '*:127.0.0.1 plain'
	# The mapped line keeps the effect that it had while the IPv4 line had none.
	run -1 can_add '127.0.0.* plain' '::ffff:127.0.0.1 plain read'
	can_add '127.0.0.* plain read' '::ffff:127.0.0.1 plain'
}

@test "a mapped line matches a client of an IPv4 socket" {
	: >peers
	start_bookie b1 --peers-file peers
	can_add '::FFFF:127.0.0.* plain'
	run -1 can_add '::ffff:7f00:1 plain read' '* plain'
	run -1 can_add '::* plain'
}

@test "an IPv6 line matches in every spelling" {
	local name
	start_at '[::1]:' '[::1]'
	for name in 0:0:0:0:0:0:0:1 '[::1]' '[::0001]:*'; do
		can_add "$name plain"
	done
	run -1 can_add '::ffff:* plain'
	echo '* plain' >peers
	reload b1
	printf '%s\n' "[::1]:${port[b1]} $server" '* plain' >client.peers
	run -77 bk-add "${as_client[@]}" -m entry log
	[[ $output = *'does not match the key in client.peers'* ]]
}

@test "-t warns about each ineffective line of a peers file" {
	local name never='these rights never apply, because the peer gets those of line'
	for name in localhost 'web*' 10.0.7.0/24 10.0.7.3:3181 010.0.7.3 10.0.7 \
	    'fd00:0db8:*' '[fd00::7]:3181'; do
		file_warns '2: this line matches no client;' '# comment' "$name plain read"
	done
	file_warns '1: this line matches no client;' '10.0.7.0/24 plain'
	file_warns "2: $never 1" '* plain' '10.0.7.* plain read'
	file_warns "2: $never 1" '10.*:* plain read' '10.0.7.3 plain'
	file_warns "1: $never 2" '10.0.7.3 plain read' '::ffff:10.0.7.3 plain'
	file_warns "2: $never 1" "a $client add" "a $client read"
	file_warns "2: $never 1" "a:4080 $client" "b $client read"
	file_warns '1: the comma is taken' "a $client publish=a.*,subscribe=b.*"
	file_warns '1: the comma is taken' "a $client read=a,b"
	file_warns '1: a right with an empty pattern' "a $client add= read"
	file_warns "1: '#' starts a comment" "a $client subscribe=orders.# publish"
	file_warns '1: the rights are in a comment' "a $client # read=a"
	file_warns '1: these rights do not confine' "a $client read" '* plain'
	file_warns '2: these rights do not confine' '*.*.*.* plain read' \
	    "a $client add=a read=a"
	file_warns '1: these rights do not confine' "10.0.7.3 $client read" '10.* plain'
	echo 'app tls publish' >peers
	warns 'peers:1: this line matches no client of a hub' hub-relay --peers-file peers
	warns 'peers:1: this line matches no client, because' bk-bookied --peers-file peers
	make_cert ca host
	printf '%s\n' '* tls' 'app tls read' >peers
	warns "peers:2: $never 1" bk-bookied --peers-file peers "${with_tls[@]}"
	: >peers
	chmod 666 peers
	warns 'peers: every user can change' bk-bookied --peers-file peers
}

@test "-t accepts ordinary files without a warning" {
	make_cert ca host
	cat >peers <<-END
		bk1:3181 $server
		fra $server# the same host
		alice $client # admin
		app $(bk-bookied --keygen app.key) add=a, read="a,b" publish='#c' # read=d
		app:4080 $(sed -n 's/^# public key: //p' app.key)
		bk*.ams:3181 tls
		broker-* tls add read
		ams plain
		10.0.7.3:3181 plain
		10.0.7.3 plain
		10.0.[0-7].* plain publish read
		fd00:* plain read
		* plain subscribe=news
	END
	run -0 bk-bookied -t "${as_server[@]}" "${with_tls[@]}" --advertise 127.0.0.1
	[ -z "$output" ]
	run -0 hub-relay -t "${as_server[@]}" "${with_tls[@]}"
	[ -z "$output" ]
}

@test "-t warns about incomplete and ignored settings" {
	make_cert ca host
	warns '--tls-ca has no effect' bk-bookied --tls-ca ca.pem
	warns "host.pem: the certificate's subjectAltName" bk-bookied "${with_tls[@]}" \
	    --advertise localhost
	warns 'the daemon listens only on Unix' bk-bookied "${with_tls[@]}" --tls-only \
	    --listen unix:socket
	echo '10.0.7.3 plain read' >peers
	warns 'the daemon listens only on Unix' hub-relay --peers-file peers --listen unix:socket
	warns '--peers-file is ignored with --local' bk-bookied --local 1 --peers-file peers
	echo 'tls-client-auth yes' >>server.conf
	warns 'tls-only and tls-client-auth do not apply' hub-relay -C server.conf
	echo '* plain' >peers
	warns 'tls-only and tls-client-auth do not apply' hub-relay -C server.conf --peers-file peers
	: >revoked
	printf '%s\n' '[ca]' default_ca=own '[own]' database=revoked default_md=sha256 >ca.conf
	openssl ca -config ca.conf -gencrl -crldays 1 -cert ca.pem -keyfile ca.key -out crl.pem
	cat crl.pem >>ca.pem
	warns 'ca.pem: certificate revocation lists' bk-bookied "${with_tls[@]}"
	run -78 hub-relay -t --user no-such-user
}

@test "-t, startup, a reload and bk-ledger config print the same warning" {
	local warning
	printf '%s\n' '* plain' '127.0.0.1 plain read' >peers
	echo "peers-file $dir/peers" >>server.conf
	warning=$(bk-bookied -t -C server.conf 2>&1)
	warning=${warning#bk-bookied: warning: }
	[[ $warning = "$dir/peers:2: "* ]]
	start_bookie b1 -C server.conf
	start_hub h1 -C server.conf --shards 1
	for name in b1 h1; do
		reload "$name"
		[ "$(grep -cF "warning: $warning" "$name.log")" -eq 2 ]
	done
	run --separate-stderr -0 bk-ledger config -C server.conf
	[ "$stderr" = "bk-ledger: $warning" ]
}

@test "a failed reload says that the previous rights still apply" {
	echo '* plain' >peers
	echo "peers-file $dir/peers" >>server.conf
	start_bookie b1 -C server.conf
	start_hub h1 -C server.conf --shards 1
	start service with_ready_fd service.ready bk-ledger replicate --follow \
	    -C server.conf --ready-fd 5
	wait_until 60 test -s service.ready
	echo '* plain raed' >peers
	for name in b1 h1 service; do
		reload "$name"
		[[ $said = *'invalid right'*'previous settings and rights still apply' ]]
	done
	bk-add -m entry log
}

@test "a client warns if it connects unencrypted despite a key or tls line" {
	start_bookie b1
	start_hub h1 --shards 1
	printf '%s\n' "127.0.0.1 $server" '* plain' >client.peers
	run -0 bk-add "${as_client[@]}" -m entry log
	[[ $output = *"client.peers:1: this line does not apply to 127.0.0.1:${port[b1]},"* ]]
	printf '%s\n' '* plain' "127.0.0.1:${port[h1]} tls" >client.peers
	run -0 hub-pub --lossy --peers-file client.peers -m message news
	[[ $output = *'client.peers:2: this line does not apply to'* ]]
}

# bats test_tags=quick
@test "a key without a peers file is refused" {
	local command
	start_bookie b1 -C server.conf
	start_hub h1 --shards 1
	for command in 'bk-bookied -t' 'hub-relay -t' 'bk-bookied --listen 127.0.0.1:0' \
	    'hub-relay --listen 127.0.0.1:0' 'bk-add -m entry log' 'hub-pub -m message news'; do
		# shellcheck disable=SC2086 # a command and its options
		run -78 timeout 60 $command --key-file client.key
		[[ $output = *'--key-file needs --peers-file'* ]]
	done
	echo 'key-file server.key' >>server.conf
	reload b1
	[[ $said = *'--key-file needs --peers-file'*'reload failed'* ]]
}

# bats test_tags=quick
@test "a program's own TLS option forbids plaintext to a hub, and a shared one warns" {
	local list=(hub-relay --list topics) warning='the connection is not encrypted; TLS'
	make_cert ca host
	start_bookie b1
	start_hub h1 --shards 1 --listen "unix:$dir/socket"
	export HUB=tcp://127.0.0.1:${port[h1]}
	hub-sub -s x -c 0 news
	run -77 "${list[@]}" --tls-ca ca.pem
	[[ $output = *'refusing to connect unencrypted; TLS options do not apply'* ]]
	echo 'hub-relay.tls-ca ca.pem' >own.conf
	run -77 "${list[@]}" -C own.conf
	echo 'tls-ca ca.pem' >shared.conf
	run -77 "${list[@]}" -C shared.conf --tls-cert host.pem --tls-key host.key
	run -0 "${list[@]}" -C shared.conf
	[[ $output = *"$warning"* ]]
	run -0 hub-pub -C shared.conf -m message news
	[[ ${#lines[@]} -eq 1 && $output = *"$warning"* ]]

	# status must still notice a hub that hangs.
	suspend_process h1
	run -1 bk-ledger status --tls-ca ca.pem
	kill -CONT "${pid[h1]}"
	[[ $output = *"127.0.0.1:${port[h1]}"* ]]

	# Neither applies to a Unix socket or to a connection with keys.
	run --separate-stderr -0 "${list[@]}" --tls-ca ca.pem --hub "unix:$dir/socket"
	[ -z "$stderr" ]
	stop h1
	printf '%s\n' "127.0.0.1:${port[b1]} plain" "app $client" >peers
	start_hub h1 "${as_server[@]}"
	run --separate-stderr -0 "${list[@]}" --tls-ca ca.pem "${as_client[@]}"
	[ -z "$stderr" ]
	run -0 hub-pub -C shared.conf "${as_client[@]}" -m message news
	[ -z "$output" ]
}

@test "a reload applies added security settings and keeps removed ones" {
	start_bookie b1
	start_hub h1 -C server.conf --shards 1
	hub-sub -s x -c 0 news
	hub-pub -m one news
	start x hub-sub -s x news
	wait_until 60 grep -q one x.out
	printf '%s\n' "127.0.0.1:${port[b1]} plain" "app $client" >peers
	echo 'peers-file missing' >>server.conf
	reload h1
	[[ $said = *'error: missing: No such file'* ]]
	cp config server.conf
	reload h1
	[[ $said != *'warning: '* && $said != *'error: '* ]]

	printf '%s\n' 'key-file server.key' 'peers-file peers' >>server.conf
	reload h1
	await x
	[ "$status" -eq 77 ]
	run -77 hub-pub -m two news
	hub-pub "${as_client[@]}" -m two news

	rm server.key
	echo "127.0.0.1:* $(hub-relay --keygen server.key)" >client.peers
	{ cat config; echo 'metrics 127.0.0.1:0'; } >server.conf
	reload h1
	[[ $said = *'warning: peers-file: the setting was removed, but stays in effect'* ]]
	[[ $said = *'warning: metrics: the new value takes effect only when'* ]]
	run -77 hub-pub -m three news
	hub-pub "${as_client[@]}" -m three news
}

# follow OPTION...: starts a reader that keeps a connection to the bookie open.
follow() {
	start reader bk-read "$@" -f log 7>&-
	wait_until 60 grep -q one reader.out
}

# is_disconnected: a reload of b1 ends the reader.
is_disconnected() {
	reload b1
	await reader
	[[ $status = 7[78] ]] || fail "the reader exited $status"
}

@test "a reload closes the connections that new TLS settings refuse" {
	make_cert ca host
	make_cert client-ca app DNS:app
	cat ca.pem client-ca.pem >trusted.pem
	start_bookie b1 -C server.conf
	printf 'tls-%s\n' 'cert host.pem' 'key host.key' 'ca trusted.pem' >>server.conf
	reload b1
	mkfifo pipe
	start writer sh -c 'exec bk-add "$@" log <pipe' sh "${with_tls[@]}"
	exec 7>pipe
	echo one >&7
	follow --wait
	echo 'tls-only yes' >>server.conf
	is_disconnected
	grep -q 'TLS settings no longer accept this connection' b1.log
	follow --tls-ca ca.pem
	echo 'tls-client-auth yes' >>server.conf
	is_disconnected
	follow --tls-ca ca.pem --tls-cert app.pem --tls-key app.key
	cp ca.pem trusted.pem
	is_disconnected
	echo two >&7
	exec 7>&-
	await writer
	[ "$status" -eq 0 ]
	[ "$(bk-read "${with_tls[@]}" log)" = $'one\ntwo' ]
}

@test "a busy hub switches to TLS on a reload without failing a message" {
	make_cert ca host
	start_bookie b1 -C server.conf "${with_tls[@]}"
	start_hub h1 --shards 1
	hub-sub -s x -c 0 news
	hub-pub -m 0 news
	# The stopped bookie keeps the hub's requests outstanding during the reload.
	suspend_process b1
	start publisher hub-pub -m 1 news
	wait_until 60 has_unread_input "${port[b1]}"
	echo 'tls-ca ca.pem' >>config
	reload h1
	echo 'tls-only yes' >>server.conf
	kill -HUP "${pid[b1]}"
	kill -CONT "${pid[b1]}"
	await publisher
	[ "$status" -eq 0 ]
	wait_until 60 grep -q 'configuration reloaded' b1.log
	hub-pub -m 2 news
	[ "$(hub-sub -s x -c 3 news)" = "$(seq 0 2)" ]
	run -1 grep -E 'removed from the peers file|denied' h1.log
}

# has_unread_input PORT: the server on PORT has not read all that its clients sent.
has_unread_input() {
	awk -v at="$(printf :%04X "$1")" '$2 ~ at "$" && $4 == "01" && $5 !~ /:0+$/ { found = 1 }
	    END { exit !found }' /proc/net/tcp
}

@test "an expired issuer or CA fails -t, and a reload keeps the valid files" {
	local expired="host.pem: the certificate of the issuer 'middle' has expired"
	make_cert ca host
	start_bookie b1 "${with_tls[@]}"
	issue ca middle -1 basicConstraints=critical,CA:TRUE
	make_cert middle host
	cat middle.pem >>host.pem
	run -78 bk-bookied -t --tls-cert host.pem --tls-key host.key
	[[ $output = *"$expired"* ]]
	run -78 hub-relay -t "${with_tls[@]}"
	[[ $output = *"$expired"* ]]
	reload b1
	[[ $said = *"error: $expired"* ]]
	bk-add --tls-ca ca.pem -m entry log

	# An expired certificate that the chain does not need is harmless.
	make_cert ca host
	cat middle.pem >>host.pem
	cat middle.pem >>ca.pem
	bk-bookied -t "${with_tls[@]}"
	cp middle.pem ca.pem
	run -78 bk-bookied -t "${with_tls[@]}"
	[[ $output = *'ca.pem: every CA certificate has expired'* ]]
}

@test "both sides warn about a host name that is only in the common name" {
	make_cert ca host
	issue ca localhost 2 basicConstraints=CA:FALSE
	warns "localhost.pem: the certificate's subjectAltName" bk-bookied \
	    --tls-cert localhost.pem --tls-key localhost.key
	start_bookie b1 --advertise localhost --tls-cert localhost.pem --tls-key localhost.key
	run -0 bk-add --tls-ca ca.pem -m entry log
	[[ $output = *'localhost: '*'only in its common name'* ]]
}

@test "a forwarder does not bypass the hub's peers file" {
	start_bookie b1
	printf '%s\n' "127.0.0.1:${port[b1]} plain" "app $client" >peers
	start_hub h1 --shards 1 --listen "unix:$dir/socket" "${as_server[@]}"
	port[inetd]=$(free_port)
	echo "exec hub-relay --hub unix:$dir/socket,tcp://127.0.0.1:${port[h1]}" >forward
	start inetd socat "TCP-LISTEN:${port[inetd]},bind=127.0.0.1,reuseaddr,fork" \
	    'EXEC:sh forward,nofork'
	wait_until 60 listens "${port[inetd]}"
	run -77 hub-pub --hub "tcp://127.0.0.1:${port[inetd]}" -m one news
	hub-pub --lossy --hub "tcp://127.0.0.1:${port[inetd]}" "${as_client[@]}" -m one news
}
