#!/usr/bin/env bats
# The current programs read each stored form of the list of admitted keys.
# suite: ops

load ../lib/shell/common

setup() {
	enter_own_folder
	tar x --zstd -f "$top/t/upgrade/admitted/version-1.tar.zst"
	export BK_CLUSTER=local:$dir/store
}

listed=$'web7\town read="my topic" max-logs=5'

start_b1() {
	start b1 with_ready_fd b1.ready bk-bookied --key-file server.key --peers-file peers \
	    --id b1 --listen 127.0.0.1:0 --journal b1 --data b1 --ready-fd 5
	await_ready b1
}

add_with() {
	bk-add --key-file "$1.key" --peers-file peers -E 1 -W 1 -A 1 -m line "$2"
}

@test "the store's list and the bookie's copy are read" {
	[ "$(bk-ledger admit)" = "$listed" ]
	start_b1
	wait_until 30 add_with old app.web7
	add_with new app.web7
	run -77 add_with gone app.gone
	run -1 grep 'cannot read' b1.log
}

@test "a dump and the file of revocations are read" {
	rm -r store
	run -0 bk-ledger load --key-file server.key --peers-file peers <metadata
	[[ $output != *'cannot read'* ]]
	[ "$(bk-ledger admit)" = "$listed" ]
}

@test "a backup is read" {
	rm -r store b1 revoked
	start_b1
	bk-ledger restore --key-file server.key --peers-file peers backup
	[ "$(bk-ledger admit)" = "$listed" ]
	bk-ledger revoke gone
}

@test "a list of a newer version is refused" {
	run bk-ledger load < <(printf 'admitted\t-\t%s\n' "$(echo bk-admitted 2 | base64)")
	[[ $status != 0 && $output = *newer* ]]
	[ "$(bk-ledger admit)" = "$listed" ]
}
