#!/usr/bin/env bats
# "bk-ledger status" warns about a secured cluster of bk-server that has no gates yet.
# stores: zk
# files: in memory

load ../../lib/shell/common

# with_etc COMMAND...: runs the command with the folder "etc" in place of /etc.
with_etc() {
	unshare -Urm sh -c 'mount --bind etc /etc && exec "$@"' sh "$@"
}

# The owners of a ZooKeeper of their own get the same folders of keys from bk-ledger.
start_protected_cluster() {
	new_cluster
	export BK_CONFIG=$dir/config
	printf '%s 1\n' ensemble write-quorum ack-quorum >config
	(umask 077 && echo writer:secret >writer.auth)
	echo "auth-file $dir/writer.auth" >>config
	bk-ledger cluster protect
	start_bookie b1
	start repair with_ready_fd repair.ready bk-ledger replicate --follow --ready-fd 5
	await_ready repair
	mkdir -p etc/bk/{client,server}-keys
}

# bats test_tags=store:zk
@test "only an unconverted server of bk-server is warned, and no alarm goes off" {
	start_protected_cluster
	run -0 with_etc bk-ledger status --strict
	[[ $output != *warning* ]]
	touch etc/bk/server-keys/quorum.auth
	run -0 with_etc bk-ledger status --strict
	[[ $output = *$'warning\tthe cluster is exposed'*'Converting a cluster to gates'* ]]
	with_etc bk-ledger status -J | jq -e '.healthy and (.warnings | length) == 1'
	prints_nothing with_etc bk-ledger status --strict -q
	stop repair
	run -1 with_etc bk-ledger status --strict -q
	rmdir etc/bk/client-keys
	run -1 with_etc bk-ledger status
	[[ $output != *exposed* ]]
}
