#!/usr/bin/env bats
# End-to-end encryption with --seal. Only a reader with the key gets the
# plaintext, bookies and hubs never store it, and altered or moved entries and
# missing keys are reported.
# limit: 180 s
# files: in memory

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and common.bash
load ../../lib/shell/common
load ../../lib/shell/damage
load ../../lib/shell/frames

empty=850bf1071c5e3d8c24235676f8816ae0cbe2f14f # master key of the empty password
needs_key='the data is encrypted; give the key with --seal KEYFILE'
needs_no_key='the data is not encrypted; read it without --seal'

setup() {
	enter_own_folder
	new_cluster
	printf 'ensemble 2\nwrite-quorum 2\nack-quorum 2\n' >config
	export BK_CONFIG=$dir/config
	bk-ledger keygen key >id
}

# bats test_tags=ci
@test "keygen creates a private key file, and unsafe or invalid ones are refused" {
	[ "$(stat -c %a key)" = 600 ]
	grep -q "^# key $(cat id) of " key
	cp -p key before
	run --separate-stderr -73 bk-ledger keygen key
	[ "$stderr" = "bk-ledger: key: File exists" ]
	cmp key before
	chmod 640 key
	run --separate-stderr -77 bk-add --seal key t </dev/null
	[[ $stderr = "bk-add: key file key: mode 0640 gives other users access"* ]]
	run -66 bk-read --seal nowhere t
	echo secret >key
	chmod 600 key
	run --separate-stderr -78 hub-sub --seal key t
	[[ $stderr = "hub-sub: key file key:1: invalid key line"* ]]
}

# bats test_tags=ci
@test "encrypted entries are read in every format, and bookies store no plaintext" {
	uncompressed
	start_bookies 2
	seq -f 'apparent %g' 1000 | bk-add plain
	seq -f 'hidden %g' 1000 >in
	bk-add --seal key -T t <in >copy
	cmp copy in
	bk-read --seal key t | cmp - in
	bk-read --seal key -J t | jq -r .payload | cmp - in
	[ "$(bk-read --seal key -o '%e %S %s' --range 41:41 t)" = \
	    "41 9 hidden 42" ]
	printf '\0\0\0\2a\n\0\0\0\0' >frames
	bk-add --seal key -r framed <frames
	bk-read --seal key -r framed | cmp - frames
	head -c 12000000 /dev/urandom >bytes
	bk-add --seal key --raw=4M raw <bytes
	bk-read --seal key --raw raw | cmp - bytes
	[ "$(bk-ledger list -o '%l\n' t | xargs bk-ledger show -J |
	    jq -r '.properties["bk.seal"]')" = 1 ]
	stop b1
	stop b2
	for b in b1 b2; do
		grep -raq 'apparent 42' $b
		run -1 grep -raq hidden $b
	done
}

@test "encrypted lines are compressed, and can be read from any position" {
	start_bookies 2
	seq -f 'GET /api/v1/items/%g HTTP/1.1 200 curl/7.88.1' 20000 >in
	bk-add --seal key --roll-size 300K t in
	bk-add --seal key --compression none flat in
	bk-ledger export t | bk-ledger import copy
	for name in t copy flat; do
		bk-read --seal key $name | cmp - in
		bk-read --seal key -n +12345 $name | cmp - <(tail -n +12346 in)
		bk-read --seal key -n 7 $name | cmp - <(tail -n 7 in)
		bk-read --seal key --verify -n 7 $name
	done
	bk-read --seal key --since 1h t | cmp - in
	[ "$(bk-ledger du -o '%L' flat)" -eq $(($(wc -c <in) + 44 * 20000)) ]
	[ "$(bk-ledger du --disk -J t | jq -s '.[0].disk')" -lt $(($(wc -c <in) / 4)) ]
	[ "$(bk-ledger du --disk -J flat | jq -s '.[0].disk')" -gt "$(wc -c <in)" ]
}

@test "encrypted input may alternate between repetitive and random lines" {
	start_bookies 3
	for _ in 1 2 3 4; do
		seq -f 'GET /api/v1/items/%g HTTP/1.1 200 curl/7.88.1' 20000
		head -c 400000 /dev/urandom | base64 -w 40
	done >in
	bk-add --seal key -o '%s\n' t in | cmp - in
	bk-add --seal key -E 3 -W 2 --digest hmac striped in
	bk-read --seal key t striped | cmp - <(cat in in)
}

# bats test_tags=ci
@test "the rest of a batch is reported and skipped if its first entry is given up" {
	start_bookies 2
	seq 100 >in
	bk-add --seal key -E 2 -W 1 -A 1 t in
	id=$(bk-ledger list -o '%l\n' t)
	lost=b1
	[[ $(bk-read --seal key -c 1 -o %b t) = *:${port[b1]} ]] || lost=b2
	stop $lost
	start_bookie b3
	bk-ledger recover -y --lose-entries "$id"
	bk-add --seal key -E 1 -W 1 -A 1 -m later t
	run -1 --separate-stderr bk-read --seal key t
	[ "$output" = later ]
	[[ $stderr = *"ledger $id entries 1-99 were given up as lost"* ]]
}

@test "the maximum entry size allows for the encryption overhead" {
	start_bookies 2
	head -c 5242704 /dev/zero | tr '\0' x >in
	run --separate-stderr -65 bk-add --seal key t <in
	[ "$stderr" = "bk-add: line 1: exceeds the size limit of 5242703 bytes" ]
	bk-add --seal key --split t <in
	[ "$(bk-read --seal key -o '%S ' t)" = "5242703 1 " ]
	run --separate-stderr -64 hub-pub --seal key --raw=1M t <in
	[[ $stderr = *"'1M' is not a size from 1 to 1048531"* ]]
	run -69 bk-add --seal key --unacked rest -E 9 t <in
	cmp rest in
}

# bats test_tags=ci
@test "-f decrypts each new entry and exits when the writer closes the log" {
	start_bookies 2
	mkfifo pipe
	start read bk-read --seal key --wait -f t
	start add sh -c 'exec bk-add --seal key t <pipe'
	exec 7>pipe
	echo one >&7
	wait_until 60 grep -qx one read.out
	echo two >&7
	wait_until 60 grep -qx two read.out
	exec 7>&-
	await add
	await read
	[ "$status" -eq 0 ]
}

# bats test_tags=ci
@test "a missing, wrong or unneeded key exits 77 and names the entry" {
	start_bookies 2
	echo secret | bk-add --seal key t
	id=$(bk-ledger list -o '%l\n' t)
	run --separate-stderr -77 bk-read t
	[ "$stderr" = "bk-read: t: ledger $id entry 0: $needs_key" ]
	bk-ledger keygen other
	run --separate-stderr -77 bk-read --seal other t
	[ "$stderr" = "bk-read: t: ledger $id entry 0: encrypted with key\
 $(cat id), which is not in the key file" ]
	bk-read --verify t
	run -1 bk-read --verify --seal other t
	echo open | bk-add plain
	run --separate-stderr -77 bk-read --seal key plain
	[[ $stderr = *"entry 0: $needs_no_key" ]]
}

@test "a named log can change from plain to encrypted, but not back" {
	start_bookies 2
	printf '1\n2\n' | bk-add t
	printf '3\n4\n' | bk-add --seal key t
	run --separate-stderr -77 bk-add t <<<5
	[ "$stderr" = "bk-add: t: $needs_key" ]
	echo 5 | bk-add --seal key t
	run -77 --separate-stderr bk-read t
	[ "$output" = $'1\n2' ]
	run -77 --separate-stderr bk-read --seal key t
	[ -z "$output" ]
	[ "$(bk-read --seal key -n +2 t)" = $'3\n4\n5' ]
}

@test "a ledger created with bk.seal=1 accepts only encrypted entries" {
	start_bookies 2
	id=$(bk-ledger create --property bk.seal=1)
	run -77 bk-add "$id" <<<plain
	echo secret | bk-add --seal key "$id"
	[ "$(bk-read --seal key "$id")" = secret ]
	id=$(bk-ledger create)
	echo secret | bk-add --seal key "$id"
	run -77 bk-read "$id"
}

@test "after a key rotation the new key encrypts and both keys decrypt" {
	start_bookies 2
	echo one | bk-add --seal key t
	bk-ledger keygen new
	cat key >>new
	echo two | bk-add --seal new t
	[ "$(bk-read --seal new t)" = $'one\ntwo' ]
	run -77 --separate-stderr bk-read --seal key t
	[ "$output" = one ]
}

# stored_payload LEDGER ENTRY: prints the payload in hex as the bookie stores
# it. The ledger must have no digest.
stored_payload() {
	frame "$addr" send "$(read2 "$1" "$2")" recv 1 | cut -c $((8 + 48 + 64 + 1))-
}

# forge LEDGER ENTRY LENGTH HEX: stores an entry directly on the bookie, as its
# operator could.
forge() {
	expect "$addr" "$(v2 1 0002 "$empty$(i64 "$1")$(i64 "$2")$(
	    i64 $(($2 - 1)))$(i64 "$3")$4")" "$(added2 0 "$1" "$2")"
}

@test "an encrypted entry that was copied to another ledger exits 76" {
	printf 'ensemble 1\nwrite-quorum 1\nack-quorum 1\n' >config
	start_bookie b1
	addr=127.0.0.1:${port[b1]}
	printf 'pay ann\npay bob\n' | bk-add --digest dummy --seal key t
	id=$(bk-ledger list -o '%l\n' t)
	ann=$(stored_payload "$id" 0)
	[ ${#ann} -eq $((2 * (7 + 45))) ]
	copy=$(bk-ledger create -E 1 -W 1 -A 1 --digest dummy \
	    --property bk.seal=1)
	forge "$copy" 0 52 "$ann"
	forge "$copy" 1 104 "$ann"
	bk-ledger close "$copy"
	run --separate-stderr -76 bk-read --seal key "$copy"
	[ "$stderr" = "bk-read: $copy: ledger $copy entry 0: decryption failed:\
 the data was modified, or copied from another log or topic" ]
}

# bats test_tags=memcheck
@test "messages are encrypted from hub-pub to hub-sub, except for their headers" {
	uncompressed
	start_bookies 2
	start_hub h1
	hub-sub -s x -c 0 news
	hub-sub -s y -c 0 news
	seq -f 'hidden %g' 100 >in
	hub-pub --seal key -H kind=apparent -o '%i %s\n' news <in >acked
	[ "$(tail -n 1 acked)" = "100 hidden 100" ]
	hub-sub -s x --seal key -c 100 news | cmp - in
	run --separate-stderr -77 hub-sub -s y -c 1 news
	[ "$(said)" = "hub-sub: news: message 1: $needs_key" ]
	# The failed run acknowledged nothing. A command receives the plaintext.
	[ "$(hub-sub -s y --lag news)" = 100 ]
	# shellcheck disable=SC2016 # for the inner shell
	hub-sub -s y --seal key --once news -- \
	    sh -c 'echo "$HUB_HEADER_kind $(cat)" >got'
	[ "$(cat got)" = "apparent hidden 1" ]
	run -0 hub-pub --probe --seal key news
	# A running bookie may rename a file while grep is searching the directory.
	stop b1
	stop b2
	grep -raq apparent b1
	run -1 grep -raq hidden b1 b2
}

@test "a message stays encrypted in the dead-letter topic" {
	start_bookies 2
	start_hub h1
	hub-sub -s x -c 0 in dead
	echo bad | hub-pub --seal key in
	hub-sub -s x --seal key -c 1 --dead-letter dead in -- sh -c 'exit 65'
	run -77 hub-sub -s x -c 1 dead
	[[ $(hub-sub -s x --seal key -c 1 -o '%h %s' dead | cat) = \
	    'dead-topic=in,dead-id=1,dead-subscriber=x,dead-reason=exit status 65,dead-restore='+([0-9])' bad' ]]
}

@test "a plain message stops a subscriber with --seal until it is skipped" {
	start_bookies 2
	start_hub h1
	hub-sub -s x -c 0 news
	hub-pub --seal key -m one news
	hub-pub -m forged news
	hub-pub --seal key -m two news
	run --separate-stderr -77 hub-sub -s x --seal key news
	[ "$output" = one ]
	[ "$(said)" = "hub-sub: news: message 2: $needs_no_key" ]
	hub-sub -s x --seek +1 -c 0 news
	[ "$(hub-sub -s x --seal key -c 1 news | cat)" = two ]
}
