#!/usr/bin/env bats
# Without --multiline, bk-ship joins stack traces and no other lines. The unit test
# implied_traces checks the details of the rule.
# stores: local
# sanitizers
# files: in memory

load ../../../lib/shell/common
load ../../../lib/shell/rotation

dated() { echo '2020-03-01T10:00:00Z failed'; }
requests() { seq -f '10.0.0.1:%g - "GET /health" 200' "$1"; }
count_entries() { bk-read -o . "$1" | wc -c; }
has_entries() { [ "$(count_entries log 2>/dev/null)" = "$1" ]; }
is_stored() { bk-read log 2>/dev/null | cmp -s - "$file"; }

@test "undated requests after a dated banner are single entries, and a trace among them is one" {
	{ dated; requests 20000; cat "$data/traces/node.txt"; requests 3; } >"$file"
	bk-ship log "$file"
	is_stored
	has_entries 20005
	bk-read --find 'request failed' log | cmp - "$data/traces/node.txt"
}

@test "requests that arrive a few at a time are single entries, also with -F" {
	local i
	{ dated; requests 98; } >"$file"
	bk-ship log "$file"
	has_entries 99
	for i in 1 2 3; do
		requests 4 >>"$file"
		bk-ship log "$file"
		has_entries $((99 + 4 * i))
	done
	start ship bk-ship -F log "$file"
	for i in 4 5; do
		requests 4 >>"$file"
		wait_until 60 is_stored
		has_entries $((99 + 4 * i))
	done
}

@test "a run that begins in a trace keeps the rest together, even after compression" {
	local trace=$data/traces/go-dump.txt
	{ dated; echo "thread 'main' panicked"; } >"$file"
	bk-ship log "$file"
	printf '%s\n' 'no id' 'note: run with `RUST_BACKTRACE=1`' >>"$file"
	bk-ship log "$file"
	has_entries 2
	{ cat "$trace" "$trace" "$trace"; head -n 20 "$trace"; } >>"$file"
	bk-ship log "$file"
	has_entries 3
	tail -n +21 "$trace" >>"$file"
	mv "$file" "$file.1"
	gzip "$file.1"
	: >"$file"
	bk-ship log "$file"
	has_entries 4
}

@test "a follower that is stopped stores the lines that wait for a frame" {
	{ dated; dated; echo 'Error: bad'; requests 5; } >"$file"
	start ship bk-ship -F log "$file"
	wait_until 60 ends_with "$(dated)"
	stop ship
	is_stored
}

@test "--multiline and bk-add join every undated line" {
	{ dated; requests 200; } >"$file"
	bk-ship --multiline asked "$file"
	bk-ship --multiline --container wrapped "$file"
	bk-add --multiline stream "$file"
	for log in asked wrapped stream; do
		[ "$(count_entries $log)" = 1 ]
	done
}

# as_unit NAME [VARIABLE=VALUE...]: runs the command of bk-ship-dir@, or else of $template, once,
# into the log NAME.app.log.
as_unit() {
	local unit=$top/bk-add/units/${template-bk-ship-dir@}.service command settings
	command=$(sed -n '/^ExecStart=/{:a; p; /\\$/{n; ba}}' "$unit" |
	    sed 's,^ExecStart=[^ ]*/,,; s/ -F / /')
	read -ra settings < <(sed -n 's/^Environment=//p' "$unit" | xargs)
	env "${settings[@]}" FILE="$file" FILES="$file" LOG="$1.%f" "${@:2}" sh -fc "$command"
}

@test "bk-ship-dir@ joins only traces, unless its settings ask for records" {
	{ dated; echo '  at a'; requests 200; } >"$file"
	as_unit implied
	as_unit expression MULTILINE=^2
	as_unit option OPTIONS=--multiline
	as_unit container OPTIONS=--container
	[ "$(count_entries implied.app.log) $(count_entries container.app.log)" = '201 201' ]
	for log in expression option; do
		[ "$(count_entries $log.app.log)" = 1 ]
	done
}

@test "neither unit joins the requests of uvicorn to the dated lines between them" {
	local i template
	for i in {1..50}; do
		echo "2020-03-01 10:00:00,000 INFO order $i saved"
		echo "INFO:     10.0.0.1:$i - \"GET /health HTTP/1.1\" 200 OK"
		((i % 10)) || cat "$data/traces/python.txt"
	done >"$file"
	for template in bk-ship@ bk-ship-dir@; do
		as_unit "${template%@}"
		[ "$(count_entries "${template%@}.app.log")" = 105 ]
		[ "$(bk-read --omit health "${template%@}.app.log" | grep -c saved)" = 50 ]
	done
}

@test "each query of MySQL's slow log gets the time that precedes it" {
	printf '# Time: 2020-03-%sT10:00:00.1Z\n# Query_time: 2.0\nSET timestamp=1;\nSELECT 1;\n' 01 02 >"$file"
	prints_nothing bk-ship log "$file"
	[ "$(bk-read --find SELECT -o '%T ' log)" = '1583056800100 1583143200100 ' ]
}
