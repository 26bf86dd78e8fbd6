#!/usr/bin/env bats
# The current programs read each stored form of the list of admitted keys.
# suite: ops

load ../lib/shell/common

# unpack NAME
unpack() {
	tar x --zstd -f "$top/t/upgrade/admitted/$1.tar.zst"
	export BK_CLUSTER=local:$dir/store
}

listed=$'web7\town read="my topic" max-logs=5'

# start_daemon NAME COMMAND...
start_daemon() {
	STATE_DIRECTORY=$dir/$1 start "$1" with_ready_fd "$1.ready" "${@:2}" \
	    --key-file server.key --peers-file peers --ready-fd 5
	await_ready "$1"
}

start_b1() { start_daemon b1 bk-bookied --id b1 --listen 127.0.0.1:0 --journal b1 --data b1; }
start_gate() { start_daemon gate bk-gate --listen "${gate:=127.0.0.1:$(free_port)}"; }

add_with() {
	bk-add --key-file "$1.key" --peers-file peers -E 1 -W 1 -A 1 -m line "$2"
}

@test "the store's list and the bookie's copy are read" {
	unpack version-1
	[ "$(bk-ledger admit)" = "$listed" ]
	start_b1
	wait_until 30 add_with old app.web7
	add_with new app.web7
	run -77 add_with gone app.gone
	run -1 grep 'cannot read' b1.log
}

# The metadata loses the list, so only the daemons' copies remain.
lose_list() {
	rm -f revoked
	tree-check "$BK_CLUSTER" remove -bk/admitted
}

has_revocation() {
	tree-check "$BK_CLUSTER" get -bk/admitted 2>/dev/null | grep '^revoked gone '
}

@test "a bookie and a hub restore the revocations from their copies, and a gate also the keys" {
	unpack version-1-with-gate
	lose_list
	start_b1
	wait_until 60 has_revocation
	stop b1
	lose_list
	rm b1/admitted
	start_b1
	run -1 has_revocation
	start_daemon hub hub-relay --listen 127.0.0.1:0 -E 1 -W 1 -A 1
	wait_until 60 has_revocation
	stop hub
	stop b1
	lose_list
	start_gate
	wait_until 60 has_revocation
	[ "$(bk-ledger admit)" = "$listed" ]
}

@test "a machine continues the parked ledger to which a gate has given bk.created.at" {
	local machine=(--key-file old.key --peers-file peers)
	unpack version-1-with-gate
	start_b1
	start_gate
	machine+=(--cluster "bk://$gate")
	# By default, a ledger is continued for only a day.
	bk-ledger set --key-file server.key --peers-file peers --roll-time 30000d dated.web7
	bk-add "${machine[@]}" --reuse-ledger -m 3 dated.web7
	bk-ledger close --key-file server.key --peers-file peers dated.web7
	[ "$(bk-read "${machine[@]}" --since @1 -o '%e:%s ' dated.web7)" = '0:1 0:2 1:3 ' ]
	bk-ledger show -J "$(bk-ledger list -o '%l\n' dated.web7 | tail -n 1)" |
	    jq -e '.properties["bk.created.at"]'
}

@test "the origin of a gate's copy tells a change of the rights from a restore" {
	local rights=$listed' admin=kv max-growth=8m'
	unpack version-1-with-origin
	[ "$(bk-ledger admit)" = "$rights" ]
	cp -a gate saved-gate
	bk-ledger admit --rights web7 read
	bk-ledger dump >wider
	start_gate
	stop gate
	[ "$(bk-ledger admit)" = $'web7\town read' ]
	rm -r store gate
	mv saved-gate gate
	bk-ledger load --key-file server.key --peers-file peers <wider
	start_gate
	wait_until 60 eval '[[ $(bk-ledger admit) = *"my topic"* ]]'
}

@test "the grants in the store outweigh a copy from before the restore" {
	unpack version-1-with-grants
	grep -q '^node .* 1$' gate/admitted.origin
	sed -i 's/ read="my topic"//' gate/admitted
	sed -i '/^node/s/ 1$/ 0/' gate/admitted.origin
	start_gate
	wait_until 60 grep -q '^node .* 1$' gate/admitted.origin
	[ "$(bk-ledger admit)" = "$listed" ]
}

@test "a dump and the file of revocations are read" {
	unpack version-1
	rm -r store
	run -0 bk-ledger load --key-file server.key --peers-file peers <metadata
	[[ $output != *'cannot read'* ]]
	[ "$(bk-ledger admit)" = "$listed" ]
}

@test "a backup is read" {
	unpack version-1
	rm -r store b1 revoked
	start_b1
	bk-ledger restore --key-file server.key --peers-file peers backup
	[ "$(bk-ledger admit)" = "$listed" ]
	bk-ledger revoke gone
}

@test "a list of a newer version is refused" {
	unpack version-1
	run bk-ledger load < <(printf 'admitted\t-\t%s\n' "$(echo bk-admitted 2 | base64)")
	[[ $status != 0 && $output = *newer* ]]
	[ "$(bk-ledger admit)" = "$listed" ]
}
