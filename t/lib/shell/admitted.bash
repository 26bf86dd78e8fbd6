# With $BK_TEST_ADMITTED, common.bash loads this file, and the writers of any test run as a
# machine that may only append. All other programs run as the server. The test fails if
# the gate or a bookie refuses anything.
# shellcheck shell=bash disable=SC2154 # variables of common.bash

# shellcheck source=/dev/null
. "$top/t/lib/shell/gate.bash"

new_cluster() {
	local program server_key
	port[gate]=$(free_port)
	server_key=$(bk-bookied --keygen "$dir/server.key")
	echo "* $server_key" | tee "$dir/server.peers" >"$dir/client.peers"
	echo "$HOSTNAME $(new_machine sender) own add read" >>"$dir/server.peers"
	printf '%s\n' "key-file $dir/server.key" "peers-file $dir/server.peers" \
	    >"$dir/server.conf"
	export BK_CONFIG=$dir/server.conf BK_CLUSTER=local:$dir/cluster
	mkdir "$dir/writers"
	for program in bk-add bk-ship bk-journal bk-listen; do
		printf '#!/bin/sh\nunset BK_CLUSTER\nBK_CONFIG=%s exec %s "$@"\n' \
		    "$dir/sender.conf" "$(command -v "$program")" >"$dir/writers/$program"
		chmod +x "$dir/writers/$program"
	done
	PATH=$dir/writers:$PATH
	bk-ledger cluster init && start_gate
}

check_no_refusal() {
	! grep -hE 'this key|may only append' "$dir"/*.log || fail 'an honest writer was refused'
}

teardown() {
	leave_own_folder && check_no_refusal
}
