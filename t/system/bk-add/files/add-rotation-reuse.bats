#!/usr/bin/env bats
# bk-ship with a rotator that reuses a fixed set of files.
# stores: local

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and common.bash
load ../../../lib/shell/common
load ../../../lib/shell/rotation

# reuse NAME [FIRST LAST]: empties and fills a file of a fixed set, as rotatelogs -n does.
reuse() {
	tick
	seq "${2:-1}" "${3:-0}" >"${file%/*}/$1"
	[ "${file%/*}/$1" -ef "$file" ] || ln -f "${file%/*}/$1" "$file"
}

# reuse_with_header NAME [LINE...]
reuse_with_header() {
	reuse "$1"
	printf '%s\n' header "${@:2}" >>"$file"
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
	run -1 bk-ship --plain log "$file"
	[[ $output = *'lines may be missing from the log'* ]]
	bk-read log | sort -n | cmp - <(seq 10; seq 31 60)
}

@test "a reused file that a power cut has shortened is not taken for its earlier version" {
	reuse_with_header set
	resume
	reuse_with_header set.1 'line 1'
	resume
	reuse set
	resume
	printf '%s\n' header 'line '{2..5} >>"$file"
	resume
	sed '$d' "$file" >kept
	cp kept "$file"
	run -0 bk-ship --plain log "$file"
	[[ $output = *'the file was shortened'* ]]
	echo 'line 6' >>"$file"
	resume
	bk-read log | grep -v header | diff - <(seq -f 'line %g' 6)
}

# has_scanned N: the last scan of bk-add -vv has found generation N at the path.
has_scanned() {
	[ "$(grep -o 'generation [0-9a-f]* .*app.log)$' add.log | cut -d ' ' -f 2 | sort -u |
	    wc -l)" -ge "$1" ]
}

@test "a file that was reused before it was read is stored after the older files" {
	reuse_with_header set 1
	start add bk-ship --plain -F -vv log "$file"
	wait_until 60 ends_with 1
	suspend_process b1
	echo 2 >>"$file"
	reuse_with_header set.1 lost
	wait_until 60 has_scanned 2
	reuse_with_header set.2 3
	wait_until 60 has_scanned 3
	reuse_with_header set.3 4
	wait_until 60 has_scanned 4
	suspend_process add
	reuse_with_header set.1 5
	kill -CONT "${pid[add]}"
	wait_until 60 grep -q 'may be missing' add.log
	kill -CONT "${pid[b1]}"
	wait_until 60 ends_with 4
	wait_until 60 ends_with 5
	bk-read log | grep -v header | diff - <(seq 5)
}

@test "a reused file that had only the header does not hide the files that follow it" {
	reuse_with_header set
	resume
	reuse_with_header set.1 1
	resume
	reuse_with_header set
	resume
	reuse_with_header set.1 2
	reuse_with_header set 3
	run bk-ship --plain log "$file"
	bk-read log | grep -v header | sort | diff - <(seq 3)
}

@test "a file that was reused while the path returned to a bare header is stored" {
	reuse_with_header set
	resume
	reuse_with_header set.1 1
	resume
	reuse_with_header set
	reuse_with_header set.1 2
	reuse_with_header set
	run -1 bk-ship --plain log "$file"
	[[ $output = *'lines may be missing from the log'* ]]
	bk-read log | grep -v header | diff - <(seq 2)
}

# shift_by_copying LINE: overwrites each rotated file with the next newer one.
shift_by_copying() {
	local i
	for i in 2 1; do
		tick
		[ ! -e "$file.$i" ] || cp "$file.$i" "$file.$((i + 1))"
	done
	copy_and_restart
	echo "$1" >>"$file"
}

@test "a rotator that shifts its files with cp causes no repeats" {
	printf 'header\n1\n' >"$file"
	resume
	for i in 2 3 4; do
		shift_by_copying $i
	done
	resume
	shift_by_copying 5
	resume
	bk-read log | grep -v header | sort | diff - <(seq 5)
}
