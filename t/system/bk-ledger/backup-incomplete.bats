#!/usr/bin/env bats
# A bad ledger makes a backup incomplete, and such a backup restores everything else.
# files: in memory

# shellcheck disable=SC2154 # variables of common.bash and rules.bash
load ../../lib/shell/common
load ../../lib/shell/backup
load ../../lib/shell/damage
load ../../lib/shell/gate
load ../bk-gate/rules

huge=1000000000000000

# write_raw COMMAND...: sends the commands as the server, which may store anything.
write_raw() {
	local got
	got=$(raw_as server "$@")
	! grep -v '^OK' <<<"$got" || fail "a command was refused: $got"
}

# bad_ledger LAST [LAC:ENTRY[:LENGTH]...]: creates the ledger $new with these entries on b1,
# and closes it at the entry LAST unless that is "open".
bad_ledger() {
	local entry lac id length commands=()
	new_ledger
	for entry in "${@:2}"; do
		IFS=: read -r lac id length <<<"$entry"
		commands+=("add $b1 $new - $lac $id $now e$id ${length:-1}")
	done
	[ "$1" = open ] || commands+=('field state 3' "field last $1" "set $new .")
	write_raw "load $new" "${commands[@]}"
}

# use_new_cluster: replaces the gated cluster with a plain one.
use_new_cluster() {
	unset BK_CONFIG
	replace_cluster 1
}

# restores_the_rest: the newest backup needs --lose-entries, and then has the log app.db.
restores_the_rest() {
	use_new_cluster
	run -65 bk-ledger restore saved
	[[ $output = *'is incomplete'*--lose-entries* ]]
	prints_nothing bk-ledger list
	run -1 bk-ledger restore --lose-entries saved
	[[ $output = *'everything else was restored' ]]
	bk-read app.db | cmp - <(seq 3)
}

manifests() {
	(cd saved/manifests && printf '%.6s\n' * | sed 's/^0*//' | xargs)
}

# bats test_tags=quick
@test "gaps of any length cost only their entries, and every command names them" {
	local gap far open empty command
	two_machines
	bad_ledger 3 -1:0 0:2 2:3
	gap=$new
	bad_ledger $huge -1:0 0:5000000
	far=$new
	bad_ledger open -1:0 $((huge - 1)):$huge
	open=$new
	bad_ledger $((1 << 62))
	empty=$new
	for command in backup 'restore -n'; do
		# shellcheck disable=SC2086 # The command has several words.
		run -1 timeout 120 bk-ledger $command saved
		[[ $output = *"ledger $gap of log app.web: entries 1-1 were missing"* ]]
		[[ $output = *"ledger $far of log app.web: entries 1-4999999, 5000001-$huge were"* ]]
		[[ $output = *"ledger $open of log app.web: entries 1-$((huge - 1)) were"* ]]
		[[ $output = *"ledger $empty of log app.web: entries 0-$((1 << 62)) were"* ]]
	done
	restores_the_rest
	[ "$(bk-read "$gap" | xargs)" = 'e0 e2 e3' ]
	[ "$(bk-read "$far" | xargs)" = 'e0 e5000000' ]
	[ "$(bk-read "$open" | xargs)" = "e0 e$huge" ]
	bk-ledger status -J | jq -e '.backup | has("incomplete_ms") and (has("time_ms") | not)'
	# The gaps are now recorded as lost.
	bk-ledger backup again
	bk-ledger restore -n again
}

@test "an invalid length or an entry that was never confirmed leaves a backup complete" {
	local negative
	two_machines
	bad_ledger open -1:0:-7
	negative=$new
	bad_ledger open -1:0:9223372036854775807
	bad_ledger open -1:0 -1:$huge
	bk-ledger backup saved
	use_new_cluster
	bk-ledger restore saved
	bk-read app.db | cmp - <(seq 3)
	[ "$(bk-read "$negative")" = e0 ]
	[ "$(bk-read "$new")" = e0 ]
}

@test "a damaged entry is a gap only if no bookie can supply it" {
	new_cluster
	start_bookies 2
	{ seq 10; printf 'doomed%0200000d\n' 0; seq 12 20; } >lines
	bk-add app <lines
	corrupt b1 doomed
	bk-ledger backup first
	stop b2
	run ! bk-ledger backup saved
	[[ $output = *'no backup was made'* ]]
	[ "$(count_files saved/manifests)" -eq 0 ]
	start_bookie b2
	corrupt b2 doomed
	run -1 bk-ledger backup saved
	[[ $output = *'of log app: entries 10-10 were missing or damaged'* ]]
	# This directory still has the entry.
	bk-ledger backup first
	replace_cluster 2
	run -1 bk-ledger restore --lose-entries saved
	bk-read app | cmp - <(grep -v doomed lines)
}

# bats test_tags=quick
@test "a gap fails the run while one of its bookies is down, unless the cluster never had it" {
	two_machines 2
	bad_ledger 1 -1:0
	stop b2
	run -69 bk-ledger backup saved
	[[ $output = *"no backup was made, because ledger $new "* ]]
	write_raw "load $new" "fragment 0 0 $b1 127.0.0.1:$(free_port)" "set $new ."
	run -1 bk-ledger backup saved
	[[ $output = *"ledger $new of log app.web: entries 1-1 "* ]]
}

@test "a striped ledger keeps the entries of its other bookies" {
	local id
	new_cluster
	start_bookies 2
	printf 'line%d-%0200000d\n' 0 0 1 0 2 0 3 0 >lines
	id=$(bk-add -E 2 -W 1 -A 1 app <lines && bk-ledger list -o %l app)
	corrupt b1 'line[01]-'
	run -1 bk-ledger backup saved
	[[ $output =~ ledger\ $id\ of\ log\ app:\ entries\ ([01])-[01]\ were ]]
	grep -v "^line${BASH_REMATCH[1]}" lines >rest
	replace_cluster 2
	run -1 bk-ledger restore --lose-entries saved
	bk-read app | cmp - rest
}

@test "the damaged end of an open ledger is a gap" {
	single_copy_cluster
	live_writer app
	write_lines 1 10
	printf 'last%0200000d\n' 0 >&7
	await_text writer.out ^last
	stop writer KILL
	corrupt b1 last
	run -1 bk-ledger backup saved
	[[ $output = *'of log app: entries 10-10 were missing or damaged'* ]]
	replace_cluster 1
	run -1 bk-ledger restore --lose-entries saved
	bk-read app | cmp - <(seq 10)
}

@test "undecodable ledgers, logs and hub nodes are named and left out" {
	local name
	two_machines
	for name in name chain page lost-page; do bk-add -E 1 -W 1 -A 1 -m "in $name" "$name"; done
	new=$(last_ledger chain)
	bk-add -m second app.web
	write_raw "set $closed junk" "set -bk/chains/$(chain_of chain) junk" \
	    "set $(page_of page) junk" "delete $(page_of lost-page)" 'set -bk/names/name junk' \
	    'create -bk/region junk' 'create -bk/shards x' 'create -bk/shards/00003 junk'
	run -1 bk-ledger backup saved
	for name in "ledger $closed" 'log '{name,chain,page,lost-page} 'hub shard 00003' region; do
		[[ $output = *"$name: its metadata is invalid"* ]]
	done
	restores_the_rest
	[ "$(bk-read "$new")" = 'in chain' ]
	bk-add -m third app.web
	[ "$(bk-read app.web | xargs)" = 'second third' ]
}

version_of_manifest() {
	od -An -j 11 -N 1 -t u1 saved/manifests/00000"$1"-* | xargs
}

# bats test_tags=quick
@test "a backup that lacks only the metadata of a ledger is incomplete, and has a new version" {
	two_machines
	bk-ledger backup saved
	write_raw "set $closed junk"
	run -1 bk-ledger backup saved
	[ "$(version_of_manifest 1)" = 1 ]
	[ "$(version_of_manifest 2)" = 2 ]
}

# page_of LOG: prints the path of the log's only page.
page_of() {
	echo "-bk/chains/$(chain_of "$1")/p0000000000"
}

# bats test_tags=quick
@test "pruning keeps the newest complete backup with its files, until there is a newer one" {
	two_machines
	bk-ledger backup saved
	bk-ledger backup saved
	bk-ledger delete -y app.db
	bad_ledger 1 -1:0
	for _ in {3..12}; do run -1 bk-ledger backup saved; done
	[ "$(manifests)" = '2 6 7 8 9 10 11 12' ]
	cp -a saved default
	run -1 bk-ledger backup --keep 1 saved
	[ "$(manifests)" = '2 13' ]
	run -1 bk-ledger restore -n saved
	[[ $output = *'a complete backup instead, add --from 000002-'* ]]
	bk-ledger restore -n --from saved/manifests/000002-* saved
	write_raw "delete $new"
	bk-ledger backup --keep 1 saved
	[ "$(manifests)" = 14 ]
	[ "$(count_files saved/ledgers)" -eq 1 ]
	bk-ledger backup default
	[ "$(count_files default/manifests)" -eq 7 ]
	# The gaps of older backups are no fault.
	bk-ledger restore -n default
}

@test "status and the metrics show an incomplete backup until its gaps are recorded as lost" {
	local good
	two_machines
	bk-ledger backup saved
	good=$(bk-ledger status -J | jq .backup.time_ms)
	bad_ledger 1 -1:0
	run -1 bk-ledger backup saved
	run bk-ledger status
	[[ $output = *'the last backup, at '*', is incomplete'*'check --deep'* ]]
	[ "$(bk-ledger status -J | jq .backup.time_ms)" = "$good" ]
	bk-ledger metrics | grep -x 'bk_cluster_last_backup_incomplete 1'
	run -75 flock saved/lock bk-ledger backup saved
	run bk-ledger status
	[[ $output = *'the last backup failed'* ]]
	bk-ledger recover -y --lose-entries "$new"
	bk-ledger backup saved
	bk-ledger restore -n saved
	bk-ledger metrics | grep -x 'bk_cluster_last_backup_incomplete 0'
}

# bats test_tags=quick
@test "a manifest that a restore cannot read does not count as a backup" {
	single_copy_cluster
	bk-add -m 1 app
	bk-ledger backup saved
	cp -a saved before
	# The write reports that it has stored one byte, but stores none.
	run -74 strace -qq -o /dev/null -P "$dir/saved/ledgers/unfinished-manifest.bk" \
	    -e inject=write:retval=1:when=1 bk-ledger backup --keep 1 saved
	[[ $output = *'its manifest cannot be read back'* ]]
	diff -r before saved
	bk-ledger metrics | grep -x 'bk_cluster_last_backup_failed 1'
}

@test "a key that may not read the hubs' ledgers makes no backup" {
	new_gated_cluster
	start_hub h1 --shards 1 -E 1 -W 1 -A 1
	hub-sub -s reader --drain news
	hub-pub -m secret news
	admit_machine reader read
	run -77 on reader bk-ledger backup saved
	[ "$(count_files saved/manifests)" -eq 0 ]
}
