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
		prints_nothing bk-ship "log$n" logs/*
		prints_nothing bk-ship "log$n" logs/*
		all_have "log$n" 9000
		seq 9001 9500 >"$file"
		prints_nothing bk-ship "log$n" "$file"
		all_have "log$n" 9500
	done
}

@test "a compressed file of the same name with other lines is stored, also if it comes later" {
	seq 100 | gzip >"$file.gz"
	tick
	seq 101 200 >"$file"
	seq 201 300 >logs/web.log
	prints_nothing bk-ship 'x.%f' 'logs/*'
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
			prints_nothing bk-ship "pattern$n.%f" 'logs/*'
			prints_nothing bk-ship "operands$n.%f" logs/*
			prints_nothing bk-ship "one$n." logs/*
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
	prints_nothing bk-ship 'x.%f' 'logs/*.log'
	all_have x. 301
}
