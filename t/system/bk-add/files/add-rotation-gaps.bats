#!/usr/bin/env bats
# bk-ship warns unless it can prove that no rotated line is missing.
# stores: local

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and common.bash
load ../../../lib/shell/common
load ../../../lib/shell/rotation

@test "a withheld last line may be rewritten or dropped without a report of a loss" {
	(seq 20 && printf ']') >"$file"
	resume
	(seq 21 && printf ']') >"$file"
	resume
	seq 22 >copy
	mv copy "$file"
	resume
	has 22
}

@test "a change of the key while a last line is withheld causes no report of a loss" {
	bk-ledger keygen old
	bk-ledger keygen new
	printf '1\n2\n3' >"$file"
	resume --seal old
	printf '0\n' >>"$file"
	run -0 bk-ship --plain --seal new log "$file"
}

@test "-F warns if files were rotated and deleted while it could not look" {
	echo 1 >"$file"
	start w bk-ship --plain -F log "$file"
	wait_until 60 has 1
	suspend_process w
	rotate_to app.log.1 lost
	rotate_to app.log.1 2
	rotate_to app.log.1 3
	kill -CONT "${pid[w]}"
	wait_until 60 has 3
	grep -q 'may be missing.*the last known rotated file is deleted' w.log
}

@test "-F warns of deleted files even if it last saw an empty file" {
	: >"$file"
	start w bk-ship --plain -F log "$file"
	wait_until 60 bk-read log
	suspend_process w
	echo 1 >>"$file"
	rotate_to app.log.1 lost
	rotate_to app.log.1 2
	rotate_to app.log.1 3
	kill -CONT "${pid[w]}"
	wait_until 60 has 3
	grep -q 'may be missing.*was empty when it was last seen' w.log
}

@test "-F warns of deleted files even if it has opened all the remaining ones" {
	echo 1 >"$file"
	resume
	stop b1
	start w bk-ship --plain -F log "$file"
	wait_until 60 grep -q waiting w.log
	suspend_process w
	rotate_to app.log.1 lost
	rotate_to app.log.1 2
	rotate_to app.log.1 3
	kill -CONT "${pid[w]}"
	wait_until 60 has_open w "$file.1"
	suspend_process w
	rotate_to app.log.1 4
	gzip "$file.1"
	start_bookie b1
	kill -CONT "${pid[w]}"
	wait_until 60 ends_with 4
	has 4
	grep -q 'may be missing.*the last known rotated file is deleted' w.log
}

@test "a file that is known only by its header does not hide a deletion" {
	printf 'header\n1\n' >"$file"
	resume
	rotate_to app.log.1 header
	resume
	echo 2 >>"$file"
	mv "$file".{1,2}
	rotate_to app.log.1 header
	gzip "$file.1"
	resume
	echo lost >>"$file"
	rotate_to app.log.1 $'header\n3'
	rotate_to app.log.1 header
	rm "$file.2" "$file.1.gz"
	run -1 bk-ship --plain log "$file"
	[[ $output = *'may be missing'* ]]
	resume
	[ "$(bk-read log | grep -v header | xargs)" = '1 2 3' ]
}

# bats test_tags=slow
@test "a write to a rotated file that is too old to be tracked causes a warning" {
	local n
	echo 1 >"$file"
	resume
	for n in {2..35}; do
		rotate_to "app.log.$n" "$n"
	done
	resume
	echo late >>"$file.2"
	run -1 bk-ship --plain log "$file"
	[[ $output = *'may be missing'*'app.log.2 is still being written'* ]]
	resume
	has 35
}

@test "a file that was last seen empty does not hide a deletion" {
	: >"$file"
	resume
	echo lost >>"$file"
	rotate_to app.log.1 1
	rotate_to app.log.1 2
	run -1 bk-ship --plain log "$file"
	[[ $output = *'may be missing'*'was empty'* ]]
	resume
	has 2
}

@test "-F warns only if a file was moved elsewhere before it was opened" {
	mkdir logs/old
	echo 1 >"$file"
	start w bk-ship --plain -F log "$file"
	wait_until 60 has 1
	rotate_to old/a 2
	wait_until 60 has 2
	[ ! -s w.log ]
	suspend_process w
	rotate_to old/b lost
	rotate_to old/c 3
	kill -CONT "${pid[w]}"
	wait_until 60 has 3
	grep -q 'may be missing.*--rotated' w.log
}

# bats test_tags=slow
@test "a file whose start cannot be decompressed is reported as a loss" {
	echo 1 >"$file"
	resume
	rotate_to app.log.2 lost
	rotate_to app.log.1 2
	zstd --long=31 <"$file.1" >"$file.1.zst"
	touch -r "$file.1" "$file.1.zst"
	rm "$file.1"
	run -1 bk-ship --plain log "$file"
	[[ $output = *'are missing'*'app.log.1.zst cannot be decompressed'* ]]
	resume
	has 2
	run -1 bk-ship --plain other "$file.1.zst"
	[[ $output = *'are missing'*'cannot be decompressed'* ]]
}

@test "a compressed copy with an old time still proves that no file is missing" {
	printf '%s\n' header 1 >"$file"
	touch -d '1 minute ago' "$file" time
	resume
	copy_and_restart
	resume
	mv "$file.1" "$file.2"
	gzip "$file.2"
	touch -r time "$file.2.gz"
	echo 2 >>"$file"
	copy_and_restart
	resume
	[ "$(bk-read log | xargs)" = 'header 1 header 2 header' ]
}

# bats test_tags=slow
@test "a gap in the numbers is not reported again by the next run" {
	echo 1 >"$file"
	resume
	mv "$file" "$file.1"
	: >"$file"
	resume
	start add bk-ship --plain -F -vv log "$file"
	wait_until 60 grep -q 'up to byte 1, .*)$' add.log
	# Log4j shifts the numbers, but deletes an empty file instead of renaming it.
	suspend_process add
	mv "$file.1" "$file.2"
	rm "$file"
	echo 2 >"$file"
	kill -CONT "${pid[add]}"
	wait_until 60 has 2
	stop add
	resume
}

# bats test_tags=slow
@test "an idle file that is checked after each rotation causes no warning" {
	local method
	chmod 755 logs
	for method in create copytruncate compress; do
		file=logs/$method.log
		echo "$method" >"$file"
		printf '%s\n' "$dir/$file {" 'rotate 2' create "$method" '}' >logrotate.conf
		chmod 644 logrotate.conf
		for _ in {1..7}; do
			resume
			tick
			PATH=$PATH:/usr/sbin logrotate -f -s logrotate.state logrotate.conf
		done
	done
	[ "$(bk-read log | xargs)" = 'create copytruncate compress' ]
}

# bats test_tags=slow
@test "a gap after a deleted file that is still open has a warning of its own" {
	echo 1 >"$file"
	resume
	rotate_to app.log.1 2
	rotate_to app.log.1 3
	rm "$file.1"
	# bk-add stops when it has opened the file, but not yet listed the directory.
	start add strace -f -o calls -e trace=inotify_add_watch \
	    -e inject=inotify_add_watch:signal=STOP:when=1 bk-ship --plain -F log "$file"
	wait_until 60 grep -qs 'stopped by SIGSTOP' calls
	rotate_to app.log.1 4
	rotate_to app.log.1 5
	rotate_to app.log.1 6
	kill -CONT "$(awk '{ print $1; exit }' calls)"
	wait_until 60 ends_with 6
	[ "$(bk-read log | xargs)" = '1 3 5 6' ]
	grep -q 'cannot resume at byte' add.log
	grep -q 'missing from the log before .*/app.log.1 too' add.log
}

# bats test_tags=slow
@test "a ledger that only records rotations does not count towards --keep-count" {
	echo 1 >"$file"
	resume
	bk-ledger set -y --keep-count 2 log
	for name in app.log-2030010{1..5}; do
		mv "$file" "logs/$name"
		tick
		: >"$file"
		resume
	done
	[ "$(bk-ledger list -o '%l\n' log | wc -l)" -gt 2 ]
	resume --fence
	resume --fence
	has 1
}

# compress_unread_copy N: while bk-add waits for a bookie, a file of N lines is copied and
# truncated. The copy is then compressed, and gets the time of the original.
compress_unread_copy() {
	seq "$1" >"$file"
	touch -d '1 minute ago' "$file" original
	stop b1
	start add bk-ship --plain -F -vv log "$file"
	wait_until 60 grep -q waiting add.log
	suspend_process add
	cp "$file" "$file-20301231"
	: >"$file"
	# No scan is complete while a compressor seems to be at work.
	printf '\x1f\x8b\x08 is incomplete' >"$file-20301230.gz"
	kill -CONT "${pid[add]}"
	wait_until 60 grep -q '20301231)' add.log
	suspend_process add
	rm "$file-20301230.gz"
	gzip "$file-20301231"
	touch -r original "$file-20301231.gz"
	kill -CONT "${pid[add]}"
	start_bookies 1
	wait_until 60 has "$1"
	run -1 grep 'last known rotated file' add.log
}

# bats test_tags=slow
@test "a compressed copy with the original's time replaces a deleted copy as proof" {
	compress_unread_copy 1000
}

# bats test_tags=slow
@test "a large compressed copy with the original's time also serves as proof" {
	compress_unread_copy 300000
}

@test "a run without new lines succeeds if no bookie can record the rotations" {
	echo 1 >"$file"
	resume
	for name in app.log-2030010{1,2}; do
		tick
		mv "$file" "logs/$name"
		: >"$file"
	done
	stop b1
	start_bookie b1 --read-only
	resume
	resume --wait
	echo 2 >"$file"
	run -69 bk-ship --plain log "$file"
	stop b1
	start_bookie b1
	resume
	has 2
}

@test "a hard link in a backup does not turn a rewritten last line into a loss" {
	printf 'header\nold\n' >"$file.1"
	tick
	printf 'header\n1\nprogress 10%%' >"$file"
	cp -al logs backup
	resume
	truncate -s 9 "$file"
	echo 2 >>"$file"
	resume
	[ "$(bk-read log)" = $'header\nold\nheader\n1\n2' ]
}

@test "the target of a symbolic link does not count as a hard link of the rotator" {
	local target=$file file=logs/current.log
	printf 'header\nold\n' >"$target.1"
	tick
	printf 'header\n1\nprogress 10%%' >"$target"
	ln -s app.log "$file"
	cp -al logs backup
	resume --rotated "$target*"
	truncate -s 9 "$target"
	echo 2 >>"$target"
	resume --rotated "$target*"
	[ "$(bk-read log)" = $'header\nold\nheader\n1\n2' ]
}

@test "-F does not mistake a truncated file with a link in a backup for a reused file" {
	printf 'header\nold\n' >"$file.2"
	tick
	printf 'header\n1\n' >"$file"
	cp -al logs backup
	start w bk-ship --plain -F log "$file"
	wait_until 60 ends_with 1
	suspend_process w
	cp "$file" "$file.1"
	tick
	printf 'header\n2\nprogress 10%%' >"$file"
	kill -CONT "${pid[w]}"
	wait_until 60 ends_with 2
	suspend_process w
	truncate -s 9 "$file"
	echo 3 >>"$file"
	kill -CONT "${pid[w]}"
	wait_until 60 ends_with 3
	run -1 grep 'may be missing' w.log
}

@test "a reused file is noticed if its link in another directory has the same name" {
	local rotated suffix
	for rotated in 'store/*' store; do
		rm -rf store "$file"
		mkdir store
		printf 'header\nold\n' | tee store/app.log.1 >store/app.log.2
		tick
		printf 'header\npart' >store/app.log
		ln store/app.log "$file"
		bk-ship --plain --rotated "$rotated" "log${#rotated}" "$file"
		printf 'ial\nlost\n' >>"$file"
		for suffix in .1 .2 ''; do
			tick
			printf 'header\nnew%s\n' "$suffix" >"store/app.log$suffix"
			ln -f "store/app.log$suffix" "$file"
		done
		run -1 bk-ship --plain --rotated "$rotated" "log${#rotated}" "$file"
		[[ $output = *'lines may be missing from the log'* ]]
	done
}

@test "-F warns if a copy with only the header has replaced one with lines" {
	echo header >"$file"
	start w bk-ship --plain -F log "$file"
	wait_until 60 ends_with header
	suspend_process w
	echo lost >>"$file"
	copy_and_restart
	rm "$file.1"
	copy_and_restart
	echo next >>"$file"
	kill -CONT "${pid[w]}"
	wait_until 60 ends_with next
	grep -q 'may be missing.*only a header identifies' w.log
}

# rotate_and_compress: does what logrotate does with "create", "compress" and "rotate 3".
rotate_and_compress() {
	local n
	tick
	for n in 2 1; do
		[ ! -e "$file.$n.gz" ] || mv "$file.$n.gz" "$file.$((n + 1)).gz"
	done
	mv "$file" "$file.1"
	: >"$file"
	gzip "$file.1"
}

# Lets -F see five rotations of a file that stays empty, each only after its compression.
# Then kills the follower.
watch_empty_rotations() {
	local ledgers
	seq 10 >"$file"
	start w bk-ship --plain -F log "$file"
	wait_until 60 has 10
	for _ in 1 2 3 4 5; do
		ledgers=$(bk-ledger list | wc -l)
		suspend_process w
		rotate_and_compress
		kill -CONT "${pid[w]}"
		wait_until 60 has_more_ledgers "$ledgers"
	done
	stop w KILL
	[ ! -s w.log ]
}

has_more_ledgers() {
	(($(bk-ledger list | wc -l) > $1))
}

@test "a restart after -F has watched an empty file rotate reports no loss" {
	watch_empty_rotations
	rotate_and_compress
	seq 11 20 >>"$file"
	resume
	has 20
}

@test "a restart after -F has watched an empty file rotate still reports a real loss" {
	watch_empty_rotations
	echo lost >>"$file"
	for _ in 1 2 3 4; do
		rotate_and_compress
	done
	run -1 bk-ship --plain log "$file"
	[[ $output = *'lines may be missing'* ]]
}
