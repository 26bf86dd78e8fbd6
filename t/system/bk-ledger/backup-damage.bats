#!/usr/bin/env bats
# bk-ledger restore: what a damaged backup costs, and what the command advises.
# files: in memory

load ../../lib/shell/common
load ../../lib/shell/backup
load ../../lib/shell/damage

# file_of LOG: prints the file of the log's first ledger.
file_of() {
	echo saved/ledgers/"$(bk-ledger list -o '%l\n' "$1" | sed -n 1p)"-*
}

# Saves the intact log "good" and the log "bad", whose file is $file and has many batches.
save_two_logs() {
	single_copy_cluster
	seq 100000 | bk-add bad
	seq 10 | bk-add good
	bk-ledger backup saved
	file=$(file_of bad)
}

# only_lost_are_missing TEXT: "bad" lacks as many lines as the restore said in TEXT, and has
# no wrong ones. Sets $lost.
only_lost_are_missing() {
	lost=$(sed -n 's/.*log bad: \([0-9]*\) entries are recorded as lost/\1/p' <<<"$1")
	bk-read good | cmp - <(seq 10)
	run -1 sh -c 'bk-read -o "%e %s\n" bad >lines'
	awk -v n=$((100000 - lost)) '$2 != $1 + 1 { bad = 1 } END { exit bad || NR != n }' lines
}

@test "a flipped byte costs only its batch, and only with --lose-entries" {
	save_two_logs
	bk-ledger backup saved
	flip_byte "$file" 1000
	replace_cluster 1
	run -65 bk-ledger restore saved
	[[ $output = *'log bad: '*'are damaged'*--lose-entries* ]]
	[[ $output != *--from* && $output != *'log good'* ]]
	prints_nothing bk-ledger list
	run -1 bk-ledger restore --lose-entries saved
	only_lost_are_missing "$output"
	[ "$lost" -lt 50000 ]
	bk-ledger check --deep
	bk-add -m next bad
	bk-ledger backup again
	bk-ledger restore -n again
}

@test "a file that is missing, truncated, unreadable or another ledger's loses nothing else" {
	local damage prefix
	save_two_logs
	cp "$file" intact
	for damage in rm truncate other size sector; do
		cp intact "$file"
		prefix=()
		case $damage in
		rm) rm "$file" ;;
		truncate) truncate -s -1 "$file" ;;
		other) cp saved/ledgers/*-10.bk "$file" ;;
		size) flip_byte "$file" 47 ;;
		sector) prefix=(strace -qq -o /dev/null -P "$dir/$file" -e inject=read:error=EIO) ;;
		esac
		replace_cluster 1
		run -1 "${prefix[@]}" bk-ledger restore --lose-entries saved
		only_lost_are_missing "$output"
		bk-ledger check --deep
	done
	bk-ledger backup again
}

# intact_entries: prints the number of entries in those batches of the file "intact" that $file
# has unchanged.
intact_entries() {
	perl -0777 -e 'my ($old, $new) = map { open my $f, "<", $_ or die; <$f> } @ARGV;
	    for (my $at = 12; $at < length $old; $at += $size) {
		(my $first, my $last, $size) = unpack "x8 q> x8 q> N", substr $old, $at, 36;
		$n += $last - $first + 1 if substr($old, $at, $size) eq substr $new, $at, $size;
	    }
	    print $n + 0' intact "$file"
}

# batch_offsets: prints the offset of each batch in the file "intact".
batch_offsets() {
	perl -0777 -ne 'for ($at = 12; $at < length; $at += unpack "N", substr $_, $at + 32, 4) {
	    print "$at\n" }' intact
}

zero_block_at() {
	dd if=/dev/zero of="$file" bs=4096 seek=$(($1 / 4096)) count=1 conv=notrunc status=none
}

@test "a zeroed block costs only the batches that it overlaps" {
	local offset
	save_two_logs
	cp "$file" intact
	for offset in 12 $(batch_offsets | head -n -3 | shuffled | head -n 3); do
		cp intact "$file"
		zero_block_at "$offset"
		replace_cluster 1
		run -1 bk-ledger restore --lose-entries saved
		only_lost_are_missing "$output"
		[ $((100000 - lost)) -eq "$(intact_entries)" ]
	done
}

@test "the batches between a flipped byte and a truncated end are restored" {
	save_two_logs
	cp "$file" intact
	flip_byte "$file" 1000
	truncate -s -1 "$file"
	replace_cluster 1
	run -1 bk-ledger restore --lose-entries saved
	only_lost_are_missing "$output"
	[ $((100000 - lost)) -eq "$(intact_entries)" ]
}

@test "several zeroed blocks and a truncated end cost only their batches, in every kind of log" {
	local options offset
	bk-ledger keygen key
	single_copy_cluster
	for options in '' '--digest hmac' '--seal key' --line-time; do
		replace_cluster 1
		rm -rf saved
		# shellcheck disable=SC2086 # a list of options
		awk 'BEGIN { for (i = 0; i < 100000; i++)
		    printf "2020-01-01T00:%02d:%02dZ %d\n", i / 2000, rand() * 60, i }' |
		    bk-add $options bad
		bk-ledger backup saved
		file=$(stat -c "%s %n" saved/ledgers/* | sort -n | sed -n '$s/.* //p')
		cp "$file" intact
		for offset in 12 $(batch_offsets | shuffled | head -n 3); do
			zero_block_at "$offset"
		done
		truncate -s -5000 "$file"
		replace_cluster 1
		run -1 bk-ledger restore --lose-entries saved
		offset=${file%.bk}
		(($(intact_entries) > 0))
		[[ $output = *"log bad: $((${offset##*-} - $(intact_entries))) entries are recorded"* ]]
	done
}

@test "the intact batches of an encrypted log survive damage before them" {
	bk-ledger keygen key
	single_copy_cluster
	awk 'BEGIN { for (i = 0; i < 100000; i++)
	    printf "%d GET /api/v1/orders/%d HTTP/1.1 200 Mozilla %x%x\n",
		i, rand() * 1e4, rand() * 1e9, rand() * 1e9 }' >input
	bk-add --seal key bad input
	bk-ledger backup saved
	file=$(file_of bad)
	flip_byte "$file" 90000
	truncate -s -1000 "$file"
	replace_cluster 1
	run -1 bk-ledger restore --lose-entries saved
	run -1 sh -c 'bk-read --seal key bad >lines'
	(($(wc -l <lines) > 90000)) || fail "only $(wc -l <lines) lines are restored"
	run -1 grep -vxFf input lines
}

@test "a backup file inside an entry is not mistaken for batches of the ledger" {
	local offsets n
	single_copy_cluster
	head -c 400k /dev/urandom | bk-add --raw=100k inner
	bk-ledger backup first
	cp first/ledgers/* payload
	replace_cluster 1
	cat payload payload payload payload >input
	bk-add --raw="$(stat -c %s payload)" outer <input
	bk-ledger backup saved
	file=$(file_of outer)
	[[ $(ls first/ledgers) = "$(bk-ledger list -o '%l' outer)"-* ]]
	cp "$file" intact
	mapfile -t offsets < <(batch_offsets)
	for n in 0 3; do
		cp intact "$file"
		flip_byte "$file" $((offsets[n] + 32))
		replace_cluster 1
		run -1 bk-ledger restore --lose-entries saved
		[[ $output = *'log outer: 1 entry is recorded as lost'* ]]
		run -1 sh -c 'bk-read -o %s outer >restored'
		cat payload payload payload | cmp - restored
	done
}

@test "--lose-entries gives up nothing for a damaged header, or for an error that may pass" {
	save_two_logs
	replace_cluster 1
	run -74 strace -qq -o /dev/null -P "$dir/$file" -e inject=read:error=ENOMEM \
	    bk-ledger restore --lose-entries saved
	prints_nothing bk-ledger list
	flip_byte "$file" 11
	run -78 bk-ledger restore saved
	[[ $output = *'has all entries'*--lose-entries* ]]
	bk-ledger restore --lose-entries saved
	bk-read bad | cmp - <(seq 100000)
}

@test "a damaged shard is named, and its hub starts" {
	one_shard
	bk-add -m 1 app
	hub-sub -s worker -c 0 jobs
	hub-pub -m old jobs
	bk-ledger backup saved
	find saved/ledgers -type f ! -path "$(file_of app)" -delete
	replace_cluster 1
	run -65 bk-ledger restore saved
	[[ $output = *'hub shard 0: '* ]]
	run -1 bk-ledger restore --lose-entries saved
	[[ $output = *'hub shard 0: '*'recorded as lost'* ]]
	[ "$(bk-read app)" = 1 ]
	start_hub h1
	hub-sub -s worker -c 0 jobs
	hub-pub -m new jobs
	[ "$(hub-sub -s worker -c 1 jobs)" = new ]
}

@test "every affected log is named once, however many files are damaged" {
	local i
	single_copy_cluster
	for i in {1..12}; do seq 2 | bk-add --roll-size 1 "log$i"; done
	bk-ledger backup saved
	rm saved/ledgers/*
	run -65 bk-ledger restore -n saved
	[ "$(grep -c 'log log[0-9]*: 2 entries are damaged' <<<"$output")" -eq 12 ]
	[[ $output = *'4 more file(s) are damaged'* ]]
}

@test "--from is advised with the newest backup that helps" {
	single_copy_cluster
	bk-add -m 1 early
	bk-ledger backup saved
	bk-ledger backup saved
	bk-add -m 2 late
	bk-ledger backup saved
	bk-ledger backup saved
	flip_byte "$(file_of late)" 70
	run -65 bk-ledger restore saved
	[[ $output = *'intact backup instead, add --from 000002-'* ]]
	flip_byte saved/manifests/000004-* 70
	run -65 bk-ledger restore --lose-entries saved
	[[ $output = *'without its manifest'*'add --from 000002-'* ]]
	flip_byte "$(file_of early)" 70
	run -65 bk-ledger restore saved
	[[ $output = *'add --lose-entries --from 000003-'* ]]
}

@test "restore -n advises touch, which makes the next backup read the file again" {
	local spy=(strace -qq -o opened -e trace=openat)
	save_two_logs
	"${spy[@]}" bk-ledger backup saved
	run -1 grep -F "${file#saved/}" opened
	touch "$file"
	"${spy[@]}" bk-ledger backup saved
	grep -F "${file#saved/}" opened
	flip_byte "$file" 1000
	run -65 bk-ledger restore -n saved
	[[ $output = *"run 'touch' on the damaged files"* ]]
	bk-ledger backup saved
	bk-ledger restore -n saved
}

@test "a continued restore reports what an earlier run has given up" {
	local n interrupted=0
	save_two_logs
	cp -a saved intact
	flip_byte "$file" 1000
	for ((n = 1; ; n++)); do
		replace_cluster 1
		run killed_at fdatasync $n bk-ledger restore --lose-entries saved
		[ "$status" -ne 1 ] || break
		[ "$status" -eq 137 ]
		tree-check "$BK_CLUSTER" get -bk/restoring || continue
		run bk-ledger restore intact
		if [ "$status" -eq 0 ]; then
			bk-read bad | cmp - <(seq 100000)
		else
			only_lost_are_missing "$output"
			interrupted=$((interrupted + 1))
		fi
	done
	[ $interrupted -ge 3 ]
}

# bats test_tags=quick
@test "bk-backup.service has no writable directory whose files vanish" {
	local unit=$top/bk-ledger/units/bk-backup.service
	run -1 grep -E '^(PrivateTmp|DynamicUser|TemporaryFileSystem|ProtectHome=tmpfs)' "$unit"
	grep -x ProtectSystem=strict "$unit"
	grep -x ReadOnlyPaths=-/dev/shm "$unit"
}
