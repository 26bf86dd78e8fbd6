#!/usr/bin/env bats
# bk-add with bulk input, which it sends in compressed batches.

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and common.bash
load ../../lib/shell/common
load ../../lib/shell/acceptance

# log_lines FIRST LAST: prints lines of 50 bytes, not counting the newline.
log_lines() {
	seq -f 'GET /index.html HTTP/1.1 200 request %013.0f' "$1" "$2"
}

# disk_use NAME: prints the bytes that the log takes on its bookies.
disk_use() {
	bk-ledger du --disk -o '%d\n' "$1"
}

@test "bulk input is stored whole in every kind of ledger" {
	cluster
	log_lines 1 30000 >in
	bk-ledger keygen key
	bk-add plain in
	bk-add --digest hmac hmac in
	bk-add -E3 -W2 -A2 striped in
	bk-add --window 1000,32k narrow in
	bk-add --seal key encrypted in
	for name in plain hmac striped narrow; do
		bk-read "$name" | cmp - in
	done
	bk-read --seal key encrypted | cmp - in
}

@test "the setting compression decides what bk-add sends" {
	new_cluster
	start_bookie b1 --compression none
	log_lines 1 20000 >in
	bk-add -E1 small in
	echo 'compression none' >config
	bk-add -C config -E1 large in
	small=$(disk_use small)
	large=$(disk_use large)
	((small < 250000 && large > 1000000))
	bk-read large | cmp - in
	run --separate-stderr -64 bk-add --compression gzip other in
	[[ $stderr = *"'gzip' is not zstd or none"* ]]
	echo 'compression gzip' >config
	run -78 bk-add -C config other in
}

@test "size limits and printed ids count lines, not batches" {
	cluster
	log_lines 1 10000 >in
	bk-add --roll-size 150000 -o '%l:%e %s\n' log in >printed
	bk-read -o '%l:%e %s\n' log | cmp - printed
	cut -d: -f1 printed | uniq -c | awk '{ print $1 }' >counts
	[ "$(xargs <counts)" = '3000 3000 3000 1000' ]
}

@test "an oversized line amid bulk input is reported with its number" {
	cluster
	log_lines 1 5000 >good
	{
		head -c 5300000 /dev/zero | tr '\0' x
		echo
		log_lines 1 10
	} >bad
	cat good bad >in
	run --separate-stderr -65 bk-add --unacked rest log <in
	[[ $stderr = *'line 5001: exceeds the size limit'* ]]
	bk-read log | cmp - good
	cmp rest bad
}

@test "empty lines amid bulk input are kept or skipped as requested" {
	cluster
	log_lines 1 6000 | sed '0~7s/.*//' >in
	bk-add all in
	bk-read all | cmp - in
	bk-add --skip-empty some in
	bk-read some | cmp - <(grep . in)
}

@test "a run continues after bulk input that spans several ledgers" {
	cluster
	log_lines 1 20000 >in
	bk-ship --plain --roll-size 300k log in
	log_lines 20001 30000 >>in
	run --separate-stderr -0 bk-ship --plain log in
	prints_nothing without_slow_bookies <<<"$stderr"
	bk-read log | cmp - in
}
