#!/usr/bin/env bats
# The order in which backup, restore and load change their data, and what stops them.
# stores: local
# files: in memory

load ../../lib/shell/common
load ../../lib/shell/backup
load ../../lib/shell/damage
load ../../lib/shell/timers

# traced OPTION... COMMAND...: LeakSanitizer cannot run below strace.
traced() {
	ASAN_OPTIONS=${ASAN_OPTIONS:-}:detect_leaks=0 strace -f -qq -y -o trace "$@"
}

# failing SYSCALL ERROR FILE COMMAND...: runs the command, whose calls fail for that file.
failing() {
	traced -P "$dir/$3" -e "trace=$1" -e "inject=$1:error=$2" "${@:4}"
}

# Prints the syncs, renames and deletions of the traced backup.
backup_steps() {
	sed -nE -e '/ = -1 /d' -e 's,.*sync\(.*/saved/(ledgers|manifests)>.*,sync \1,p' \
	    -e 's,.*sync\(.*/saved>.*,sync directory,p' -e 's,.*sync\(.*/saved/.*,sync file,p' \
	    -e 's,.*renameat.*/saved>. "(ledgers|manifests)/[0-9].*,rename in \1,p' \
	    -e 's,.*unlinkat.*/saved>. "(ledgers|manifests)/[0-9].*,delete in \1,p' trace
}

# bats test_tags=quick
@test "a backup is on the disk before an older one is deleted" {
	local manifest=saved/ledgers/unfinished-manifest.bk
	single_copy_cluster
	bk-add -m 1 gone
	bk-ledger backup saved
	bk-ledger backup saved
	bk-ledger delete -y gone
	bk-add -m 2 app
	run -74 failing fdatasync EIO $manifest bk-ledger backup --keep 1 saved
	run -74 failing fsync EIO saved/ledgers bk-ledger backup --keep 1 saved
	run -74 failing fdatasync ENOSPC $manifest bk-ledger backup saved
	[ "$(count_files saved/manifests)" -eq 2 ]
	[ "$(count_files saved/ledgers)" -eq 1 ]
	truncate -s -1 saved/manifests/000002-*
	run -74 failing fdatasync ENOSPC $manifest bk-ledger backup --keep 1 saved
	bk-ledger restore -n --from saved/manifests/000001-* saved
	rm saved/manifests/000002-*
	# The older backup also stays if only a file of the newest one is missing.
	bk-add -m brief brief
	bk-ledger backup saved
	rm saved/ledgers/"$(bk-ledger list -o %l brief)"-*
	bk-ledger delete -y brief
	run -74 failing fdatasync ENOSPC $manifest bk-ledger backup --keep 1 saved
	bk-ledger restore -n --from saved/manifests/000001-* saved
	rm saved/manifests/000002-*

	bk-ledger backup saved
	bk-add -m 3 new
	traced -e 'trace=/sync|renameat|unlinkat' bk-ledger backup --keep 1 saved
	backup_steps | uniq | diff - <(printf '%s\n' 'sync directory' 'sync manifests' \
	    'sync file' 'rename in ledgers' 'sync ledgers' \
	    'sync file' 'rename in manifests' 'sync manifests' \
	    'delete in manifests' 'sync manifests' 'delete in ledgers')

	bk-add -m 4 new
	# The second sync follows the renaming of the manifest, so the new files must stay.
	run -74 failing fsync ENOSPC:when=2 saved/manifests bk-ledger backup saved
	[ "$(count_files saved/manifests)" -eq 2 ]
	bk-ledger restore -n saved
}

# with_free KIB COMMAND...: the command sees that much free space on a disk of 1,000,000 KiB.
with_free() {
	FREE_KIB=$1 LD_PRELOAD=$build/t/preload/free_space.so "${@:2}"
}

# bats test_tags=quick
@test "a backup leaves space for the metadata store and the bookies on its disk" {
	new_cluster
	tree-check "$BK_CLUSTER" init
	run -74 with_free 1000 bk-ledger backup saved
	[[ $output = *'too little space for the metadata store'* ]]
	start_bookie b1 --disk-full 90
	run -74 with_free 100030 bk-ledger backup saved
	[[ $output = *'too little space for bookie'*' 90% full'* ]]
	with_free 100100 bk-ledger backup saved
	stop b1
	run -74 with_free 40000 bk-ledger backup saved
}

# hold_copy_of LEDGER: the backup will wait when it syncs that ledger's file.
hold_copy_of() {
	echo "*/unfinished-$1.bk" >next
	mv next held
}

# await_copy_of LEDGER
await_copy_of() {
	wait_until 60 test -s "saved/ledgers/unfinished-$1.bk"
}

start_held_backup() {
	start backup env LD_PRELOAD="$build/t/preload/hung_sync.so" HUNG_SYNC=held \
	    bk-ledger backup -v saved
}

finish_held_backup() {
	rm held
	await backup
	[ "$status" -eq 0 ]
}

# newest_ledger LOG
newest_ledger() {
	bk-ledger list -o '%l\n' "$1" | tail -n 1
}

# bats test_tags=quick
@test "a backup saves the topics before the logs, into which a message may move" {
	local id
	one_shard
	hub-sub -s x -c 0 t
	hub-pub -m 1 t
	live_writer app
	write_lines 1 1
	id=$(newest_ledger app)
	hold_copy_of "$id"
	start_held_backup
	await_copy_of "$id"
	ls saved/ledgers/[0-9]* || fail 'the ledger of the hub is not saved yet'
	finish_held_backup
}

# bats test_tags=quick
@test "after losing a ledger, a backup keeps the bookies from collecting the others" {
	local first second third
	single_copy_cluster
	bk-add -m 1 app
	first=$(newest_ledger app)
	hold_copy_of "$first"
	start_held_backup
	await_copy_of "$first"
	seq 2 3 | xargs -n 1 bk-add app -m
	second=$(bk-ledger list -o '%l\n' app | sed -n 2p)
	hold_copy_of "$second"
	await_copy_of "$second"
	bk-add -m 4 app
	third=$(newest_ledger app)
	bk-add -m 5 app
	bk-ledger truncate -y --count 2 app
	bk-ledger compact
	hold_copy_of "$third"
	await_copy_of "$third"
	bk-ledger delete -y app
	bk-ledger compact
	finish_held_backup
	[ "$(grep -c 'taking a new snapshot' backup.log)" -eq 1 ]
	# The first ledger had been copied, but it must not come back without its log.
	prints_nothing find saved/ledgers -name "$first-*"
}

# bats test_tags=quick
@test "a damaged file is not restored, and the next backup replaces it" {
	single_copy_cluster
	bk-add -m 1 app
	bk-ledger backup saved
	cp -a saved damaged
	truncate -s 0 {saved,damaged}/ledgers/*
	bk-ledger backup saved
	bk-ledger restore -n saved
	replace_cluster 1
	run -65 bk-ledger restore damaged
	prints_nothing bk-ledger list
}

# bats test_tags=quick
@test "a restore needs every copy, and only the same backup continues it" {
	new_cluster
	start_bookies 2
	bk-ledger create -E 2 -W 2 -A 1 --keep-time 1d app
	bk-ledger backup saved
	seq 2 | xargs -n 1 bk-add app -m
	bk-ledger backup saved
	instance=$(instance_id)
	replace_cluster 2
	run -64 with_clock +2d bk-ledger restore saved
	mark_interrupted saved "$instance"
	stop b2
	start_skippable first bk-ledger restore saved
	wait_until 60 is_resumed
	# The bookie returns after the check of the rights, and refuses all entries.
	suspend_process first
	echo '* plain read' >peers
	start_bookie b2 --peers-file peers
	skip_to_end first
	[ "$status" -ne 0 ]
	run -1 tree-check "$BK_CLUSTER" get -bk/names/app
	stop b2
	start_bookie b2
	run -73 bk-ledger restore --from saved/manifests/000001-* saved
	run -75 bk-ledger backup other
	bk-ledger restore saved
	stop b1
	bk-read app | cmp - <(seq 2)
	replace_cluster 2
	bk-ledger restore saved
	[ "$(bk-ledger create)" -gt "$(bk-ledger list -o '%l\n' app | tail -n 1)" ]
}

# bats test_tags=quick
@test "load overwrites nothing, reuses no id, and takes no incomplete or foreign dump" {
	local id log later
	single_copy_cluster
	bk-ledger dump >empty
	cp -a cluster early
	id=$(bk-ledger create)
	bk-add -m 1 app
	bk-ledger dump >old
	bk-add -m 2 app
	run -73 bk-ledger load <old
	bk-read app | cmp - <(seq 2)
	later=$(newest_ledger app)
	log=$(tree-check "$BK_CLUSTER" get -bk/names/app)
	bk-ledger delete -y "$id"
	bk-ledger create --id "$id"
	run -73 bk-ledger load <old
	[[ $output = *'would overwrite an unrelated one'* ]]

	replace_cluster 0
	run -65 bk-ledger load < <(head -n -1 old)
	start_bookie b1
	run -73 bk-ledger load <old
	prints_nothing bk-ledger list

	# A bookie would advance the id counter too, so these stores have none.
	export BK_CLUSTER=local:$dir/early
	bk-ledger load <old
	[ "$(tree-check "$BK_CLUSTER" create 1)" -gt "$log" ]
	# The number of skipped ids depends on the clock.
	export BK_CLUSTER=local:$dir/new
	with_clock '@2030-01-01 00:00:00' bk-ledger load <empty
	[ "$(tree-check "$BK_CLUSTER" create 1)" -gt "$later" ]
}

# bats test_tags=quick
@test "an export fails if it cannot write or read all entries" {
	single_copy_cluster
	bk-add -m 1 app
	run -74 sh -c 'bk-ledger export app >/dev/full'
	bk-add -m 2 app
	bk-ledger delete -y --force "$(bk-ledger list -o '%l\n' app | tail -n 1)"
	run -1 sh -c 'bk-ledger export app >file'
	stop b1
	run -69 sh -c 'bk-ledger export app >file'
}
