#!/usr/bin/env bats
# A bookie whose disk is full or fails. It loses no acknowledged entry, keeps
# serving reads and recovery, and accepts adds again once space is free.
# limit: 300 s

load ../../lib/shell/common
load ../../lib/shell/frames
load ../../lib/shell/disks

setup() {
	enter_own_folder
	new_cluster
}

# fill_until_failure NAME: adds lines to the named log until the writer gives up.
# The file "acked" receives the acknowledged lines. The ledger stays open.
fill_until_failure() {
	local status=0
	bk-add -o '%s\n' "$1" < <(lines 2>/dev/null) >acked 2>add.log ||
	    status=$?
	[ "$status" -eq 75 ] ||
	    fail "expected exit status 75, got $status: $(cat add.log)"
}

# fill NAME [COMMAND]: like fill_until_failure, but kills the writer once the bookie
# is read-only. That saves the 10 s for which the writer waits for another bookie.
# COMMAND runs after the first line is acknowledged.
fill() {
	[ -p input ] || mkfifo input
	start add bk-add -o '%s\n' "$1" input
	exec 7<>input # This does not block if the writer has already failed.
	echo first >&7
	wait_until 60 test -s add.out
	"${2:-true}"
	start feeder write_lines sh -c 'exec cat >&7'
	exec 7>&-
	wait_until 60 mode_is read-only
	stop add KILL
	stop feeder
	mv add.out acked
}

# write_lines COMMAND...: executes the command with endless lines as its input.
write_lines() {
	exec "$@" < <(lines 2>/dev/null)
}

# has_acked N: checks that the log "big" begins with the first N acknowledged
# lines.
has_acked() {
	bk-read big >back || return
	[ "$(wc -l <back)" -ge "$1" ] ||
	    fail "expected at least $1 lines, read $(wc -l <back)"
	cmp <(head -n "$1" acked) <(head -n "$1" back)
}

# bats test_tags=slow
@test "a full disk makes the bookie read-only until ledgers are deleted" {
	local open late n
	small_disk 48m
	small_bookie
	one_copy
	bk-add kept <<<kept

	late=$(bk-ledger create -E 1 -W 1 -A 1)
	# Leave an open ledger whose writer was killed.
	mkfifo pipe
	exec 7<>pipe
	start open sh -c 'exec bk-add -o "%s\n" open <pipe 7>&-'
	seq 1 1000 >&7
	wait_until 60 grep -qx 1000 open.out
	stop open KILL
	exec 7>&-
	open=$(bk-ledger list open -o '%l\n')

	fill_until_failure big
	n=$(wc -l <acked)
	[ "$n" -gt 10000 ]
	grep -q 'read-only: .*/b1/data.*: disk [0-9.]* % used' b1.log
	[ "$(grep -c 'read-only:' b1.log)" -eq 1 ]
	wait_until 60 mode_is read-only

	# Reads, fencing and recovery still work on the full disk.
	[ "$(bk-read kept)" = kept ]
	expect "$addr" "$(add2 "$late" 0)" "$(added2 105 "$late" 0)"
	bk-ledger close "$open"
	[ "$(bk-ledger list open -o '%S %e\n')" = 'CLOSED 999' ]
	[ "$(bk-read open)" = "$(seq 1 1000)" ]
	bk-ledger close "$(bk-ledger list big -o '%l\n' | tail -n 1)"
	has_acked "$n"
	expect "$addr" "$(add2 "$late" 0 late 0006)" "$(added2 0 "$late" 0)"
	expect "$addr" "$(read2 "$late" 0)" \
	    "$(got2 "$late" 0 "$(entry "$late" 0 late)")"

	# The bookie restarts without any free space, after a crash and after a
	# clean stop. A running bookie may free space, so the disk is filled only
	# while the bookie is down.
	stop b1 KILL
	fill_disk
	small_bookie
	mode_is read-only
	has_acked "$n"
	stop b1
	[ "$status" -eq 0 ]
	fill_disk
	small_bookie
	mode_is read-only
	[ "$(grep -c 'read-only:' b1.log)" -eq 1 ]
	has_acked "$n"
	[ "$(bk-read open)" = "$(seq 1 1000)" ]
	expect "$addr" "$(read2 "$late" 0)" \
	    "$(got2 "$late" 0 "$(entry "$late" 0 late)")"

	# Deleting the large log frees its space.
	rm "$disk/fill"
	bk-ledger delete -y big
	wait_until 60 mode_is writable
	grep -q 'disk space is available again' b1.log
	bk-add again <<<again
	[ "$(bk-read again)" = again ]
	[ "$(bk-read kept)" = kept ]
	[ "$(bk-read open)" = "$(seq 1 1000)" ]
}

@test "a bookie that the operator made read-only says so when its disk recovers" {
	small_disk 48m
	start_bookie b1 --memory 2M --journal-size 1M --ballast 4M --read-only
	fill_disk
	wait_until 60 grep -q 'the bookie is read-only: .*/b1/' b1.log
	rm "$disk/fill"
	# The bookie logs its mode at startup and at each of the two changes.
	wait_until 60 awk '/the bookie is / { n++ } END { exit n < 3 }' b1.log
	[[ $(grep 'the bookie is ' b1.log | tail -n 1) = *'read-only: set by the operator' ]]
	mode_is read-only
}

# The bookie has default settings, so its memory is larger than the disk.
# bats test_tags=slow
@test "a small full disk is freed after a crash by deleting the ledgers" {
	small_disk 24m
	start_bookie b1 --gc-interval 300ms
	one_copy
	seq 1 1000 | bk-add kept
	fill big
	stop b1 KILL
	start_bookie b1 --gc-interval 300ms
	bk-ledger close big
	has_acked "$(wc -l <acked)"
	bk-ledger delete -y big
	# Wait for garbage collection, because a restarted bookie can be writable before
	# it has freed any space.
	wait_until 60 grep -q 'entry logs that hold no live data' b1.log
	wait_until 60 mode_is writable
	fill big
	bk-ledger delete -y big
	wait_until 60 mode_is writable
	bk-read kept | cmp - <(seq 1 1000)
}

# Every entry log contains entries of both ledgers, so none can simply be
# deleted.
@test "a full disk with mostly deleted entries is compacted automatically" {
	small_disk 48m
	small_bookie
	one_copy
	mkfifo half all
	start kept bk-add kept half
	start big bk-add big all
	start feeder write_lines \
	    awk 'NR % 2 == 0 { print >"half" } { print >"all" }'
	wait_until 60 mode_is read-only
	stop big KILL
	stop kept KILL
	bk-ledger close kept
	bk-read kept >before
	[ "$(wc -l <before)" -gt 1000 ]
	bk-ledger delete -y big
	wait_until 60 mode_is writable
	bk-read kept | cmp - before
}

# The journal is on another disk. The first flush does not fit beside the ballast file.
@test "a disk that filled during a flush is freed by deleting the ledgers" {
	small_disk 2500k
	mkdir journal
	ln -s "$dir/journal" "$disk/journal"
	start_bookie b1 --gc-interval 300ms
	one_copy
	fill big
	grep -q 'disk full; removed the ballast file' b1.log
	bk-ledger delete -y big
	wait_until 60 mode_is writable
}

@test "a disk that another program fills makes the bookie read-only for a time" {
	local n
	small_disk 48m
	small_bookie
	one_copy
	bk-add kept <<<kept
	fill big fill_disk
	n=$(wc -l <acked)
	[ "$(bk-read kept)" = kept ]
	bk-ledger close "$(bk-ledger list big -o '%l\n' | tail -n 1)"
	has_acked "$n"
	stop b1 KILL
	fill_disk
	small_bookie
	mode_is read-only
	[ "$(bk-read kept)" = kept ]
	rm "$disk/fill"
	wait_until 60 mode_is writable
	bk-add again <<<again
	[ "$(bk-read again)" = again ]
	has_acked "$n"
	run ! grep 'error:' b1.log
}

@test "a bookie starts on a full disk after a crash between a log and its index" {
	small_disk 48m
	small_bookie
	one_copy
	start strace strace -f -p "${pid[b1]}" -e trace=/^rename \
	    -P "$dir/b1/data/current/00000001-00000001.index.new" \
	    -e inject=/^rename:error=EIO:signal=KILL
	wait_until 60 grep -qs attached strace.log
	seq 1 1000 | bk-add a
	stop b1 # The final flush triggers the crash.
	await strace
	[ -e "$disk/data/current/00000001.log" ]
	rm "$disk"/data/current/{*.index.new,ballast}
	fill_disk
	small_bookie
	grep -q '00000001.log: no space to rebuild the index; deleted' b1.log
	mode_is read-only
	bk-read a | cmp - <(seq 1 1000)
}

@test "a bookie on a full disk keeps a log whose index was lost" {
	small_disk 48m
	small_bookie
	one_copy
	seq 1 1000 | bk-add a
	stop b1
	rm "$disk"/data/current/{*.index,ballast}
	fill_disk
	launch_bookie b1
	await b1
	[ "$status" -ne 0 ]
	grep -q 'error: .*00000001.log: cannot rebuild the index.*keep the log' b1.log
	rm "$disk/fill"
	small_bookie
	bk-read a | cmp - <(seq 1 1000)
}

# By default the metadata store is on the same disk as the bookie.
# bats test_tags=slow
@test "a bookie serves and restarts on a full disk that holds the embedded store" {
	small_disk 48m
	export BK_CLUSTER=local:$dir/b1/store
	small_bookie
	one_copy
	in_namespace() {
		nsenter --target "${pid[disk]}" --user --mount \
		    --preserve-credentials --wd="$dir" \
		    env BK_CLUSTER="local:$dir/b1/store" "$build/bin/$1" "${@:2}"
	}
	in_namespace bk-add kept <<<kept
	lines 2>/dev/null | head -n 15000 | in_namespace bk-add junk
	lines 2>/dev/null | in_namespace bk-add -o '%s\n' big >acked 2>add.log || true
	fill_disk
	[ "$(in_namespace bk-read kept)" = kept ]
	stop b1 KILL
	small_bookie
	[ "$(in_namespace bk-read kept)" = kept ]
	rm "$disk/fill"
	in_namespace bk-ledger delete -y junk
	wait_until 60 eval 'in_namespace bk-ledger bookies | grep -q writable'
	in_namespace bk-ledger close big
	in_namespace bk-read big | head -n "$(wc -l <acked)" | cmp - acked
	in_namespace bk-add again <<<again
	[ "$(in_namespace bk-read again)" = again ]
}

# bats test_tags=ci
@test "a failed journal sync exits 74 without a response; a restart succeeds" {
	local journal
	start_bookie b1
	addr=127.0.0.1:${port[b1]}
	expect "$addr" "$(add2 1 0)" "$(added2 0 1 0)"
	journal=$(echo b1/journal/current/journal.*1)
	start strace strace -f -p "${pid[b1]}" -P "$dir/$journal" \
	    -e trace=fdatasync -e inject=fdatasync:error=EIO
	wait_until 60 grep -qs attached strace.log
	[ "$(frame "$addr" send "$(add2 1 1)$(fence2 2 0)" end)" = end ]
	await b1
	[ "$status" -eq 74 ]
	grep -q "error: .*$journal: cannot sync: Input/output error" b1.log
	[ "$(grep -c error: b1.log)" -eq 1 ]
	await strace
	[ "$(grep -c INJECTED strace.log)" -eq 1 ]
	start_bookie b1
	expect "$addr" "$(read2 1 0)" "$(got2 1 0 "$(entry 1 0)")"
	expect "$addr" "$(add2 1 1)" "$(added2 0 1 1)"
}
