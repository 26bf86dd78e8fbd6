#!/usr/bin/env bats
# bk-ship takes several files and patterns, and a file keeps its log whatever the shell expands.
# stores: local
# sanitizers
# files: in memory

load ../../../lib/shell/common
load ../../../lib/shell/rotation
load ../../../lib/shell/history

# ship ARGUMENT...: runs bk-ship, which must succeed without a message.
ship() {
	run -0 bk-ship "$@"
	[ -z "$output" ]
}

# contents [PATTERN]: prints "NAME: LINE..." for each matching log, all on one line.
contents() {
	local name
	for name in $(bk-ledger list --names -o '%n\n' | sort); do
		# shellcheck disable=SC2053
		[[ $name != ${1-*} ]] || echo "$name: $(bk-read "$name")"
	done | xargs
}

# refuses STATUS TEXT ARGUMENT...: bk-ship fails with this message, and creates no log.
refuses() {
	run "-$1" bk-ship "${@:3}"
	[[ $output = *"$2"* ]]
	[[ ! $output =~ --(history|match|resume|reuse-ledger|raw) ]]
	prints_nothing contents
}

# bats test_tags=ci
@test "a quoted and an unquoted pattern give the same logs, with their rotated versions" {
	local expected='q.a.log: 1 2 3 q.b.log: 4'
	echo 1 | older a.log.2.gz 2 gzip
	echo 2 | older a.log.1 1
	echo 3 >logs/a.log
	echo 4 >logs/b.log
	mkdir logs/old
	ln -s nowhere logs/dangling
	ship 'q.%f' 'logs/*'
	ship 'u.%f' logs/*
	[ "$(contents)" = "$expected ${expected//q./u.}" ]
	# shellcheck disable=SC2088
	HOME=$PWD ship 'u.%f' '~/logs/*'
	ship 'q.%f' logs/*
	[ "$(contents)" = "$expected ${expected//q./u.}" ]
}

@test "no line is lost, repeated or moved while the shell's expansion changes" {
	echo 1 >"$file"
	ship %f logs/*
	echo b >logs/b.log
	echo 2 >>"$file"
	ship %f logs/*
	rm logs/b.log
	echo 3 >>"$file"
	rotate nocreate
	[ "$(echo logs/*)" = logs/app.log.1 ]
	ship %f logs/*
	[ "$(contents)" = 'app.log: 1 2 3 b.log: b' ]
	tick
	echo 4 >"$file"
	mv "$file".{1,2}
	mv "$file"{,.1}
	gzip logs/*
	ship %f logs/*.log
	[ "$(contents)" = 'app.log: 1 2 3 4 b.log: b' ]
	ship %f logs/*
	echo 5 >"$file"
	ship %f logs/*
	[ "$(contents)" = 'app.log: 1 2 3 4 5 b.log: b' ]
}

@test "a named file keeps its lines once if it is renamed, or rotated to an uncertain name" {
	echo 1 >"$file"
	ship %f logs/*
	echo 2 >>"$file"
	mv "$file" logs/app.1.log
	ship %f logs/*
	tick
	echo 3 >"$file"
	ship %f logs/*
	echo 4 >>"$file"
	rm logs/app.1.log
	mv "$file" logs/new.log
	ship %f logs/*
	[ "$(contents)" = 'app.log: 1 2 3 new.log: 4' ]
}

@test "a rotated file stands for its original only if that has a log" {
	echo a >logs/10.0.0.1
	echo b >logs/10.0.0.2
	echo 1 | older app.log.1 1
	echo 2 >"$file"
	ship 'own.%f' logs/10.* "$file.1"
	[ "$(contents)" = 'own.10.0.0.1: a own.10.0.0.2: b own.app.log.1: 1' ]
	ship 'x.%f' "$file"
	ship 'x.%f' "$file.1"
	[ "$(contents 'x.*')" = 'x.app.log: 1 2' ]
}

@test "files and patterns of several directories can be mixed and repeated" {
	mkdir -p srv/{shop,blog} 'odd [x]'
	echo 1 | older app.log.1 1
	echo 2 >"$file"
	echo s >srv/shop/app.log
	echo b >srv/blog/app.log
	echo h >logs/.hidden
	echo o >'odd [x]/o.log'
	ship 'x.%f' "$file" 'srv/*/app.log' "./$file" "$PWD//$file.1" srv/shop/app.log \
	    './srv/*/app.log' logs/.hidden 'odd [x]/o.log' "$file"
	[ "$(contents)" = 'x..hidden: h x.app.log: 1 2 x.blog.app.log: b x.o.log: o x.shop.app.log: s' ]
}

@test "unrelated files with one name are refused, and the others are shipped" {
	mkdir -p srv/{shop,blog}
	echo 1 | tee srv/{shop,blog}/app.log >srv/blog/app.log.1
	refuses 64 'it would share the log x.app.log with srv/blog/app.log' 'x.%f' srv/*/*
	refuses 64 'would share the log' -F 'x.%f' 'srv/shop/*' 'srv/blog/*'
	rm srv/blog/app.log.1
	echo a >srv/blog/a.log
	refuses 64 'would share the log' -n 'x.%f' srv/shop/app.log 'srv/blog/*'
	run -64 bk-ship 'x.%f' srv/*/*.log
	[ "$(contents)" = 'x.a.log: a' ]
	ship --exclude blog/app.log 'x.%f' srv/*/*.log
	[ "$(contents)" = 'x.a.log: a x.app.log: 1' ]
}

@test "in a clash of names, the log keeps the file that it has shipped" {
	local operands=('x.%f' 'first/*.log' 'logs/*.log')
	mkdir first
	echo a >first/a.log
	echo 1 >"$file"
	ship "${operands[@]}"
	echo intruder >first/app.log
	echo 2 >>"$file"
	rotate nocreate
	run -64 bk-ship "${operands[@]}"
	[[ $output = 'bk-ship: first/app.log: the lines of this file are not stored'* ]]
	echo 3 >"$file"
	start ship bk-ship -F "${operands[@]}"
	wait_until 60 has_contents 'x.a.log: a x.app.log: 1 2 3'
	kill "${pid[ship]}"
	await ship
	[ "$status" = 64 ]
}

@test "a log that has shipped two files with one name keeps both" {
	mkdir other
	echo 1 >"$file"
	echo 2 >other/app.log
	ship 'x.%f' "$file"
	ship 'x.%f' other/app.log
	echo 3 >>"$file"
	echo 4 >>other/app.log
	ship 'x.%f' "$file" other/app.log
	has_contents 'x.app.log: 1 2 3 4'
}

@test "a name without %f takes one file with its rotated versions, and nothing else" {
	echo 1 | older app.log.2.gz 2 gzip
	echo 2 | older app.log.1 1
	echo 3 >"$file"
	echo other | tee logs/b.log >logs/app-2.log
	refuses 64 'needs %f' log "$file" logs/b.log
	refuses 64 'needs %f' log "$file" logs/app-2.log
	refuses 64 'needs %f' log "$file".*
	refuses 64 'needs %f' log 'logs/app.log*'
	refuses 64 "the log name 'logs/app-2.log' needs %f" logs/*.log
	refuses 64 'leaves no file' --exclude '*.log' log "$file"
	rm logs/app-2.log
	ship --exclude '*.gz' --exclude b.log recent logs/*
	[ "$(contents)" = 'recent: 2 3' ]
	ship log "$file"*
	echo 4 >>"$file"
	rotate nocreate
	ship log "$file"*
	has 4
	echo 5 >"$file"
	ship log "$file"* "./$file"
	has 5
}

@test "a name without %f continues from a run that saw only a rotated version" {
	echo 1 >"$file.1"
	ship log "$file"*
	tick
	echo 2 >"$file"
	run -0 bk-ship log "$file"*
	echo 3 >>"$file"
	rotate nocreate
	ship log "$file"*
	has 3
	echo 4 >"$file"
	ship log "$file"*
	has 4
}

@test "an existing file with wildcards in its name is shipped, and hides no other file" {
	echo 1 >'logs/a[1].log'
	echo 2 >logs/a1.log
	echo 3 >'logs/{a,b}**'
	ship one 'logs/a[1].log'
	ship two 'logs/{a,b}**'
	ship 'x.%f' 'logs/a[1].log'
	[[ $(contents) = 'one: 1 two: 3 x.a_1_.log-'????????????????': 1' ]]
	touch 'logs/*1.log'
	ship 'y.%f' 'logs/*1.log'
	[ "$(bk-read y.a1.log)" = 2 ]
}

@test "operands that name no file get a clear error" {
	local name
	for name in log %f; do
		refuses 64 'standard input' "$name" -
		refuses 64 'operand is empty' "$name" ''
		refuses 64 "write 'logs/*'" "$name" logs/
		refuses 66 'logs: not a regular file' "$name" logs
		refuses 66 'logs/none: No such file' "$name" logs/none
		refuses 64 "'**'" "$name" 'logs/**/*.log'
		refuses 64 "'{a,b}'" "$name" 'logs/{a,b}.log'
	done
	refuses 64 'missing file' log
	refuses 66 'no file matches' %f 'logs/*'
	refuses 64 '--exclude needs a pattern' --exclude '' %f 'logs/*'
	refuses 64 '--rotated needs a pattern' --rotated '' %f 'logs/*'
	refuses 64 'mutually exclusive' -0 -d x log "$file"
	echo 1 >"$file"
	run -66 bk-ship %f logs/none "$file" 'none/*'
	[ "$output" = "bk-ship: none/*: no file matches this pattern
bk-ship: logs/none: No such file or directory" ]
	[ "$(contents)" = 'app.log: 1' ]
	touch a.log b.log
	run -0 bk-ship a.log b.log
	[[ $output = *'a.log: the first operand is the log'* ]]
}

@test "-n and --rotated apply to all operands" {
	mkdir old other
	echo 1 >old/app.log.1
	touch -d yesterday old/app.log.1
	echo 2 >"$file"
	echo 3 >other/b.log
	run -0 bk-ship -n --plain --rotated old %f "$file" 'other/*'
	[ "$output" = 'bytes 6' ]
	prints_nothing contents
	HOME=$PWD ship --rotated=~/old %f "$file" 'other/*'
	[ "$(contents)" = 'app.log: 1 2 b.log: 3' ]
}

has_contents() { [ "$(contents)" = "$1" ]; }
has_metric() { curl -s --unix-socket "$dir/http" http://localhost/metrics | grep -qx "$1"; }
has_records() { [ "$(tree-check "$BK_CLUSTER" nodes | grep -cE '/shippers/[0-9a-f]+( |$)')" = "$1" ]; }

@test "-F follows all operands under one record, and reports a later clash of names" {
	mkdir other
	echo 1 >"$file"
	start ship bk-ship -vv -F --host web --metrics "unix:$dir/http" 'x.%f' "$file" logs/late 'other/*'
	wait_until 60 has_contents 'x.app.log: 1'
	grep -q 'logs/late: No such file or directory; waiting' ship.log
	rotate_to app.log.1 2
	echo l >logs/late
	echo b >other/b.log
	echo unnamed >logs/c.log
	echo clash >other/app.log
	wait_until 60 has_contents 'x.app.log: 1 2 x.b.log: b x.late: l'
	wait_until 60 has_metric 'bk_shipper_stored_lines_total 4'
	has_metric 'bk_shipper_files{state="active"} 3'
	has_metric 'bk_shipper_files{state="failed"} 1'
	[ "$(grep -c 'other/app.log: the lines of this file are not stored' ship.log)" = 1 ]
	wait_until 60 grep -qF "x.*@web:$PWD/$file: registered with" ship.log
	stop ship KILL
	has_records 1
	ship --host web 'x.%f' logs/late "$file"*
	has_records 0
}

@test "one named file has the record and --ready-fd of bk-add" {
	echo 1 >"$file"
	start old bk-ship --plain -vv -F 'x.%f' "$file"
	wait_until 60 has_contents 'x.app.log: 1'
	wait_until 60 grep -q 'registered with' old.log
	stop old KILL
	has_records 1
	ship 'x.%f' "$file"
	has_records 0
	echo 2 >>"$file"
	bk-ship --ready-fd 5 'x.%f' "$file" 5>ready
	echo | cmp - ready
	has_contents 'x.app.log: 1 2'
}

# deletes LOG ARGUMENT...: a run of bk-ship leaves no such log.
deletes() {
	run -66 bk-ship "${@:2}"
	[[ $(contents) = x.* && $(contents) != *"$1"* ]]
}

has_expired() {
	bk-ledger compact >/dev/null
	[[ $(contents) != *line* ]]
}

@test "finished logs are deleted for each pattern that has created them, and never for named files" {
	local name
	mkdir one two
	for name in one/{a,b}.log two/c.txt logs/{d,e}.log; do
		echo line >"$name"
	done
	ship --keep-time 1s 'x.%f' 'one/*.log' 'two/*.txt' logs/*
	wait_until 60 has_expired
	rm one/b.log two/c.txt logs/e.log
	wait_until 60 deletes x.b.log --keep-time 1s 'x.%f' 'one/*.log' 'two/*.txt' logs/*
	ship --keep-time 1s 'x.%f' 'logs/*'
	# The last log of a pattern remains.
	has_contents 'x.a.log: x.c.txt: x.d.log: x.e.log:'
}
