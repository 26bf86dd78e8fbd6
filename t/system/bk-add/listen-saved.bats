#!/usr/bin/env bats
# bk-listen saves the lines that it cannot store before it ends, and stores them at its next start.
# limit: 240 s
# sanitizers
# shellcheck disable=SC2154,SC2030,SC2031,SC2034 # variables of bats and of common.bash

load ../../lib/shell/common
load listen-http

# listen [OPTION...]: starts a receiver for TCP, UDP and HTTP, and does not wait for the log.
listen() {
	plain=${plain:-$(free_port)} saved=$XDG_STATE_HOME/bk/listen
	tcp=/dev/tcp/127.0.0.1/$plain udp=/dev/udp/127.0.0.1/$plain
	rm -f receiver.log
	launch_receiver {udp,tcp}"://127.0.0.1:$plain" "$@"
	wait_until 60 listens "$plain"
}

listen_ready() {
	listen "$@"
	await_ready receiver
}

ends_after_signal() {
	! kill "${pid[receiver]}" 2>/dev/null || has_ended "${pid[receiver]}"
}

# The second signal makes the receiver give up.
give_up() {
	wait_until 60 ends_after_signal
	await receiver
	[[ $status = @(69|75) ]]
}

# save FILE [OPTION...]: a receiver accepts the file's lines during an outage, and ends.
save() {
	listen_ready "${@:2}"
	stop b1
	cat "$1" >"$tcp"
	give_up
	start_bookie b1
}

has_no_files() {
	[ -z "$(ls "$saved")" ]
}

# replay [OPTION...]: runs a receiver, which stores the saved lines even if it is stopped.
replay() {
	listen_ready "$@"
	stop_receiver
}

holds() {
	[ "$(bk-read "${@:2}" in | xargs)" = "$1" ] || fail "the log holds: $(bk-read "${@:2}" in | head | xargs)"
}

# bats test_tags=quick
@test "saved lines are stored first, once and with their times, but not those of a refused request" {
	local before=${EPOCHREALTIME/./} after
	listen_ready --with-sender
	stop b1
	exec 6<>"/dev/tcp/127.0.0.1/$at"
	printf 'POST / HTTP/1.1\r\nContent-Length: 4\r\n\r\nhttp' >&6
	curl -s -m 60 -o /dev/null "$url"
	echo datagram >"$udp"
	exec 7>"$tcp"
	printf 'line\nunended' >&7
	curl -s -m 60 -o /dev/null "$url"
	after=${EPOCHREALTIME/./}
	give_up
	grep -m 1 ' 503 ' <&6
	grep 'saved 3 lines in' receiver.log || fail 'other lines were saved'
	run -1 grep 'not stored$' receiver.log
	[ "$(stat -c %a "$saved" "$saved"/* | xargs)" = '700 600' ]

	listen
	echo new >"$tcp"
	start_bookie b1
	await_ready receiver
	stop_receiver
	has_no_files
	replay
	holds '127.0.0.1 datagram 127.0.0.1 line 127.0.0.1 unended new'
	[ "$(bk-read --since "@${before::-6}" --until "@${after::-6}.${after: -6:3}" in | wc -l)" = 3 ]
	[ "$(bk-read --since "@${after::-6}.${after: -6:3}" in)" = new ]
}

@test "input beyond the writer's window and the socket's buffer is saved" {
	seq -f %0100g 20000 >input
	listen_ready --window 10
	stop b1
	start sender python3 -c "from socket import *
s = create_connection(('127.0.0.1', $plain))
s.sendall(open('input', 'rb').read())"
	await sender
	give_up
	start_bookie b1
	replay
	bk-read in | cmp - input
}

# bats test_tags=zk-client
@test "lines are saved while the metadata store has never been reached" {
	BK_CLUSTER=zk://127.0.0.1:$(free_port)/ledgers
	listen
	echo line >"$tcp"
	echo datagram >"$udp"
	give_up
	grep 'saved 2 lines in' receiver.log
}

# bats test_tags=quick
@test "a line that was in flight is not repeated if its ledger has it" {
	start_bookie b2
	listen_ready -E 2 -W 2 -A 2
	suspend_process b2
	echo sent >"$udp"
	wait_until 60 grep -rqa sent b1
	give_up
	kill -CONT "${pid[b2]}"
	grep 'saved 1 line' receiver.log
	replay
	has_no_files
	holds sent
}

has_begun() {
	[ -n "$(bk-read -c 1 in)" ]
}

# bats test_tags=quick
@test "a kill and a second outage during the replay neither lose nor repeat a line" {
	seq 10000 >input
	save input
	cp -a "$saved" copy
	listen_ready --window 1 --roll-size 5k --reuse-ledger
	wait_until 60 has_begun
	stop receiver KILL
	listen_ready --window 1
	suspend_process b1
	echo 10001 >"$udp"
	give_up
	kill -CONT "${pid[b1]}"
	replay
	has_no_files
	# This is the state after a crash just before the removal of the file.
	cp -a copy/* "$saved"
	replay
	has_no_files
	bk-read in | cmp - <(seq 10001) || fail 'lines are lost or repeated'
}

# bats test_tags=quick
@test "the file stays until its last line is stored" {
	seq 2 >input
	save input
	# The receiver dies at its first attempt to remove the file.
	wrapper=(strace -o /dev/null -P "$(echo "$saved"/*)" -e 'inject=/^unlink:signal=KILL')
	launch_receiver
	await receiver
	bk-ledger recover in
	bk-read in | cmp - input || fail 'the file was removed too early'
}

# bats test_tags=quick
@test "the saved file and its name are synced" {
	export ASAN_OPTIONS=${ASAN_OPTIONS-}:detect_leaks=0 # LeakSanitizer fails under strace.
	listen_ready
	stop b1
	echo line >"$udp"
	start tracer strace -f -y -o trace -e trace=fsync -p "${pid[receiver]}"
	wait_until 60 grep -q attached tracer.log
	give_up
	await tracer
	grep 'fsync(.*/listen/[0-9a-f]*\.1>) *= 0' trace || fail 'the file is not synced'
	grep 'fsync(.*/listen>) *= 0' trace || fail 'the name is not synced'
}

# bats test_tags=quick
@test "the file of a sealed log is encrypted, and waits for its key" {
	bk-ledger keygen key
	bk-ledger keygen other
	echo secret >input
	save input --seal key
	! grep -r secret "$saved" || fail 'the file is not encrypted'
	bk-ledger delete -y in
	replay
	grep 'it is encrypted; give its key' receiver.log
	replay --seal other
	grep 'it is encrypted; give its key' receiver.log
	bk-ledger delete -y in
	replay --seal key
	holds secret --seal key
	has_no_files
}

# bats test_tags=quick
@test "without the key of a sealed log, nothing is saved, and an inherited socket stays unread" {
	bk-ledger keygen key
	bk-add --seal key -m first in
	run python3 -c "import socket, subprocess
s = socket.socket(type=socket.SOCK_DGRAM)
s.bind(('127.0.0.1', 0))
s.sendto(b'secret', s.getsockname())
command = 'exec 3<&0 </dev/null; LISTEN_PID=\$\$ LISTEN_FDS=1 exec bk-listen in -'
print(subprocess.call(command, shell=True, stdin=s, timeout=60))
s.setblocking(False)
print(s.recv(100).decode())"
	[[ ${lines[0]} = *'give the key with --seal'* && ${lines[*]:1} = '77 secret' ]] ||
	    fail "the socket was read: $output"
	[ ! -e "$XDG_STATE_HOME/bk/listen" ]
}

# bats test_tags=quick
@test "a waiting receiver saves nothing if the log has become sealed" {
	bk-ledger keygen key
	mkfifo pipe
	exec 7<>pipe
	start writer bk-add in pipe 7>&-
	echo first >&7
	wait_until 60 is_stored first
	listen
	wait_until 60 grep -q waiting receiver.log
	echo secret >"$udp"
	curl -s -m 60 -o /dev/null "$url"
	suspend_process receiver
	stop writer
	bk-add --seal key -m second in
	kill -CONT "${pid[receiver]}"
	await receiver
	[ "$status" -eq 77 ]
	[ ! -e "$saved" ] || fail 'the line was saved unencrypted'
	grep 'received input that is not stored' receiver.log
}

@test "an empty file is reported and removed, unless it is locked" {
	local file
	echo line >input
	save input
	file=$(echo "$saved"/*)
	: >"$file"
	exec 7<"$file"
	flock 7
	replay
	[ -e "$file" ]
	flock -u 7
	replay
	grep "$file is empty" receiver.log
	has_no_files
}

# bats test_tags=quick
@test "another log or cluster leaves the file alone, but a moved cluster stores it" {
	local ours=$BK_CLUSTER
	echo line >input
	save input
	start other with_ready_fd other.ready bk-listen --ready-fd 5 other unix:socket
	await_ready other
	stop other
	prints_nothing bk-read other
	export BK_CLUSTER=local:$dir/foreign
	start_bookie foreign-bookie
	replay
	holds ''
	grep 'belongs to another cluster' receiver.log
	ln -s "${ours#local:}" moved
	export BK_CLUSTER=local:$dir/moved
	replay
	holds line
}

@test "a waiting receiver stores what the first one saves" {
	listen_ready
	start second bk-listen in unixgram:socket
	wait_until 60 grep -q waiting second.log
	stop b1
	echo one >"$udp"
	give_up
	start_bookie b1
	wait_until 120 has_no_files
	stop second
	holds one
}

@test "the intact lines of a damaged file are stored, and the file is kept" {
	local file
	printf '%s\n' one two three four >input
	save input
	file=$(echo "$saved"/*)
	sed -i s/two/TWO/ "$file"
	truncate -s -1 "$file"
	echo 'some other text' >"${file%1}2"
	perl -0777 -pe 'substr $_, 11, 1, "\2"' "$file" >"${file%1}3"
	sed s/local:/LOCAL:/ "$file" >"${file%1}4"
	replay
	holds 'one three'
	grep "damaged and were not stored; the file is kept as $file.damaged" receiver.log
	grep '\.2: it is not a file of bk-listen' receiver.log
	grep '\.3: it has a newer format' receiver.log
	grep '\.4: its header is damaged' receiver.log
	[ "$(find "$saved" -type f | wc -l)" -eq 4 ]
}

@test "a full disk keeps the lines that fit, and the loss is reported" {
	local n
	seq 1000 >input
	listen_ready
	stop b1
	cat input >"$tcp"
	prlimit --pid "${pid[receiver]}" --fsize=8000
	wait_until 60 ends_after_signal
	await receiver
	[ "$status" -ne 0 ]
	grep 'cannot save the remaining lines in .*: File too large' receiver.log
	grep 'received input that is not stored' receiver.log
	n=$(sed -n 's/.* saved \([0-9]*\) lines .*/\1/p' receiver.log)
	start_bookie b1
	replay
	has_no_files
	bk-read in | cmp - <(seq "$n")
}

@test "a unit's state directory is used, and an unusable one reports the loss" {
	echo line >input
	STATE_DIRECTORY=$dir/input save input
	grep 'received input that is not stored' receiver.log
	STATE_DIRECTORY=$dir/unit:$dir/second save input
	[[ ! -e $saved && -n $(ls unit) ]]
	STATE_DIRECTORY=$dir/unit replay
	holds line
}

# bats test_tags=quick
@test "saved lines are replayed after a drop-in has added a state directory" {
	echo line >input
	STATE_DIRECTORY=$dir/bk-listen save input
	STATE_DIRECTORY=$dir/added:$dir/bk-listen replay
	holds line
}

@test "--line-time keeps the times of saved lines" {
	printf '%s\n' 1600000900 1600000100 >input
	save input --line-time
	replay --line-time
	holds 1600000100 --until @1600000500
}

@test "--line-time keeps the time of a saved datagram that did not fit into the window" {
	listen_ready --line-time --window 1
	stop b1
	echo 1600000100 >"$udp"
	echo 1600000200 >"$udp"
	echo 1600000300 >"$udp"
	curl -s -m 60 -o /dev/null "$url"
	give_up
	start_bookie b1
	replay --line-time
	holds '1600000100 1600000200 1600000300' --until @1600000500
}

lingers_after() {
	grep -q "lingering after entry $1\$" receiver.log
}

is_stored() {
	bk-read in | grep -qx "$1"
}

# bats test_tags=quick
@test "--linger holds back a steady flow, but no confirmation" {
	listen_ready -vv --linger 1h
	echo 1 >"$udp"
	wait_until 60 is_stored 1
	echo 2 >"$udp"
	wait_until 60 lingers_after 2
	gets 200 -m 30 -d 3 || fail 'the reply is delayed'
	echo 4 >"$udp"
	wait_until 60 lingers_after 4
	sender "import socket
s = socket.create_connection(('127.0.0.1', $plain), 30)
s.send(b'5\n'); s.shutdown(socket.SHUT_WR); s.recv(1)" || fail 'the close is delayed'
	echo 6 >"$udp"
	wait_until 60 lingers_after 6
	has_stored '1|2|3|4|5|6|'

	listen_ready -vv --linger 1h --window 1
	echo 7 >"$udp"
	wait_until 60 is_stored 7
	echo 8 >"$udp"
	gets 200 -m 30 -d 9
	stop_receiver
	listen_ready -vv
	seq 3 >"$tcp"
	gets 200 -d 4
	run -1 grep lingering receiver.log
}
