#!/usr/bin/env bats
# bk-ship --mask hides a secret that is divided between runs or files.
# stores: local
# sanitizers

# shellcheck disable=SC2154 # variables of bats and common.bash
load ../../../lib/shell/common
load ../../../lib/shell/lifecycle

rules=(--omit ping --mask 'token=\K[^&"\s]+')
out='2026-01-01T10:00:00Z stdout'

@test "a container's unfinished line is withheld, and is masked when it is complete" {
	printf '%s\n' "$out F 2026-01-01 10:00:00 one" "$out P token=ab" >logs/x
	bk-ship --container "${rules[@]}" app logs/x
	[ "$(bk-read app)" = "$out F 2026-01-01 10:00:00 one" ]
	printf '%s\n' "$out F cd rest" "$out P pi" "$out F ng" >>logs/x
	start add bk-ship -F --metrics "unix:$dir/http" --container "${rules[@]}" app logs/x
	wait_until 60 counts omitted_entries 1
	wait_until 60 counts stored_lines 1
	counts masked_entries 1
	stop add
	[ "$(bk-read app | tail -n +2)" = "$out P token=**"$'\n'"$out F ** rest" ]
	bk-ship --preview --container "${rules[@]}" logs/x | cmp - <(bk-read app)
}

counts() {
	curl -sS --max-time 60 --unix-socket http http://localhost/metrics |
	    grep -qx "bk_shipper_$1_total $2"
}

# rotate: compresses the file, so that its last line is final, and begins a new one.
rotate() {
	mv logs/x logs/x.1
	gzip logs/x.1
	: >logs/x
}

@test "a line that a rotation has cut is masked on both sides, even by two runs" {
	printf 'one\n' >logs/x
	bk-ship "${rules[@]}" app logs/x
	printf 'two tok' >>logs/x
	rotate
	bk-ship "${rules[@]}" app logs/x
	printf 'en=secret\nthree\n' >>logs/x
	bk-ship "${rules[@]}" app logs/x
	[ "$(bk-read app)" = $'one\n*******\n*********\nthree' ]
}

@test "the rest of a container's line is masked if an earlier run has stored its start" {
	printf '%s\n' "$out F one" "$out P token=ab" >logs/x
	bk-ship --container app logs/x
	printf '%s\n' "$out F cd" "$out F two" "$out P tok" >>logs/x
	rotate
	printf '%s\n' "$out F en=secret" "$out F three" >>logs/x
	bk-ship --container "${rules[@]}" app logs/x
	[ "$(bk-read app | tail -n +3 | cut -d' ' -f4 | paste -sd' ')" = '** two *** ********* three' ]
}

@test "an entry keeps the time that a mask hides" {
	printf '2020-01-01T00:00:00Z one\n\tat A.b(A.java:1)\n' >logs/x
	bk-ship --mask '.+' app logs/x
	[ "$(bk-read -o '%T %s\n' app | tr -s '*')" = $'1577836800000 *\n*' ]
}

@test "a rotation after a whole line hides nothing of the next file" {
	local options log=0 start='2026-01-01T10:00:00Z stdout F'
	for options in --plain --container; do
		log=$((log + 1))
		echo "$start one" >app$log
		bk-ship "$options" --mask secret log$log app$log
		mv app$log app$log.1
		echo "$start two" >app$log
		bk-ship "$options" --mask secret log$log app$log
		bk-read log$log | cmp - <(cat app$log.1 app$log)
	done
}
