#!/usr/bin/env bats
# Logs with unsorted times need the operator's permission, because release 0.4.0 refuses them.
# limit: 400 s
# bats file_tags=release
# suite: ops

# shellcheck disable=SC2030,SC2031,SC2034,SC2154 # variables of bats and the libraries
release=0d090dca
load ../../lib/shell/common
load ../../lib/shell/releases

setup_file() {
	build_release
}

setup() {
	enter_own_folder
	mkdir -p "$XDG_CONFIG_HOME/bk"
	echo 'ensemble 1' >"$XDG_CONFIG_HOME/bk/config"
	export TZ=UTC
}

# create RELEASE NAME: lets that release create a cluster, and selects it.
create() {
	export BK_CLUSTER=local:$dir/$2.store
	[ "$store" = local ] || BK_CLUSTER=zk://$ZK/$2-$BATS_TEST_NUMBER-$RANDOM
	$1 bk-ledger cluster init
}

oldest_is() {
	[ "$(bk-ledger cluster -J | jq -r '."oldest-release"')" = "$1" ]
}

# unsorted: prints 3,000 lines, of which every seventh is late and one is early.
unsorted() {
	perl -MPOSIX -e 'print strftime("%FT%TZ line $_\n",
	    gmtime 1700000000 + $_ - ($_ % 7 ? 0 : 50) + ($_ == 2990) * 40) for 1 .. 3000'
}

# is_exact LOG [OPTION...]: each period has the lines of unsorted that belong to it.
is_exact() {
	local period since until
	bk-read "$@" | cmp - <(unsorted)
	for period in 22:12:00-22:13:10 22:30:00-22:31:00 23:03:30-23:10:00; do
		since=2023-11-14T${period%-*}Z until=2023-11-14T${period#*-}Z
		unsorted | awk -v a="$since" -v b="$until" '$1 >= a && $1 < b' >expected
		[ -s expected ]
		bk-read --since "$since" --until "$until" "$@" | cmp - expected
	done
}

@test "an upgrade says what it excludes, and waits for the older servers" {
	create old a
	old start_bookie b1
	old start_hub h1 --shards 1
	run -77 bk-ledger cluster upgrade -y
	[[ $output = *"bookie 127.0.0.1:${port[b1]} runs an older"*'the hub on'* ]]
	stop b1
	start_bookie b1
	run -77 bk-ledger cluster upgrade -n
	[[ $output = *'the hub on'* && $output != *'bookie '* ]]
	stop h1
	start_hub h1
	run -0 bk-ledger cluster upgrade -n
	[[ $output = *'older than release 0.5.0 cannot read'* ]]
	run -1 script -qec 'bk-ledger cluster upgrade' /dev/null <<<n
	run ! oldest_is 0.5.0
	bk-ledger cluster upgrade -y
	oldest_is 0.5.0
	prints_nothing bk-ledger cluster upgrade
	[ "$(bk-ledger cluster | cut -f 1-6,8-)" = "$(old bk-ledger cluster | cut -f 1-6)" ]
	[[ $(bk-ledger status) = *'; for 0.5.0 or later'* ]]
	seq 3 | old bk-add sorted
	old bk-read sorted | cmp - <(seq 3)
}

# status_warnings: prints the warnings of a healthy cluster's status.
status_warnings() {
	bk-ledger status -J >report
	jq -r '.warnings[]?.problem' report
}

@test "status warns about older servers only if the cluster allows unsorted times" {
	create old a
	old start_bookie b1
	old start_hub h1 --shards 1
	prints_nothing status_warnings
	stop h1
	stop b1
	start_bookie b1
	start_hub h1
	bk-ledger cluster upgrade -y
	prints_nothing status_warnings

	old start_bookie b2
	old start_hub h2
	run -0 status_warnings
	[ "${#lines[@]}" -eq 2 ]
	[[ ${lines[0]} = "bookie 127.0.0.1:${port[b2]} runs an older release"* ]]
	[[ ${lines[1]} = 'the hub on '*" (process ${pid[h2]}) runs an older release"* ]]
	stop h2
	stop b2
	start_bookie b2
	prints_nothing status_warnings
}

@test "the oldest usable release counts the format of the hubs, even of stopped ones" {
	create old a
	start_bookie b1
	oldest_is 0.2.0
	old start_hub h1 --shards 4
	hub-sub -s x -c 0 t
	hub-pub -m now t
	wait_until 60 oldest_is 0.2.0
	stop h1
	stop b1
	# A shard that cannot be read may have any format.
	oldest_is 0.4.0
	start_bookie b1
	old start_hub h1
	wait_until 60 oldest_is 0.2.0
	hub-pub --delay 1d -m later t
	oldest_is 0.4.0
	stop h1 KILL
	start_hub h1
	hub-pub -m now t
	stop h1
	oldest_is 0.4.0
	[[ $(bk-ledger status -J) = *'"oldest_release":"0.4.0"'* ]]
}

@test "restore and load adopt the choice of a cluster that was not upgraded" {
	create old a
	start_bookie a
	seq 3 | bk-add log
	bk-ledger dump >metadata
	old bk-ledger dump | cmp - metadata
	bk-ledger backup saved
	bk-ledger cluster upgrade -y
	bk-ledger load <metadata
	oldest_is 0.5.0
	create new b
	bk-ledger load -n <metadata
	oldest_is 0.5.0
	bk-ledger load <metadata
	oldest_is 0.2.0
	create new c
	old start_bookie c
	bk-ledger restore saved
	oldest_is 0.2.0
	old bk-read log | cmp - <(seq 3)
}

@test "load adopts a permission that no log has used" {
	create new a
	bk-ledger dump >metadata
	create old b
	run -65 old bk-ledger load <metadata
	bk-ledger load <metadata
	oldest_is 0.5.0
}

@test "a running shipper stores unsorted times once the cluster is upgraded" {
	local n=10
	create old a
	start_bookie a
	printf '2023-11-14T22:00:%sZ x\n' 59 58 >app.log
	start shipper bk-add -F --line-time log app.log
	wait_until 60 eval 'old bk-read log | cmp -s - app.log'
	bk-ledger cluster upgrade -y
	keeps_time() {
		echo "2023-11-14T22:00:57Z $((++n))" >>app.log
		bk-read --until 2023-11-14T22:00:58Z log | grep -q .
	}
	wait_until 60 keeps_time
	run -78 old bk-read log
}

@test "an import of unsorted logs needs the permission, and keeps their periods exact" {
	local log
	create new a
	start_bookie a
	bk-ledger keygen key
	unsorted | bk-add --line-time plain
	unsorted | bk-add --line-time --seal key closed
	unsorted | bk-add --line-time --seal key --reuse-ledger parked
	unsorted >app.log
	start shipper bk-add -F --line-time --seal key open app.log
	wait_until 60 eval 'bk-read --seal key open | cmp -s - app.log'
	for log in plain closed parked open; do
		bk-ledger export $log >$log.export
	done
	create old b
	start_bookie b
	run -78 bk-ledger import plain <plain.export
	[[ $output = *"'bk-ledger cluster upgrade'"* ]]
	run -78 bk-ledger import -n plain <plain.export
	run ! old bk-ledger import plain <plain.export
	prints_nothing bk-ledger list
	bk-ledger cluster upgrade -y
	bk-ledger import plain <plain.export
	is_exact plain
	run -78 old bk-read plain
	for log in closed parked open; do
		bk-ledger import $log <$log.export
		is_exact $log --seal key
	done
}

@test "a restore of unsorted logs brings the permission, unless a bookie is older" {
	create new a
	start_bookie a
	bk-ledger keygen key
	unsorted | bk-add --line-time plain
	unsorted | bk-add --line-time --seal key --reuse-ledger secret
	bk-ledger backup saved
	create old b
	old start_bookie b
	run -77 bk-ledger restore saved
	oldest_is 0.2.0
	prints_nothing bk-ledger list
	stop b
	start_bookie b
	bk-ledger restore saved
	oldest_is 0.5.0
	is_exact plain
	is_exact secret --seal key
	run -78 old bk-read plain
}

@test "a dump of an unsorted log loads only with the permission" {
	create old a
	start_bookie a
	bk-ledger dump >before
	bk-ledger cluster upgrade -y
	unsorted | bk-add --line-time log
	bk-ledger dump >after
	stop a
	create new b
	bk-ledger load <before
	run -78 bk-ledger load <after
	[[ $output = *"'bk-ledger cluster upgrade'"* ]]
	run -78 bk-ledger load < <(grep ^ledger after)
	run -78 bk-ledger load < <(grep -E '^(name|chain|page)' after)
	prints_nothing bk-ledger list
	create old c
	bk-ledger load <after
	oldest_is 0.5.0
	start_bookie a
	is_exact log
	run -78 old bk-read log
}
