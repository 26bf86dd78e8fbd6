#!/usr/bin/env bats
# A pause holds back the messages that a consumer has buffered.
# stores: local
# files: in memory
# limit: 300 s

# shellcheck disable=SC2016,SC2034,SC2154 # inner shells; variables of common.bash
load ../../../lib/shell/common
load ../../../lib/shell/acceptance
load ../../../lib/shell/subs
load ../../../lib/shell/jobs

# numbered TOPIC COUNT: prints lines of 1000 bytes.
numbered() {
	seq -f "$1 %0997g" "$2"
}

# pause_reader OPTION...: pauses the topic t while the output of hub-sub is full, and
# then reads that output into the file "got". The topic u goes on.
pause_reader() {
	rm -f pipe got
	mkfifo pipe
	sub -s x --seek end -c 0 -y -q t u
	numbered t 3000 | hub-pub t
	start a sh -c 'exec hub-sub -s x "$@" t u >pipe 5<>replies' sh "$@"
	exec 7<pipe
	wait_until 60 read -rt 0 -u 7
	numbered u 200 | hub-pub u
	sub -s x --pause t
	wait_until 60 grep -q 'is paused' a.log
	cat <&7 >got 3>&- &
	pid[reader]=$!
	exec 7<&-
	hub-pub -m last u
	wait_until 60 grep -qx last got
	# The pipe holds 65 messages and a part of the next.
	[ "$(grep -c ^t got)" -le 66 ]
	grep ^u got | cmp - <(numbered u 200)
}

# bats test_tags=quick
@test "a paused consumer writes no further message, and continues in order" {
	local options
	minimal_region
	mkfifo replies
	for options in '' --ack=none --ack=fd:5 '-c 3201'; do
		# shellcheck disable=SC2086 # the options are several words
		pause_reader $options
		sub -s x --resume t
		wait_until 60 has_lines 3201 got
		grep ^t got | cmp - <(numbered t 3000)
		[[ $options = --ack* ]] || wait_until 60 lag_is 0
		stop a KILL
		await reader
	done
}

@test "a consumer that is stopped in a pause leaves the unwritten messages queued" {
	minimal_region
	mkfifo replies
	pause_reader
	stop a
	[ "$status" = 0 ]
	await reader
	sub -s x --resume t
	sub -s x --drain t >>got
	grep ^t got | cmp - <(numbered t 3000)
}

# run_python CHECK
run_python() {
	minimal_region
	sub -s x -c 0 --match 'c.*'
	numbered t 3000 | hub-pub c.t
	PYTHONPATH="$top/lib/api/python" LD_LIBRARY_PATH="$build/lib" \
	    timeout 200 python3 -B "$top/t/system/libbk/bindings/pauses.py" "$1"
}

# bats test_tags=quick
@test "a library subscription returns no message in a pause, and continues in order" {
	run_python topic
}

@test "an asyncio subscription returns no message in a pause" {
	run_python aio
}

# bats test_tags=quick
@test "a library pattern goes on with other topics, and acknowledges no paused message" {
	run_python pattern
}
