#!/usr/bin/env bats
# The exact bytes of a bookie's responses in protocols v2 and v3, including
# after a restart.
# stores: local zk

load ../../lib/shell/common
load ../../lib/shell/frames

setup() {
	enter_own_folder
	new_cluster
	start_bookie b1
	addr=127.0.0.1:${port[b1]}
}

# restart SIGNAL: stops b1 with the signal and starts it again.
restart() {
	stop b1 "$1"
	start_bookie b1
}

@test "v2: adds and reads, including the last, a missing entry and a missing ledger" {
	expect "$addr" "$(read2 1 0)" "$(failed2 1 1 0)"
	expect "$addr" "$(add2 1 0)$(add2 1 5 five)$(add2 1 3 three)" \
	    "$(added2 0 1 0)" "$(added2 0 1 5)" "$(added2 0 1 3)"
	expect "$addr" "$(read2 1 0)" "$(got2 1 0 "$(entry 1 0)")"
	expect "$addr" "$(read2 1 -1)" "$(got2 1 -1 "$(entry 1 5 five)")"
	expect "$addr" "$(read2 1 2)" "$(failed2 2 1 2)"
}

@test "v2: a wrong key gives EUA for adds, recovery adds and fencing reads" {
	expect "$addr" "$(add2 1 0)" "$(added2 0 1 0)"
	expect "$addr" "$(add2 1 1 x 0000 "$other_key")" "$(added2 102 1 1)"
	expect "$addr" "$(add2 1 1 x 0002 "$other_key")" "$(added2 102 1 1)"
	expect "$addr" "$(fence2 1 0 "$other_key")" "$(failed2 102 1 0)"
	expect "$addr" "$(read2 1 0)" "$(got2 1 0 "$(entry 1 0)")"
}

@test "v2: a fenced ledger accepts only recovery adds, even after a crash" {
	expect "$addr" "$(add2 1 0)" "$(added2 0 1 0)"
	expect "$addr" "$(fence2 1 -1)" "$(got2 1 -1 "$(entry 1 0)")"
	expect "$addr" "$(fence2 2 -1)" "$(failed2 2 2 -1)"
	for i in 1 2; do
		expect "$addr" "$(add2 1 1)" "$(added2 104 1 1)"
		expect "$addr" "$(add2 2 0)" "$(added2 104 2 0)"
		expect "$addr" "$(add2 1 1 x 0000 "$other_key")" "$(added2 102 1 1)"
		expect "$addr" "$(add2 1 $i again 0006)" "$(added2 0 1 $i)"
		restart KILL
	done
	expect "$addr" "$(add2 2 0)" "$(added2 104 2 0)"
	expect "$addr" "$(read2 1 -1)" "$(got2 1 -1 "$(entry 1 2 again)")"
}

@test "a ledger's key is enforced after a clean stop and after a crash" {
	expect "$addr" "$(add2 1 0)" "$(added2 0 1 0)"
	for signal in TERM KILL; do
		restart $signal
		expect "$addr" "$(fence2 1 -1 "$other_key")" "$(failed2 102 1 -1)"
		expect "$addr" "$(add2 1 1 x 0000 "$other_key")" "$(added2 102 1 1)"
		expect "$addr" "$(add2 1 1)" "$(added2 0 1 1)"
	done
}

@test "negative ids are refused" {
	expect "$addr" "$(add2 -7 0)" "$(added2 100 -7 0)"
	expect "$addr" "$(read2 -7 0)" "$(failed2 100 -7 0)"
	expect "$addr" "$(add2 1 -5)" "$(added2 100 1 -5)"
	expect "$addr" "$(read2 1 -2)" "$(failed2 100 1 -2)"
	expect "$addr" "$(ledger_request3 10 1 107 -1)" \
	    "$(response3 10 1 404 107 "10$(varint -1)")"
}

@test "an entry of 24 bytes is stored, and one of 16 to 23 bytes gives EBADREQ" {
	local e
	e=$(i64 1)$(i64 0)$(i64 -1)
	expect "$addr" "$(v2 1 0000 "$key$e")" "$(added2 0 1 0)"
	expect "$addr" "$(read2 1 0)" "$(got2 1 0 "$e")"
	expect "$addr" "$(v2 1 0000 "$key${e:0:32}")" "$(added2 100 1 0)"
	expect "$addr" "$(v2 1 0000 "$key${e:0:46}")" "$(added2 100 1 0)"
}

# bats test_tags=ci
@test "the same entry may be added again, but not with another payload" {
	expect "$addr" "$(add2 1 0)$(add2 1 0)$(add2 1 0 other)" \
	    "$(added2 0 1 0)" "$(added2 0 1 0)" "$(added2 104 1 0)"
}

@test "the largest ledger id and entry id are accepted" {
	local max=9223372036854775807
	expect "$addr" "$(add2 $max $max)" "$(added2 0 $max $max)"
	expect "$addr" "$(read2 $max -1)" "$(got2 $max -1 "$(entry $max $max)")"
	expect "$addr" "$(fence2 $max 0)" "$(failed2 2 $max 0)"
}

# bats test_tags=ci
@test "v2: a batch read stops at the count, size or a gap, after at least one entry" {
	local e0 e1 head
	e0=00000025$(entry 1 0)
	e1=00000025$(entry 1 1 world)
	head=0207000000000000$(i64 1)$(i64 0)$(i64 42)
	# batch COUNT SIZE: prints a batch read from entry 0 with these limits.
	batch() {
		v2 7 0000 "$(i64 1)$(i64 0)$(i64 42)$(printf %08x "$1")$(i64 "$2")"
	}
	expect "$addr" "$(add2 1 0)$(add2 1 1 world)$(add2 1 3)" \
	    "$(added2 0 1 0)" "$(added2 0 1 1)" "$(added2 0 1 3)"
	expect "$addr" "$(batch 1 5000000)" "$(framed "$head$e0")"
	expect "$addr" "$(batch 9 5000000)" "$(framed "$head$e0$e1")"
	expect "$addr" "$(batch 0 118)" "$(framed "$head$e0$e1")"
	expect "$addr" "$(batch 0 117)" "$(framed "$head$e0")"
	expect "$addr" "$(batch 0 0)" "$(framed "$head$e0")"
	expect "$addr" "$(v2 7 0000 "$(i64 1)$(i64 2)$(i64 42)00000000$(i64 99)")" \
	    "$(framed "0207000000000002$(i64 1)$(i64 2)$(i64 42)")"
	expect "$addr" "$(v2 7 0000 "$(i64 9)$(i64 2)$(i64 42)00000000$(i64 99)")" \
	    "$(framed "0207000000000001$(i64 9)$(i64 2)$(i64 42)")"
	expect "$addr" "$(v2 7 0001 "$(i64 1)$(i64 0)$(i64 42)00000000$(
	    i64 99)$other_key")" \
	    "$(framed "0207000000000066$(i64 1)$(i64 0)$(i64 42)")"
	expect "$addr" "$(v2 7 0001 "$(i64 1)$(i64 0)$(i64 42)00000001$(i64 99)$key")" \
	    "$(framed "$head$e0")"
	expect "$addr" "$(add2 1 4)" "$(added2 104 1 4)"
}

@test "v3: adds and reads, including the LAC, a missing entry and a missing ledger" {
	expect "$addr" "$(read3 1 1 0)" "$(failed3 1 402 1 0)"
	expect "$addr" "$(add3 1 1 0)$(add3 2 1 1 two 2801)" \
	    "$(added3 1 0 1 0)" "$(added3 2 0 1 1)"
	expect "$addr" "$(read3 3 1 0)" "$(response3 1 3 0 100 "10011800$(
	    printf '28%s' "$(varint -1)")$(field 4 "$(entry 1 0)")")"
	expect "$addr" "$(read3 4 1 7)" "$(failed3 4 403 1 7)"
}

@test "v3: fencing needs the key, and then only recovery adds are accepted" {
	expect "$addr" "$(add3 1 1 0)" "$(added3 1 0 1 0)"
	expect "$addr" "$(fence3 2 1 -1 "$other_key")" "$(failed3 2 502 1 -1)"
	expect "$addr" "$(read3 3 1 -1 a00601)" "$(failed3 3 502 1 -1)"
	expect "$addr" "$(fence3 4 1 -1)" \
	    "$(response3 1 4 0 100 "100118$(varint -1)$(field 4 "$(entry 1 0)")")"
	expect "$addr" "$(fence3 5 2 3)" "$(failed3 5 403 2 3)"
	expect "$addr" "$(add3 6 1 1)" "$(added3 6 504 1 1)"
	expect "$addr" "$(add3 7 1 1 x a00601 100)" "$(added3 7 0 1 1)"
}

@test "v3: an explicit LAC needs the key but no entries, and survives a crash" {
	expect "$addr" "$(ledger_request3 7 1 104 1)" "$(response3 7 1 403 104 1001)"
	expect "$addr" "$(write_lac 2 1 3)" "$(response3 6 2 0 103 1001)"
	expect "$addr" "$(write_lac 3 1 9 "$other_key")" "$(response3 6 3 502 103 1001)"
	expect "$addr" "$(ledger_request3 7 4 104 1)" \
	    "$(response3 7 4 0 104 "1001$(field 3 "$(i64 1)$(i64 3)")")"
	expect "$addr" "$(read2 1 -1)" "$(failed2 2 1 -1)"
	expect "$addr" "$(add3 5 1 0)" "$(added3 5 0 1 0)"
	restart KILL
	expect "$addr" "$(ledger_request3 7 6 104 1)" "$(response3 7 6 0 104 \
	    "1001$(field 3 "$(i64 1)$(i64 3)")$(field 4 "$(entry 1 0)")")"
	expect "$addr" "$(fence2 1 0)" "$(got2 1 0 "$(entry 1 0)")"
	expect "$addr" "$(write_lac 7 1 5)" "$(response3 6 7 0 103 1001)"
}

@test "v3: responses to force, list, bookie info, AUTH and START_TLS" {
	local zeros
	zeros=$(printf %0112d 0)
	expect "$addr" "$(ledger_request3 10 1 107 77)" "$(response3 10 1 0 107 104d)"
	expect "$addr" "$(ledger_request3 11 2 108 1)" "$(response3 11 2 402 108 1001)"
	expect "$addr" "$(add2 1 0)$(add2 1 1)$(add2 1 5)" \
	    "$(added2 0 1 0)" "$(added2 0 1 1)" "$(added2 0 1 5)"
	expect "$addr" "$(ledger_request3 11 3 108 1)" "$(response3 11 3 0 108 \
	    "1001$(field 3 "0000000000000002$zeros$(
	    )$(i64 0)$(i64 0)0000000200000000$(i64 5)$(i64 5)0000000100000000")")"
	expect "$addr" "$(v3 8 4 105 '')" "$(response3 8 4 0 105 '')"
	run frame "$addr" send "$(v3 8 5 105 0803)" recv 1
	[ "$status" -eq 0 ]
	[[ $output == ????????0a0608031008180[5]1000ca06*0800*10*18* ]]
	expect "$addr" 0000000b0a0608031009180ad20600 0000000b0a0608031009180a109403
	expect "$addr" "$(v3 5 6 102 0a066d796175746812020102)" \
	    "$(framed "0a06080310051806""1000$(
	    field 102 "$(field 1 "$(hex AuthDisabledPlugin)")1200")")"
}

@test "v3: a request whose body has other ids gives EBADREQ and stores nothing" {
	# add_as LEDGER ENTRY: prints a request with these ids that contains entry
	# 0 of ledger 2.
	add_as() {
		v3 2 1 101 "08$(varint "$1")10$(varint "$2")1a14$key$(
		    field 4 "$(entry 2 0)")"
	}
	# lac_as LEDGER: prints a request for this ledger that contains a LAC of
	# ledger 2.
	lac_as() {
		v3 6 1 103 "08$(varint "$1")10001a14$key$(
		    field 4 "$(i64 2)$(i64 0)")"
	}
	expect "$addr" "$(add_as 1 0)" "$(added3 1 404 1 0)"
	expect "$addr" "$(add_as 2 1)" "$(added3 1 404 2 1)"
	expect "$addr" "$(lac_as 1)" "$(response3 6 1 404 103 1001)"
	expect "$addr" "$(read2 1 0)" "$(failed2 1 1 0)"
	expect "$addr" "$(read2 2 0)" "$(failed2 1 2 0)"
	expect "$addr" "$(add_as 2 0)" "$(added3 1 0 2 0)"
	expect "$addr" "$(lac_as 2)" "$(response3 6 1 0 103 1002)"
}

@test "an unknown protocol version gives EBADVERSION in the request's format" {
	local ids
	ids=$(i64 1)$(i64 0)
	expect "$addr" "0000001403020000$ids" "000000180302000000000067$ids"
	expect "$addr" "00000014ff020000$ids" "00000018ff02000000000067$ids"
	expect "$addr" 0000000f0a0608011001186ba2060408011000 \
	    "$(failed3 107 503 1 0)"
}

# bats test_tags=ci
@test "a long poll returns at once, on timeout, after an add or after a fence" {
	local minus1
	minus1=$(varint -1)
	# poll TXN PREVIOUS MS: prints a request that waits for a LAC above
	# PREVIOUS.
	poll() {
		read3 "$1" 1 -1 "20$(varint "$2")28$(varint "$3")a00602"
	}
	# empty TXN LAC: prints a response without an entry.
	empty() {
		response3 1 "$1" 0 100 "100118${minus1}28$(varint "$2")"
	}
	expect "$addr" "$(poll 1 0 5000)" "$(failed3 1 402 1 -1)"
	expect "$addr" "$(add2 1 0)$(add2 1 1 one 0000 "$key" 0)" \
	    "$(added2 0 1 0)" "$(added2 0 1 1)"
	expect "$addr" "$(poll 2 -1 5000)" "$(response3 1 2 0 100 \
	    "100118002800$(field 4 "$(entry 1 0)")")"
	expect "$addr" "$(poll 3 0 100)" "$(empty 3 0)"
	expect "$addr" "$(poll 4 9 0)" "$(empty 4 0)"
	start poll frame "$addr" send "$(poll 5 0 60000)" recv 1
	wait_until 60 has_polls 1
	expect "$addr" "$(add2 1 2 two 0000 "$key" 1)" "$(added2 0 1 2)"
	await poll
	[ "$status" -eq 0 ]
	grep -q "$(entry 1 1 one 0)" poll.out
	# The last report in the log still counts the previous poll.
	wait_until 60 has_polls 0
	start poll frame "$addr" send "$(poll 6 1 60000)" recv 1
	wait_until 60 has_polls 1
	expect "$addr" "$(fence2 1 0)" "$(got2 1 0 "$(entry 1 0)")"
	await poll
	[ "$(cat poll.out)" = "$(empty 6 1)" ]
}

@test "a volatile LAC ends a long poll, and the journal does not grow" {
	local time=c03e01 volatile=c03e01
	# hint TXN LEDGER LAC [KEY]: prints a WRITE_LAC with the extension field.
	hint() {
		v3 6 "$1" 103 "08$(varint "$2")10$(varint "$3")1a14${4:-$key}$(
		    field 4 "$(i64 "$2")$(i64 "$3")")$volatile"
	}
	expect "$addr" "$(add3 1 1 0 x $time)" "$(added3 1 0 1 0)"
	start poll frame "$addr" send "$(read3 2 1 -1 "200128$(varint 60000)")" recv 1
	wait_until 60 has_polls 1
	# Only an add with a time learns that a reader is waiting.
	expect "$addr" "$(add3 3 1 1)" "$(added3 3 0 1 1)"
	got=$(frame "$addr" send "$(add3 4 1 2 x $time)" recv 1)
	[[ $got = *e03e0110011802 ]]
	expect "$addr" "$(hint 5 1 2 "$other_key")" "$(response3 6 5 502 103 1001)"
	expect "$addr" "$(hint 6 2 2)" "$(response3 6 6 402 103 1002)"
	expect "$addr" "$(hint 7 1 2)" "$(response3 6 7 0 103 1001)"
	await poll
	[ "$status" -eq 0 ]
	got=$(frame "$addr" send "$(ledger_request3 7 8 104 1)" recv 1)
	[[ $got = *$(field 3 "$(i64 1)$(i64 2)")* ]]
	expect "$addr" "$(write_lac 9 1 3)" "$(response3 6 9 0 103 1001)"
	bk-bookied --data b1/data --inspect -J b1/journal/current/journal.*[0-9a-f] >records
	[ "$(jq 'select(.kind == "lac") | .lac' records)" = 3 ]
}

@test "a long poll with field 1002 waits for the first entry of a ledger" {
	local time=c03e01 early=d03e01
	# poll TXN MS [FIELD]: prints a request that waits for any LAC.
	poll() {
		read3 "$1" 1 -1 "20$(varint -1)28$(varint "$2")${3-}"
	}
	expect "$addr" "$(poll 1 600000)" "$(failed3 1 402 1 -1)"
	start poll frame "$addr" send "$(poll 2 600000 $early)" recv 1
	wait_until 60 has_polls 1
	expect "$addr" "$(poll 3 10 $early)" "$(failed3 3 402 1 -1)"
	got=$(frame "$addr" send "$(add3 4 1 0 x $time)" recv 1)
	[[ $got = *e03e0110011800 ]]
	expect "$addr" "$(write_lac 5 1 0)" "$(response3 6 5 0 103 1001)"
	await poll
	[ "$status" -eq 0 ]
	grep -q "$(entry 1 0 x)" poll.out
}

@test "only a long poll with field 1002 omits a large entry" {
	local text request
	text=$(printf %02100d 0)
	request="20$(varint -1)28$(varint 5000)"
	expect "$addr" "$(add2 1 0)$(add2 1 1 "$text" 0000 "$key" 0)" \
	    "$(added2 0 1 0)" "$(added2 0 1 1)"
	got=$(frame "$addr" send "$(read3 1 1 -1 "$request")" recv 1)
	[ ${#got} -gt 4200 ]
	expect "$addr" "$(read3 2 1 -1 "${request}d03e01")" \
	    "$(response3 1 2 0 100 "100118$(varint -1)2800")"
}

# has_polls N: the bookie's latest metrics report N waiting long polls.
has_polls() {
	kill -USR1 "${pid[b1]}"
	grep -q "\"long_polls\":$1," b1.log &&
	    tail -n 1 b1.log | grep -q "\"long_polls\":$1,"
}

@test "a read-only bookie refuses adds and WRITE_LAC, except high-priority adds" {
	expect "$addr" "$(add2 1 0)" "$(added2 0 1 0)"
	kill -USR2 "${pid[b1]}"
	wait_until 60 grep -q read-only b1.log
	expect "$addr" "$(add2 1 1)" "$(added2 105 1 1)"
	expect "$addr" "$(add2 1 1 x 0002)" "$(added2 105 1 1)"
	expect "$addr" "$(add3 1 1 1)" "$(added3 1 505 1 1)"
	expect "$addr" "$(write_lac 2 1 0)" "$(response3 6 2 505 103 1001)"
	expect "$addr" "$(add2 1 1 x 0006)" "$(added2 0 1 1)"
	expect "$addr" "$(add3 3 1 2 x '' 100)" "$(added3 3 0 1 2)"
	expect "$addr" "$(fence2 1 0)" "$(got2 1 0 "$(entry 1 0)")"
	kill -USR2 "${pid[b1]}"
	wait_until 60 grep -q writable b1.log
	expect "$addr" "$(add2 2 1)" "$(added2 0 2 1)"
}

@test "requests on one connection take effect in order, including a fence" {
	local all want i
	all=$(for i in {0..49}; do
		add2 1 "$i" x
		read2 1 "$i"
	done)
	mapfile -t want < <(for i in {0..49}; do
		added2 0 1 "$i"
		echo
		got2 1 "$i" "$(entry 1 "$i" x)"
		echo
	done)
	all+=$(fence2 1 -1)$(add2 1 60)
	want+=("$(got2 1 -1 "$(entry 1 49 x)")" "$(added2 104 1 60)")
	expect "$addr" "$all" "${want[@]}"
}

@test "every acknowledged entry survives SIGKILL" {
	local i
	for ((i = 0; i < 20; i++)); do
		expect "$addr" "$(add2 1 $i "line $i")" "$(added2 0 1 $i)"
	done
	restart KILL
	for ((i = 0; i < 20; i++)); do
		expect "$addr" "$(read2 1 $i)" \
		    "$(got2 1 $i "$(entry 1 $i "line $i")")"
	done
	expect "$addr" "$(read2 1 20)" "$(failed2 2 1 20)"
}
