#!/usr/bin/env bats
# The fields of an entry, in bk-read --where and in %{KEY}.
# stores: local
# sanitizers
# files: in memory

# shellcheck disable=SC2034,SC2154 # variables of bats and of the loaded files
load ../../lib/shell/common
load ../../lib/shell/damage
load ../../lib/shell/index
load read-fields

setup() {
	enter_own_folder
	export TZ=UTC
	single_copy_cluster
	logs=0
}

refuses() {
	run -64 --separate-stderr bk-read "${@:2}" app
	[[ $stderr = *"$1"* ]] || fail "${*:2}: $stderr"
}

@test "--where and %{KEY} agree with an independent parser on random entries" {
	TMPDIR=$dir "$top/t/random/fields/run" "${SEED:-1}"
}

@test "the fields of a JSON object that ends the first line" {
	has '{"a":"x\n\u00e9\"","n":-1.50,"t":true,"z":null,"o":{"k": [1]}}' \
	    $'x\né"|-1.50|true|null|{"k": [1]}|' a n t z o k
	has 'Mar  9 14:05:07 web1 app[7]: {main} {"a":"}{\"","b":NaN} ' '}{"|NaN' a b
	has $'{"a":1}\r\n{"a":2,"b":3}' '1|' a b
	has $'\xef\xbb\xbf{"\\u0061":"\xff"}' $'\xff' a
	has '{"a":{"b":1,"c":{"d":2},"e.f":3},"a.b":4,"g.h":{"i":5}}' '4|2|3|5|' \
	    a.b a.c.d a.e.f g.h.i a.b.c
	for entry in '{"a":1' '{a:1}' ''; do
		has "$entry" '' a
	done
}

@test "the fields of an access log" {
	keys=(client user method path query status bytes referer agent)
	has "$access"' "GET /a?b=c?d HTTP/1.1" 502 17' '10.0.0.1|amy|GET|/a|b=c?d|502|17||' "${keys[@]}"
	has "web1 nginx: a.org:80 $access"' "POST /\x22 HTTP/2.0" 200 - "-" "say \"hi\"" 0.1 rt=7'$'\r' \
	    '10.0.0.1|amy|POST|/"||200|-|-|say "hi"|7' "${keys[@]}" rt
	for request in - '' '\x16\x03\x01' 'GET' 'what is this'; do
		has "$access \"$request\" 400 0 \"-\" \"-\"" '10.0.0.1|amy||||400|0|-|-' "${keys[@]}"
	done
	has "${access/amy/jo ann}"' "GET /a b HTTP/1.0" 401 0' '10.0.0.1|jo ann|/a b' client user path
	has "$access"' "GET /" 200 1' /  path
	has "$access"' "GET / HTTP/1.1" 2xx 1' '' status
	has "$access"' "GET /a HTTP/1.1" - - "-" "curl"' '10.0.0.1|/a|-|curl' client path status agent
}

@test "a pair begins the line or follows a blank, outside quotes and JSON" {
	has $'a=1 b="x y=2 \\"z\\"\\n" c= d=e=f\tg=h\r\ni=9' $'1|x y=2 "z"\n||e=f|h|||' a b c d g y i e
	has 'xa=1 /p?a=2 "say a=3" {"m":"x a=4"}' '' a
	has 'a 5" disk a=1' 1 a
	has 'a=1 b="cut off a=2' '1|cut off a=2' a b
	has 'a=1 data={"b": "c d"}' '1|{"b": "c d"}|c d' a data b
	store a= b=1
	[ "$(bk-read -o '%{a}{json} ' "$log")" = '"" null ' ]
}

@test "groups precede JSON, an access log and pairs, and the last duplicate wins" {
	line="status=1 user=1 path=1 a=1 a=2 $access"' "GET /3 HTTP/1.1" 300 0 {"status":4,"user":4,"status":5}'
	has "$line" '5|4|/3|2' status user path a
	options=(--grep '(?<user>a.y)(?<path>absent)?')
	has "$line" '5|amy|/3' status user path
	options=(--grep '(?<k>a)' --grep '(?J)(?<k>b)(?<k>c)(?<k>d)?' --grep 'took (?<rest>.*)')
	has $'abc\ntook 7\r' 'c|7' k rest
	store 'took 250ms' 'took 1200ms' 'took id12ms'
	selects 1 --grep 'took (?<ms>\d+)ms' --where 'ms>300'
	selects 2 --grep '(?<ms>\d+)ms' --where ms=12
}

@test "a container's envelope is removed, and its partial lines are joined" {
	has "$stamp stdout F a=1"$'\r' 1 a
	has "$(docker_line $'{"a":"x\\"y","time":1}\r\n')" 'x"y|1||' a time log stream
	has "$stamp stdout P {\"a\":\"b"$'\n'"$stamp stderr F a=9"$'\n'"$stamp stdout F c\"}" bc a
	has "$(docker_line 'a=b'; docker_line $'c\n'; docker_line $'a=d\n')" bc a
	options=(--grep 'say (?<a>\S+)' --grep '(?<b>std...)')
	has "$(docker_line $'say "hi"\n')" '"hi"|stdout' a b
}

@test "a --grep whose group is a key also sees the text without envelope and CR" {
	store 'took 600ms' $'took 601ms\r' "$stamp stdout F took 602ms" "$(docker_line $'took 603ms\r\n')" \
	    "$stamp stdout P to"$'\n'"$stamp stdout F ok 604ms" $'took 605ms\r\nmore\r' \
	    "$(docker_line $'took 6ms\n')" "$stamp stdout F it took 607ms" '' "$(padded_lines 1 2)"
	took=(--grep '^took (?<ms>\d+)ms$')
	for _ in without with; do
		selects '0 1 2 3 4 5' "${took[@]}" --where 'ms>500'
		selects 4 "${took[@]}" --where ms=604
		[ "$(bk-read "${took[@]}" -o '%{ms} ' "$log")" = '600 601 602 603 604 605 6 ' ]
		selects 0 "${took[@]}"
		selects '0 2' --grep '(?<ms>\d+)ms' --grep 'took 60[0-4]ms$' --where 'ms>500'
		bk-ledger index -q "$log"
	done
	is_fully_indexed "$log"
}

@test "an entry that a group's expression cannot search is printed as context, without that field" {
	store "$(printf 'a%.0s' {1..100})bc n=1" 'aac n=2'
	search=(bk-read --grep '^(?<k>(a+)+c)' --context 1 "$log")
	run -65 --separate-stderr "${search[@]}" -o '%e\n'
	[ "${lines[*]}" = '0 1' ]
	want=$stderr
	run -65 --separate-stderr "${search[@]}" -o '%e:%{k}:%{n}\n'
	[ "${lines[*]}" = '0::1 1:aac:2' ]
	[ "$stderr" = "$want" ]
}

# bats test_tags=quick
@test "the control characters of a field are escaped on a terminal" {
	store "$access"' "GET / HTTP/1.1" 200 1 "\x9B" "\x1B]0;é\x07\x0A\xC2\x9B\x5C"'
	shown() { script -qec "bk-read -o '$1' $log" /dev/null </dev/null; }
	[ "$(shown '%{agent}\t%{referer}\n')" = '\x1b]0;é\x07\n\xc2\x9b'$'\\\t''\x9b'$'\r' ]
	[ "$(shown '%{referer}{hex}')" = 9b ]
	[ "$(bk-read -o '%{agent}' "$log")" = $'\e]0;é\a\n\xc2\x9b\\' ]
}

@test "= and != compare unescaped text, ~ and !~ match it, and all obey -i" {
	store 'l=error' '{"l":"Error"}' '{"l":"errors"}' 'error' '{"l":"\u00c9t\u00e9 \"1\""}' 'l='
	selects 0 --where l=error
	selects '0 1' -i --where l=ERROR
	selects '1 2 4 5' --where l!=error
	selects '2 4 5' -i --where l!=error
	selects 4 --where 'l="Été \"1\""'
	selects 4 -i --where 'l=éTÉ "1"'
	selects '' -i --where 'l=éT'
	selects 5 --where l=
	selects 0 --where ' l = "error"'
	selects '0 2' --where 'l ~ ^err'
	selects '0 1' -i --where 'l~"\berror\b"'
	selects '4 5' --where 'l!~rror'
	selects 2 --where l~^err --where l!=error
}

@test "<, <=, > and >= compare numbers exactly, also quoted ones" {
	store n=499 '{"n":500}' '{"n":"5e2"}' 'n="500.5"' n=-1 n=9007199254740993 m=1
	selects '1 2 3 5' --where 'n>=500'
	selects '3 5' --where 'n > 500'
	selects '0 4' --where 'n<"500"'
	selects '0 1 2 4' --where 'n<=+0500.0'
	selects 4 --where 'n<-.5'
	selects 5 --where 'n>9007199254740992'
	selects 1 --where n=500
}

@test "an invalid condition or token is refused with the right spelling" {
	refuses "write 'a=1'" --where a==1
	refuses "write 'a ~ ^b'" --where 'a =~ ^b'
	refuses "write 'a>=500'" --where 'a=>500'
	refuses "write 'a <= \"-.5\"'" --where 'a =< "-.5"'
	store 'a=<nil>' 'a=>500' 'a=>'
	selects 0 --where 'a=<nil>'
	selects 1 --where 'a=">500"'
	selects 2 --where 'a=>'
	for value in 250MB '' 0x10 inf 1e; do
		refuses '>= needs a number' --where "a>=$value"
	done
	refuses 'has no operator' --where error
	refuses 'has no key' --where =1
	refuses 'closing quote' --where 'a="b'
	refuses "option --where: '('" --where 'a~('
	refuses 'as in %{status}' -o '%{a'
	refuses 'as in %{status}' -o '%{}'
}

@test "an entry that an expression of --where cannot search is reported" {
	store "k=$(printf 'a%.0s' {1..100})bc n=1" 'k=aac n=2'
	run -65 --separate-stderr bk-read -o '%{n}' --where 'k~^(a+)+c' "$log"
	[[ $output = 2 && $stderr = *'was not searched, and may match: match limit'* ]]
	selects 1 --where 'k~^(a+)+c' --where n=2
}

@test "a warning counts the values of the period that are not numbers" {
	printf 'ms=1s\n' | with_clock '2020-06-15 01:00:00' bk-add -q app
	{ printf 'ms="\\u001b250ms"\nms=9\nms=1s a=1\n'; seq -f 'ms=%gms' 20000; } | bk-add -q app
	run -0 --separate-stderr bk-read --since 1h --where 'ms>5' app
	[ "$output" = ms=9 ]
	[[ $stderr = *"'ms>5': skipped 20002 entries whose value is not a number, such as '\\x1b250ms'"* ]]
	run -0 --separate-stderr bk-read --where 'ms>5' --where a=1 app
	[[ -z $output && $stderr = *'skipped 1 entry '* && ${#stderr_lines[@]} = 1 ]]
	run -0 --separate-stderr bk-read -n 1 --where 'ms>5' app
	[[ $output = ms=9 && $stderr = *'skipped 20001 entries '* ]]
	run -0 bk-read -q --where 'ms>5' app
	[ "$output" = ms=9 ]
}

@test "if nothing matches, a warning names the keys of a sample that lacks the key" {
	printf 'old=1\n' | with_clock '2020-06-15 01:00:00' bk-add -q app
	printf '%s\n' '{"level":"info","\u001b":1}' "$access \"GET / HTTP/1.1\" 200 1 rt=1" | bk-add -q app
	padded_lines 1 3 | bk-add -q app
	bk-ledger index -q app
	for options in '' --tally --merge '-n 1' -f; do
		# shellcheck disable=SC2086 # a list of options
		run -0 --separate-stderr bk-read $options --since 1h --where old=absent --where level=x app
		[[ $stderr = *"lacks the key 'old'; its keys include level, \\x1b, client, "*', bytes, rt' ]]
		[ "${#stderr_lines[@]}" = 1 ]
	done
	store 'plain text'
	run -0 bk-read --where a=1 "$log"
	[[ $output = *'it has no fields'* ]]
	selects '' --grep '(?<a>absent)' --where a=1
	prints_nothing eval "bk-read --where level=error $log app 2>&1"
	prints_nothing eval 'bk-read --where old=2 app 2>&1'
	prints_nothing eval 'bk-read --where absent=1 --until 2001-01-01 app 2>&1'
}

@test "with --cursor, only a run that has new entries warns about a missing key" {
	store a=1 a=2
	for _ in first second; do
		run -0 bk-read --where b=1 --cursor cursor "$log"
		[[ $output = *"lacks the key 'b'"* ]]
		selects '' --where b=1 --cursor cursor
		bk-add -q "$log" </dev/null
		selects '' --where b=1 --cursor cursor --merge
		selects '' --where b=1 --cursor cursor
		echo a=3 | bk-add -q "$log"
	done
}

@test "--where combines with the other ways to select" {
	store 's=500 a' 's=200 a' 's=502 b' 's=503 a' 's=200 b' 's=504 c'
	where=(--where 's>=500')
	selects '0 3' "${where[@]}" --find a
	selects '0 2 3' "${where[@]}" --any --find a --find b
	selects '2 5' "${where[@]}" --find-from <(printf 'b\nc\n')
	selects '2 5' "${where[@]}" --grep '[bc]'
	selects '2 5' "${where[@]}" --omit a
	selects '3 5' "${where[@]}" -n 2
	selects '3 5' "${where[@]}" -n +2
	selects '2 3' "${where[@]}" --range 1:4
	selects '1 2 3' --where s=502 --context 1
	selects '0 2' "${where[@]}" -c 2 --cursor cursor
	selects '3 5' "${where[@]}" --cursor cursor
	selects '' "${where[@]}" --cursor cursor
}

@test "--where follows and merges logs, and reads encrypted ones" {
	bk-ledger keygen key
	for minute in 1 2 3 4; do
		printf 's=200\ns=50%s\n' "$minute" |
		    with_clock "2020-06-15 01:0$minute:00" bk-add -q --seal key "web.$((minute % 2))"
	done
	read=(bk-read --seal key --match 'web.*' --where 's>=500' -o '%{s}\n')
	[ "$("${read[@]}" --merge | xargs)" = '501 502 503 504' ]
	run -0 bk-read --seal key --where t=1 web.1
	[[ $output = *'its keys include s' ]]
	start follower "${read[@]}" -F
	wait_until 30 grep -q 504 follower.out
	printf '%s\n' s=200 s=slow s=505 | bk-add -q --seal key web.1
	wait_until 30 grep -q 505 follower.out
	grep -q "not a number, such as 'slow'" follower.log
	run -1 grep 200 follower.out
}

@test "--where selects the entries of a stored journal" {
	entry='{"__REALTIME_TIMESTAMP":"1000000","_COMM":"app","PRIORITY":"%s","MESSAGE":%s}\n'
	# shellcheck disable=SC2059 # the format is above
	printf "$entry" 3 '"disk full"' 6 '"fine"' 2 '[104,105,9]' 4 '["a","b"]' | bk-add -q journal
	run -0 bk-read --journal --where 'PRIORITY<=3' journal
	[[ ${#lines[@]} = 2 && ${lines[0]} = 'Jan 01 00:00:01 app: disk full' ]]
	[ "$(bk-read --journal --where 'MESSAGE="hi\t"' --tally -o '%{PRIORITY}' journal)" = $'1\t2' ]
	[ "$(bk-read --journal --where MESSAGE=b --tally -o '%{PRIORITY}' journal)" = $'1\t4' ]
	[ "$(bk-read --journal --grep 'app: (?<w>d\w+)' --tally -o '%{w}' journal)" = $'1\tdisk' ]
}

# bats test_tags=quick
@test "an index never changes the result of --where" {
	entries=('{"k":"\u0061bc12"}' '{"k":"10\u002e20.30.40"}' '{"k":"a\u005fb\/\bword"}'
	    "$access"' "GET /\x22word HTTP/1.1" 200 1' "$stamp stderr P k=ab"$'\n'"$stamp stderr F cd"
	    "$(docker_line k=ef; docker_line $'gh\n')" 'took id345ms')
	for entry in "${entries[@]}"; do
		store "$entry" "$(padded_lines 1 2)"
	done
	finds() { [ "$(bk-read -q --match 'log*' -o %n "${@:2}")" = "$1" ] || fail "${*:2}"; }
	for _ in without with; do
		finds '' --where k=abc12
		finds log1 --where 'k~^abc12$'
		finds log2 --where k=10.20.30.40
		finds log3 --where 'k="a_b/\bword"'
		finds log4 --where 'path=/"word'
		finds log5 --where k=abcd
		finds log6 --where k=efgh
		finds log7 --grep 'id(?<n>\d+)' --where n=345
		bk-ledger index -q --match 'log*'
		is_fully_indexed log7
	done
}

@test "--where reads only the entries in which the index has the value" {
	for n in 1 2 3; do
		{ echo "$stamp stdout F id=rare$n"; padded_lines 1 2; } | bk-add -q app
		bk-ledger index -q app
	done
	is_fully_indexed app
	corrupt b1 rare1
	run -74 bk-read --where 'id~rare2' app
	run -0 bk-read --where id=rare2 -o '%{id}' app
	[ "$output" = rare2 ]
}
