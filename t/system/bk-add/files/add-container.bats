#!/usr/bin/env bats
# bk-add --container reads the envelopes of CRI and of Docker's json-file.
# stores: local
# sanitizers

# shellcheck disable=SC2154 # variables of bats and common.bash
load ../../../lib/shell/common

setup() {
	enter_own_folder
	new_cluster
	printf 'ensemble 1\nwrite-quorum 1\nack-quorum 1\n' >config
	export BK_CONFIG=$dir/config
	start_bookie b1
	dated='2019-05-05 10:00:00 JST'
}

# write 'SECOND out|err F|P TEXT'...: appends the lines to the files "cri" and "docker".
write() {
	python3 - "$@" <<'END'
import json, sys
with open("cri", "a") as cri, open("docker", "a") as docker:
    for line in sys.argv[1:]:
        second, stream, tag, text = line.split(" ", 3)
        time = "2020-01-01T00:%02d:%06.3f000001Z" % divmod(float(second), 60)
        print(time, "std" + stream, tag, text, file=cri)
        entry = {"log": text + "\n" * (tag == "F"), "stream": "std" + stream,
                 "attrs": {"a": "}", "time": "2001-01-01T00:00:00Z"}, "time": time}
        print(json.dumps(entry, separators=",:").replace("<", r"\u003c"), file=docker)
END
}

# has_shape LOG 'SECOND:LINES...': these are the times and sizes of the entries.
has_shape() {
	[ "$(bk-read -o '%T %s\0' "$1" | perl -0ne 'print +($_ - 1577836800000) / 1000, ":", 1 + tr/\n//, " "')" = "$2 " ]
}

# ships SHAPE [OPTION...]: both files are stored unchanged, with this shape.
ships() {
	local file
	for file in cri docker; do
		prints_nothing bk-ship --plain --container "${@:2}" $file $file
		bk-read $file | cmp - ./$file
		has_shape $file "$1"
	done
}

@test "the envelope has the time and its text starts the records, even after a restart" {
	write '0 out F banner' "1 out F $dated failed" '2 err F Error' $'2 err F \tat '"$dated" '2 err F ' \
	    '4 out F {"time":"2019-05-05T10:00:00Z"}' '90 err F Late' '90 err F   at main'
	ships '0:1 1:4 4:1 90:2' --multiline
	write '91 err F Crash' '91 out F noise' '92 err F   at main'
	ships '0:1 1:4 4:1 90:2 91:3' --multiline
	bk-add -n --container cri cri | grep 'time-format container'
}

@test "text without times is not joined, unless an expression matches it" {
	write '1 out F one' '2 out F   two'
	ships '1:1 2:1' --multiline
	write '3 out F <"é€">' '4 out F more' '5 out F <"é€">'
	ships '1:1 2:1 3:2 5:1' --multiline='^<"é€">$'
}

@test "partial lines stay together when the streams are interleaved" {
	write "1 out P $(printf %020000d 0)" '2 err F x' '2 err P y\n' '3 out F z' '3 err F z' '4 out F next'
	ships '1:5 4:1'
	write "5 out P $dated" "5 err F $dated" "6 out F $dated" '6 out F   at main' "7 out F $dated"
	ships '1:5 4:1 5:4 7:1' --multiline
}

@test "a partial line that never ends holds up neither the other stream nor the shipper" {
	write '1 err P progress' '40 out F a' '80 out F b' '81 out F c' '82 out P last'
	start add bk-ship --plain -F --container log cri
	wait_until 60 has_shape log '1:2 80:1 81:1 82:1'
}

@test "lines with a damaged envelope or none are stored unchanged" {
	printf '%s\n' '2020-01-01T00:00:01Z plain' '' '{"log":"cut\u00' '{"log":"a"}' '2020-01-01T00:00:02Z stdout F' >in
	bk-add --container log in
	bk-read log | cmp - in
	has_shape log '1:1 1:1 1:1 1:1 2:1'
}

@test "--multiline names --container once, and conflicting options are refused" {
	local word
	write '1 out F a' '2 out F b'
	for word in cri docker; do
		run -0 bk-add --multiline log $word $word
		[[ ${#lines[@]} = 1 && $output = *"$word: "*--container* ]]
	done
	prints_nothing bk-add log cri
	for word in -mx -r -w --raw; do
		run -64 bk-add --container "$word" log
		[[ $output = *--container* ]]
	done
}

@test "a stack trace stays whole when the other stream briefly interrupts it" {
	write "1 err F $dated" "1 out F $dated" "1 out F $dated" '1 err F   at a' "1 out F $dated" '1 err F Error' \
	    "1 out F $dated" '1 err F noise' "1 out F $dated" '1 err F   at b' "3 out F $dated" '3 err F   at c' \
	    "3 out F $dated" "3 err F $dated"
	ships '1:6 1:4 3:2 3:1 3:1' --multiline
	start add bk-ship --plain -F --container --multiline log cri
	wait_until 60 has_shape log '1:6 1:4 3:2 3:1 3:1'
}

@test "the NULs of a power failure do not hide the time of the next line" {
	write "1 out F $dated"
	printf '\0\0\0' | tee -a cri >>docker
	write "9 out F $dated"
	bk-add --container --multiline log cri docker
	bk-add --line-time --multiline log cri
	[ "$(bk-read -o '%T{%S} ' log)" = '01 09 01 09 01 09 ' ]
}

@test "a line without a date starts a record after a second and a pause" {
	write "1 out F $dated" '2 out F a second' '2.009 out F no pause' '30 out F   indented' '30.01 err F own' \
	    '31.01 err F a second' '31.02 out F own' '40 out P own' '45 err F between' '50 out F the rest' '55 out F own'
	ships '1:4 30.01:2 31.02:1 40:3 55:1' --multiline
}

@test "an expression decides where records start, but none spans over a minute" {
	write '100 out F <' '130 out F a' '160 out F b' '160.001 out F   c' '170 out F <' '109 out F clock set back'
	ships '100:3 160.001:1 170:1 109:1' --multiline='^<'
}

@test "no entry spans over a minute while a partial line is open" {
	write '1 out P a' '31 out P b' '61 err P c' '62 out P d' '92 err P e' '122 out F f' '123 err F g'
	ships '1:3 62:3 123:1'
	write "200 out P $dated" '230 err P a' '259 out F b' '261 err F c' "300 out F $dated" '330 out F  a' '361 out F  b'
	ships '1:3 62:3 123:1 200:3 261:1 300:2 361:1' --multiline
}

# crash SECOND STEP LINE...: writes the lines STEP milliseconds apart, and then a request.
crash() {
	local ms=$(($1 * 1000)) line all=()
	for line in "${@:3}"; do
		all+=("${ms}e-3 err F $line")
		ms=$((ms + $2))
	done
	write "${all[@]}" "$(($1 + 5)) out F GET /"
}

@test "crashes of Java, Python, Go and Node stay whole between lines without a date" {
	local frames
	mapfile -t frames < <(seq -f $'main.f%g()\n\t/app/main.go:7' 150)
	write "1 out F $dated"
	crash 10 150 'Exception in thread "main" a.B: x' $'\tat a.B.c(B.java:7)' 'Caused by: a.C' $'\t... 1 more'
	crash 20 150 'Traceback (most recent call last):' '  File "a.py", line 1' 'KeyError: 1' '' \
	    'During handling of the above exception, another exception occurred:'
	crash 30 9 'panic: x' '' 'goroutine 1 [running]:' "${frames[@]}" 'exit status 2'
	crash 40 0 '/app/a.js:1' 'throw e' '^' '' 'Error: x' '    at f (/app/a.js:1:7)' '' 'Node.js v20.0.0'
	ships '1:1 10:4 15:1 20:5 25:1 30:304 35:1 40:8 45:1' --multiline
}

@test "lines with an envelope do not count as lines without a time" {
	local all
	mapfile -t all < <(seq -f '1 err F   at %g' 2500)
	write "1 err F $dated" "${all[@]}"
	run -0 bk-add --container --multiline log cri docker
	[[ ${#lines[@]} = 1 && $output = *'lines into one record'* ]]
	seq 30 >plain
	run -0 bk-add --container log plain
	[[ $output = *'no time found'* ]]
}

# ships_by_default SHAPE: like "ships", for a bk-ship that joins only stack traces.
ships_by_default() {
	local file
	for file in cri docker; do
		prints_nothing bk-ship --container $file $file
		bk-read $file | cmp - ./$file
		has_shape $file "$1"
	done
}

# bats test_tags=ci
@test "bk-ship counts each undated request of a container, even after a run that joined them" {
	local all file
	write "1 out F $dated" '1 out F status=502 n=0'
	ships 1:2 --multiline
	mapfile -t all < <(seq -f '1 out F status=502 n=%g' 50; seq -f '1 out F {"status":502,"n":%g}' 50)
	write "${all[@]}"
	for file in cri docker; do
		bk-ship --container $file $file
		bk-read $file | cmp - ./$file
		[ "$(bk-read --where status=502 --tally $file)" = 100 ]
	done
}

@test "bk-ship keeps a trace whole around the other stream's lines, except for JSON objects" {
	write "1 out F $dated" '1 err F Error: x' '1 out F {"a":1}' '1 err F   at a' '1 out F GET /' '1 err F   at b' \
	    '1 out F GET /' '1 out F GET /' '1 err F INFO: done' \
	    '2 err F Error: y' '2 err F   at a' '2 out F {"a":2}' '2 out F {"a":3}' '2 err F   at b'
	ships_by_default '1:6 1:1 1:1 1:1 2:2 2:1 2:2'
}

@test "the traces of one stream take no independent lines of either stream" {
	local python=('1 err F Traceback (most recent call last):' '1 err F   File "a.py"' '1 err F KeyError: 1')
	write "1 err F $dated" "${python[@]}" '1 out F a=1' '1 out F b=2' "1 out F $dated" '1 err F c=3' \
	    '1 out F d=4' '1 err F Error: x' '1 err F   at a'
	ships_by_default '1:4 1:1 1:1 1:1 1:1 1:1 1:2'
	write "${python[@]}" '1 out F GET /'
	ships_by_default '1:4 1:1 1:1 1:1 1:1 1:1 1:2 1:3 1:1'
	write '1 err F e=5' '1 err F f=6'
	ships_by_default '1:4 1:1 1:1 1:1 1:1 1:1 1:2 1:3 1:1 1:1 1:1'
}

@test "bk-ship judges a divided line by its first part" {
	write "1 err F $dated" '1 err F Traceback (most recent call last):' '1 err F   File "a.py"' '1 err F KeyError: 1' \
	    '1 err P {"a":"' '1 err F   b"}' '1 err F own' '1 err P text' '1 err F   no frame' '1 err F own'
	ships_by_default '1:4 1:2 1:1 1:2 1:1'
}
