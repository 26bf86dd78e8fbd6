#!/usr/bin/env bats
# bk-ledger backup: what it reads and keeps, and how it fails.
# files: in memory

load ../../lib/shell/common
load ../../lib/shell/backup
load ../../lib/shell/damage

# bats test_tags=ci
@test "the local cluster's logs, positions, jobs and delayed messages come back" {
	seq 100 >file
	bk-ship --plain -q app file
	hub-sub -s worker -c 0 jobs
	seq 3 | hub-pub jobs
	hub-sub -s worker --shared -c 1 --retry-delay 1ms jobs -- grep -qx 2
	hub-pub --delay 1d -m reminder jobs
	hub-pub --list jobs >delayed
	run -0 bk-ledger backup saved
	[ -z "$output" ]
	prints_nothing find saved -perm /077
	export XDG_STATE_HOME=$dir/new
	bk-ledger restore -n saved
	[ ! -e new ]
	run -0 bk-ledger restore saved
	[[ $output = *'message ids'* ]]
	seq 101 200 >>file
	bk-ship --plain app file
	bk-read app | cmp - file
	[ "$(hub-sub -s worker --attach --drain jobs | sort | xargs)" = '1 3' ]
	hub-pub --list jobs | grep reminder | cmp - delayed
	bk-ledger status
}

@test "a second backup needs no closed ledger, and changes no finished file" {
	single_copy_cluster
	seq 10000 | bk-add --roll-size 10k old
	bk-ledger backup saved
	stop b1
	start_bookie b2
	live_writer new
	write_lines 1 10
	bk-ledger backup saved
	stat -c '%n %i %z' saved/*/* >before
	bk-ledger backup saved
	write_lines 11 20
	bk-ledger backup saved
	cut -d' ' -f1 before | xargs stat -c '%n %i %z' | cmp - before
	# The writer has not been fenced.
	write_lines 21 30
	[ "$(bk-ledger list new | wc -l)" -eq 1 ]
	replace_cluster 1
	bk-ledger restore saved
	bk-read old new | cmp - <(seq 10000 && seq 20)
}

# bats test_tags=quick
@test "a backup outlasts one dead bookie, and fails without harm if a ledger is unreadable" {
	new_cluster
	start_bookies 2
	live_writer app
	write_lines 1 9
	# The last entry stays unconfirmed. The backup cannot tell whether it was acknowledged.
	suspend_process b1
	echo 10 >&7
	wait_until 60 sh -c "bk-read --unconfirmed --bookie 127.0.0.1:${port[b2]} app | grep -qx 10"
	stop b1 KILL
	bk-ledger backup saved
	cp -a saved before
	stop b2 KILL
	run -69 bk-ledger backup --keep 1 saved
	[[ $output = *'no backup was made, because ledger'* ]]
	diff -r before saved
	replace_cluster 2
	bk-ledger restore saved
	bk-read app | cmp - <(seq 10)
}

@test "a damaged last entry does not shorten an open ledger silently" {
	new_cluster
	start_bookies 2
	live_writer app
	write_lines 1 10
	wait_until 60 sh -c 'bk-read app | grep -qx 10'
	# Without b2, the next entry stays unconfirmed, as it would after a crash of the writer.
	suspend_process b2
	echo "last$(head -c 90000 /dev/urandom | base64 -w 0)" >&7
	wait_until 60 sh -c "bk-read --unconfirmed --bookie 127.0.0.1:${port[b1]} app | grep -q ^last"
	stop writer KILL
	stop b2 KILL
	corrupt b1 last
	run ! bk-ledger backup saved
	[[ $output = *'no backup was made'* ]]
}

@test "restore -n also verifies the files that only an older backup needs" {
	single_copy_cluster
	bk-add -m 1 gone
	bk-ledger backup saved
	bk-ledger delete -y gone
	bk-ledger backup saved
	bk-ledger restore -n saved
	rm saved/ledgers/*
	run -65 bk-ledger restore -n saved
	[[ $output = *'backup 000001-'*'the newer ones are intact'* ]]
	bk-ledger restore -n --from saved/manifests/000002-* saved
}

# bats test_tags=root
@test "root leaves its backups to the owner of the directory" {
	single_copy_cluster
	bk-add -m 1 app
	install -d -o nobody saved
	bk-ledger backup saved
	prints_nothing find saved ! -user nobody
}

# bats test_tags=quick
@test "the newest backups are kept with their files, whatever the clock says" {
	single_copy_cluster
	bk-add -m secret gone
	with_clock +400d bk-ledger backup --keep 2 saved
	touch saved/ledgers/2020-01-01.txt saved/manifests/notes
	bk-ledger delete -y gone
	bk-add -m kept app
	bk-ledger backup --keep 2 saved
	bk-ledger restore -n --from saved/manifests/000001-* saved
	grep -rq secret saved
	with_clock -400d bk-ledger backup --keep 2 saved
	run -1 grep -rq secret saved
	[ "$(cd saved/manifests && printf '%.6s ' *)" = '000002 000003 notes ' ]
	[ -e saved/ledgers/2020-01-01.txt ]
	bk-ledger restore -n saved
}

@test "a backup that is killed or runs out of space at any step leaves a usable one" {
	local call n
	single_copy_cluster
	bk-add -m 1 gone
	bk-ledger backup first
	bk-ledger delete -y gone
	seq 3 | xargs -n 1 bk-add app -m
	for call in renameat unlinkat; do
		for ((n = 1; ; n++)); do
			rm -rf saved
			cp -a first saved
			! killed_at $call $n bk-ledger backup --keep 1 saved || break
			bk-ledger restore -n saved
			bk-ledger backup --keep 1 saved
			[ "$(count_files saved)" -eq 5 ]
		done
		[ $n -gt 4 ]
	done
	for call in write fdatasync; do
		run -74 strace -qq -o /dev/null -P "$dir/first/ledgers/unfinished-manifest.bk" \
		    -e "inject=$call:error=ENOSPC" bk-ledger backup --keep 1 first
		[[ $output = *'No space left'* ]]
		bk-ledger restore -n --from first/manifests/000001-* first
	done
}

@test "every damaged byte is noticed, and the next backup replaces a damaged file" {
	local file at
	single_copy_cluster
	seq 10 | bk-add app
	bk-ledger backup saved
	for file in saved/*/*; do
		cp "$file" intact
		for ((at = 0; at < $(wc -c <intact); at += 12)); do
			flip_byte "$file" $at
			run -65 bk-ledger restore -n saved
			head -c $at intact >"$file"
			run -65 bk-ledger restore -n saved
			cp intact "$file"
		done
		flip_byte "$file" 11
		run -78 bk-ledger restore -n saved
		cp intact "$file"
	done
	run -0 bk-ledger backup saved
	[ -z "$output" ]
	flip_byte saved/ledgers/* 70
	run -0 bk-ledger backup saved
	[[ $output = *'copying the ledger again' ]]
	bk-ledger restore -n saved
	rm saved/ledgers/*
	run -65 bk-ledger restore -n saved
	bk-ledger backup saved
	bk-ledger restore -n --from saved/manifests/000001-* saved
}

# bats test_tags=quick
@test "the files of a damaged manifest stay until the manifest is deleted" {
	single_copy_cluster
	bk-add -m 1 gone
	bk-ledger backup saved
	bk-ledger delete -y gone
	flip_byte saved/manifests/* 70
	run -0 bk-ledger backup saved
	[[ $output = *'no entries are deleted'* ]]
	[ "$(count_files saved/ledgers)" -eq 1 ]
	bk-ledger backup --keep 2 saved
	[ "$(count_files saved/ledgers)" -eq 0 ]
}

# bats test_tags=quick
@test "a missing cluster, a locked directory and another cluster's directory are refused" {
	run -66 bk-ledger backup saved
	[ ! -e saved ]
	single_copy_cluster
	bk-add -m 1 app
	run -64 bk-ledger backup --keep 0 saved
	bk-ledger backup saved
	run -75 flock -s saved/lock bk-ledger backup saved
	run -75 flock saved/lock bk-ledger restore -n saved
	cp -a saved before
	replace_cluster 1
	run -73 bk-ledger backup --keep 1 saved
	diff -r before saved
}

# start_stepped_backup: starts a backup that waits at each sync, because the control file of
# hung_sync.so is a named pipe.
start_stepped_backup() {
	mkfifo step
	start backup env LD_PRELOAD="$build/t/preload/hung_sync.so" HUNG_SYNC=step \
	    bk-ledger backup -v saved
}

# next_sync: lets that backup run to its next sync.
next_sync() {
	[ -z "${pid[gate]:-}" ] || stop gate
	start gate sh -c 'exec 7>step; rm step; mkfifo step; echo held; exec sleep 600'
	wait_until 60 test -s gate.out
}

# copies_in_round N: advances the backup, and succeeds if it then syncs the file of an open
# ledger after N failed rounds.
copies_in_round() {
	next_sync || return
	[ "$(grep -c 'taking a new snapshot' backup.log)" -eq "$1" ] &&
	    [ -e saved/ledgers/unfinished-manifest.bk ] && ! holds_store "${pid[backup]}"
}

finish_stepped_backup() {
	rm step
	stop gate
	await backup
	[ "$status" -eq 0 ]
}

# publish_round WORD: gives each of 30 topics one large message.
publish_round() {
	local i
	for i in {1..30}; do
		publish_large "q.$i" "$1"
	done
}

# Consumes those messages, so that the hub deletes its ledgers and the bookie collects them.
discard_round() {
	hub-sub -s worker -c 30 --match 'q.*' >consumed
	bk-ledger compact
}

@test "a backup finishes although the ledgers of each snapshot are deleted and collected" {
	single_copy_cluster
	start_hub h1
	hub-sub -s worker -c 0 --match 'q.*'
	publish_round first
	start_stepped_backup
	wait_until 120 copies_in_round 0
	discard_round
	publish_round second
	wait_until 120 copies_in_round 1
	discard_round
	kill -USR1 "${pid[backup]}"
	finish_stepped_backup
	grep 'ledgers saved' backup.log
	[ "$(grep -c 'taking a new snapshot' backup.log)" -eq 1 ]
	replace_cluster 1
	bk-ledger restore saved
	start_hub h1
	[ "$(hub-sub -s worker -c 30 --match 'q.*' | grep -c second)" -eq 30 ]
}

# bats test_tags=extra
@test "the service and the crontab line make a backup, and nothing enables them" {
	single_copy_cluster
	bk-add -m 1 app
	sed "s|/usr/local/bin|$build/bin|; s|/etc/bk/config|$dir/config|; s|/var/lib/bk-b|$dir/b|" \
	    "$top/bk-ledger/units/bk-backup.service" >bk-backup.service
	cp "$top/bk-ledger/units/bk-backup.timer" .
	verify_units ./bk-backup.service ./bk-backup.timer
	sed -n 's/^ExecStart=//p; s/^Environment=//p' bk-backup.service >script
	sh -e script
	sed "1a DIR=other OPTIONS='--keep 1'" script | sed '$p' | sh -e
	[ "$(count_files other/manifests)" -eq 1 ]
	sed -n "s|/etc/bk/config|$dir/config|; s|/var/lib/bk-b|$dir/b|
	    s|^#30 1 .*/bin/||p" "$top/bk-bookied/units/crontab" | sh -e
	[ "$(count_files backup/manifests)" -eq 2 ]
	run -1 grep '^\(Wants\|Requires\|Also\)=.*bk-backup' "$top"/*/units/*
}

# bats test_tags=extra
@test "the largest entries need less than 100 MB of memory" {
	stop_filling_memory
	head -c 100M /dev/urandom | base64 -w 5200000 >lines
	bk-add -q --digest hmac --roll-size 20M app lines
	/usr/bin/time -f %M -o backup.kb bk-ledger backup saved
	export XDG_STATE_HOME=$dir/new
	/usr/bin/time -f %M -o restore.kb bk-ledger restore -q saved
	bk-read app | cmp - lines
	head ./*.kb
	# AddressSanitizer keeps freed memory.
	grep -q __asan_init "$(command -v bk-ledger)" ||
	    [ "$(sort -n ./*.kb | tail -n 1)" -lt 97000 ]
}
