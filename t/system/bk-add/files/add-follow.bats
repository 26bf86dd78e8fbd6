#!/usr/bin/env bats
# bk-ship stores each line of a file exactly once.
# stores: local zk
# limit: 300 s

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and common.bash
load ../../../lib/shell/common
load ../../../lib/shell/stored

setup() {
	enter_own_folder
	new_cluster
	start_bookies 1
	mkdir -p logs "$XDG_CONFIG_HOME/bk"
	echo 'ensemble 1' >"$XDG_CONFIG_HOME/bk/config"
	file=$dir/logs/app.log
}

# resume [OPTION...]: runs bk-ship, which must succeed without a warning.
resume() {
	run -0 bk-ship --plain "$@" log "$file"
	[ -z "$output" ]
}

# has N: the log consists of the lines 1 to N.
has() {
	bk-read log 2>/dev/null | cmp -s - <(seq "$1")
}

# rotate DIRECTIVE...: rotates the file with logrotate.
rotate() {
	printf '%s\n' "$file {" 'rotate 100' missingok "$@" '}' >logrotate.conf
	chmod 644 logrotate.conf
	chmod 755 logs
	PATH=$PATH:/usr/sbin logrotate -f -s logrotate.state logrotate.conf
}

# repeat N: appends N identical lines to the file.
repeat() {
	yes same | head -n "$1" >>"$file"
}

# has_repeated N: the log consists of N of those lines.
has_repeated() {
	bk-read log 2>/dev/null | cmp -s - <(yes same | head -n "$1")
}

# head_hash NAME: prints the hash of the first line that the log has recorded.
head_hash() {
	bk-ledger show "$(bk-ledger list -o '%l\n' "$1" | tail -n 1)" |
	    awk '$2 ~ /^bk.file./ { print $13 }'
}

@test "a run stores only new and complete lines" {
	printf '1\n2\n3' >"$file"
	resume
	has 2
	touch "$file" # an old incomplete line causes a warning
	resume
	has 2
	printf '\n4\n' >>"$file"
	(cd logs && bk-ship --plain log app.log)
	has 4
	echo 5 >>"$file"
	ln -s logs link
	bk-ship --plain log link/app.log
	resume
	has 5
}

@test "a withheld last line is reported, with a warning once the file is quiet" {
	local content
	for content in 'only' $'1\nlast'; do
		printf %s "$content" >"$file"
		touch -d '1 hour ago' "$file"
		run -0 bk-ship --plain "log${#content}" "$file"
		[[ $output = *'withholding the last line (4 bytes)'* ]]
		run -0 bk-ship --plain -n "log${#content}" "$file"
		[[ $output = *'withholding the last line (4 bytes)'* ]]
	done
	start w bk-ship --plain -F log "$file"
	wait_until 60 grep -q withholding w.log
	echo >>"$file"
	wait_until 60 sh -c 'bk-read log | grep -qx last'
}

@test "holes are not stored, and a hole at the end can still be filled" {
	printf '1\n2' >"$file"
	truncate -s 100G "$file"
	echo 3 >>"$file"
	truncate -s 200G "$file"
	run -0 bk-ship --plain -n log "$file"
	[ "${output#bytes }" -lt 100000 ]
	run -0 bk-ship --plain log "$file"
	[[ $output = *'skipping a hole'* ]]
	has 3
	echo 4 | dd of="$file" oflag=seek_bytes seek=$((100 * 2 ** 30 + 2)) conv=notrunc
	resume
	resume
	has 4
}

@test "a file that is only a hole, and a compressed hole, are not stored" {
	truncate -s 500G "$file"
	resume
	prints_nothing bk-read log
	(head -c 20M /dev/zero && echo 1 && head -c 20M /dev/zero && echo 2) | gzip -1 >logs/holes.gz
	bk-ship --plain log logs/holes.gz
	has 2
}

@test "a run reads the files that were rotated since the last run" {
	seq 3 >"$file"
	resume
	printf 4 >>"$file"
	rotate create
	seq 5 6 >>"$file"
	rotate create
	rotate create
	echo 7 >>"$file"
	resume
	has 7
}

@test "a run continues in the copy after copytruncate" {
	seq 3 >"$file"
	resume
	echo 4 >>"$file"
	rotate copytruncate dateext
	seq 5 50 >>"$file"
	resume
	has 50
}

@test "lines stored between the copy and the truncation cause no warning" {
	echo 1 >"$file"
	resume
	seq 2 3 >>"$file"
	cp "$file" "$file.1"
	echo 4 >>"$file"
	touch -r "$file" -d '-1 second' "$file.1"
	resume
	echo 5 >"$file"
	resume
	has 5
}

@test "a file is identified by its content, not by its inode" {
	printf 'header\n1\n' >"$file"
	resume
	cp -a logs moved
	rm -r logs
	mv moved logs
	echo 2 >>"$file"
	resume
	# The inode, the first line and the length stay the same.
	printf 'header\n3\n4\n' >"$file"
	run -1 bk-ship --plain log "$file"
	[[ $output = *'lines may be missing from the log'*'byte 11 '* ]]
	resume
	[ "$(bk-read log | xargs)" = 'header 1 2 header 3 4' ]
}

@test "the last stored line tells apart two files with the same header" {
	echo header >"$file"
	start w bk-ship --plain -F --metrics unix:http log "$file"
	wait_until 60 has_stored 1
	echo 1 >>"$file"
	wait_until 60 has_stored 2
	stop w KILL
	rotate copytruncate
	printf 'header\n2\n' >>"$file"
	resume
	[ "$(bk-read log | xargs)" = 'header 1 header 2' ]
}

@test "a rotation is noticed even if all lines are identical" {
	repeat 3
	resume
	repeat 1
	rotate copytruncate
	repeat 5
	resume
	has_repeated 9
	rotate create compress
	repeat 6
	resume
	has_repeated 15
	repeat 1
	mkdir old
	rotate create "olddir $dir/old"
	repeat 7
	run -1 bk-ship --plain log "$file"
	resume
	has_repeated 22
}

@test "-F notices a truncation even if identical lines refill the file" {
	repeat 3
	start w bk-ship --plain -F log "$file"
	wait_until 60 has_repeated 3
	suspend_process w
	repeat 1
	rotate copytruncate
	repeat 5
	kill -CONT "${pid[w]}"
	wait_until 60 has_repeated 9
	repeat 1
	wait_until 60 has_repeated 10
	stop w
	resume
	has_repeated 10
}

@test "a copy without a truncation repeats no line" {
	echo 1 >"$file"
	resume
	seq 2 4 >>"$file"
	rotate copy
	echo 5 >>"$file"
	resume
	has 5
}

@test "a run finds the copy of a file that is given by another path" {
	seq 3 >"$file"
	resume
	echo 4 >>"$file"
	rotate copytruncate
	echo 5 >>"$file"
	bk-ship --plain log logs/../logs/app.log
	has 5
}

@test "empty lines, CRLF and NUL bytes are resumed byte for byte" {
	for part in '\n' '\n\n' 'a\r' '\n\r\n' '\0\n\0' 'b\0\n' '\n'; do
		printf %b "$part" >>"$file"
		resume
	done
	bk-read log | cmp - "$file"
}

@test "a run adds no ledger if there is no new line, except one for a rotation" {
	seq 3 >"$file"
	resume
	resume
	[ "$(bk-ledger list -o '%l\n' log | wc -l)" -eq 1 ]
	rotate create
	resume
	resume
	[ "$(bk-ledger list -o '%l\n' log | wc -l)" -eq 2 ]
}

# bats test_tags=store:local,slow
@test "a log keeps the positions of all its files in a limited number of keys" {
	for day in {1..68}; do
		echo "$day" >"logs/day$day"
		bk-ship --plain log "logs/day$day"
	done
	last=$(bk-ledger list -o '%l\n' log | tail -n 1)
	[ "$(bk-ledger show "$last" | awk '$2 ~ /^bk.file./' | wc -l)" -eq 65 ]
	bk-ledger truncate -y --count 1 log
	echo 69 >>logs/day1
	for day in 67 2 1 1 3; do
		bk-ship --plain log "logs/day$day"
	done
	[ "$(bk-read log | xargs)" = '68 69' ]
}

# bats test_tags=quick
@test "lines in deleted files are reported once" {
	seq 2 >"$file"
	resume
	echo lost >>"$file"
	rm "$file"
	echo 3 >"$file"
	run -1 bk-ship --plain log "$file"
	[[ $output = *'may be missing'*'at byte 4 '* ]]
	resume
	mv "$file" "$file.3"
	echo 4 >"$file.1"
	run -1 bk-ship --plain log "$file"
	[[ $output = *'deleted before they were read: 1' ]]
	resume
	has 4
}

@test "a later run stores the late writes to rotated files" {
	seq 3 >"$file"
	resume
	rotate create
	echo 4 >>"$file"
	resume
	bk-add -m 5 log
	echo 6 >>"$file.1"
	resume
	echo 7 >>"$file.1"
	echo 8 >>"$file"
	rotate create
	echo 9 >>"$file"
	resume
	resume
	has 9
}

@test "an edited file is stored again only if lines were changed" {
	seq 4 >"$file"
	resume
	sed -i 3d "$file"
	echo 5 >>"$file"
	run -0 bk-ship --plain log "$file"
	[[ $output = *'shortened or edited; continuing at byte 6,'* ]]
	has 5
	sed -i s/1/one/ "$file"
	run -1 bk-ship --plain log "$file"
	[[ $output = *'or repeated'*edited*'from the beginning' ]]
	resume
	[ "$(bk-read log | xargs)" = '1 2 3 4 5 one 2 4 5' ]
}

@test "a time that is separated from --wait is refused" {
	seq 3 >"$file"
	run -64 bk-add --wait 30s "$file"
	[[ $output = *'write --wait=30s'* ]]
	run -66 bk-read 30s
	run -64 bk-add log --wait 30 </dev/null
	[[ $output = *'write --wait=30,'* ]]
	run -64 hub-pub --wait 30 topic
	[[ $output = *'write --wait=30,'* ]]
	bk-add --wait -- 30s "$file"
	bk-add --wait=5 30s "$file"
	bk-add 30s "$file" --wait
	[ "$(bk-read --wait 30s | xargs)" = '1 2 3 1 2 3 1 2 3' ]
}

@test "the position survives other writers, other files and retention" {
	seq 2 >"$file"
	seq 2 >logs/second.log
	resume
	bk-ship --plain log logs/second.log
	bk-add -m other log
	echo 3 >>"$file"
	resume
	[ "$(bk-read log | xargs)" = '1 2 1 2 other 3' ]
	bk-add -m other log
	bk-ledger truncate -y --count 1 log
	echo 4 | tee -a "$file" >>logs/second.log
	resume
	bk-ship --plain log logs/second.log
	[ "$(bk-read log | xargs)" = 'other 4 4' ]
}

@test "an encrypted log resumes, and its metadata depends on the key" {
	bk-ledger keygen key
	bk-ledger keygen key2
	printf 'secret--b--' >"$file"
	resume --seal key -d --
	printf 'c--' >>"$file"
	resume --seal key -d --
	[ "$(bk-read --seal key log | xargs)" = 'secret b c' ]
	bk-ship --plain --seal key2 -d -- log2 "$file"
	bk-ship --plain -d -- plain "$file"
	bk-ship --plain -d -- plain2 "$file"
	[ "$(head_hash plain)" = "$(head_hash plain2)" ]
	for name in log log2 plain; do
		head_hash $name
	done >hashes
	[ "$(sort -u hashes | wc -l)" -eq 3 ]
}

@test "an oversized line is stored in parts, with a warning unless --split is given" {
	{
		echo 1
		head -c 6000000 /dev/zero | tr '\0' x
		printf '\n2\n'
	} >"$file"
	run -0 bk-ship --plain other "$file"
	[[ $output = *'the line at byte 2 exceeds'* ]]
	[ "$(bk-read -o '%S ' other)" = '1 5242748 757252 1 ' ]
	resume --split
	echo 3 >>"$file"
	resume
	[ "$(bk-read -o '%S ' log)" = '1 5242748 757252 1 1 ' ]
}

@test "options and files that cannot be resumed are refused" {
	for option in -r -w --raw --skip-empty --unacked=rest; do
		run -64 bk-ship --plain -F "$option" log "$file"
	done
	run -64 bk-ship --plain -F log
	run -64 bk-ship --plain -F log -
	run -64 bk-ship --plain log "$file" other
	run -64 bk-ship --plain 7 "$file"
	run -66 bk-ship --plain log "$file"
	mkfifo "$file"
	run -66 bk-ship --plain -F log "$file"
	[[ $output = *'not a regular file' ]]
	run -66 bk-read log
}

@test "-F waits for the file and reads late writes to the renamed file" {
	start w bk-ship --plain -F log "$file"
	wait_until 60 grep -q 'does not exist yet' w.log
	exec 7>>"$file"
	echo 1 >&7
	wait_until 60 has 1
	rotate create 7>&-
	echo 2 >&7
	wait_until 60 has 2
	suspend_process w
	echo 5 >>"$file"
	printf '3\n4' >&7
	kill -CONT "${pid[w]}"
	wait_until 60 has 5
	stop w
	[ "$status" -eq 0 ]
	resume
	has 5
}

# bats test_tags=store:zk
@test "a rotation during an outage of ZooKeeper does not stop the lines of the renamed file" {
	echo 1 >"$file"
	start w bk-ship --plain -vv -F --metrics unix:http log "$file"
	wait_until 60 has_stored 1
	kill -STOP "$ZK_PID"
	mv "$file"{,.1}
	: >"$file"
	result=0
	wait_until 60 grep -q 'renewing the stored position' w.log &&
	    echo 2 >>"$file.1" && wait_until 60 has_stored 2 || result=$?
	kill -CONT "$ZK_PID"
	[ "$result" -eq 0 ]
}

@test "-F follows copytruncate even if the application does not append" {
	exec 7>"$file"
	seq 2000 >&7
	start w bk-ship --plain -F log "$file" 7>&-
	wait_until 60 has 2000
	suspend_process w
	echo 2001 >&7
	rotate copytruncate 7>&-
	seq 2002 2010 >&7
	kill -CONT "${pid[w]}"
	wait_until 60 has 2010
	stop w KILL
	[ ! -s w.log ]
	echo 2011 >&7
	resume
	has 2011
}

@test "a second -F takes over where the first one was killed" {
	seq 3 >"$file"
	start w bk-ship --plain -F log "$file"
	wait_until 60 has 3
	start standby bk-ship --plain -F log "$file"
	wait_until 60 grep -q waiting standby.log
	run -75 bk-ship --plain log "$file"
	seq 4 6 >>"$file"
	stop w KILL
	wait_until 60 has 6
}

# bats test_tags=slow
@test "-F keeps rotated files open through an outage" {
	echo 1 >"$file"
	start w bk-ship --plain -F log "$file"
	wait_until 60 has 1
	stop b1 KILL
	echo 2 >>"$file"
	wait_until 120 grep -q 'waiting: ' w.log
	echo 3 >>"$file"
	rotate create compress
	echo 4 >>"$file"
	start_bookie b1
	wait_until 60 has 4
	run ! grep missing w.log
}

# bats test_tags=slow
@test "each line is stored once despite random kills and rotations" {
	local n=0 round
	: >"$file"
	resume
	for ((round = 0; round < 30; round++)); do
		start w bk-ship --plain -F --roll-size 20k log "$file"
		for _ in 1 2 3; do
			seq $((n + 1)) $((n += RANDOM % 3000 + 1)) >>"$file"
			# The pause only varies the moment of the kill.
			sleep "0.0$((RANDOM % 9))"
			case $((RANDOM % 20)) in
			0) rotate create ;;
			1) rotate copytruncate ;;
			esac
		done
		stop w KILL
		run ! grep missing w.log
	done
	resume
	has "$n"
}

# bats test_tags=extra
@test "systemd accepts the unit" {
	sed "s|/usr/local/bin|$build/bin|" "$top/bk-add/units/bk-ship@.service" \
	    >bk-ship@app.service
	verify_units ./bk-ship@app.service
}
