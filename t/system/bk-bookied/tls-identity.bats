#!/usr/bin/env bats
# A valid TLS certificate stands only for its own host or client. tls.bats has the other
# cases.
# stores: local
# files: in memory
# bats file_tags=quick

# shellcheck disable=SC2154 # variables of bats and common.bash
load ../../lib/shell/common

setup() {
	enter_own_folder
	new_cluster
	printf 'ensemble 1\nwrite-quorum 1\nack-quorum 1\n' >config
	export BK_CONFIG=$dir/config
}

make_cert() {
	"$top/t/lib/shell/make-cert" "$@"
}

# as NAME COMMAND...: runs a client with that certificate.
as() {
	"$2" --tls-cert "$1.pem" --tls-key "$1.key" --tls-ca ca.pem "${@:3}"
}

@test "a client refuses the valid certificate of another host" {
	make_cert ca server DNS:other.invalid
	start_bookie b1 --tls-cert server.pem --tls-key server.key
	run -77 bk-add --tls-ca ca.pem -m line log
	[[ $output = *'certificate is for another host'* ]]
}

@test "a valid client certificate has only the rights of its own name" {
	local name
	for name in server writer reader stranger; do
		make_cert ca "$name"
	done
	make_cert other-ca writer2
	printf '%s\n' 'writer* tls add read' 'reader tls read' >peers
	start_bookie b1 --tls-cert server.pem --tls-key server.key --tls-ca ca.pem \
	    --peers-file peers
	as writer bk-add -m line log
	[ "$(as reader bk-read log)" = line ]
	run -77 as reader bk-add -m other log
	run -77 as stranger bk-read log
	run -77 as writer2 bk-read log
}
