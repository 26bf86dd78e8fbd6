#!/usr/bin/env bats
# Files with secrets that other users can read.
# files: in memory

load ../../lib/shell/common

exposed='the file holds a secret but is accessible to all users'

@test "a password file that all users can read works, with a warning" {
	install -m 644 <(echo hunter2) pw
	run -0 bk-add --password-file pw -m x app
	[[ $output == *"pw: $exposed"* ]]
	chmod 640 pw
	run -0 bk-read --password-file pw app
	[ "$output" = x ]
}

@test "a dump that all users can read causes a warning if it holds a password" {
	umask 022
	bk-add -m x open
	run -0 sh -c 'bk-ledger dump >dump'
	[ -z "$output" ]
	install -m 600 <(echo hunter2) pw
	bk-add --password-file pw -m x app
	run -0 sh -c 'bk-ledger dump >dump'
	[[ $output == *"/dump: $exposed"* ]]
	run -0 sh -c 'umask 077; bk-ledger dump >private'
	[ -z "$output" ]
}

@test "-t warns about a TLS key that all users can read" {
	"$top/t/lib/shell/make-cert" ca host
	cat host.pem host.key >both.pem
	chmod 644 host.key host.pem both.pem
	run -0 bk-bookied -t --tls-cert host.pem --tls-key host.key
	[[ $output == *"host.key: $exposed"* ]]
	run -0 bk-bookied -t --tls-cert both.pem
	[[ $output == *"both.pem: $exposed"* ]]
	chmod 640 host.key
	run -0 bk-bookied -t --tls-cert host.pem --tls-key host.key
	[[ $output != *"$exposed"* ]]
}

# bats test_tags=root
@test "a key that belongs to another user and that all can read causes a warning" {
	bk-bookied --keygen key
	bk-ledger keygen seal
	chown 12345 key seal
	chmod 644 key seal
	echo '* plain' >peers
	run -0 bk-add --key-file key --peers-file peers --seal seal -m x app
	[[ $output == *"key: $exposed"* && $output == *"seal: $exposed"* ]]
}
