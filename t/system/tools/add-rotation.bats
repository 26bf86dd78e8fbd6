#!/usr/bin/env bats
# bk-add --resume and -F recognize the generations of a log file by content.
# stores: local

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and common.bash
load ../../lib/shell/common

setup() {
	enter_own_folder
	new_cluster
	start_bookies 1
	mkdir -p logs "$XDG_CONFIG_HOME/bk"
	echo 'ensemble 1' >"$XDG_CONFIG_HOME/bk/config"
	file=logs/app.log
}

# resume [OPTION...]: runs bk-add --resume, which must succeed without a warning.
resume() {
	run -0 bk-add --resume "$@" log "$file"
	[ -z "$output" ]
}

# has N: the log consists of the lines 1 to N.
has() {
	bk-read log 2>/dev/null | cmp -s - <(seq "$1")
}

ends_with() {
	bk-read log | grep -qx "$1"
}

is_newer_than() {
	touch now
	[ now -nt "$1" ]
}

# Waits until the next file gets a later time than all earlier ones.
tick() {
	touch before
	wait_until 60 is_newer_than before
}

# rotate_to NAME LINE: renames the file, and starts a new one with this line.
rotate_to() {
	mv "$file" "logs/$1"
	tick
	echo "$2" >"$file"
}

@test "rotated files are stored in the order of their age, whatever their names" {
	local n=1 name
	echo 1 >"$file"
	resume
	for names in 'app-7.log app-8.log' 'old.31Dec2030 old.01Jan2031'; do
		for name in $names; do
			rotate_to "$name" $((++n))
		done
		resume
	done
	has 5
}

@test "the files of other programs are not stored, however similar" {
	file=logs/web1.log
	printf 'header\n' | tee "$file" logs/web2.log >logs/web1-9.log
	tick
	resume
	for name in web2.log web2-1.log web1-error.log web1-9.log; do
		printf 'header\nother\n' >>"logs/$name"
	done
	echo 1 >>"$file"
	rotate_to web1-1.log 2
	gzip logs/web1-1.log
	resume
	rotate_to web1-2.log 3
	tick
	echo other >logs/web1-3.log
	run -0 bk-add --resume log "$file"
	[[ $output = *'ignoring '*'/web1-3.log, '* ]]
	resume
	[ "$(bk-read log | xargs)" = 'header 1 2 3' ]
}

@test "gzip and zstd files are read, even in several parts or beside the original" {
	seq 10 >"$file"
	resume
	seq 11 20 >>"$file"
	(head -n 5 "$file" | gzip && tail -n +6 "$file" | gzip) >"$file.3.gz"
	tick
	(seq 21 50000 | zstd && seq 50001 50010 | zstd) >"$file.2.zst"
	tick
	seq 50011 50020 >"$file.1"
	gzip <"$file.1" | head -c 30 >"$file.1.gz"
	tick
	echo 50021 >"$file"
	resume
	gzip -f "$file.1"
	resume
	has 50021
}

# bats test_tags=slow
@test "a damaged file or an unknown compression format stops no other file" {
	echo 1 >"$file"
	resume
	rotate_to app.log.3 lost
	printf '\xfd7zXZ\0' >"$file.2.xz"
	tick
	echo 2 | gzip | head -c -4 >"$file.1.gz"
	tick
	echo 3 >"$file"
	run -1 bk-add --resume log "$file"
	[[ $output = *'app.log.2.xz was compressed in a format'* ]]
	[[ $output = *'app.log.1.gz: '*'corrupt or incomplete'* ]]
	resume
	has 3
}

@test "--rotated names a directory or the files themselves" {
	mkdir logs/old
	echo 1 >"$file"
	resume
	rotate_to old/app.log.2 2
	rotate_to old/app.log.1 3
	resume --rotated logs/old
	rotate_to old/first 4
	rotate_to old/second 5
	resume --rotated 'logs/old/[a-z]*'
	has 5
	run -64 bk-add --rotated logs/old log "$file"
}

@test "a link that has moved twice loses no file" {
	for n in 1 2 3; do
		ln -sfn "access.203101010$n" "$file"
		echo $n >"$file"
		[ $n -eq 2 ] || resume
		tick
	done
	has 3
}

@test "a file that lost its end and grew again repeats no line" {
	seq 9000 >"$file"
	resume --roll-size 10k
	for n in 9000 9010; do
		truncate -s -$((5 * (n == 9000 ? 3000 : 4))) "$file"
		seq $((n + 1)) $((n + 10)) >>"$file"
		run -0 bk-add --resume log "$file"
		[[ $output = *'shortened or edited'* ]]
	done
	resume
	has 9020
}

@test "a file that lost most of its lines repeats none, even after a rotation" {
	seq 20 >"$file"
	resume
	truncate -s 6 "$file"
	seq 21 40 >>"$file"
	run -0 bk-add --resume log "$file"
	has 40
	file=logs/other.log
	seq 41 60 >"$file"
	resume
	(seq 41 43 && echo 61) >logs/other.0.log
	tick
	echo 62 >"$file"
	run -0 bk-add --resume log "$file"
	has 62
}

@test "an old compressed copy is not taken for a file that lost its end" {
	seq 50 >"$file"
	gzip <"$file" >"$file.1.gz"
	touch -r "$file" "$file.1.gz"
	start w bk-add -F log "$file"
	wait_until 60 has 50
	seq 51 60 >>"$file"
	wait_until 60 has 60
	stop w
	truncate -s -6 "$file"
	echo 61 >>"$file"
	run -0 bk-add --resume log "$file"
	has 61
}

# bats test_tags=slow
@test "a file that was truncated and then renamed is found after an interrupted run" {
	echo 1 >"$file"
	tick
	touch logs/other
	resume
	seq 2 900000 >>"$file"
	for n in 3 2; do
		cp "$file" "$file.$n"
		tick
		echo $((900004 - n)) >"$file"
	done
	# The closed pipe ends bk-add within the first of the two copies.
	bk-add --resume -T log "$file" | head -c 1 >/dev/null
	rotate_to app.log.1 900003
	resume
	has 900003
}

@test "--resume of a rotated file stores only what the log lacks" {
	seq 2 >"$file"
	resume
	rotate_to app.log.1 3
	resume
	echo 4 >>"$file.1"
	bk-add --resume log "$file.1"
	gzip "$file.1"
	bk-add --resume log "$file.1.gz"
	echo 5 >>"$file"
	resume
	has 5
}

@test "-F repeats no line of a mirrored or edited file" {
	seq 100 >"$file"
	start w bk-add -F log "$file"
	wait_until 60 has 100
	seq 110 >copy
	mv copy "$file"
	wait_until 60 has 110
	sed -i 50d "$file"
	echo 111 >>"$file"
	wait_until 60 has 111
	(cat "$file" && echo 112) >copy
	mv copy "$file.1"
	echo 113 >copy
	mv copy "$file"
	wait_until 60 has 113
	stop w KILL
	resume
	has 113
}

@test "-F repeats no row if a mirror delivers the rest of a file after its successor" {
	(echo id && seq 10) >"$file"
	start w bk-add -F log "$file"
	wait_until 60 ends_with 10
	printf 'id\n16\n' >copy
	mv copy "$file"
	wait_until 60 ends_with 16
	(echo id && seq 15) >copy
	mv copy "$file.1"
	wait_until 60 ends_with 15
	bk-read log | grep -vx id | sort -n | cmp - <(seq 16)
}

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
	run -0 bk-add --resume --seal new log "$file"
}

@test "-F warns if files were rotated and deleted while it could not look" {
	echo 1 >"$file"
	start w bk-add -F log "$file"
	wait_until 60 has 1
	suspend_process w
	rotate_to app.log.1 lost
	rotate_to app.log.1 2
	rotate_to app.log.1 3
	kill -CONT "${pid[w]}"
	wait_until 60 has 3
	grep -q 'may be missing.*the last known rotated file is deleted' w.log
}

@test "-F learns the rotated names from the copy of a file that it has open" {
	echo 1 >"$file"
	start w bk-add -F log "$file"
	wait_until 60 has 1
	suspend_process w
	rotate_to app.2.log 2
	gzip logs/app.2.log
	rotate_to app.1.log 3
	kill -CONT "${pid[w]}"
	wait_until 60 has 3
	[ ! -s w.log ]
}

# has_open NAME FILE: the process has the file open.
has_open() {
	local fd
	for fd in "/proc/${pid[$1]}"/fd/*; do
		[ ! "$fd" -ef "$2" ] || return 0
	done
	return 1
}

@test "a deleted open file does not hide a later compressed file with the same name" {
	echo 1 >"$file"
	resume
	stop b1
	start w bk-add -F log "$file"
	wait_until 60 grep -q waiting w.log
	echo 2 >>"$file"
	rotate_to app.log.1 3
	wait_until 60 has_open w "$file"
	suspend_process w
	gzip "$file.1"
	mv "$file".{1,2}.gz
	rotate_to app.log.1 4
	gzip "$file.1"
	mv "$file".{2,3}.gz
	mv "$file".{1,2}.gz
	# Only the compressed file has line 4, because bk-add never opened the original.
	rotate_to app.log.1 5
	gzip "$file.1"
	start_bookie b1
	kill -CONT "${pid[w]}"
	wait_until 60 ends_with 5
	has 5
	run ! grep missing w.log
}

@test "-F stores a file once if it was filled and compressed between two checks" {
	echo 1 >"$file"
	start w bk-add -F log "$file"
	wait_until 60 has 1
	mv "$file" "$file.2"
	tick
	: >"$file"
	wait_until 60 has_open w "$file"
	suspend_process w
	seq 2 3 >>"$file"
	rotate_to app.log.1 4
	gzip "$file.1"
	kill -CONT "${pid[w]}"
	wait_until 60 ends_with 4
	has 4
	stop w
	[ ! -s w.log ]
	resume
	has 4
}

@test "-F stores a late write to a file that was compressed between two checks" {
	local stored=0 unread
	exec 7>>"$file"
	start w bk-add -F log "$file"
	for unread in 0 1 3000; do
		echo $((++stored)) >&7
		wait_until 60 has $stored
		suspend_process w
		seq $((stored + 1)) $((stored += unread)) >&7
		mv "$file" "$file.$stored"
		gzip "$file.$stored"
		tick
		echo $((++stored)) >&7
		exec 7>>"$file"
		kill -CONT "${pid[w]}"
		wait_until 60 has $stored
	done
	echo $((++stored)) >&7
	wait_until 60 has $stored
	stop w
	[ ! -s w.log ]
	resume
	has $stored
}

@test "-F does not mistake a later file with the same header for a copy" {
	echo header >"$file"
	start w bk-add -F log "$file"
	wait_until 60 ends_with header
	suspend_process w
	echo 1 >>"$file"
	rotate_to app.log.1 $'header\n2'
	rm "$file.1"
	rotate_to app.log.1 $'header\n3'
	gzip "$file.1"
	kill -CONT "${pid[w]}"
	wait_until 60 ends_with 3
	[ "$(bk-read log | xargs)" = 'header 1 header 2 header 3' ]
}

@test "-F warns of deleted files even if it last saw an empty file" {
	: >"$file"
	start w bk-add -F log "$file"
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

@test "a later file with the same long header is not taken for a shortened file" {
	seq -f 'column %g' 120 >header
	(cat header && echo 1) >"$file"
	resume
	echo lost >>"$file"
	rotate_to app.log.1 "$(cat header && echo 2)"
	rotate_to app.log.2 "$(cat header && echo 3)"
	mv "$file" "$file.1"
	gzip "$file".[12]
	tick
	: >"$file"
	run -1 bk-add --resume log "$file"
	[[ $output = *'may be missing'* && $output != *shortened* ]]
	resume
	bk-read log | cmp - <(for n in 1 2 3; do cat header - <<<"$n"; done)
}

@test "-F warns of deleted files even if it has opened all the remaining ones" {
	echo 1 >"$file"
	resume
	stop b1
	start w bk-add -F log "$file"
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

@test "rotated files are stored even if the last known file has expired" {
	echo 1 >"$file"
	resume
	echo other | gzip >logs/app-80.1.log.gz
	touch logs/app-80.log
	rotate_to app-1.log 2
	rotate_to app-2.log 3
	rotate_to app-3.log 4
	mv logs/app-{2,1}.log
	mv logs/app-{3,2}.log
	run -1 bk-add --resume log "$file"
	[[ $output = *'may be missing'* ]]
	resume
	has 4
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
	run -1 bk-add --resume log "$file"
	[[ $output = *'may be missing'* ]]
	resume
	[ "$(bk-read log | grep -v header | xargs)" = '1 2 3' ]
}

@test "a file with a rotated name is not stored if it was never renamed" {
	echo 1 >"$file"
	resume
	echo other >logs/app-7.log
	tick
	rotate_to app-1.log 2
	run -0 bk-add --resume log "$file"
	[[ $output = *'ignoring '*'/app-7.log, '* ]]
	resume
	has 2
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
	run -1 bk-add --resume log "$file"
	[[ $output = *'may be missing'*'app.log.2 is still being written'* ]]
	resume
	has 35
}

has_sorted() {
	bk-read log | sort -n | cmp -s - <(seq "$1")
}

# bats test_tags=slow
@test "-F stores a busy rotated file and its successor in few ledgers" {
	echo 1 >"$file"
	start w bk-add -F log "$file"
	wait_until 60 has 1
	mv "$file" "$file.1"
	SECONDS=0
	for ((n = 2; n < 40; n += 2)); do
		echo $n >>"$file.1"
		echo $((n + 1)) >>"$file"
		wait_until 60 ends_with $((n + 1))
	done
	wait_until 60 has_sorted 39
	[ "$(bk-ledger list -o '%l\n' log | wc -l)" -le $((2 * SECONDS + 4)) ]
	stop w KILL
	resume
	has_sorted 39
}

@test "a partial and a complete copy that appear together are stored once" {
	seq 2000 >"$file"
	resume
	mv "$file" "$file.4"
	tick
	seq 2001 4000 >"$file.3"
	tick
	seq 2001 6000 >"$file.2"
	tick
	seq 6001 7000 | gzip >"$file.1.gz"
	tick
	seq 7001 7010 >"$file"
	# The complete copy replaces the partial one while the scan still lists it.
	resume
	has 7010
}

@test "rotated files whose week numbers follow a letter are stored" {
	echo 1 >"$file"
	resume
	rotate_to app.log-2027-W01 2
	rotate_to app.log-2027-W02 3
	resume
	has 3
}

@test "a file that was last seen empty does not hide a deletion" {
	: >"$file"
	resume
	echo lost >>"$file"
	rotate_to app.log.1 1
	rotate_to app.log.1 2
	run -1 bk-add --resume log "$file"
	[[ $output = *'may be missing'*'was empty'* ]]
	resume
	has 2
}

@test "-F warns only if a file was moved elsewhere before it was opened" {
	mkdir logs/old
	echo 1 >"$file"
	start w bk-add -F log "$file"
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

@test "the banner of a restarted program is not taken for a shortened file" {
	local banner
	for banner in 3 40; do
		file=logs/$banner.log
		(seq -f 'option %g' $banner && seq -f 'first run %g' 50) | tee expected >"$file"
		bk-add --resume "log$banner" "$file"
		(seq -f 'option %g' $banner && seq -f 'second run %g' 5) | tee -a expected >"$file"
		run -1 bk-add --resume "log$banner" "$file"
		bk-read "log$banner" | cmp - expected
	done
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
	run -1 bk-add --resume log "$file"
	[[ $output = *'are missing'*'app.log.1.zst cannot be decompressed'* ]]
	resume
	has 2
	run -1 bk-add --resume other "$file.1.zst"
	[[ $output = *'are missing'*'cannot be decompressed'* ]]
}

@test "a copy of an unchanged file with one line is not stored again" {
	echo 1 >"$file"
	resume
	tick
	gzip -k "$file"
	mv "$file.gz" "$file.1.gz"
	resume
	has 1
}

# copy_and_restart: copies the file to app.log.1, and starts it again with a header.
copy_and_restart() {
	tick
	cp "$file" "$file.1"
	tick
	echo header >"$file"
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

@test "a copy that overwrites the previous one is stored, though only a header was known" {
	printf '%s\n' header 1 >"$file"
	resume
	copy_and_restart
	resume
	echo 2 >>"$file"
	copy_and_restart
	run bk-add --resume log "$file"
	[ "$status" -le 1 ]
	[ "$(bk-read log | xargs)" = 'header 1 header 2 header' ]
}

@test "a copy is recognized after its compression with the time of the original" {
	seq 3 >"$file"
	touch -d '1 minute ago' "$file"
	resume
	cp "$file" "$file.1"
	touch -r "$file" time
	echo 4 >"$file"
	touch -r time "$file"
	resume
	gzip "$file.1"
	touch -r time "$file.1.gz"
	tick
	rotate_to app.log.0 5
	resume
	has 5
}

# reuse NAME [FIRST LAST]: empties and fills a file of a fixed set, as rotatelogs -n does.
reuse() {
	tick
	seq "${2:-1}" "${3:-0}" >"${file%/*}/$1"
	[ "${file%/*}/$1" -ef "$file" ] || ln -f "${file%/*}/$1" "$file"
}

@test "a reused file that was seen empty does not hide the loss of lines" {
	reuse set 1 10
	resume
	reuse set.1
	resume
	reuse set.1 11 20
	reuse set.2 21 30
	reuse set 31 40
	reuse set.1 41 50
	reuse set.2 51 60
	run -1 bk-add --resume log "$file"
	[[ $output = *'lines may be missing from the log'* ]]
	bk-read log | sort -n | cmp - <(seq 10; seq 31 60)
}

@test "a copy of a renamed file is not stored, even if it was first seen empty" {
	seq 10 >"$file"
	resume
	tick
	# logrotate's renamecopy sets the mode of the copy before it fills it.
	mv "$file" "$file.tmp"
	: >"$file.1"
	tick
	chmod 640 "$file.1"
	resume
	cat "$file.tmp" >>"$file.1"
	rm "$file.tmp"
	tick
	seq 11 20 >"$file"
	resume
	has 20
}

# bats test_tags=slow
@test "a gap in the numbers is not reported again by the next run" {
	echo 1 >"$file"
	resume
	mv "$file" "$file.1"
	: >"$file"
	resume
	start add bk-add -F -vv log "$file"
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

@test "a compressed copy of an edited file does not take the file's place" {
	seq 1000 >"$file"
	resume
	tick
	sed -i 500d "$file"
	gzip -k "$file"
	echo 1001 >>"$file"
	run -0 bk-add --resume log "$file"
	[[ $output = *"$file: the file was shortened or edited"* ]]
	has 1001
}

@test "a late write does not change the order of renamed files" {
	echo 1 >"$file"
	resume
	rotate_to app.log.3 2
	rotate_to app.log.2 4
	tick
	rotate_to app.log.1 5
	echo 3 >>"$file.2"
	resume
	has 5
}

@test "a first line is stored even if it leaves the time of the empty file unchanged" {
	echo 1 >"$file"
	start add bk-add -F -vv log "$file"
	wait_until 60 has 1
	mv "$file" "$file.1"
	: >"$file"
	touch -r "$file" time
	wait_until 60 grep -q "up to byte 0, in inode $(stat -c %i "$file") ($file)\$" add.log
	suspend_process add
	echo 2 >>"$file"
	touch -r time "$file"
	mv "$file.1" "$file.2"
	mv "$file.2" "$file.1"
	kill -CONT "${pid[add]}"
	wait_until 60 has 2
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
	    -e inject=inotify_add_watch:signal=STOP:when=1 bk-add -F log "$file"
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
	bk-ledger set --keep-count 2 log
	for name in app.log-2030010{1..5}; do
		mv "$file" "logs/$name"
		tick
		: >"$file"
		resume
	done
	[ "$(bk-ledger list -o '%l\n' log | wc -l)" -gt 2 ]
	has 1
}

# bats test_tags=slow
@test "a compressed copy with the original's time replaces a deleted copy as proof" {
	seq 1000 >"$file"
	touch -d '1 minute ago' "$file" original
	stop b1
	start add bk-add -F -vv log "$file"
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
	wait_until 60 has 1000
	run -1 grep 'last known rotated file' add.log
}

# bats test_tags=slow
@test "compressed files with one time and one header are not confused" {
	{ echo header; seq 50000; } >"$file"
	resume
	rotate_to app.log.1 header
	seq 50001 50010 >>"$file"
	touch -r "$file" "$file.1"
	resume
	mv "$file.1" "$file.2"
	rotate_to app.log.1 header
	gzip "$file".[12]
	resume
	bk-read log | grep -v header | cmp - <(seq 50010)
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
	run -69 bk-add --resume log "$file"
	stop b1
	start_bookie b1
	resume
	has 2
}
