#!/usr/bin/env bats
# bk-ledger restore: a cluster with a past, and bookies that would refuse the backup.
# stores: local zk
# files: in memory

load ../../lib/shell/common
load ../../lib/shell/backup
load ../../lib/shell/damage
load ../../lib/shell/disks

accepts_writers() {
	bk-add -E 1 -W 1 -A 1 -m 1 other
	[ "$(bk-ledger list -o '%l\n' | wc -l)" -eq 1 ]
}

@test "a restore brings back a fenced ledger that was deleted, and its writer stays fenced" {
	new_cluster
	start_bookies 2
	live_writer -E 2 -W 2 -A 2 app
	write_lines 1 10
	suspend_process writer
	bk-add --fence -m 11 app
	bk-ledger backup saved
	bk-ledger delete -y app
	bk-ledger compact
	bk-ledger restore saved
	stop b1 KILL
	start_bookie b1
	echo 12 >&7
	exec 7>&-
	stop writer CONT
	[ "$status" -ne 0 ]
	run -1 grep -x 12 writer.out
	bk-ledger compact
	bk-read app | cmp - <(seq 11)
	bk-ledger check --deep
}

# bats test_tags=quick
@test "a restore changes nothing if a bookie that it needs is read-only" {
	new_cluster
	start_bookies 2
	bk-add -E 1 -W 1 -A 1 -m 1 single
	bk-add -E 2 -W 2 -A 2 -m 1 double
	bk-ledger backup saved
	replace_cluster 1
	start_bookie b2 --read-only
	run -69 bk-ledger restore saved
	[[ $output = *'cannot restore: '*'2 needed, 1 writable'* ]]
	accepts_writers
}

# bats test_tags=store:local
@test "a restore changes nothing if a bookie lacks space for its copy, and succeeds if it fits" {
	new_cluster
	start_bookies 2
	head -c 12M /dev/urandom | tee data | bk-add -E 2 -W 2 -A 2 --raw=64k app
	bk-ledger backup saved
	replace_cluster 0
	start_bookie b2
	small_disk 64M
	start_bookie b1 --memory 2M --journal-size 1M --ballast 0
	head -c 46M /dev/zero >"$disk/fill"
	run ! bk-ledger restore saved
	[[ $output = *'the bookies lack about '* ]]
	accepts_writers
	bk-ledger delete -y other
	bk-ledger compact
	truncate -s 36M "$disk/fill"
	bk-ledger restore saved
	bk-read --raw app | cmp - data
}

is_read_only() {
	[[ $(bk-ledger status) = *'1 up, 0 writable'* ]]
}

# bats test_tags=store:local
@test "a restore waits for a bookie to notice that space has been freed" {
	single_copy_cluster
	bk-add -m 1 app
	bk-ledger backup saved
	replace_cluster 0
	small_disk 64M
	start_bookie b1 --memory 2M --journal-size 1M --ballast 0
	head -c 58M /dev/zero >"$disk/fill" || :
	wait_until 60 is_read_only
	rm "$disk/fill"
	bk-ledger restore saved
	[ "$(bk-read app)" = 1 ]
}

# bats test_tags=quick
@test "a restore is undone if a bookie knows a ledger by another password" {
	single_copy_cluster
	echo 1 | bk-add "$(bk-ledger create --id 777)"
	bk-add -m 1 app
	bk-ledger backup saved
	replace_cluster 1
	echo secret >password
	chmod 600 password
	# The fence leaves an empty ledger on the bookie.
	bk-ledger create --password-file password --id 777
	bk-ledger recover --password-file password 777
	bk-ledger delete -y 777
	run -77 bk-ledger restore saved
	[[ $output = *'cannot store ledger 777'*'was undone'* ]]
	accepts_writers
	bk-ledger delete -y other
	bk-ledger compact
	bk-ledger restore saved
	[ "$(bk-read 777)" = 1 ]
}
