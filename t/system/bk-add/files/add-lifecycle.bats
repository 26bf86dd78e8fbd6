#!/usr/bin/env bats
# A shipper releases dormant, deleted and expired files, and follows those that move.
# stores: local

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and common.bash
load ../../../lib/shell/common
load ../../../lib/shell/stored
load ../../../lib/shell/lifecycle

has_expired() {
	bk-ledger compact >/dev/null
	bk-read --match 'a.*' >unexpired && [ ! -s unexpired ]
}

@test "a dormant file has no lock, and wakes when it is written or rotated" {
	echo 1 >logs/x.log
	echo 2 >logs/y.log
	touch -d '2 hours ago' logs/*
	start add bk-ship --plain -F 'a.%f' 'logs/*.log'
	wait_until 60 has 2
	bk-add --wait=60s -m 3 a.x.log
	bk-add --wait=60s -m 4 a.y.log
	suspend_process add
	echo 5 >>logs/x.log
	echo 6 >>logs/y.log
	mv logs/y.log{,.1}
	gzip logs/y.log.1
	echo 7 >logs/y.log
	kill -CONT "${pid[add]}"
	wait_until 60 has 7
	stop add
	[ "$status" = 0 ]
	run -1 grep -E 'missing|repeated' add.log
	resume 'logs/*.log'
	has 7
}

@test "a restart does not open the log of a dormant file" {
	echo 1 >logs/x.log
	touch -d '2 hours ago' logs/x.log
	resume 'logs/*'
	bk-ledger list -o '%l\n' >before
	start add bk-ship --plain -v -F 'a.%f' 'logs/*'
	wait_until 60 grep -q 'released the log' add.log
	bk-ledger list -o '%l\n' | cmp - before
	echo 2 >>logs/x.log
	wait_until 60 has 2
}

@test "a dormant file that may have been reused twice causes a warning" {
	echo 1 >logs/Mon.log
	touch -d '5 days ago' logs/Mon.log
	resume 'logs/*'
	echo 2 >logs/Mon.log
	run -0 bk-ship --plain -n 'a.%f' 'logs/*'
	[ "$output" = 'bytes 2' ]
	LD_PRELOAD=$(clock_preload) FAKETIME=+8d run -1 bk-ship --plain -n 'a.%f' 'logs/*'
	[[ $output = *'may be missing'* ]]
}

@test "Debian's rules cause no warning in random days that begin with an empty file" {
	local rules=('create compress notifempty' 'create compress delaycompress' 'create compress'
	    'copytruncate compress delaycompress notifempty') i n=0
	RANDOM=58
	chmod 755 logs
	for i in "${!rules[@]}"; do
		: >"logs/f$i.log"
		printf '%s\n' "$dir/logs/f$i.log {" 'rotate 12' "${rules[i]// /$'\n'}" '}'
	done >conf
	chmod 644 conf
	resume 'logs/*.log'
	for _ in {1..6}; do
		for i in "${!rules[@]}"; do
			((RANDOM % 2)) || echo $((++n)) >>"logs/f$i.log"
		done
		PATH=$PATH:/usr/sbin logrotate -f -s logrotate.state conf
		resume 'logs/*.log'
	done
	has "$n"
}

@test "two rotations of an empty file cause a warning" {
	: >logs/x.log
	resume 'logs/*.log'
	for n in 2 1; do
		echo "$n" >>logs/x.log
		mv logs/x.log "logs/x.log.$n"
		: >logs/x.log
		gzip "logs/x.log.$n"
	done
	run -1 bk-ship --plain 'a.%f' 'logs/*.log'
	[[ $output = *'may be missing'* ]]
}

# Ships the file $disk/x from a disk of 4 MiB. An outage keeps its second line pending.
start_outage_on_small_disk() {
	start disk unshare --user --map-root-user --mount sh -c \
	    'mount -t tmpfs -o size=4m none logs && echo mounted && exec sleep 600'
	wait_until 60 grep -q mounted disk.out
	disk=/proc/${pid[disk]}/root$dir/logs
	echo 1 >"$disk/x"
	start add nsenter --preserve-credentials -U -m -t "${pid[disk]}" \
	    bk-ship --plain -vv -F --window 100 a.x "$dir/logs/x"
	wait_until 60 has 1
	stop b1
	echo 2 >>"$disk/x"
	wait_until 60 grep -q waiting add.log
}

# rotate_to LINE: rotates $disk/x, and waits until the shipper has recorded the new file.
rotate_to() {
	mv "$disk"/x{,.1}
	echo "$1" >"$disk/x"
	wait_until 60 grep -q "in inode $(stat -c %i "$disk/x") (.*)$" add.log
}

@test "a full disk releases a deleted file that is being read, and its copy is stored" {
	local disk
	start_outage_on_small_disk
	seq -f 'kept %094.0f' 30000 | tee kept >>"$disk/x"
	rotate_to 3
	gzip "$disk/x.1"
	wait_until 60 grep -q '(no name)$' add.log
	mv "$disk"/x.{1,2}.gz
	head -c 900000 /dev/zero >"$disk/filler"
	wait_until 60 eval '! holds "/x.1 (deleted)"'
	rotate_to 4
	start_bookie b1
	wait_until 60 sh -c 'bk-read a.x | grep -qx 4'
	bk-read a.x | cmp - <(seq 2; cat kept; seq 3 4)
	run -1 grep missing add.log
}

@test "a full disk releases the oldest deleted file, and the warning counts its lines" {
	local disk n
	start_outage_on_small_disk
	seq -f 'lost %094.0f' 30000 >>"$disk/x"
	for n in 3 4 5; do
		rotate_to "$n"
	done
	run -1 grep missing add.log
	head -c 1000000 /dev/zero >"$disk/filler"
	wait_until 60 grep -q 'short of space' add.log
	head -c 500000 /dev/zero >extra
	wait_until 60 cp extra "$disk"
	start_bookie b1
	wait_until 60 sh -c 'bk-read a.x | grep -qx 5'
	[ "$(bk-read a.x | grep -v lost | xargs)" = '1 2 3 4 5' ]
	n=$((30000 - $(bk-read a.x | sed -n /lost/p | wc -l)))
	[[ $(grep missing add.log) = *"unread: $n lines, $((100 * n)) bytes from byte $((3000004 - 100 * n))" ]]
}

# bats test_tags=quick
@test "only the expired logs that the pattern created for deleted files are removed" {
	mkdir logs/{stays,gone,rotated,foreign,appended,unmounted,recent}
	bk-add --keep-time 1s -m 1 a.foreign.log
	echo 1 | tee logs/{stays,gone,rotated,foreign,appended,unmounted}/log
	resume 'logs/*/log' --keep-time 1s
	bk-add -m 1 a.appended.log
	wait_until 60 has_expired
	echo 1 >logs/recent/log
	bk-ship --plain --keep-time 1h 'a.%f' 'logs/*/log'
	rm -r logs/{gone,foreign,appended,recent}
	mv logs/rotated/log{,.1}
	# A mount point is another directory than the root of the mounted file system.
	mv logs/unmounted disk
	mkdir logs/unmounted
	mv logs all
	mkdir logs
	run -66 bk-ship --plain --keep-time 1s 'a.%f' 'logs/*/log'
	mv -T all logs
	bk-ship --plain --keep-time 1s 'a.%f' -n 'logs/*/log'
	has_logs a.{appended,foreign,gone,recent,rotated,stays,unmounted}.log
	resume 'logs/*/log' --keep-time 1s
	has_logs a.{appended,foreign,recent,rotated,stays,unmounted}.log
	run -0 bk-ledger list
	[[ $output != *a.gone* ]]
}

@test "-F removes the log of a deleted file, and makes a new one if the file returns" {
	echo 1 | tee logs/{x,y}
	touch -d '2 hours ago' logs/*
	prepare_skips
	start add "${skipping[@]}" bk-ship --plain -vv -F --metrics unix:http --keep-time 1s 'a.%f' 'logs/*'
	wait_until 60 has_stored 2
	wait_until 60 has_expired
	rm logs/x
	wait_until 60 grep -q '(no name)$' add.log
	skip_time 61 "${pid[add]}"
	wait_until 60 has_logs a.y
	echo 2 >logs/x
	wait_until 60 has_stored 3
	has_logs a.x a.y
	run -1 grep missing add.log
}

@test "each line is stored once while directories are renamed and linked at random" {
	local at=d0 to n
	RANDOM=58
	mkdir logs/d0
	echo 1 >logs/d0/log
	resume 'logs/*/log'
	for n in {2..16}; do
		to=d$((RANDOM % 3))
		[ "$to" = "$at" ] || mv "logs/$at" "logs/$to"
		at=$to
		ln -sfn "$at" logs/c
		echo "$n" >>"logs/$at/log"
		if ((n % 4 == 0)); then
			mv "logs/$at/log" "logs/$at/log-$((20260100 + n))"
			: >"logs/$at/log"
		fi
		resume 'logs/*/log'
		has "$n"
	done
}

@test "-F follows a renamed directory, also back and after a kill" {
	mkdir logs/p
	echo 1 >logs/p/log
	start add bk-ship --plain -F 'a.%f' 'logs/*/log'
	wait_until 60 has 1
	mv logs/{p,q}
	wait_until 60 sh -c 'bk-ledger list | grep -q a.q.log'
	echo 2 >>logs/q/log
	wait_until 60 has 2
	mv logs/{q,p}
	echo 3 >>logs/p/log
	wait_until 60 has 3
	stop add KILL
	run -1 grep -E 'missing|repeated' add.log
	mv logs/{p,r}
	echo 4 >>logs/r/log
	resume 'logs/*/log'
	has 4
}

@test "a file that is moved to another matching path continues in its new log" {
	seq 2 >logs/running
	resume 'logs/*'
	mv logs/{running,finished}
	echo 3 >>logs/finished
	resume 'logs/*'
	has 3
}

@test "--exclude covers rotated versions, but no other similar name" {
	echo secret | tee logs/auth{.log,.log.1,.log-20261225,-20261225.log,.3.log}
	echo secret | gzip | tee logs/auth.log{,.2}.gz >/dev/null
	echo 1 >logs/auth-2.log
	echo 2 >logs/auth.log.errors
	resume 'logs/*' --exclude auth.log
	has 2
}

@test "a preallocated file is stored as it is filled, up to its last byte" {
	head -c "$(seq 3000 | wc -c)" /dev/zero >logs/x
	resume 'logs/*'
	seq 10 1<>logs/x
	resume 'logs/*'
	has 10
	start add bk-ship --plain -F 'a.%f' 'logs/*'
	for n in 1000 2999 3000; do
		seq "$n" 1<>logs/x
		wait_until 60 has "$n"
	done
	run -1 grep logs/x add.log
}

@test "unused space that exceeds the entry size limit is not stored" {
	head -c 12M /dev/zero >logs/x
	for n in 1 2; do
		seq "$n" 1<>logs/x
		resume 'logs/*'
		has "$n"
	done
}

@test "a new host name continues in a compressed file, or warns if that is gone" {
	ship_on() {
		unshare --user --map-root-user --uts sh -c \
		    'hostname "$0" && exec bk-ship --plain a.x logs/x' "$1"
	}
	seq 2 >logs/x
	ship_on first
	echo 3 >>logs/x
	mv logs/x{,.1}
	echo 4 >logs/x
	gzip logs/x.1
	run -0 ship_on second
	[ -z "$output" ]
	has 4
	echo lost >logs/x.1
	echo 5 >logs/x
	run -0 ship_on third
	[[ $output = *'may be missing'*'host name'* ]]
}

@test "directories that are rotated, or replaced by a link, cause no repetition or warning" {
	mkdir logs/{cur,prev}
	echo 1 >logs/cur/log
	resume 'logs/*/log'
	for n in 2 4; do
		echo "$n" >>logs/cur/log
		rm -r logs/prev
		mv logs/{cur,prev}
		mkdir logs/cur
		echo $((n + 1)) >logs/cur/log
		resume 'logs/*/log'
	done
	mv logs/{cur,v1}
	resume 'logs/*/log'
	ln -s v1 logs/cur
	echo 6 >>logs/cur/log
	resume 'logs/*/log'
	has 6
}

@test "an unreadable copy of a dormant file causes a warning" {
	echo 1 >logs/x
	touch -d '2 hours ago' logs/x
	bk-ship --plain a.x logs/x
	printf '\x04\x22\x4d\x18' >logs/x.1.lz4
	echo 3 >logs/x
	run -1 bk-ship --plain a.x logs/x
	[[ $output = *missing* ]]
}

@test "a reader of many logs does not report the deletion of one that it has finished" {
	bk-add --keep-time 1h -m 1 a.x
	bk-add a.x </dev/null
	start read bk-read -F --match 'a.*'
	wait_until 60 grep -qx 1 read.out
	# The embedded store is read at once, so the empty ledger precedes this line.
	bk-add -m 2 a.y
	wait_until 60 grep -qx 2 read.out
	suspend_process read
	bk-ledger delete -y a.x
	bk-add -m 3 a.x
	kill -CONT "${pid[read]}"
	wait_until 60 grep -qx 3 read.out
	run -1 grep a.x read.log
}

# on_host NAME ARGUMENT...: resumes under this host name, which must cause no warning.
on_host() {
	run -0 unshare --user --map-root-user --uts sh -c \
	    'hostname "$0" && exec bk-ship --plain "$@"' "$@"
	[ -z "$output" ]
}

@test "with %h, a renamed host finishes its rotated files, and another host does not" {
	ship_all() {
		on_host "$1" 'b.%h' logs/x
		on_host "$1" 'a.%h.%f' 'logs/*'
	}
	echo 1 >logs/x
	seq 4 5 >logs/y
	ship_all one.example
	echo 2 >>logs/x
	echo 6 >>logs/y
	mv logs/x{,.1}
	mv logs/y{,.1}
	echo 3 >logs/x
	echo 7 >logs/y
	gzip logs/y.1
	ship_all two
	ship_all two
	has 7
	[ "$(bk-read b.two | xargs)" = '2 3' ]
	mv logs former
	mkdir logs
	printf '1\nold\n' >logs/x.1
	echo new >logs/x
	on_host three 'b.%h' logs/x
	[ "$(bk-read b.three | xargs)" = '1 old new' ]
}

@test "with %h, a clone of a host leaves the original's writer alone" {
	echo 1 >logs/x
	start add bk-ship --plain -F 'a.%h' logs/x
	wait_until 60 has 1
	suspend_process add
	echo 2 >>logs/x
	mv logs/x{,.1}
	echo 3 >logs/x
	on_host clone 'a.%h' logs/x
	[ "$(bk-read a.clone | xargs)" = '2 3' ]
	bk-ledger delete -y a.clone
	kill -CONT "${pid[add]}"
	wait_until 60 has 3
}

@test "--exclude covers links and backups, unless they have a log" {
	mkdir logs/{d,v1} outside
	echo 1 >outside/auth.log
	ln -s ../../outside/auth.log logs/d/known
	resume 'logs/*/*'
	echo 2 >>outside/auth.log
	echo secret | tee logs/d/auth.log{,.1,.old,.bak,~,-1,.Mon,-2026123001.backup} logs/v1/x web
	ln -s auth.log logs/d/link
	ln -s ../../web logs/d/far
	ln -s v1 logs/current
	echo 3 >logs/d/web-1
	echo 4 >outside/public
	ln -s ../../outside/public logs/d/public
	resume 'logs/*/*' --exclude auth.log --exclude v1/ --exclude web --exclude "${dir##*/}/"
	has 4
}

@test "a preallocated file is stored as it is filled if the delimiter ends with NUL" {
	local delimiter file n=0 line
	for delimiter in '\0' '\n\0'; do
		n=$((n + 1))
		head -c 16384 /dev/zero >"logs/solid$n"
		truncate -s 16384 "logs/sparse$n"
		: >lines
		# The third delimiter ends with the first block of the disk.
		for line in a b "$(printf "%0$((4094 - 3 * n))d" 0)" c; do
			printf '%s%b' "$line" "$delimiter" >>lines
			for file in {solid,sparse}$n; do
				cat lines 1<>"logs/$file"
				resume "logs/$file" -d "$delimiter"
				bk-read -o "%s$delimiter" "a.$file" | cmp - lines
			done
		done
	done
	printf 'a\0\0\0' >logs/plain
	resume logs/plain -0
	[ "$(bk-read a.plain | wc -l)" = 3 ]
}

@test "directories that reuse or swap their names cause no repetition or warning" {
	mkdir logs/p
	echo 1 >logs/p/log
	resume 'logs/*/log'
	echo 2 >>logs/p/log
	mv logs/{p,q}
	mkdir logs/p
	echo 3 >logs/p/log
	resume 'logs/*/log'
	has 3
	mv logs/p spare
	mv logs/{q,p}
	mv spare logs/q
	echo 4 >>logs/p/log
	echo 5 >>logs/q/log
	resume 'logs/*/log'
	has 5
}
