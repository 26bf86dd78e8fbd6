#!/usr/bin/env bats
# bk-ship ships each matching file to its own log, and -n counts what is left.
# stores: local zk

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and common.bash
load ../../../lib/shell/common
load ../../../lib/shell/stored

setup() {
	enter_own_folder
	new_cluster
	start_bookies 1
	mkdir -p logs "$XDG_CONFIG_HOME/bk"
	echo 'ensemble 1' >"$XDG_CONFIG_HOME/bk/config"
}

# has LOG WORD...: the log consists of these lines.
has() {
	[ "$(bk-read "$1" 2>/dev/null | xargs)" = "${*:2}" ]
}

# logs: prints the names of all logs.
logs() {
	bk-ledger list --names -o '%n\n' | xargs
}

# resume PATTERN: ships the matching files once, which must cause no warning.
resume() {
	run -0 bk-ship --plain 'a.%f' "$1"
	[ -z "$output" ]
}

# rotate DIRECTIVE...: rotates logs/app.log with logrotate.
rotate() {
	printf '%s\n' "$dir/logs/app.log {" 'rotate 9' "$@" '}' >logrotate.conf
	chmod 644 logrotate.conf
	chmod 755 logs
	PATH=$PATH:/usr/sbin logrotate -f -s logrotate.state logrotate.conf
}

# holds NAME TEXT: the process has a descriptor whose target contains the text.
holds() {
	find "/proc/${pid[$1]}/fd" -lname "*$2*" | grep -q .
}

# is_quiet NAME: the process makes few system calls between two pings of its session.
is_quiet() {
	: >calls
	start trace strace -f -o calls -p "${pid[$1]}"
	wait_until 60 sh -c '[ "$(grep -c "send\|write" calls)" -ge 2 ]'
	stop trace
	[ "$(wc -l <calls)" -lt 50 ]
}

# bats test_tags=ci
@test "-F ships present and future files, also in future directories" {
	local host=${HOSTNAME//./_}
	mkdir logs/web
	echo 1 >logs/web/out.log
	echo other >logs/web/out.txt
	start add bk-ship --plain -F 'a.%h.%f' "$dir/logs/*/*.log"
	wait_until 60 has "a.$host.web.out.log" 1
	mkdir logs/db
	echo 1 >logs/db/out.log
	echo 2 >>logs/web/out.log
	wait_until 60 has "a.$host.db.out.log" 1
	wait_until 60 has "a.$host.web.out.log" 1 2
	stop add
	[ "$status" = 0 ]
	[ ! -s add.log ]
	[ "$(logs)" = "a.$host.db.out.log a.$host.web.out.log" ]
}

@test "-F waits for the directory of its pattern" {
	start add bk-ship --plain -F 'a.%f' 'logs/x/y/*.log'
	wait_until 60 grep -q 'no file matches this pattern yet' add.log
	wait_until 60 holds add eventpoll
	mkdir -p logs/x/y
	echo 1 >logs/x/y/out.log
	wait_until 60 has a.out.log 1
}

# bats test_tags=ci
@test "every file gets a valid log of its own, whatever its name and content" {
	local long name
	long=$(printf 'x%.0s' {1..230})
	mkdir logs/{a,a.b}
	for name in 'a/x y' $'a/x\ny' $'a/\xff' a/é a/{x_y,x:y,123,-x,b.c} \
	    a/"$long"{1,2} a/w{,-1,-2}.log a/v{,-1} a.b/c; do
		echo same >"logs/$name"
	done
	run -0 bk-ship --plain %f 'logs/*/*'
	[ -z "$output" ]
	[ "$(bk-read --match '*' -o '%n\n' | sort -u | wc -l)" = 17 ]
	run -0 bk-ship --plain %f 'logs/a/[-1]*'
	[ "$(bk-read --match '*' | wc -l)" = 19 ]
}

@test "a run takes no rotated file for a source" {
	local line=0 directives
	echo 0 >logs/app.log.7
	for directives in create,compress copytruncate,compress \
	    'create,extension .log' 'create,extension .log' \
	    'create,dateext,extension .log'; do
		echo $((++line)) >>logs/app.log
		resume 'logs/app*'
		echo $((++line)) >>logs/app.log
		rotate "${directives//,/$'\n'}"
	done
	resume 'logs/app*'
	echo other >logs/apple
	resume 'logs/app*'
	resume 'logs/app*'
	has a.app.log {0..10}
	[ "$(logs)" = 'a.app.log a.apple' ]
}

@test "a run finds the rotated file of a source that has no file yet" {
	echo 1 >logs/app.log
	resume 'logs/*.log'
	echo 2 >>logs/app.log
	mv logs/app.log logs/app-20261226.log
	resume 'logs/*.log'
	has a.app.log 1 2
	echo 3 >logs/app.log
	mv logs/app.log logs/app.log.1
	rm logs/app-20261226.log
	run -1 bk-ship --plain 'a.%f' 'logs/*.log'
	has a.app.log 1 2 3
	[ "$(logs)" = a.app.log ]
}

# bats test_tags=ci
@test "a dated file that was created and compressed between two runs is stored once" {
	echo 1 >logs/d-2026-11-01.log
	echo a >logs/app.log
	resume 'logs/*.log'
	echo 2 >>logs/d-2026-11-01.log
	echo 3 >logs/d-2026-11-02.log
	echo b >>logs/app.log
	mv logs/app.log logs/app-20261102.log
	echo c >logs/app.log
	gzip logs/d-2026-11-0[12].log logs/app-20261102.log
	run -0 bk-ship --plain --exclude '*02.log.gz' 'a.%f' 'logs/*.log'
	[ "$(logs)" = 'a.app.log a.d-2026-11-01.log' ]
	resume 'logs/*.log'
	has a.d-2026-11-02.log.gz 3
	echo 4 | gzip >logs/d-2026-11-03.log.gz
	start add bk-ship --plain -F 'a.%f' 'logs/*.log'
	wait_until 60 has a.d-2026-11-03.log.gz 4
	stop add
	[ ! -s add.log ]
	resume 'logs/*.log'
	has a.d-2026-11-01.log 1 2
	has a.d-2026-11-02.log.gz 3
	has a.app.log a b c
	[ "$(logs)" = 'a.app.log a.d-2026-11-01.log a.d-2026-11-02.log.gz a.d-2026-11-03.log.gz' ]
}

@test "a dated file that was compressed in place is finished in its own log" {
	local pattern day=0 file
	for pattern in 'logs/*.log' 'logs/*'; do
		for _ in 1 2; do
			file=app-2026-12-2$((++day)).log
			echo 1 >"logs/$file"
			resume "$pattern"
			echo 2 >>"logs/$file"
			gzip "logs/$file"
		done
	done
	resume 'logs/*'
	resume 'logs/*'
	[ "$(logs)" = "$(echo a.app-2026-12-2{1..4}.log)" ]
	[ "$(bk-read --match 'a.*' | xargs)" = '1 2 1 2 1 2 1 2' ]
}

# bats test_tags=slow,store:local
@test "-F takes no temporary file of a rotation for a source" {
	echo 1 >logs/app.log
	resume 'logs/*'
	echo 2 >>logs/app.log
	mv logs/app.log logs/app.log.tmp
	echo busy >other
	start owner bk-ship --plain -F a.app.log other
	wait_until 60 has a.app.log 1 busy
	start add bk-ship --plain -F 'a.%f' 'logs/*'
	wait_until 60 grep -q waiting add.log
	cp logs/app.log.{tmp,1}
	rm logs/app.log.tmp
	echo 3 >logs/app.log
	stop owner
	wait_until 60 has a.app.log 1 busy 2 3
	echo other >logs/app.log.other
	wait_until 60 has a.app.log.other other
	[ "$(logs)" = 'a.app.log a.app.log.other' ]
}

@test "-F takes no rotated file for a source, before or after a kill" {
	echo 1 >logs/app.log
	start add bk-ship --plain -F 'a.%f' 'logs/*'
	wait_until 60 has a.app.log 1
	mv logs/app.log logs/app-1.log
	echo 2 >logs/app.log
	ln -s app.log logs/latest
	# The decision about this file comes after that about app-1.log.
	echo other >logs/app.log.other
	wait_until 60 has a.app.log.other other
	wait_until 60 has a.app.log 1 2
	stop add KILL
	mv logs/app-1.log logs/app-2.log
	mv logs/app.log logs/app-1.log
	echo 3 >logs/app.log
	run -0 bk-ship --plain --wait 'a.%f' 'logs/*'
	has a.app.log 1 2 3
	[ "$(logs)" = 'a.app.log a.app.log.other' ]
}

# bats test_tags=ci
@test "a log that is busy or refuses its shipper does not stop the others" {
	echo secret >password
	chmod 600 password
	bk-add --password-file password -m first a.locked.log
	echo 1 | tee logs/{busy,good,locked}.log >other
	start owner bk-ship --plain -F a.busy.log other
	wait_until 60 has a.busy.log 1
	run -75 bk-ship --plain 'a.%f' 'logs/*.log'
	[[ $output = *a.busy.log:*a.locked.log:* || $output = *a.locked.log:*a.busy.log:* ]]
	has a.good.log 1
	start add bk-ship --plain -F 'a.%f' 'logs/*.log'
	wait_until 60 grep -q a.locked.log add.log
	echo 2 | tee -a logs/good.log >logs/new.log
	wait_until 60 has a.good.log 1 2
	wait_until 60 has a.new.log 2
	stop add
	[ "$status" = 77 ]
}

# bats test_tags=store:local
@test "a deleted file releases its descriptor and its log, and may return" {
	echo 1 >logs/job.log
	LD_PRELOAD=$(clock_preload) FAKETIME='+0 x60' start add \
	    bk-ship --plain -F 'a.%f' 'logs/*.log'
	wait_until 60 has a.job.log 1
	holds add job.log
	rm logs/job.log
	bk-add --wait -m 2 a.job.log
	run -1 holds add job.log
	echo 3 >logs/job.log
	wait_until 60 has a.job.log 1 2 3
}

# bats test_tags=ci
@test "the files of a logger that counts upwards are stored once, in order" {
	echo 1 >logs/app.log
	resume 'logs/*'
	start add bk-ship --plain -F 'a.%f' 'logs/*'
	: >logs/app.log.1
	echo 2 >>logs/app.log.1
	wait_until 60 has a.app.log 1 2
	gzip <logs/app.log >logs/app.log.gz
	rm logs/app.log
	echo 3 >logs/app.log.2
	wait_until 60 has a.app.log 1 2 3
	stop add KILL
	echo 4 >>logs/app.log.2
	echo 5 >logs/app.log.3
	bk-ship --plain --wait 'a.%f' 'logs/*'
	has a.app.log 1 2 3 4 5
	[ "$(logs)" = a.app.log ]
	[ ! -s add.log ]
}

# Ships app.log, which becomes app.log.gz, and more successors than a position can list.
ship_long_series() {
	local i
	echo 0 >logs/app.log
	resume 'logs/*'
	tick
	gzip logs/app.log
	for i in {1..36}; do
		tick
		echo "$i" >"logs/app.log.$i"
		((i % 6 != 1)) || resume 'logs/*'
	done
	resume 'logs/*'
}

@test "a counting logger's compressed first file is stored once after many rotations" {
	echo other | gzip >other.gz
	ship_long_series
	resume 'logs/*'
	chmod 640 logs/*
	resume 'logs/*'
	has a.app.log {0..36}
	[ "$(logs)" = a.app.log ]
	# Another old file that takes this name has not been stored.
	mv other.gz logs/app.log.gz
	resume 'logs/*'
	has a.app.log.gz other
}

@test "a compressed first file does not hide a late write to a forgotten file" {
	# Keep app.log's inode in use. A file that reused it could be app.log with new content,
	# so bk-add would store that file again.
	touch logs/app.log
	exec 6<logs/app.log
	ship_long_series
	tick
	echo late >>logs/app.log.2
	run -1 bk-ship --plain 'a.%f' 'logs/*'
	[[ $output = *'app.log.2 is still being written'* ]]
	tick
	rm logs/app.log.gz
	echo late >>logs/app.log.3
	run -1 bk-ship --plain 'a.%f' 'logs/*'
	[[ $output = *'app.log.3 is still being written'* ]]
	has a.app.log {0..36}
}

@test "a compressed first file does not hide the loss of much later files" {
	local day
	echo 0 >logs/app.log
	resume 'logs/*.log'
	tick
	gzip logs/app.log
	touch logs/app.log
	for day in {01..41}; do
		if ((10#$day < 38)); then
			resume 'logs/*.log'
		else
			echo "$day" >>logs/app.log
		fi
		tick
		mv logs/app.log "logs/app.log-202600$day"
		touch logs/app.log
	done
	rm logs/app.log-202600{01..39}
	run -1 bk-ship --plain 'a.%f' 'logs/*.log'
	[[ $output = *'lines may be missing'* ]]
	has a.app.log 0 40 41
}

@test "a follower stores a compressed first file once, however fast the logger counts" {
	local number
	echo 0 >logs/app.log
	start add bk-ship --plain -F 'a.%f' 'logs/*'
	wait_until 60 has a.app.log 0
	gzip logs/app.log
	for number in {1..36}; do
		tick
		echo "$number" >"logs/app.log.$number"
	done
	wait_until 60 has a.app.log {0..36}
	stop add
	resume 'logs/*'
	[ "$(logs)" = a.app.log ]
}

@test "a wider pattern stores a compressed file that many earlier runs did not match" {
	local i
	echo 0 >logs/app.log
	resume 'logs/*.log'
	for i in {1..40}; do
		tick
		echo "$i" >>logs/app.log
		mv logs/app.log "logs/app.log-$((20260000 + i))"
		((i != 11)) || echo unmatched | gzip >logs/app.log.gz
		((i % 10 != 0)) || resume 'logs/*.log'
	done
	resume 'logs/*'
	has a.app.log {0..40}
	has a.app.log.gz unmatched
}

@test "the first run does not take a copied directory for the files of a counting logger" {
	echo 3 >logs/app.log
	tick
	echo 2 >logs/app.log.1
	echo 1 | gzip >logs/app.log.2.gz
	tick
	resume 'logs/*'
	has a.app.log 1 2 3
	[ "$(logs)" = a.app.log ]
}

@test "a rotated file is stored only for the file whose name it fits best" {
	echo 1 | tee logs/{app.log,app.log.err,web.log,web-1.log} >/dev/null
	resume 'logs/*'
	tick
	echo 2 | tee -a logs/{app.log,web-1.log} >/dev/null
	mv logs/app.log logs/app.log.20301231
	mv logs/web-1.log logs/web-1-20301231.log
	echo 3 | tee logs/{app.log,web-1.log} >/dev/null
	# These two logs are locked, so the other files are examined first.
	start app with_ready_fd app.ready bk-ship --plain -F --ready-fd 5 a.app.log absent
	start web with_ready_fd web.ready bk-ship --plain -F --ready-fd 5 a.web-1.log absent
	await_ready app
	await_ready web
	run -75 bk-ship --plain 'a.%f' 'logs/*'
	stop app
	stop web
	resume 'logs/*'
	has a.app.log.err 1
	has a.web.log 1
	has a.app.log 1 2 3
	has a.web-1.log 1 2 3
	[ "$(logs | wc -w)" = 4 ]
}

# bats test_tags=slow,store:local
@test "a copy with an ambiguous name gets a log only once it has lines of its own" {
	seq 3 >logs/app.log
	resume 'logs/*'
	tick
	cp logs/app.log logs/app.1.log
	echo 4 >>logs/app.log
	resume 'logs/*'
	start add bk-ship --plain -F -v 'a.%f' 'logs/*'
	wait_until 60 grep -q 'app.1.log: a copy' add.log
	[ "$(logs)" = a.app.log ]
	echo own >>logs/app.1.log
	wait_until 60 has a.app.1.log 1 2 3 own
	has a.app.log 1 2 3 4
}

# bats test_tags=slow,store:local
@test "a copy that is made while the first run waits for bookies gets no log" {
	seq 3 >logs/app.log
	stop b1
	start add bk-ship --plain -F -v 'a.%f' 'logs/*'
	wait_until 60 grep -q waiting add.log
	tick
	cp logs/app.log logs/app.1.log
	tick
	start_bookies 1
	wait_until 60 grep -q 'app.1.log: a copy' add.log
	stop add
	resume 'logs/*'
	[ "$(logs)" = a.app.log ]
}

# bats test_tags=slow,store:local
@test "a file that is written and deleted between two scans is named in a warning" {
	echo 1 >logs/app.log
	start add bk-ship --plain -F --exclude '*.tmp' 'a.%f' 'logs/*'
	wait_until 60 has a.app.log 1
	suspend_process add
	echo 2 | tee logs/{brief.log,excluded.tmp,renamed,packed} >/dev/null
	cp logs/app.log logs/app.1.log
	gzip logs/packed
	: >logs/empty.log
	mv logs/renamed logs/other.log
	rm logs/{brief.log,excluded.tmp,app.1.log,empty.log}
	kill -CONT "${pid[add]}"
	wait_until 60 has a.other.log 2
	wait_until 60 has a.packed.gz 2
	[[ $(<add.log) = 'bk-ship: logs/brief.log: lines may be missing'* ]]
	[ "$(wc -l <add.log)" = 1 ]
}

# bats test_tags=slow,store:local
@test "a copy that seemed to be the active file is recognized after its compression" {
	seq 3 >logs/app.log
	touch -d '1 minute ago' logs/app.log
	resume 'logs/*'
	tick
	# logrotate's renamecopy gives the compressed copy the time of the original.
	mv logs/app.log original
	cp original logs/app.log.1
	start add bk-ship --plain -F -v 'a.%f' 'logs/*'
	wait_until 60 grep -q 'app.log.1: read as a version' add.log
	stop add
	gzip logs/app.log.1
	touch -r original logs/app.log.1.gz
	echo 4 >logs/app.log
	resume 'logs/*'
	has a.app.log 1 2 3 4
}

# is_later FILE: a change that is made now gets a later time than the file has.
is_later() {
	touch now
	[ now -nt "$1" ]
}

# tick: waits until the time of a file is later than that of everything so far.
tick() {
	for _ in 1 2 3; do
		touch before
		wait_until 60 is_later before
	done
}

@test "a file that was created and rotated since the first run is stored whole" {
	mkdir logs/{a,b}
	echo ancient | tee logs/a/out.log.1 >logs/b/out.log.2
	tick
	echo 1 >logs/a/out.log
	resume 'logs/*/out.log'
	tick
	echo 1 >logs/b/out.log
	mv logs/b/out.log{,.1}
	tick
	echo 2 >logs/b/out.log
	resume 'logs/*/out.log*'
	has a.b.out.log ancient 1 2
}

# bats test_tags=ci
@test "-n -v accounts for each matching file" {
	seq 3 >logs/app.log
	resume 'logs/*'
	echo old >logs/app.log.2
	touch -d yesterday logs/app.log.2
	mv logs/app.log{,.1}
	tick
	seq 4 6 | tee logs/new.log logs/skipped.txt >logs/app.log
	cp logs/app.log logs/app.log-20301231
	ln -s new.log logs/link
	mkdir logs/folder
	printf '\x04\x22\x4d\x18' >logs/other.lz4
	run -1 bk-ship --plain -n -v --exclude '*.txt' 'a.%f' 'logs/*'
	[[ $output = *'logs/app.log: read into the log a.app.log'* ]]
	[[ $output = *'logs/new.log: read into the log a.new.log'* ]]
	[[ $output = *'logs/app.log.1: read as a version of logs/app.log'* ]]
	[[ $output = *"logs/app.log.2: older than the pattern's first run"* ]]
	[[ $output = *'logs/app.log-20301231: a copy'* ]]
	[[ $output = *'logs/link: a copy'* ]]
	[[ $output = *'logs/folder: not a regular file'* ]]
	[[ $output = *'logs/skipped.txt: left out by --exclude, unless a shipped file'* ]]
	[[ $output = *'logs/other.lz4: the lines of this file are not stored'* ]]
	[[ $output = *'bytes 12'* ]]
}

@test "-F ships a link whose target appears later" {
	mkdir elsewhere
	ln -s ../elsewhere/out.log logs/late.log
	echo 1 >logs/early.log
	start add bk-ship --plain -F 'a.%f' 'logs/*.log'
	wait_until 60 has a.early.log 1
	echo 2 >elsewhere/out.log
	wait_until 60 has a.late.log 2
}

@test "--exclude leaves out files by name or path" {
	local pattern
	mkdir logs/{web,db}
	echo 1 | tee logs/{web,db}/{out,debug,trace}.log
	bk-ship --plain --exclude 'debug*' --exclude 'db/trace.*' 'a.%f' 'logs/*/*'
	[ "$(logs)" = 'a.db.out.log a.web.out.log a.web.trace.log' ]
	for pattern in "$(pwd -P)/logs/db/*" './logs/db/*' db/; do
		[ "$(bk-ship --plain -n --exclude "$pattern" 'b.%f' 'logs/*/*')" = 'bytes 6' ]
	done
	run -64 bk-ship --plain --exclude '*.{a,b}' 'a.%f' 'logs/*/*'
}

# limits [OPTION...]: prints the retention of the selected logs.
limits() {
	bk-ledger logs -o '%n %a %s\n' "$@" | xargs
}

@test "--keep-time and --keep-size apply only to the logs that the run creates" {
	echo 1 >logs/old.log
	resume 'logs/*'
	echo 2 | tee -a logs/{old,new}.log
	bk-ship --plain --keep-time 1h --keep-size 1M 'a.%f' 'logs/*'
	bk-add --keep-time 2h -m 3 a.new.log
	bk-add --keep-time 2h -m 1 b
	[ "$(limits)" = 'a.new.log 3600000 1048576 a.old.log 0 0 b 7200000 0' ]
	run -64 bk-add --keep-time 1h -m 1 7
}

# bats test_tags=ci
@test "bk-ledger's set, logs, du and delete select logs with --match" {
	local name command
	for name in a.1 a.2 b c; do
		bk-add -m x $name
	done
	bk-ledger set --keep-time 1h --match 'a.*' b
	[ "$(limits)" = 'a.1 3600000 0 a.2 3600000 0 b 3600000 0 c 0 0' ]
	[ "$(limits --match '?.2' --match 'c*')" = 'a.2 3600000 0 c 0 0' ]
	[ "$(bk-ledger du -o '%n\n' --match 'a.*' a.1 | xargs)" = 'a.1 a.2' ]
	for command in logs du 'delete -y' 'set --keep-time 2h'; do
		# shellcheck disable=SC2086 # the command has options
		run -66 bk-ledger $command --match 'a.*' --match 'none*'
		[[ $output = *'none*: no log matches this pattern' ]]
	done
	run ! bk-ledger delete --match 'a.*' </dev/null
	[ "$(bk-ledger delete -n --match 'a.*' | xargs)" = 'a.1 a.2' ]
	[ "$(limits --match a.1)" = 'a.1 3600000 0' ]
	bk-ledger delete -y --match 'a.*'
	[ "$(logs)" = 'b c' ]
}

# calls N: prints the system calls on files of a dry run for N files.
calls() {
	mkdir "logs/$1"
	eval "tee logs/$1/job-{1..$1}x.log" <<<line >/dev/null
	tick
	# LeakSanitizer fails under strace.
	ASAN_OPTIONS=$ASAN_OPTIONS:detect_leaks=0 \
	    strace -c -U calls -e trace=%file,getdents64 -o summary \
	    bk-ship --plain -n 'a.%f' "logs/$1/*" >/dev/null
	awk '$2 == "total" { print $1 }' summary
}

# bats test_tags=slow,store:local
@test "the work for a directory is linear in the number of files" {
	[ "$(calls 800)" -le $((5 * $(calls 200))) ]
}

# bats test_tags=root,store:local
@test "a directory that cannot be searched is named, wherever the wildcard is" {
	local pattern
	mkdir -p logs/{open,shut}/sub
	echo 1 | tee logs/{open,shut}/{,sub/}x.log >/dev/null
	chmod 0 logs/shut
	for pattern in '*/*.log' '*/x.log' '*/sub/*.log' '*/sub/x.log'; do
		run -66 setpriv --bounding-set=-dac_override,-dac_read_search \
		    bk-ship --plain 'a.%f' "logs/$pattern"
		[ ${#lines[@]} = 1 ]
		[[ $output = *logs/shut*'Permission denied' ]]
	done
	has a.open.x.log 1
	has a.open.sub.x.log 1
}

@test "a pattern that cannot work is refused" {
	run -64 bk-ship --plain -F a 'logs/*'
	run -64 bk-ship --plain -F 'a.%f' 'logs/**/*.log'
	run -64 bk-ship --plain -F 'a.%f' 'logs/*.{log,txt}'
	run -64 bk-ship --plain -F --rotated old --rotated older a logs/a
	run -66 bk-ship --plain 'a.%f' 'logs/*'
}

# bats test_tags=slow,store:local
@test "more files than descriptors are shipped, also through rotations" {
	local limited=(prlimit --nofile=100 bk-ship --plain 'a.%f' 'logs/*.log') file
	echo 1 | tee logs/f{1..120}.log >/dev/null
	run -0 "${limited[@]}" -n
	[ "$output" = 'bytes 240' ]
	run -0 "${limited[@]}"
	[ -z "$output" ]
	echo 2 | tee -a logs/f{1..120}.log >/dev/null
	start add "${limited[@]}" -F --metrics unix:http
	wait_until 60 has_stored 120
	for file in logs/f{1..120}.log; do
		echo 3 >>"$file"
		mv "$file" "$file.1"
		echo 4 >"$file"
	done
	wait_until 60 has_stored 360
	stop add
	[ "$status" = 0 ]
	[ ! -s add.log ]
	[ "$(bk-read --match 'a.*' | paste -s -d '   \n' | uniq -c | xargs)" = \
	    '120 1 2 3 4' ]
}

# bats test_tags=ci
@test "-n prints the bytes that are not stored, and changes nothing" {
	local before
	printf '1\n22\n' >logs/app.log
	[ "$(bk-ship --plain -n a.app.log logs/app.log)" = 'bytes 5' ]
	[ "$(env -u BK_CLUSTER bk-ship --plain -n a logs/app.log)" = 'bytes 5' ]
	[ ! -e "$XDG_STATE_HOME" ]
	prints_nothing bk-ledger list --names
	resume 'logs/*'
	[ "$(bk-ship --plain -n a.app.log logs/app.log)" = 'bytes 0' ]
	echo 333 >>logs/app.log
	rotate create compress
	echo 4444 | tee -a logs/app.log >logs/new.log
	before=$(bk-ledger dump)
	[ "$(bk-ship --plain -n a.app.log logs/app.log)" = 'bytes 9' ]
	[ "$(bk-ship --plain -n 'a.%f' 'logs/*')" = 'bytes 14' ]
	[ "$(bk-ledger dump)" = "$before" ]
	start add bk-ship --plain -F a.app.log logs/app.log
	wait_until 60 has a.app.log 1 22 333 4444
	[ "$(bk-ship --plain -n a.app.log logs/app.log)" = 'bytes 0' ]
	run -66 bk-ship --plain -n b logs/absent
}

# bats test_tags=slow,store:zk
@test "1,000 files take one session and 100 MB, and are left alone while idle" {
	use_small_pages
	seq -f 'a line of a log file with the number %.0f' 4000 >lines
	tee logs/{1..1000}.log <lines >/dev/null
	start add bash -c 'ulimit -Sn 1024; exec "$@"' bash \
	    bk-ship --plain -F --metrics unix:http 'a.%f' 'logs/*.log'
	wait_until 300 has_stored 4000000
	[ ! -s add.log ]
	# The other session is that of the bookie.
	[ "$(ask_zookeeper cons | grep -c sid=)" = 2 ]
	[ "$(awk '/^VmHWM/ { print $2 }' "/proc/${pid[add]}/status")" -lt 97656 ]
	# A trace may coincide with the check of all files, which runs every 105 s.
	wait_until 100 is_quiet add
	echo more >>logs/500.log
	wait_until 60 sh -c '[ "$(bk-read -n 1 a.500.log)" = more ]'
	stop add
	[ "$status" = 0 ]
}

# bats test_tags=slow,store:zk
@test "more files than one session can keep open take turns, and leave no watch" {
	local part
	part=$(printf %0200d 0)
	export BK_CLUSTER=$BK_CLUSTER-$part/$part
	bk-ledger cluster init
	start_bookie b2
	echo 1 | tee logs/{1..650}.log
	start add bk-ship --plain -F --metrics unix:http 'a.%f' 'logs/*.log'
	wait_until 300 has_stored 650
	echo 2 | tee -a logs/*
	wait_until 300 has_stored 1300
	touch -d '2 hours ago' logs/*
	wait_until 300 eval '! ask_zookeeper wchp | grep -E "$part.*/(chains/|L[0-9])" >/dev/null'
	has_stored 1300
	stop add
	[ "$status" = 0 ]
	run -1 grep 'too many' add.log
}

# bats test_tags=slow,store:zk
@test "files whose lines linger yield their logs to a file that waits for its turn" {
	local part
	part=$(printf %0200d 0)
	export BK_CLUSTER=$BK_CLUSTER-$part/$part
	bk-ledger cluster init
	start_bookie b2
	echo 1 | tee logs/{1..650}.log
	start add bk-ship --plain -F --linger 1h --metrics unix:http 'a.%f' 'logs/*.log'
	wait_until 300 has_stored 650
	# The first line after a pause does not linger, so use that exception up.
	echo 2 >>"logs/$(bk-ledger list --names --open -o '%n\n' | sed -n '1s/^a.//p')"
	wait_until 60 has_stored 651
	suspend_process add
	echo 3 | tee -a logs/*
	echo new >logs/new.log
	kill -CONT "${pid[add]}"
	wait_until 300 has a.new.log new
}
