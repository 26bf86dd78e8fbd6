#!/usr/bin/env bats
# bk-ship stores an archive's lines once: as the only operand, beside its original, and after
# a rotation during the first start.
# stores: local
# sanitizers
# files: in memory

load ../../../lib/shell/common
load ../../../lib/shell/rotation

# all_have PREFIX N: the logs whose names begin with PREFIX have the lines 1 to N once.
all_have() { bk-read --match "$1*" 2>/dev/null | sort -n | cmp -s - <(seq "$2"); }

# ships ARGUMENT...: bk-ship succeeds without a warning.
ships() {
	run -0 bk-ship "$@"
	[ -z "$output" ]
}

@test "a lone archive with other lines, or of another file, is stored whole" {
	seq 500 >"$file"
	bk-ship log "$file"
	rm "$file"
	{ echo 1; seq 600 900; } | gzip >logs/app.log.1.gz
	seq 501 | gzip >logs/web.log.1.gz
	bk-ship log logs/app.log.1.gz
	bk-ship log logs/web.log.1.gz
	bk-read log | cmp - <(seq 500; echo 1; seq 600 900; seq 501)
}

# bats test_tags=quick
@test "a lone rotated file adds only the lines that the log lacks" {
	local name n=0
	for name in app.log.1 app.log.1.gz app.log.gz app.1.log.gz app-20260101.log.gz; do
		rm -f logs/*
		n=$((n + 1))
		seq 5000 >"$file"
		bk-ship "log$n" logs/*
		seq 5001 9000 >>"$file"
		[ "$name" = app.log.gz ] || mv "$file" "logs/${name%.gz}"
		[[ $name != *.gz ]] || gzip "logs/${name%.gz}"
		ships "log$n" logs/*
		ships "log$n" logs/*
		all_have "log$n" 9000
		seq 9001 9500 >"$file"
		ships "log$n" "$file"
		all_have "log$n" 9500
	done
}

@test "a compressed file of the same name with other lines is stored, also if it comes later" {
	seq 100 | gzip >"$file.gz"
	tick
	seq 101 200 >"$file"
	seq 201 300 >logs/web.log
	ships 'x.%f' 'logs/*'
	all_have x. 300
	tick
	seq 301 400 | gzip >logs/web.log.gz
	touch -d '2 days ago' logs/web.log.gz
	bk-ship 'x.%f' 'logs/*'
	all_have x. 400
}

@test "a first run stores a file and its compressed copy once, and so does the next" {
	local n
	for n in 1 1000; do
		rm -f logs/*
		seq $n >"$file"
		gzip -k "$file"
		for _ in 1 2; do
			ships "pattern$n.%f" 'logs/*'
			ships "operands$n.%f" logs/*
			ships "one$n." logs/*
		done
		all_have "pattern$n." $n
		all_have "operands$n." $n
		all_have "one$n." $n
	done
}

# bats test_tags=quick
@test "a rotation while the first run waits for a bookie leaves no archive out" {
	local i
	for i in 2 1; do
		seq $((201 - 100 * i)) $((300 - 100 * i)) >logs/app.$i.log
		touch -d "$i days ago" logs/app.$i.log
	done
	seq 201 300 >"$file"
	stop b1
	start ship bk-ship -F 'x.%f' 'logs/*.log'
	wait_until 60 grep -q 'not enough bookies' ship.log
	mv logs/app.{2,3}.log
	mv logs/app.{1,2}.log
	rotate_to app.1.log 301
	start_bookie b1
	wait_until 120 all_have x. 301
	stop ship
	ships 'x.%f' 'logs/*.log'
	all_have x. 301
}

# bats test_tags=quick
@test "a run on a copy leaves the position with the file, which still grows" {
	local name n=0
	for name in app.log.gz app.log.1.gz app.log.1; do
		rm -f logs/*
		n=$((n + 1))
		seq 3000 >"$file"
		bk-ship "log$n" "$file"
		seq 3001 5000 >>"$file"
		if [[ $name == *.gz ]]; then gzip; else cat; fi <"$file" >"logs/$name"
		ships "log$n" "logs/$name"
		all_have "log$n" 5000
		seq 5001 7000 >>"$file"
		ships "log$n" "$file"
		all_have "log$n" 7000
	done
}

@test "an archive that a run has stored is not stored again after the missed rotations" {
	seq 300 >"$file"
	bk-ship log "$file"
	seq 301 500 >>"$file"
	rotate_to app.log.2 501
	seq 502 700 >>"$file"
	rotate_to app.log.1 701
	gzip logs/app.log.?
	ships log logs/app.log.1.gz
	ships log "$file"
	ships log "$file"
	all_have log 701
}

# bats test_tags=quick
@test "a stored archive does not hide a later one with the same name and header" {
	echo first >"$file"
	bk-ship log "$file"
	rotate_to app.log.2 header
	gzip <"$file" >logs/app.log.1.gz
	bk-ship log logs/app.log.1.gz
	tick
	printf 'header\nsecond\n' | gzip >logs/app.log.1.gz
	tick
	echo third >"$file"
	bk-ship log "$file"
	bk-read log | cmp - <(printf '%s\n' first header header second third)
}

@test "an archive of only the start of a shipped file adds nothing" {
	local size
	seq 5000 >"$file"
	bk-ship log "$file"
	seq 5001 5100 >>"$file"
	# The second size cuts a line in two.
	for size in "$(seq 3000 | wc -c)" 9001; do
		head -c "$size" "$file" | gzip >logs/app.log.1.gz
		ships log logs/app.log.1.gz
		has 5000
	done
	ships log "$file"
	: >"$file"
	ships log logs/app.log.1.gz
	has 5100
}

# bats test_tags=quick
@test "a short archive is stored if it has only the start in common with a shipped file" {
	local name
	{ echo header; seq 5000; } >"$file"
	bk-ship log "$file"
	{ head -n 2000 "$file"; echo other; } | gzip >logs/app.log.1.gz
	head -n 1 "$file" | gzip >logs/app.log.2.gz
	head -n 2000 "$file" | gzip >logs/web.log.1.gz
	for name in app.log.1 app.log.2 web.log.1; do
		bk-ship log "logs/$name.gz"
	done
	bk-read log | cmp - <(cat "$file"; zcat logs/{app.log.1,app.log.2,web.log.1}.gz)
}

@test "an archive with an unrelated name that repeats a shipped file causes a warning" {
	seq 5000 >"$file"
	bk-ship log "$file"
	seq 5001 | gzip >logs/backup.gz
	run -0 bk-ship log logs/backup.gz
	[[ $output == *'logs/backup.gz: lines may be repeated in the log'* ]]
	ships log logs/backup.gz
	bk-read log | cmp - <(seq 5000; seq 5001)
}

@test "an earlier copy of the live file does not make its archive look new" {
	seq -f 'request %g was served without any error' 300 >"$file"
	bk-ship log "$file"
	gzip -k "$file"
	tick
	echo 'last request' >>"$file"
	rotate_to app.log.1 'next file'
	gzip "$file.1"
	ships log "$file"
	bk-read log | cmp - <(zcat "$file.1.gz"; cat "$file")
}

@test "a file that repeats and extends the output of a compressed one is stored" {
	seq -f 'checked table %g: ok' 300 >"$file"
	bk-ship log "$file"
	rotate_to app.log.2 first
	gzip "$file.2"
	seq -f 'checked table %g: ok' 310 >"$file"
	rotate_to app.log.1 last
	bk-ship log "$file"
	bk-read log | cmp - <(zcat -f "$file"{.2.gz,.1,})
}

# bats test_tags=quick
@test "a run on a copy takes the position if the file has been emptied" {
	seq 300 >"$file"
	bk-ship log "$file"
	seq 301 400 >>"$file"
	cp "$file" "$file.1"
	: >"$file"
	ships log "$file.1"
	tick
	seq 400 >>"$file"
	ships log "$file"
	bk-read log | cmp - <(seq 400; seq 400)
}

# bats test_tags=quick
@test "an archive that is older than a shipped file is not a copy of its start" {
	seq 5000 >"$file"
	bk-ship log "$file"
	seq 3000 | gzip >"$file.9.gz"
	touch -d '9 days ago' "$file.9.gz"
	ships log "$file.9.gz"
	bk-read log | cmp - <(seq 5000; seq 3000)
}

@test "one stored line identifies its archive if it begins a series" {
	echo 1 >"$file"
	bk-ship log "$file"
	seq 2 1000 >>"$file"
	rotate_to app.log.1 1001
	gzip "$file.1"
	ships log "$file.1.gz"
	ships log "$file"
	has 1001
}

@test "one stored line that may be a header is repeated with a warning, and no other" {
	echo one >"$file"
	bk-ship log "$file"
	echo two >>"$file"
	rotate_to app.log.1 three
	gzip "$file.1"
	run -0 bk-ship log "$file.1.gz"
	[[ $output == *'lines may be repeated in the log'* ]]
	ships log "$file"
	bk-read log | cmp - <(printf '%s\n' one one two three)
}

@test "a file that is written late, at the same time as the next, is stored once" {
	printf 'header\nfirst\n' >"$file"
	bk-ship log "$file"
	rotate_to app.log.1 header
	bk-ship log "$file"
	echo late >>"$file.1"
	seq 1000 >>"$file"
	touch -r "$file" "$file.1"
	mv "$file".{1,2}
	gzip "$file.2"
	rotate_to app.log.1 header
	ships log "$file"
	bk-read log | sort | cmp - <(zcat -f logs/* | sort)
}

# shift_archives: raises the number of each rotated file.
shift_archives() {
	local i suffix
	for ((i = 30; i > 0; i--)); do
		for suffix in '' .gz; do
			[ ! -e "$file.$i$suffix" ] || mv "$file.$i$suffix" "$file.$((i + 1))$suffix"
		done
	done
}

@test "runs on a file and on its archives in a random order store each line once" {
	local seed step first n archives archive
	for seed in 1 2 3 5 10 21; do
		echo "seed $seed"
		RANDOM=$seed n=500
		rm -f logs/*
		seq $n >"$file"
		bk-ship "log$seed." "$file"
		for ((step = 0; step < 16; step++)); do
			tick
			first=$((n + 1)) n=$((n + 1 + RANDOM % 500))
			seq $first $n >>"$file"
			archives=("$file".*)
			case $((RANDOM % 6)) in
			0) ships "log$seed." "$file" ;;
			1) [ ! -e "$file.1" ] || gzip "$file.1" ;;
			2 | 3)
				shift_archives
				rotate_to app.log.1 $((++n))
				;;
			# A run warns if it cannot find the file that last had the archive's name.
			*)
				archive=${archives[RANDOM % ${#archives[@]}]}
				[ -e "$archive" ] || continue
				run bk-ship "log$seed." "$archive"
				[[ $status = 0 || $status$output = 1*"cannot resume at byte"* ]]
				;;
			esac
		done
		ships "log$seed." "$file"
		all_have "log$seed." $n
	done
}
