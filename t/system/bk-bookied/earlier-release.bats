#!/usr/bin/env bats
# No program works beside a bookie whose release could delete entries early. The registration
# that such a bookie has left behind blocks nothing.
# stores: local zk
# limit: 300 s

# shellcheck disable=SC2154 # variables of bats and common.bash
load ../../lib/shell/common

setup() {
	enter_own_folder
	new_cluster
	[ "$store" != local ] || bk-ledger cluster init
}

# start_as VERSION NAME [OPTION...]: starts a copy of bk-bookied that announces this version.
start_as() {
	local current
	current=$(bk-bookied --version | awk '{ print $2; exit }')
	mkdir "$2.bin"
	VERSION=$1 CURRENT=$current perl -0777 -pe \
	    's/\Q$ENV{CURRENT}\E\0/pack "a" . length $&, $ENV{VERSION}/ge' \
	    "$build/bin/bk-bookied" >"$2.bin/bk-bookied"
	chmod +x "$2.bin/bk-bookied"
	LD_LIBRARY_PATH=$build/lib/bk PATH=$dir/$2.bin:$PATH \
	    start_bookie "$2" --id "$2" "${@:3}"
}

is_refused() {
	run -76 timeout 60 "$@"
	[[ $output = *'bookie old runs a release before 0.3.0'*'bk-upgrade(7)'* ]]
}

refuses_bookie() {
	is_refused bk-bookied --id new --listen 127.0.0.1:0 --data new
}

# bats test_tags=quick
@test "a writer refuses to work beside a bookie of 0.2.0" {
	start_as 0.2.0 old
	is_refused bk-add -E 1 -W 1 -A 1 -m line log
	stop old
	start_bookie old --id old
	prints_nothing bk-ledger logs
}

@test "a bookie refuses to work beside a bookie of 0.1.0, which announces no version" {
	start_as '' old
	refuses_bookie
}

@test "a killed bookie of 0.2.0 does not prevent the upgrade" {
	start_as 0.2.0 old
	stop old KILL
	start_bookie new
	start_bookie old --id old
	bk-add -E 2 -W 2 -A 2 -m line log
}

# bats test_tags=quick
@test "a persistent registration of 0.2.0 counts only while its bookie runs" {
	start_as 0.2.0 old --stay-listed
	refuses_bookie
	stop old
	start_bookie new
	bk-ledger bookies -J | jq -se 'any(.version == "0.2.0")'
	bk-ledger create -E 1 -W 1 -A 1 log
}

@test "a registration without a version, like that of Apache's bookie, is accepted" {
	start apache tree-check "$BK_CLUSTER" register 127.0.0.1:1
	wait_until 60 eval 'bk-ledger bookies | grep 127.0.0.1:1'
	start_bookie new
}

@test "status warns about a bookie of an unsupported release, but not about 0.7.0" {
	start_as 0.6.0 old
	start_as 0.7.0 supported
	start_bookie new
	run bk-ledger status
	[[ $output = *'bookie old runs release 0.6.0, which is not supported'* ]]
	[ "$(grep -c 'not supported' <<<"$output")" -eq 1 ]
}

@test "a new cluster has the node allows-lag, and a bookie adds it to an old one" {
	tree-check "$BK_CLUSTER" remove -bk/allows-lag
	start_bookie b1
	[ "$(tree-check "$BK_CLUSTER" get -bk/allows-lag)" = 0.5.0 ]
}

# bats test_tags=quick
@test "a dump has the record lag, and a load and a restore create the node allows-lag" {
	start_bookie b1
	bk-add -E 1 -W 1 -A 1 -m line log
	tree-check "$BK_CLUSTER" remove -bk/allows-lag
	bk-ledger dump | tee metadata | grep -x $'lag\t-\tMC41LjA='
	bk-ledger backup saved

	export BK_CLUSTER=local:$dir/loaded
	bk-ledger cluster init
	tree-check "$BK_CLUSTER" remove -bk/allows-lag
	bk-ledger load <metadata
	tree-check "$BK_CLUSTER" get -bk/allows-lag

	export BK_CLUSTER=local:$dir/restored
	start_bookie b2
	tree-check "$BK_CLUSTER" remove -bk/allows-lag
	bk-ledger restore saved
	tree-check "$BK_CLUSTER" get -bk/allows-lag
}

@test "cluster upgrade says that it is no longer needed" {
	run -64 bk-ledger cluster upgrade -y
	[[ $output = *'no longer needed'* ]]
}
