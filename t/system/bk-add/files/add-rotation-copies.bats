#!/usr/bin/env bats
# bk-ship stores copied and compressed log files once.
# stores: local

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and common.bash
load ../../../lib/shell/common
load ../../../lib/shell/rotation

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
	printf '\x04\x22\x4d\x18' >"$file.2.lz4"
	tick
	echo 2 | gzip | head -c -4 >"$file.1.gz"
	tick
	echo 3 >"$file"
	run -1 bk-ship --plain log "$file"
	[[ $output = *'app.log.2.lz4 was compressed in a format'* ]]
	[[ $output = *'app.log.1.gz: '*'corrupt or incomplete'* ]]
	resume
	has 3
}

@test "an old compressed copy is not taken for a file that lost its end" {
	seq 50 >"$file"
	resume
	gzip <"$file" >"$file.1.gz"
	touch -r "$file" "$file.1.gz"
	start w bk-ship --plain -F log "$file"
	wait_until 60 has 50
	seq 51 60 >>"$file"
	wait_until 60 has 60
	stop w
	truncate -s -6 "$file"
	echo 61 >>"$file"
	run -0 bk-ship --plain log "$file"
	has 61
}

@test "-F learns the rotated names from the copy of a file that it has open" {
	echo 1 >"$file"
	start w bk-ship --plain -F log "$file"
	wait_until 60 has 1
	suspend_process w
	rotate_to app.2.log 2
	gzip logs/app.2.log
	rotate_to app.1.log 3
	kill -CONT "${pid[w]}"
	wait_until 60 has 3
	[ ! -s w.log ]
}

@test "a deleted open file does not hide a later compressed file with the same name" {
	echo 1 >"$file"
	resume
	stop b1
	start w bk-ship --plain -F log "$file"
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
	start w bk-ship --plain -F log "$file"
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
	start w bk-ship --plain -F log "$file"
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
	start w bk-ship --plain -F log "$file"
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

@test "a copy of an unchanged file with one line is not stored again" {
	echo 1 >"$file"
	resume
	tick
	gzip -k "$file"
	mv "$file.gz" "$file.1.gz"
	resume
	has 1
}

@test "a copy that overwrites the previous one is stored, though only a header was known" {
	printf '%s\n' header 1 >"$file"
	resume
	copy_and_restart
	resume
	echo 2 >>"$file"
	copy_and_restart
	run bk-ship --plain log "$file"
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

@test "a compressed copy of an edited file does not take the file's place" {
	seq 1000 >"$file"
	resume
	tick
	sed -i 500d "$file"
	gzip -k "$file"
	echo 1001 >>"$file"
	run -0 bk-ship --plain log "$file"
	[[ $output = *"$file: the file was shortened or edited"* ]]
	has 1001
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
