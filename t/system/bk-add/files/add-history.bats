#!/usr/bin/env bats
# bk-ship stores the rotated files that precede the first run, each line once.
# stores: local
# sanitizers

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and common.bash
load ../../../lib/shell/common
load ../../../lib/shell/rotation
load ../../../lib/shell/history

# bats test_tags=ci
@test "an import stores files of every format once, oldest first, even after they expire" {
	make_history 100
	run -0 bk-ship --plain -n log "$file"
	[ "$output" = "bytes $(seq 600 | wc -c)" ]
	resume
	has 600
	bk-ledger list >ledgers
	resume
	bk-ledger list | cmp - ledgers
	expire
	rotate create compress
	echo new >>"$file"
	resume
	bk-ship --plain log "$file.4.xz"
	[ "$(bk-read log)" = new ]
}

@test "files that are stored one by one are repeated by no later run" {
	local name
	make_history 100
	touch -d '1 hour ago' "$file"
	for name in "$file".{5.bz2,4.xz,3.zst,2.gz,1} "$file"; do
		bk-ship --plain log "$name"
	done
	has 600
	mv "$file.1" "$file.6"
	gzip "$file.6"
	bk-ship --plain log "$file.6.gz"
	resume
	has 600
}

@test "a pattern gives each file its own history, even if it has no current version" {
	make_history 10
	seq 3 | older app-2-20200101.log.gz 3 gzip
	echo 4 >logs/app-2.log
	seq 5 | older gone.log.2.gz 3 gzip
	seq 6 | older 2020-01-01.log.gz 3 gzip
	echo secret | older app.log.6 9
	for _ in 1 2; do
		run -0 bk-ship --plain --exclude '*.6' 'a.%f' 'logs/*.log'
		[ -z "$output" ]
	done
	bk-read a.app.log | cmp - <(seq 60)
	bk-read a.app-2.log | cmp - <(seq 4)
	bk-read a.gone.log | cmp - <(seq 5)
	[ "$(bk-read --match 'a.*' | wc -l)" -eq 75 ]
}

@test "names order the files of a copied directory, and times those of other names" {
	local i name
	for i in 1 2 3; do
		echo $i >"logs/down.$((12 - i))"
		echo $i | older "up.$i" $((9 - i))
		echo $i | older "dated-2020-0$i-01.gz" $i gzip
		echo $i | older "european-0$((9 - i)).0$i.2020" $((9 - i))
	done
	touch -d yesterday logs/down.*
	for name in down up dated european; do
		echo 4 >logs/$name
		bk-ship --plain $name logs/$name 2>>warnings
		bk-read $name | cmp - <(seq 4)
	done
	[[ $(<warnings) = *'/up: storing the lowest number first'* ]]
	[ "$(wc -l <warnings)" -eq 1 ]
}

@test "files with the same lines are all stored, but a copy is not" {
	yes alive | head -n 1000 >same
	older app.log.3.gz 3 gzip <same
	older app.log.2 2 <same
	older app.log.1 1 <same
	gzip -k "$file.2"
	gzip <same | head -c 12 >"$file.1.gz"
	ln "$file.1" "$file.7"
	bzip2 </dev/null >"$file.4.bz2"
	cp same "$file"
	resume
	[ "$(bk-read log | wc -l)" -eq 4000 ]
	seq 5000 | older copied.1 1
	seq 6000 >logs/copied
	bk-ship --plain copied logs/copied
	bk-read copied | cmp - <(seq 6000)
}

@test "a file that cannot be decompressed stops no other, and is stored once it is repaired" {
	printf '1\n2' | older app.log.3 3
	printf '\x04\x22\x4d\x18' | older app.log.2.lz4 2
	seq 3 4 | xz | head -c -4 | older app.log.1.xz 1
	echo 5 >"$file"
	run -1 bk-ship --plain log "$file"
	[[ $output = *'2.lz4: this older file is not stored'*'1.xz: '*'corrupt or incomplete'* ]]
	has 5
	rm "$file.2.lz4"
	echo 6 | older app.log.2 2
	resume
	has 6
}

@test "files with doubtful names or in another directory need --rotated" {
	mkdir logs/old
	echo 1 >"$file"
	echo 2 | older app.1.log 1
	echo 3 | older old/app.log.1.gz 2 gzip
	run -0 bk-ship --plain log "$file"
	[[ $output = *'1 older file that may belong to another program'*app.1.log* ]]
	resume
	has 1
	bk-ship named --rotated 'logs/app.*.log' "$file"
	run -0 bk-ship moved --rotated logs/old "$file"
	[ "$(bk-read named moved | xargs)" = '2 1 3 1' ]
}

@test "the advice for a doubtful file stores it, even if older files were imported" {
	echo 1 | older app.log.2 2
	echo 2 >"$file"
	echo 3 | older app.log.old 1
	run -0 bk-ship --plain log "$file"
	[[ $output = *"app.log.old; to store one, run 'bk-ship LOG FILE'" ]]
	bk-ship --plain log "$file.old"
	resume --rotated "$file.*"
	has 3
}

# renumber LINE: rotates as Log4j does, and writes the line to the new file.
renumber() {
	local i
	tick
	for i in 5 4 3 2 1; do
		[ ! -e logs/app-$i.log.gz ] || mv logs/app-$i.log.gz logs/app-$((i + 1)).log.gz
	done
	gzip <"$file" >logs/app-1.log.gz
	rm "$file"
	tick
	echo "$1" >"$file"
}

@test "files that were left out stay out after they are renumbered" {
	local last
	echo old | older app-1.log.gz 2 gzip
	echo 1 >"$file"
	run -0 bk-ship --plain log "$file"
	[[ $output = *'leaving out 1 older file'* ]]
	bk-ship --plain 'a.%f' 'logs/*.log'
	for last in 2 3; do
		renumber $last
		resume
		bk-ship --plain 'a.%f' 'logs/*.log'
		bk-read --match 'a.*' | cmp - <(seq $last)
		has $last
	done
}

@test "files that were left out stay out if the import is unfinished" {
	echo old | older app-1.log.gz 2 gzip
	printf '\x04\x22\x4d\x18' | older app.log.1.lz4 3
	echo 1 >"$file"
	run -1 bk-ship --plain log "$file"
	[[ $output = *'leaving out 1 older file'* ]]
	renumber 2
	rm "$file.1.lz4"
	bk-ship --plain log "$file"
	renumber 3
	resume
	has 3
}

@test "an incomplete listing is reported, but a dangling link is ignored" {
	make_history 10
	ln -s app.log.6 "$file.6"
	run -1 bk-ship --plain --rotated "$file.*" log "$file"
	[[ $output = *'cannot list all older files'* ]]
	rm "$file.6"
	ln -s missing "$file.6"
	resume --rotated "$file.*"
	has 60
}

@test "a directory that does not exist yet is not an incomplete listing" {
	start add bk-ship --plain -F --rotated missing/old log later/app.log
	wait_until 60 test -s add.log
	mkdir later
	echo 1 >later/app.log
	wait_until 60 has 1
	run -1 grep 'older files' add.log
}

@test "-F continues with new lines, including those of the newest imported file" {
	make_history 10
	start add bk-ship --plain -F log "$file"
	wait_until 60 has 60
	echo 61 >>"$file.1"
	wait_until 60 has 61
	rotate_to app.log.0 62
	wait_until 60 has 62
	stop add
	[ "$status" -eq 0 ]
	expire
	rm "$file.1"
	file=$PWD/logs/../$file resume --host renamed
	prints_nothing bk-read log
}

@test "files that are deleted during the import are stored, or reported after a kill" {
	make_history 2000
	start_import 10
	stop add KILL
	bk-ledger close log
	rm "$file.5.bz2"
	start_import 10
	rm "$file".*
	finish_import || echo $? >failure
	[ "$(<failure)" -eq 1 ]
	grep -q 'an older file was deleted before all of it was stored' add.log
	bk-read log | awk '$1 > 2000' | cmp - <(seq 2001 12000)
	resume
}

@test "an import of more files than descriptors survives a kill and a rotation" {
	local i
	for i in {0..79}; do
		seq $((i * 50 + 1)) $((i * 50 + 50)) | older "app.log.$((80 - i)).gz" $((80 - i)) gzip
	done
	echo 4001 >"$file"
	start_import 1700
	stop add KILL
	descriptors=64 start_import 10
	rotate create compress
	finish_import
	resume
	has 4001
	run -0 bk-ledger show "$(bk-read -o '%l\n' log | tail -n 1)"
	[ "$(awk '$2 ~ /^bk.file./' <<<"$output" | wc -l)" -eq 2 ]
}

@test "an encrypted import continues after a kill and an outage" {
	bk-ledger keygen key
	make_history 1000
	key=key start_import 1100
	stop add KILL
	key=key start_import 1000 --wait
	stop b1 KILL
	start_bookie b1
	finish_import
	bk-read --seal key log | cmp - <(seq 6000)
}

@test "a run that takes the log over continues the import" {
	make_history 1000
	start_import 1100
	bk-ship --plain --fence log "$file"
	stop add KILL
	has 6000
}

@test "a run that waits for the log stores only what the import has left" {
	local end log_name
	make_history 1000
	for end in finish_import 'stop add KILL'; do
		log_name=${end%% *}
		start_import 1100
		start waiting bk-ship --plain --wait "$log_name" "$file"
		wait_until 60 grep -q "$log_name: waiting: locked" "$dir/waiting.log"
		$end
		await waiting
		[ "$status" -eq 0 ]
		bk-read "$log_name" | cmp - <(seq 6000)
	done
}

@test "new copies of shipped files are not taken for older files" {
	seq 5000 >"$file"
	resume
	rotate_to app.log.1 5001
	resume
	gzip <"$file.1" | head -c 3000 >"$file.1.gz"
	cp "$file" "$file-20200101"
	tick
	echo 5002 >>"$file"
	resume
	has 5002
}

@test "an import continues in the new log after the directory is renamed" {
	local step
	make_history 1000
	mkdir all
	mv logs all/1
	for step in 1 2; do
		log_name=a.%f file='all/*/*.log' start_import 1100
		stop add KILL
		mv all/$step all/$((step + 1))
	done
	bk-ship --plain a.%f 'all/*/*.log'
	bk-read --match 'a.*' | cmp - <(seq 6000)
}

# print_day NAME MINUTE DAYS: prints records of two lines from that many days ago.
print_day() {
	local day time
	day=$(date -d "$3 days ago" +%F)
	for time in 01:5 02:0 02:1; do
		printf '%s\n' "$day $time$2:00 $1 failed" "  at $1"
	done
}

has_records() {
	[ "$(bk-read --match 'app.*' -o '%e\n' 2>/dev/null | wc -l)" -eq "$1" ]
}

@test "last week's records are found by their own times after an import" {
	local days day
	# In this zone, the test does not run through midnight.
	TZ=NOON$(($(date -u +%-H) - 12))
	export TZ
	for days in {2..15}; do
		print_day web 3 "$days" | older "web.log.$((days - 1)).gz" "$days" gzip
		print_day db 7 "$days" | XZ_OPT=-0 older "db.log.$((days - 1)).xz" "$days" xz
	done
	print_day web 3 1 >logs/web.log
	print_day db 7 1 >logs/db.log
	start add bk-ship -F app.%h.%f 'logs/*.log'
	wait_until 120 has_records 90
	day=$(date -d 'last tuesday' +%F)
	bk-read --match 'app.*' --merge --since 'last tuesday 02:00' --until 'last tuesday 02:10' |
	    cmp - <(printf '%s\n' "$day 02:03:00 web failed" '  at web' "$day 02:07:00 db failed" '  at db')
	for days in 1 2 15; do
		day=$(date -d "$days days ago" +%F)
		run -0 bk-read --match 'app.*' --since "$day 02:00" --until "$day 02:10"
		[ "$(grep -c "^$day 02:0" <<<"$output") ${#lines[@]}" = '2 4' ]
	done
}

@test "bk-ship reads xz and bzip2 files of several streams" {
	local tool
	for tool in xz bzip2; do
		(seq 30000 | $tool -1 && seq 30001 30010 | $tool -1) >logs/$tool
		bk-ship --plain $tool logs/$tool
		bk-read $tool | cmp - <(seq 30010)
	done
}

@test "a pattern leaves out tar archives in xz and bzip2" {
	seq 3 >"$file"
	XZ_OPT=-0 tar cJf logs/one.txz "$file"
	tar cjf logs/two.tbz "$file"
	run -1 bk-ship --plain a.%f 'logs/*'
	[ "$(grep -c 'not stored: it is a tar archive' <<<"$output")" -eq 2 ]
	bk-read --match 'a.*' | cmp - "$file"
}

@test "every run that splits compressed data into lines warns" {
	seq 10 | gzip >data.gz
	run -0 bk-add plain <(echo text) data.gz
	[[ $output = *'data.gz: splitting compressed data (gzip) into lines'* ]]
	run -0 bk-add plain < <(seq 10 | xz)
	[[ $output = *'standard input: splitting compressed data (xz)'* ]]
	run -0 bk-add --raw plain data.gz
	[ -z "$output" ]
	printf '\x04\x22\x4d\x18\n' >"$file"
	run -0 bk-ship --plain log "$file"
	[[ $output = *'app.log: splitting compressed data'* ]]
}

metadata_bytes() {
	bk-ledger dump | wc -c
}

@test "an import leaves little metadata for each file, and later ledgers do not keep it" {
	local before i
	make_days 100 2
	resume
	(($(metadata_bytes) < 100 * 2000))
	for i in {202..213}; do
		((i != 204)) || before=$(metadata_bytes)
		echo "$i" >>"$file"
		resume
	done
	(($(metadata_bytes) - before < 10 * 2000))
	for i in 1 40 68 69 100; do
		bk-ship --plain log "$file.$i.gz"
	done
	has 213
}

@test "an import continues after kills although only its last ledger is left" {
	make_days 100 50
	for _ in 1 2; do
		start_import 1800
		stop add KILL
		bk-ledger close log
		bk-read log >>stored
		expire
	done
	resume
	bk-read log | cat stored - | cmp - <(seq 5001)
}

# compress_anew FILE...: compresses as kubelet does, which does not keep the time.
compress_anew() {
	local name
	for name; do
		tick
		gzip <"$name" >"$name.gz"
		rm "$name"
	done
}

@test "the files behind a link are stored in order, and not again once they are compressed" {
	local i ship=(bk-ship --plain 'a.%f' 'links/*.log')
	mkdir links
	ln -s "$PWD/logs/0.log" links/web-5d8f7c9b6-x2k4q_shop_web.log
	for i in 1 2 3 4; do
		seq $((i * 10 - 9)) $((i * 10)) | older "0.log.2026010$i-120000" $((5 - i))
	done
	compress_anew logs/0.log.20260101-120000
	tick
	seq 41 50 >logs/0.log
	"${ship[@]}"
	bk-read --match 'a.*' | cmp - <(seq 50)
	compress_anew logs/*0000
	mv logs/0.log logs/0.log.20260105-120000
	tick
	seq 51 60 >logs/0.log
	"${ship[@]}"
	bk-read --match 'a.*' | cmp - <(seq 60)
}

# many_files: writes the lines 1 to 410 into 40 rotated files and the live one.
many_files() {
	local i
	for i in {10..49}; do
		seq $((i * 10 - 99)) $((i * 10 - 90)) | older "app.log-19${i}0101" $((50 - i))
	done
	seq 401 410 >"$file"
}

@test "the oldest files of a large import are not stored again once they are compressed" {
	many_files
	resume
	compress_anew logs/app.log-19[12]*
	rotate_to app.log-19500101 411
	resume
	has 411
	compress_anew logs/app.log-19[34]*
	rotate_to app.log-19510101 "$(seq 412 420)"
	rotate_to app.log-19520101 421
	compress_anew logs/app.log-19520101
	resume
	has 421
}

@test "a running shipper does not repeat such files, before or after a restart" {
	local i
	many_files
	for i in 1 2; do
		echo $((409 + 2 * i)) >>"$file"
		start add bk-ship --plain -F log "$file"
		wait_until 60 has $((409 + 2 * i))
		mv "$file" "$file-195${i}0101"
		compress_anew logs/app.log-19$i*
		echo $((410 + 2 * i)) >"$file"
		wait_until 60 has $((410 + 2 * i))
		stop add
	done
	resume
	has 414
}
