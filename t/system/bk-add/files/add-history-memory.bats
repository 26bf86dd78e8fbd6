#!/usr/bin/env bats
# The memory that bk-add needs for compressed files, and what happens without it.
# stores: local

# shellcheck disable=SC2154 # variables of bats and common.bash
load ../../../lib/shell/common
load ../../../lib/shell/rotation
load ../../../lib/shell/history

# limited COMMAND...: runs the command with 150 MB for its data, whether it touches them or not.
limited() (
	ulimit -d 150000
	exec "$@"
)

@test "150 xz files are imported within 150 MB" {
	local i
	seq -f %0500g 300 | xz --lzma2=preset=0,dict=8M >old.xz
	for i in {1..150}; do
		cp old.xz "logs/$i-site.log.1.xz"
		echo live >"logs/$i-site.log"
	done
	touch -d yesterday logs/*.xz
	limited bk-ship --plain --window 100 'a.%f' 'logs/*site.log'
	[ "$(bk-read --match 'a.*' | wc -l)" -eq $((150 * 301)) ]
}

@test "a lack of memory in the middle of a file fails the run, and the next one continues" {
	{
		seq 100000 | xz -0
		seq 100001 100010 | xz --lzma2=preset=0,dict=192M
	} | older app.log.1.xz 1
	echo 100011 >"$file"
	run -71 limited bk-ship --plain log "$file"
	[[ $output = *'app.log.1.xz: not enough memory'* && $output != *corrupt* ]]
	resume
	has 100011
}

@test "a lack of memory neither skips nor repeats a rotated file" {
	seq 10 >"$file"
	resume
	seq 11 20 >>"$file"
	xz --lzma2=preset=0,dict=192M <"$file" >"$file.1.xz"
	rm "$file"
	seq 21 30 >"$file"
	run -71 limited bk-ship --plain log "$file"
	resume
	has 30
}
