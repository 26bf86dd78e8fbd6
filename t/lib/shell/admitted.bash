# With $BK_TEST_ADMITTED, common.bash loads this file, and the writers of any test run as a
# machine that may only append. All other programs run as the server. The test fails if
# the gate or a bookie refuses anything.
# shellcheck shell=bash disable=SC2034,SC2154 # variables of common.bash

# shellcheck source=/dev/null
. "$top/t/lib/shell/gate.bash"

# wrap MACHINE PROGRAM...: adds the machine's settings to those that the test gives a program.
wrap() {
	local program
	for program in "${@:2}"; do
		cat >"$dir/wrappers/$program" <<-END
			#!/bin/sh
			[ $1 = server ] || unset BK_CLUSTER
			cat "\${BK_CONFIG:-\$XDG_CONFIG_HOME/bk/config}" '$dir/$1.conf' \\
			    >'$dir/wrappers/'\$\$.conf 2>/dev/null
			BK_CONFIG='$dir/wrappers/'\$\$.conf exec '$(command -v "$program")' "\$@"
		END
		chmod +x "$dir/wrappers/$program"
	done
}

new_cluster() {
	port[gate]=$(free_port)
	echo "* $(bk-bookied --keygen "$dir/server.key")" |
	    tee "$dir/server.peers" >"$dir/client.peers"
	echo "$HOSTNAME $(new_machine sender) own add read" >>"$dir/server.peers"
	printf '%s\n' "key-file $dir/server.key" "peers-file $dir/server.peers" \
	    >"$dir/server.conf"
	export BK_CLUSTER=local:$dir/cluster
	mkdir "$dir/wrappers"
	wrap sender bk-add bk-ship bk-journal bk-listen
	wrap server bk-bookied bk-gate bk-ledger bk-read
	PATH=$dir/wrappers:$PATH
	bk-ledger cluster init && start_gate
}

check_no_refusal() {
	! grep -hE 'this key|may only append' "$dir"/*.log || fail 'an honest writer was refused'
}

teardown() {
	leave_own_folder && check_no_refusal
}
