#!/usr/bin/env bats
# bk-read: output formats, start and end positions, following and errors.
# stores: local zk
# limit: 240 s
# files: in memory

load ../../lib/shell/common

cluster_of() {
	new_cluster
	start_bookies "$1"
}

# add NAME OPTION...: appends a ledger with two replicas to the named log.
add() {
	local name=$1
	shift
	bk-add -E 2 -W 2 -A 2 "$@" "$name"
}

# bats test_tags=ci
@test "arbitrary bytes are read back unchanged in every framing" {
	cluster_of 2
	local size
	for size in 0 1 4095 65536 300000; do
		head -c "$size" /dev/urandom >in
		add "raw$size" --raw <in
		bk-read --raw "raw$size" | cmp - in
		base64 -w 60 in | tr 'AB' '\r ' >lines
		add "line$size" <lines
		bk-read "line$size" | cmp - lines
		tr '\n' '\0' <lines >nuls
		add "nul$size" -0 <nuls
		bk-read -0 "nul$size" | cmp - nuls
		add "delim$size" -d ';;' < <(sed 's/$/;;/' lines | tr -d '\n')
		bk-read -d ';;' "delim$size" | cmp - \
		    <(sed 's/$/;;/' lines | tr -d '\n')
	done
	printf 'a\0b\n\n\r\nlast' | add odd
	bk-read odd | cmp - <(printf 'a\0b\n\n\r\nlast\n')
	bk-read -r odd | add again -r
	bk-read again | cmp - <(printf 'a\0b\n\n\r\nlast\n')
}

@test "-n, -c and --range count entries across the ledgers of a named log" {
	cluster_of 2
	seq 0 9 | add n
	seq 10 19 | add n
	seq 20 29 | add n
	[ "$(bk-read n)" = "$(seq 0 29)" ]
	[ "$(bk-read -n 3 n)" = "$(seq 27 29)" ]
	[ "$(bk-read -n 12 n)" = "$(seq 18 29)" ]
	prints_nothing bk-read -n 0 n
	[ "$(bk-read -n +25 n)" = "$(seq 25 29)" ]
	[ "$(bk-read -c 12 n)" = "$(seq 0 11)" ]
	[ "$(bk-read --range 8:21 n)" = "$(seq 8 21)" ]
	[ "$(bk-read --range :2 n)" = "$(seq 0 2)" ]
	[ "$(bk-read --range 28: n)" = "$(seq 28 29)" ]
	id=$(bk-ledger list n -o '%l\n' | sed -n 2p)
	[ "$(bk-read "$id")" = "$(seq 10 19)" ]
	[ "$(bk-read n "$id" | wc -l)" -eq 40 ]
}

@test "several logs are read in order, and -o prints the origin of each entry" {
	cluster_of 2
	seq 1 2 | add one
	seq 3 4 | add two
	[ "$(bk-read -o '%n %s\n' two one)" = $'two 3\ntwo 4\none 1\none 2' ]
	id=$(bk-ledger list one -o '%l\n')
	[ "$(bk-read -o '%l %e %c\n' "$(printf '0x%x' "$id")")" = \
	    "$id 0 1"$'\n'"$id 1 1" ]
	for b in b1 b2; do
		[ "$(bk-read --bookie "127.0.0.1:${port[$b]}" -o '%b ' one)" = \
		    "127.0.0.1:${port[$b]} 127.0.0.1:${port[$b]} " ]
	done
	run -64 bk-read -f --raw one two
}

@test "-o and -J preserve quotes and binary data" {
	cluster_of 2
	printf 'a"b\n\377x\n' | add f
	[ "$(bk-read -o '%e %S %n %s{hex}\n' f)" = $'0 3 f 612262\n1 2 f ff78' ]
	bk-read -J f | jq -es '.[0].payload == "a\"b" and .[0].size == 3
	    and .[1].payload_b64 == "/3g=" and .[1].entry == 1'
	run --separate-stderr -64 bk-read -o '%q' f
}

@test "-f prints all of a ledger that is closed while the consumer is stalled" {
	cluster_of 2
	mkfifo lines
	exec 6<>lines
	start add sh -c 'exec bk-add -E 2 -W 2 -A 2 f <lines 6>&-'
	start follow bk-read --wait -f f
	# shellcheck disable=SC2016 # for the inner shell
	start slow sh -c 'bk-read --wait -f f | {
		read -r first
		echo "$first"
		until [ -e go ]; do sleep 0.02; done
		cat
	}'
	echo first >&6
	wait_until 60 grep -qx first slow.out
	# This is more than the pipe and the buffers of bk-read can hold.
	seq -f %01000.0f 1500 >&6
	wait_until 60 grep -qx 0*1500 follow.out
	echo last >&6
	wait_until 60 grep -qx last follow.out
	stop add TERM
	[ "$status" -eq 0 ]
	await follow
	touch go
	await slow
	cmp slow.out follow.out
}

@test "-f continues after all bookies were killed and one is restarted" {
	cluster_of 2
	# This is more than the pipe and the read-ahead of bk-read can hold.
	seq -f %01000.0f 7000 | add f --compression none
	# shellcheck disable=SC2016 # for the inner shell
	start slow bash -c 'set -o pipefail; bk-read -f f | {
		read -r first
		echo "$first"
		until [ -e go ]; do sleep 0.02; done
		cat
	}'
	wait_until 60 test -s slow.out
	stop b1 KILL
	stop b2 KILL
	touch go
	wait_until 60 grep -q "trying again" slow.log
	start_bookie b1
	await slow
	[ "$status" -eq 0 ]
	seq -f %01000.0f 7000 | cmp - slow.out
}

@test "-f follows across ledgers, and -F also after the log is closed" {
	cluster_of 2
	seq 1 2000 | add r --roll-size 1k
	[ "$(bk-ledger list r | wc -l)" -gt 2 ]
	[ "$(bk-read -f r)" = "$(seq 1 2000)" ]
	start follower bk-read -F r
	wait_until 60 grep -qx 2000 follower.out
	echo more | add r
	wait_until 60 grep -qx more follower.out
	stop follower
}

@test "--cursor resumes where the previous run stopped" {
	cluster_of 2
	seq 1 5 | add c
	[ "$(bk-read --cursor place c)" = "$(seq 1 5)" ]
	prints_nothing bk-read --cursor place c
	seq 6 8 | add c
	[ "$(bk-read --cursor place c)" = "$(seq 6 8)" ]
	run -74 sh -c 'bk-read --cursor other c >/dev/full'
	[ ! -e other ]
	ln -s /dev/null odd.new
	run --separate-stderr -74 timeout 60 bk-read --cursor odd c
	[ "$stderr" = "bk-read: cursor odd.new: Invalid argument" ]
	for place in rubbish 'c x y' 'c 1' 'c 1 2 3' 'c -1 0'; do
		echo "$place" >bad
		run --separate-stderr -65 bk-read --cursor bad c
		[ -z "$output" ]
		[[ $stderr = "bk-read: cursor bad: not a cursor file; expected "* ]]
		[ "$(cat bad)" = "$place" ]
	done
}

@test "concurrent readers can share one cursor file" {
	cluster_of 2
	local name
	for name in a b c d e f g h; do
		echo $name | add $name
	done
	for name in a b c d e f g h; do
		start "read-$name" bk-read --cursor places $name
	done
	for name in a b c d e f g h; do
		await "read-$name"
		[ "$status" -eq 0 ]
	done
	[ "$(cut -d ' ' -f 1 places | sort | tr -d '\n')" = abcdefgh ]
}

# bats test_tags=ci
@test "a reader uses the other replica when a bookie is down" {
	# Without a spare, the writer cannot replace a slow bookie.
	cluster_of 2
	seq 1 20000 | add f
	b=$(bk-ledger list f -o '%b\n' | cut -d, -f1)
	local i
	for i in 1 2; do
		[[ $b != *":${port[b$i]}" ]] || stop "b$i" KILL
	done
	bk-read f | cmp - <(seq 1 20000)
	run --separate-stderr -1 bk-read --verify f
	[[ $stderr = "bk-read: ledger "*" entries 0-19999: bookie $b: "* ]]
}

@test "--verify names the entries that one of two copies lacks" {
	cluster_of 2
	seq 1 500 | add f
	id=$(bk-ledger list f -o '%l\n')
	stop b1
	run --separate-stderr -1 bk-read --verify --range 100:199 f
	[[ $stderr = "bk-read: ledger $id entries 100-199: bookie "*":${port[b1]}: "* ]]
	run -1 bk-read --verify --range 7:7 f
	[[ $output = "bk-read: ledger $id entry 7: bookie "* ]]
}

@test "--verify does not wait for each entry of a frozen bookie" {
	cluster_of 2
	for _ in 1 2 3; do
		seq 1 20000 | add f
	done
	suspend_process b1
	run --separate-stderr -1 timeout 200 bk-read --verify f
	[ "$(grep -c "entries 0-19999: bookie .*:${port[b1]}: " <<<"$stderr")" = 3 ]
}

@test "--bookie reads from one bookie and reports an entry that it lacks" {
	cluster_of 2
	seq 1 9 | add f
	start_bookie b3
	for b in b1 b2; do
		[ "$(bk-read --bookie "127.0.0.1:${port[$b]}" f)" = "$(seq 1 9)" ]
	done
	run --separate-stderr -66 bk-read --bookie "127.0.0.1:${port[b3]}" f
	[[ $stderr = "bk-read: f: ledger "*" entry 0: no such entry" ]]
}

@test "--verify exits 0 if all replicas agree" {
	cluster_of 2
	seq 1 50 | add f
	run -0 bk-read --verify f
	[ -z "$output" ]
}

@test "a missing log exits 66, and a wrong password exits 77" {
	cluster_of 2
	run --separate-stderr -66 bk-read nobody
	[ "$stderr" = "bk-read: nobody: no such named log; see 'bk-ledger list --names'" ]
	run -66 bk-read 999
	run -66 bk-read --wait=100ms nobody
	echo right >right
	echo wrong >wrong
	chmod 600 right wrong
	seq 1 3 | add p --password-file right
	[ "$(bk-read --password-file right p)" = "$(seq 1 3)" ]
	run --separate-stderr -77 bk-read --password-file wrong p
	[ "${#stderr_lines[@]}" -eq 1 ]
}

@test "a reader fences the writer only with --recover" {
	cluster_of 2
	mkfifo lines
	exec 6<>lines
	start add sh -c 'exec bk-add -E 2 -W 2 -A 2 f <lines 6>&-'
	echo one >&6
	wait_until 60 sh -c '[ "$(bk-read f 2>/dev/null)" = one ]'
	[ "$(bk-ledger list f -o '%S\n')" = OPEN ]
	[ "$(bk-read --recover f)" = one ]
	[ "$(bk-ledger list f -o '%S\n')" = CLOSED ]
	echo two >&6
	await add
	[ "$status" -eq 77 ]
}

# gives_up_late STATUS OPTION...: while b1 is frozen, bk-read exits with STATUS, but not
# within five seconds.
gives_up_late() {
	local began=$EPOCHSECONDS
	suspend_process b1
	run "-$1" bk-read "${@:2}" log
	kill -CONT "${pid[b1]}"
	((EPOCHSECONDS - began >= 5))
}

# bats test_tags=slow,store:local
@test "a reader waits at least five seconds for the only copy, and then gives up" {
	cluster_of 1
	seq 3 | bk-add -q -E 1 -W 1 -A 1 log
	gives_up_late 75
	bk-read log | cmp - <(seq 3)
}

# bats test_tags=slow,store:local
@test "a reader waits at least five seconds for the end of an open ledger" {
	cluster_of 1
	mkfifo lines
	exec 6<>lines
	start add sh -c 'exec bk-add -E 1 -W 1 -A 1 log <lines 6>&-'
	echo one >&6
	wait_until 60 sh -c '[ "$(bk-read log 2>/dev/null)" = one ]'
	stop add KILL
	gives_up_late 75
	[ "$(bk-read log)" = one ]
}

# bats test_tags=slow,store:local
@test "--verify waits at least five seconds before it reports a copy" {
	cluster_of 2
	seq 3 | add log
	gives_up_late 1 --verify
	bk-read --verify log
}
