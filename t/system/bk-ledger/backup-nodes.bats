#!/usr/bin/env bats
# A backup has the cluster-wide metadata nodes, and the manual accounts for all others.
# stores: local zk
# files: in memory

load ../../lib/shell/common
load ../../lib/shell/backup
load ../../lib/shell/damage

# listed FIRST LAST: prints the nodes that bk-disk(5) lists between these lines.
listed() {
	sed -n "/^$1/,/^$2/p" "$top/man/bk-disk.5" | grep -oE -- ' (/|-bk/)[A-Za-z/-]+|^-bk/[a-z-]+' |
	    tr -d ' ' | sort
}

saved_kinds() {
	listed 'A backup saves the ledgers' 'A backup omits these nodes'
}

# Prints the kinds on standard input that the manual lists neither as saved nor as omitted.
unlisted() {
	sort -u | comm -23 - <(listed '.Ss Metadata nodes in a backup' .Sh)
}

# Prints the kind of each node in the cluster, except those of ledgers.
kinds_in_cluster() {
	tree-check "$BK_CLUSTER" nodes |
	    grep -oP '^/(ledgers|'"${BK_CLUSTER##*/}"')\K(-bk/((ping|reclaim|declines)-|[^/]+)|/underreplication/[^/]+|/(?!underreplication|\d)[^/]+)' |
	    sort -u
}

# bats test_tags=store:local
@test "each kind of node in the source is listed as saved or as omitted" {
	cd "$top"
	grep -rhzoP --include='*.[ch]' \
	    '"\K(-bk/[a-z][a-z-]*|/underreplication/\w+)|bk_tree_(path|list)\([^";]*"\K/(?!underreplication|L%|V_)[A-Za-z][\w-]*' \
	    lib bk-* hub-* | tr '\0' '\n' >"$dir/kinds"
	[ "$(sort -u "$dir/kinds" | wc -l)" -gt 30 ]
	prints_nothing unlisted <"$dir/kinds"
	[ "$(echo -bk/new | unlisted)" = -bk/new ]
}

@test "the nodes that are listed as saved come back" {
	one_shard
	seq 3 | xargs -n 1 bk-add app -m
	hub-pub --lossy -m 1 jobs
	bk-ledger delete -y --force "$(bk-ledger list -o '%l\n' app | sed -n 2p)"
	bk-ledger cluster set lost-delay=17m
	bk-ledger replicate --off=1h
	printf 'bk-admitted 1\nkey web7 %s own\n' "$(bk-bookied --keygen key)" >admitted
	printf 'admitted\t-\t%s\n' "$(base64 -w 0 admitted)" | bk-ledger load
	bk-ledger check
	echo 'keep-time 30d' | tree-check "$BK_CLUSTER" put -bk/default-retention
	bk-ledger backup saved
	tree-check "$BK_CLUSTER" get -bk/replication-off >end
	kinds_in_cluster | prints_nothing unlisted
	replace_cluster 1
	run -0 bk-ledger restore saved
	[[ $output = *'automatic repair was suspended'* ]]
	kinds_in_cluster | prints_nothing unlisted
	[ "$(saved_kinds | wc -l)" -gt 5 ]
	prints_nothing comm -23 <(saved_kinds) <(kinds_in_cluster)
	[ "$(bk-ledger cluster -o '%d %R')" = '1020 off' ]
	tree-check "$BK_CLUSTER" get -bk/replication-off | cmp - end
	bk-ledger check
}

@test "a new ledger does not get the id of one whose deletion was forced" {
	local id
	single_copy_cluster
	seq 2 | xargs -n 1 bk-add app -m
	id=$(bk-ledger list -o '%l\n' app | tail -n 1)
	bk-ledger delete -y --force "$id"
	bk-ledger backup saved
	replace_cluster 1
	bk-ledger restore saved
	[ "$(bk-ledger create)" -gt "$id" ]
	[ "$(bk-ledger cluster -o %R)" = on ]
}

# bats test_tags=store:local
@test "entries from before a jump of the clock do not expire after a restore" {
	local jump=$build/t/preload/clock_jump.so
	single_copy_cluster
	seq 2 | xargs -n 1 bk-add --keep-time 30d app -m
	bk-ledger compact
	# The clock is set 40 days ahead, and stays there.
	LD_PRELOAD=$jump bk-ledger compact
	LD_PRELOAD=$jump bk-ledger backup saved
	replace_cluster 1
	LD_PRELOAD=$jump bk-ledger restore --age-limits keep saved
	LD_PRELOAD=$jump bk-add -m 3 app
	[ "$(bk-read app | xargs)" = '1 2 3' ]
	# The limit still applies to the time that really passes.
	perl -e 'print pack "q2", 80 * 86400, 40 * 86400' >offset
	CLOCK_OFFSET_FILE=offset LD_PRELOAD=$jump bk-add -m 4 app
	[ "$(bk-read app | head -n 1)" != 1 ]
}
