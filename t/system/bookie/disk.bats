#!/usr/bin/env bats
# A bookie whose disk is full, or fails: nothing acknowledged is lost, what can
# go on goes on, and with room again it takes adds by itself (design/bookie.md
# 5).
# limit: 300 s

load ../../lib/shell/common
load ../../lib/shell/frames
load ../../lib/shell/disks

setup() {
	enter_own_folder
	new_cluster
}

# fill NAME: lines until the bookie takes no more; told has those it
# acknowledged. The ledger stays open.
fill() {
	local status=0
	bk-add -o '%s\n' "$1" < <(lines 2>/dev/null) >told 2>add.log ||
	    status=$?
	[ "$status" -eq 75 ] || fail "exit status $status: $(cat add.log)"
}

# holds N: whether the first N of told come back.
holds() {
	bk-read big >back || return
	[ "$(wc -l <back)" -ge "$1" ] || fail "$(wc -l <back) lines of $1"
	cmp <(head -n "$1" told) <(head -n "$1" back)
}

@test "a disk that fills: read-only, nothing lost, writable again with room" {
	local open late n
	small_disk 48m
	small_bookie
	one_copy
	bk-add kept <<<kept

	late=$(bk-ledger create -E 1 -W 1 -A 1)
	# A writer that dies with its ledger open.
	mkfifo pipe
	exec 7<>pipe
	start open sh -c 'exec bk-add -o "%s\n" open <pipe 7>&-'
	seq 1 1000 >&7
	wait_until 60 grep -qx 1000 open.out
	stop open KILL
	exec 7>&-
	open=$(bk-ledger list open -o '%l\n')

	fill big
	n=$(wc -l <told)
	[ "$n" -gt 10000 ]
	grep -q 'read-only: .*/b1/data.*: disk [0-9.]* % used' b1.log
	[ "$(grep -c 'read-only:' b1.log)" -eq 1 ]
	wait_until 60 mode_is read-only

	# What can be done on a full disk: reading, fencing, recovery.
	[ "$(bk-read kept)" = kept ]
	expect "$at" "$(add2 "$late" 0)" "$(added2 105 "$late" 0)"
	bk-ledger close "$open"
	[ "$(bk-ledger list open -o '%S %e\n')" = 'CLOSED 999' ]
	[ "$(bk-read open)" = "$(seq 1 1000)" ]
	bk-ledger close "$(bk-ledger list big -o '%l\n')"
	holds "$n"
	expect "$at" "$(add2 "$late" 0 late 0006)" "$(added2 0 "$late" 0)"
	expect "$at" "$(read2 "$late" 0)" \
	    "$(got2 "$late" 0 "$(entry "$late" 0 late)")"

	# It starts again there, killed or not, with no byte left.
	top_up
	stop b1 KILL
	small_bookie
	mode_is read-only
	holds "$n"
	stop b1
	[ "$status" -eq 0 ]
	small_bookie
	mode_is read-only
	[ "$(grep -c 'read-only:' b1.log)" -eq 1 ]
	holds "$n"
	[ "$(bk-read open)" = "$(seq 1 1000)" ]
	expect "$at" "$(read2 "$late" 0)" \
	    "$(got2 "$late" 0 "$(entry "$late" 0 late)")"

	# With the ledgers gone their room comes back.
	rm "$disk/fill"
	bk-ledger delete -y big
	wait_until 60 mode_is writable
	grep -q 'room again' b1.log
	bk-add again <<<again
	[ "$(bk-read again)" = again ]
	[ "$(bk-read kept)" = kept ]
	[ "$(bk-read open)" = "$(seq 1 1000)" ]
}

# With more memory than disk it is the journal that fills it.
@test "a disk smaller than memory has room again with its ledgers gone" {
	small_disk 24m
	start_bookie b1 --gc-interval 300ms
	one_copy
	seq 1 1000 | bk-add kept
	fill big
	wait_until 60 mode_is read-only
	stop b1 KILL
	start_bookie b1 --gc-interval 300ms
	bk-ledger close big
	holds "$(wc -l <told)"
	bk-ledger delete -y big
	wait_until 60 mode_is writable
	fill big
	bk-ledger delete -y big
	wait_until 60 mode_is writable
	bk-read kept | cmp - <(seq 1 1000)
}

# Each file of entries has some of both ledgers.
@test "a disk full of what is mostly deleted has room again, nobody asks for it" {
	small_disk 48m
	small_bookie
	one_copy
	mkfifo pipe
	start kept sh -c 'exec bk-add kept <pipe'
	lines 2>/dev/null | awk 'NR % 2 == 0 { print >"pipe" } { print }' |
	    bk-add big 2>add.log || :
	wait_until 60 mode_is read-only
	await kept
	bk-ledger close kept
	bk-read kept >before
	[ "$(wc -l <before)" -gt 1000 ]
	bk-ledger delete -y big
	wait_until 60 mode_is writable
	bk-read kept | cmp - before
}

@test "so has one that was found full while memory was flushed" {
	small_disk 100m
	start_bookie b1 --gc-interval 300ms
	one_copy
	fill big
	grep -q 'disk full, ballast given up' b1.log
	bk-ledger delete -y big
	wait_until 60 mode_is writable
}

@test "a disk that others fill to the last byte: the same" {
	local n
	small_disk 48m
	small_bookie
	one_copy
	bk-add kept <<<kept
	top_up
	fill big
	n=$(wc -l <told)
	wait_until 60 mode_is read-only
	[ "$(bk-read kept)" = kept ]
	bk-ledger close "$(bk-ledger list big -o '%l\n')"
	holds "$n"
	stop b1 KILL
	small_bookie
	mode_is read-only
	[ "$(bk-read kept)" = kept ]
	rm "$disk/fill"
	wait_until 60 mode_is writable
	bk-add again <<<again
	[ "$(bk-read again)" = again ]
	holds "$n"
	run ! grep 'error:' b1.log
}

# What comes with nothing configured: the cluster's store is on that disk, too.
@test "a full disk with the embedded store on it: it serves, and starts" {
	small_disk 48m
	export BK_CLUSTER=local:$dir/b1/store
	small_bookie
	one_copy
	in_disk() {
		nsenter --target "${pid[disk]}" --user --mount \
		    --preserve-credentials --wd="$dir" \
		    env BK_CLUSTER="local:$dir/b1/store" "$build/bin/$1" "${@:2}"
	}
	in_disk bk-add kept <<<kept
	lines 2>/dev/null | head -n 15000 | in_disk bk-add junk
	lines 2>/dev/null | in_disk bk-add -o '%s\n' big >told 2>add.log || true
	top_up
	[ "$(in_disk bk-read kept)" = kept ]
	stop b1 KILL
	small_bookie
	[ "$(in_disk bk-read kept)" = kept ]
	rm "$disk/fill"
	in_disk bk-ledger delete -y junk
	wait_until 60 eval 'in_disk bk-ledger bookies | grep -q writable'
	in_disk bk-ledger close big
	in_disk bk-read big | head -n "$(wc -l <told)" | cmp - told
	in_disk bk-add again <<<again
	[ "$(in_disk bk-read again)" = again ]
}

@test "a journal that cannot be synced: no answer, 74, and a good next start" {
	local journal
	start_bookie b1
	at=127.0.0.1:${port[b1]}
	expect "$at" "$(add2 1 0)" "$(added2 0 1 0)"
	journal=$(echo b1/journal/current/journal.*1)
	start strace strace -f -p "${pid[b1]}" -P "$dir/$journal" \
	    -e trace=fdatasync -e inject=fdatasync:error=EIO
	wait_until 60 grep -q attached strace.log
	[ "$(frame "$at" send "$(add2 1 1)$(fence2 2 0)" end)" = end ]
	await b1
	[ "$status" -eq 74 ]
	grep -q "error: .*$journal: sync: Input/output error" b1.log
	[ "$(grep -c error: b1.log)" -eq 1 ]
	await strace
	[ "$(grep -c INJECTED strace.log)" -eq 1 ]
	start_bookie b1
	expect "$at" "$(read2 1 0)" "$(got2 1 0 "$(entry 1 0)")"
	expect "$at" "$(add2 1 1)" "$(added2 0 1 1)"
}
