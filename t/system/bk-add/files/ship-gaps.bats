#!/usr/bin/env bats
# Positions, marks and the lengths of ledgers under --omit and --mask.
# stores: local

load ../../../lib/shell/common
load ../../../lib/shell/lifecycle

mask=(--mask 'token=\K\w+')

# ship ARGUMENT...: runs bk-ship, which must print nothing.
ship() {
	run -0 bk-ship --plain "$@"
	[ -z "$output" ]
}

# numbered FIRST LAST: prints numbers, each after a line to omit.
numbered() {
	seq "$1" "$2" | sed 's/.*/noise &\n&/'
}

ledgers_of() {
	bk-ledger list -o '%l\n' "$1"
}

# positions LOG: prints the position in each ledger.
positions() {
	local id
	for id in $(ledgers_of "$1"); do
		bk-ledger show "$id" | awk -F '"' '/\tbk\.file\.[0-9a-f]+\t/ { print $2 }'
	done
}

# marks LOG: prints the version, marks and bitmaps of each position.
marks() {
	positions "$1" | awk '{ s = $1; for (i = 9; i <= 17; i++) s = s " " $i
	    sub(/.*masks/, ""); print s, $0 }'
}

# bats test_tags=quick
@test "files that differ only in their secrets leave the same hashes, whatever later runs mask" {
	local secret
	for secret in aaaa bbbb; do
		seq -f "%g token=$secret user=x" 5 >"$secret"
		ship "${mask[@]}" "$secret" "$secret"
		echo 6 >>"$secret"
		ship --mask 'user=\K\w+' --omit noise "$secret" "$secret"
		echo 7 >>"$secret"
		ship "$secret" "$secret"
		echo other | bk-add "$secret"
	done
	[ "$(marks aaaa | cut -d ' ' -f 1 | uniq)" = 3 ]
	diff <(marks aaaa) <(marks bbbb)
	bk-read aaaa | cmp - <(seq -f '%g token=**** user=x' 5; seq 6 7; echo other)
}

@test "without a mask, a position keeps version 2 and an asterisk is no wildcard" {
	seq -f 'x*%g' 100 >file
	ship log file
	[[ $(positions log) = '2 '* ]]
	seq -f 'xy%g' 101 >file
	run bk-ship --plain log file
	[ "$(bk-read log | wc -l)" -eq 201 ]
}

@test "a file that ends with masked lines is recognized by the nearest unmasked bytes" {
	write() {
		{ echo header; echo "$1"; seq -f 'secret %040g' "$2"; } >file
	}
	write first 500
	ship --mask 'secret.*' log file
	write first 501
	ship --mask 'secret.*' log file
	write other 502
	run bk-ship --plain --mask 'secret.*' log file
	[ "$(bk-read log | grep -v '\*' | xargs)" = 'header first header other' ]
}

@test "a file that is masked completely is recognized by its inode, with one warning" {
	seq 10 19 >file
	run -0 bk-ship --plain --mask '.+' log file
	[ "$(grep -c 'hides all that identifies the file' <<<"$output")" -eq 1 ]
	seq 20 29 >>file
	bk-ship --plain --mask '.+' log file
	[ "$(bk-read log | wc -l)" -eq 20 ]
	seq 30 59 >new
	mv new file
	run bk-ship --plain --mask '.+' log file
	[ "$(bk-read log | wc -l)" -eq 50 ]
}

@test "runs that omit all new lines add no ledger, and a long gap starts one" {
	echo 1 >file
	ship --omit noise a.x file
	for _ in 1 2 3; do
		echo noise >>file
		ship --omit noise a.x file
	done
	[ "$(ledgers_of a.x | wc -l)" -eq 1 ]
	yes "noise $(printf %01000d 0)" | head -n 70000 >>file
	echo 2 >>file
	ship --omit noise a.x file
	[ "$(bk-ledger du -o '%L\n' a.x)" -lt 10000000 ]
	echo 3 >>file
	ship a.x file
	has 3
}

@test "an imported log keeps its gaps, so an edited file is continued" {
	local key
	bk-ledger keygen key
	for key in '' key; do
		{ numbered 1 100; seq -f 'noise %0999g' 1500; numbered 101 200; } >file
		ship ${key:+--seal "$key"} --omit noise "log$key" file
		bk-ledger export "log$key" | bk-ledger import "copy$key"
		sed -i '/^50$/d' file
		numbered 201 210 >>file
		run bk-ship --plain ${key:+--seal "$key"} --omit noise "copy$key" file
		[[ $output = *'shortened or edited'* ]]
		bk-read ${key:+--seal "$key"} "copy$key" | cmp - <(seq 210)
	done
}

@test "a log with gaps is recovered, checked, indexed, backed up and restored" {
	numbered 1 3000 >file
	start add bk-ship --plain -F --omit noise a.x file
	wait_until 60 has 3000
	kill -KILL "${pid[add]}"
	wait "${pid[add]}" || :
	numbered 3001 3010 >>file
	ship --omit noise a.x file
	has 3010
	bk-ledger check
	bk-read --verify a.x >/dev/null
	bk-ledger index a.x
	[ "$(bk-read --find 2999 a.x)" = 2999 ]
	bk-ledger backup saved
	stop b1
	rm -r b1
	export BK_CLUSTER=local:$dir/restored
	start_bookies 1
	bk-ledger restore saved
	numbered 3011 3020 >>file
	ship --omit noise a.x file
	has 3020
}

@test "runs of any length between omitted and masked lines are stored once" {
	local option
	for option in --plain --line-time --multiline; do
		: >file
		for _ in 1 2; do
			awk -v seed=$RANDOM 'BEGIN { srand(seed)
			    for (i = 0; i < 20000; i++)
				print "2026-03-09T14:05:07Z", i,
				    rand() < 1 / (1 + i % 150) ? "noise" : rand() < .1 ? "token=abc" : "ok" }' >>file
			run -0 bk-ship "$option" --omit noise "${mask[@]}" "log$option" file
			[ -z "$output" ]
		done
		bk-read "log$option" | cmp - <(sed '/noise/d; s/=abc/=***/' file)
	done
}
