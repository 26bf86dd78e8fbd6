#!/usr/bin/env bats
# The defaults of bk-ship: history, reused ledgers, times and records. None damages a log.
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

# entries LOG: prints the entries, each followed by a bar, with a plus for each newline.
entries() { bk-read -d '|' "$1" | tr '\n' +; }
count_before_2021() { bk-read --until 2021-01-01 -o . "$1" | wc -c; }

write_trace() {
	printf '%s\n' '2020-03-01T10:00:00Z failed' 'Error: x' '  at a' '2020-03-01T10:00:01Z next'
}
joined='2020-03-01T10:00:00Z failed+Error: x+  at a|2020-03-01T10:00:01Z next|'

# bats test_tags=ci
@test "a new log gets the history, the times and whole traces, and runs share a ledger" {
	write_trace | older app.log.1.gz 1 gzip
	echo '2020-03-02T10:00:00Z live' >"$file"
	ship log "$file"
	[ "$(entries log)" = "${joined}2020-03-02T10:00:00Z live|" ]
	echo '2020-03-02T10:00:01Z more' >>"$file"
	ship log "$file"
	[ "$(count_before_2021 log)" = 4 ]
	[ "$(bk-read -n 2 -o '%l\n' log | uniq | wc -l)" = 1 ]
}

@test "history is implied for each new log, and never after newer lines" {
	echo 2 | tee "$file" >logs/new.log
	bk-ship x.app.log "$file"
	bk-ship 'y.%f' 'logs/app*'
	echo 1 | older app.log.1 1
	echo 1 | older new.log.1 1
	bk-add -m foreign foreign
	bk-add empty </dev/null
	echo 3 >>"$file"
	ship 'x.%f' logs/*
	ship 'y.%f' 'logs/*'
	ship x.app.log "$file"*
	run -0 bk-ship foreign "$file"
	[[ $output = *'leaving out 1 older file; the log already has entries'* ]]
	ship foreign "$file"
	ship empty "$file"
	[ "$(bk-read x.app.log y.app.log | xargs)" = '2 3 2 3' ]
	[ "$(bk-read x.new.log y.new.log | xargs)" = '1 2 1 2' ]
	[ "$(bk-read foreign | xargs)" = 'foreign 2 3' ]
	[ "$(bk-read empty | xargs)" = '1 2 3' ]
	[ "$(bk-ledger list --names -o '%n\n' | wc -l)" = 6 ]
}

@test "no older files are imported after expiry or a finished import" {
	echo 3 >"$file"
	resume
	echo 2 | older app.log.1 2
	expire
	ship log "$file"
	prints_nothing bk-read log
	ship imported "$file"
	echo 1 | older app.log.2 3
	ship imported "$file"
	[ "$(bk-read imported | xargs)" = '2 3' ]
	run -0 bk-ship -n --plain log "$file"
	[ "$output" = 'bytes 0' ]
}

@test "an unfinished import is completed, even under another path of the file" {
	make_history 1000
	start_import 1500
	stop add KILL
	run -1 has 6000
	ship log "$PWD/logs/../$file"
	has 6000
}

@test "a log with the times of storing loses nothing, and is searched by both kinds of time" {
	echo '2020-03-01T09:00:00Z first' >"$file"
	resume --keep-time 1h
	write_trace >>"$file"
	ship log "$file"
	echo 'undated' >>"$file"
	resume
	echo '2020-03-01T10:00:02Z last' >>"$file"
	ship log "$file"
	bk-ledger compact -q
	bk-read log | cmp - "$file"
	bk-read --since 2020-03-01T10:00:01Z log | cmp - <(sed 2,4d "$file")
	bk-read --since 1h log | cmp - <(sed -n '1p;6p' "$file")
	bk-read --until 2021-01-01 log | cmp - <(sed '1d;6d' "$file")
}

@test "a file without times gets no warning, and each of its lines is an entry" {
	local option
	{ printf '%s\n' 'a:' '  b: c' '  at d'; seq 3000; } >"$file"
	write_trace >logs/dated.log
	ship 'x.%f' logs/*
	[ "$(entries x.dated.log)" = "$joined" ]
	[ "$(entries x.app.log)" = "$(tr '\n' '|' <"$file")" ]
	for option in --line-time --line-time=%s.%Y; do
		run -0 bk-ship "$option" "timed${#option}" "$file"
		[[ $output = *'no time found'* ]]
		[ "$(entries "timed${#option}")" = "$(entries x.app.log)" ]
	done
	ship --multiline='^\S' joined "$file"
	[[ $(entries joined) = 'a:+  b: c+  at d|1|2|'* ]]
}

@test "--plain turns off the times and records that no option asks for" {
	write_trace >"$file"
	ship --plain plain "$file"
	ship --plain --line-time timed "$file"
	ship --plain --multiline joined "$file"
	[ "$(entries plain)" = "${joined//+/|}" ]
	[ "$(entries timed)" = "${joined//+/|}" ]
	[ "$(entries joined)" = "$joined" ]
	[ "$(count_before_2021 plain) $(count_before_2021 timed) $(count_before_2021 joined)" = '0 4 0' ]
}

@test "the entries of -0 and -d get their times, and are not joined" {
	write_trace | tr '\n' '\0' >"$file"
	write_trace | tr '\n' ';' >logs/other
	ship -0 null "$file"
	ship -d ';' other logs/other
	[ "$(entries null)" = "${joined//+/|}" ]
	[ "$(entries other)" = "${joined//+/|}" ]
	[ "$(count_before_2021 null) $(count_before_2021 other)" = '4 4' ]
}

@test "--container keeps a trace whole, and dates undated lines by their envelopes" {
	write_trace | sed 's/^/2020-03-01T10:00:01.000000000Z stderr F /' >"$file"
	printf '2020-03-01T10:00:0%s.000000000Z stdout F %s\n' 1 one 5 two >logs/undated.log
	ship --container 'x.%f' logs/*
	bk-read x.app.log | cmp - "$file"
	[ "$(count_before_2021 x.app.log) $(count_before_2021 x.undated.log)" = '2 2' ]
}
