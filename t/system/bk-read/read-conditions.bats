#!/usr/bin/env bats
# Conditions of bk-read that cannot mean what was typed, other misleading results, and --unless.
# stores: local
# sanitizers
# files: in memory

# shellcheck disable=SC2154 # variables of bats and of common.bash
load ../../lib/shell/common
load ../../lib/shell/damage
load ../../lib/shell/index

setup() {
	enter_own_folder
	single_copy_cluster
	logs=0
}

# store ENTRY...: stores a new log, and names it in $log.
store() {
	log=log$((++logs))
	printf '%s\0' "$@" | bk-add -q0 "$log"
}

store_requests() {
	store '{"level":"error","status":502,"path":"/api/a.b","user":"ann lee"}' \
	    '{"level":"warn","status":500,"path":"/api/c","user":"o\"b\\"}' \
	    '{"level":"info","status":200,"path":"/healthz"}' 'panic: oops'
}

# selects WANT OPTION...: bk-read selects the entries of $log with these ids, and does not warn.
selects() {
	run -0 --separate-stderr bk-read -o '%e ' "${@:2}" "$log"
	[[ ${output% } = "$1" && -z $stderr ]] || fail "${*:2}: got '$output', want '$1'; $stderr"
}

# advice_selects WANT OPTION: the spelling that $stderr recommends selects these entries.
advice_selects() {
	local advice=${stderr_lines[0]##* write }
	advice=${advice%, or put a text in double quotes}
	[[ $advice = --* ]] || advice="$2 $advice"
	eval "selects '$1' $advice"
}

# corrects WANT OPTION CONDITION: the condition is refused, and its correction selects WANT.
corrects() {
	run -64 --separate-stderr bk-read "${@:2}" "$log"
	[[ $stderr = *"option $2: "* ]] || fail "$stderr"
	advice_selects "$1" "$2"
}

# suggests WANT OPTION...: nothing is selected, and the one warning's spelling selects WANT.
suggests() {
	run -0 --separate-stderr bk-read --tally "${@:2}" "$log"
	[[ $output = 0 && ${#stderr_lines[@]} = 1 ]] || fail "${*:2}: $output; $stderr"
	advice_selects "$1" --where
}

on_terminal() { script -qec "bk-read ${*@Q} $log" /dev/null </dev/null | tr -d '\r'; }

@test "an ordinary condition is not refused" {
	local value id=0 values=('search and rescue' 'this or that!' 'a || b' 'a&&b' 'x=1&y=2' 'color=red'
	    'for a=1' "' or 1=1" "it's" "'" "'tis Ann" '<nil>' '<-- GET' '>' 'YQ==' 'a~=b' 'a=>b' 'or b')
	store "${values[@]/#/x}"
	for value in "${values[@]}"; do
		selects $((id++)) --grep '^x(?<k>.*)' --where "k=$value"
	done
	store '{"k":"a or b=1"}' "{\"k\":\"'a'\"}" '{"k":">a"}' '{"k":"=a"}'
	selects 0 --where 'k="a or b=1"'
	selects 1 --where "k=\"'a'\""
	selects 2 --where 'k=">a"'
	selects 3 --where 'k~"=a"'
	selects '0 1' --where "k~ or |'"
}

@test "the spelling of another tool is refused, and its correction works" {
	store_requests
	corrects 0 --where 'user~=ann'
	corrects 1 --where 'user !~= ann'
	corrects 0 --where 'level=>error'
	corrects '0 1' --where 'status=>500'
	corrects '1 2' --where 'level<>error'
	corrects 0 --where 'level===error'
	corrects 0 --where "user='ann lee'"
	corrects 1 --where "user = 'o\"b\\' "
	corrects 0 --where "user~'^\\w+ l'"
	corrects '0 1' --where 'level=error or level=warn'
	corrects '0 1 2' --where "level=\"error\" OR level = 'warn'||level=info"
	corrects 0 --where 'path=/api/a.b or path=/api/.'
	corrects 2 --where 'level!=error && level!=warn'
	corrects 1 --where 'path~^/api and status <= 500'
	corrects '1 2 3' --unless level==error
	corrects '1 3' --unless 'level=error or status<300'
}

@test "joined conditions that have no spelling are refused too" {
	for condition in 'a=1 or b=2' 'a<1 || a>2' 'a=1 and (b=2 or b=3)' 'a= or é.b~2'; do
		run -64 bk-read --where "$condition" app
		[[ $output = *'has several conditions; for alternatives, use ~ or --grep'* ]]
	done
	run -64 bk-read --unless 'a=1 and b=2' app
	[[ $output = *'for a combination, use --omit'* ]]
}

# bats test_tags=quick
@test "an alert that finds nothing stays quiet" {
	store_requests
	selects '' --where level=fatal
	selects '' --where 'status="5xx"'
	selects '' --where 'path~^/x/*,y'
	selects '' --where 'level=disk full, retrying'
	selects '' --where 'user=lee, ann'
	selects '' --where level=fatal --where level=fatal
	selects '' -i --where level=fatal --where level=FATAL
	selects '' --where level=fatal --where level!=info
	selects '' --where level=info --unless status=200 --unless absent=5xx
	selects '' --where status=5xx --until 2001-01-01
	selects '' -q --where status=5xx
	store 'class=2xx' 'class=ok accept=*/* to=a,b' 'via=a|b' '{"tags":"a"}' '{"tags":["c"]}'
	for condition in class=5xx 'accept=text/*' to=c,d 'via=c|d' tags=a,b; do
		selects '' --where "$condition"
	done
	selects '' --where tags=a --where tags=b
}

@test "if nothing is selected, a pattern, a list or two = on one key get a working spelling" {
	store_requests
	for condition in status=5xx status=50X status=500,502 'status=500|502' 'status=500, 502' \
	    'status=(500|502)' status=4xx,5xx 'path=/api/*' 'path=/api/.*' 'path=^/a(pi|b)'; do
		suggests '0 1' --where "$condition"
	done
	suggests 0 --where 'path=*.b'
	suggests '0 1' --where level=error --where level=warn
	suggests '0 1 2' --where level=error --where 'status>0' --where level=warn --where level=info
	run -0 bk-read --where stauts=5xx "$log"
	[[ $output = *"lacks the key 'stauts'"* && ${#lines[@]} = 1 ]]
}

@test "a flawed entry does not hide the warning about a pattern" {
	store '{"a":oops,"path":"/api/a"}' '{"path":"/api/b"}'
	run -0 bk-read --where 'path=/api/*' "$log"
	[[ $output = *'could not judge 1 entry '*'compares literal text'* && ${#lines[@]} = 2 ]]
}

@test "with --cursor, only a run that has new entries warns about a pattern" {
	store_requests
	run -0 bk-read --where status=5xx --cursor cursor "$log"
	[[ $output = *'compares literal text'* ]]
	selects '' --where status=5xx --cursor cursor
}

@test "on a terminal, an empty search shows the key's most frequent values" {
	store l=a l=b l=c l=c l=b l=c '{"l":"\u001b"}' "l=$(printf 'x%.0s' {1..50})" l=rare other=1
	run -0 on_terminal --where l=C --where 'l!=d'
	[[ $output = *"values of 'l' are 'c' (3), 'b' (2), 'a' (1), '\\x1b' (1), '$(printf 'x%.0s' {1..40})...' (1)" ]]
	[ "${#lines[@]}" = 1 ]
	[ "$(on_terminal --where l=a -o '%s')" = l=a ]
	prints_nothing on_terminal --where l=a -n +1
	prints_nothing on_terminal --where l=C -q
}

@test "a tally or a terminal gets a warning about a key of -o that no selected entry has" {
	store_requests
	for format in '%{user}' '%{level} %{status}'; do
		run -0 --separate-stderr bk-read --tally -o "$format" "$log"
		[ -z "$stderr" ]
	done
	prints_nothing eval "bk-read --tally -o '%{levle}' --where level=fatal $log 2>&1"
	prints_nothing eval "bk-read -o '%{levle}' $log 2>&1"
	run -0 --separate-stderr bk-read --tally -o '%{levle}%{path}%{levle}' "$log"
	[[ $stderr = *"lacks the key 'levle'; its keys include level, status, path, user" ]]
	[ "${#stderr_lines[@]}" = 1 ]
	run -0 on_terminal --where status=200 -o '%{user}|%{level}\n'
	[[ ${lines[0]} = '|info' && ${lines[1]} = *"lacks the key 'user'"* ]]
}

@test "a warning suggests head if -c cuts off a tally with -o" {
	store p=a p=b p=c p=c p=c
	bk-read "$log" | bk-add -q "$log.b"
	for options in '-c 5 -o %{p}' "-c 10 -o %{p} --merge $log.b" '-c 2' '-c 0 -o %{p}' '-c 2 -o %{p} --cursor cursor'; do
		# shellcheck disable=SC2086 # a list of options
		run -0 --separate-stderr bk-read --tally $options "$log"
		[ -z "$stderr" ] || fail "$options: $stderr"
	done
	run -0 --separate-stderr bk-read --tally -o '%{p}' -c 2 "$log"
	[[ $output = $'1\ta\n1\tb' && $stderr = *"use '| head -n 2' instead" ]]
	for options in '' --merge; do
		run -0 --separate-stderr bk-read --tally -o x -c 5 $options "$log" "$log.b"
		[[ $output = $'5\tx' && $stderr = *'only the first 5;'* ]]
	done
}

# bats test_tags=quick
@test "--unless leaves out only the entries that meet a condition, also with an index" {
	store 'path=/healthz n=1' 'path=/a n=2' 'panic: /healthz' '' 'path=/HEALTHZ n=x' "$(padded_lines 1 2)"
	for _ in without with; do
		selects '1 2 3 4 5' --unless path=/healthz
		selects '1 4' --where path!=/healthz
		selects '1 2 3 5' -i --unless path=/healthz
		selects '0 2 3 5' --unless path!=/healthz
		selects '0 1 2 3 4 5' --unless path=absent
		selects '0 2 3 4 5' -q --unless 'n>1'
		selects '2 3 4 5' --unless n=1 --unless 'path~^/a'
		selects 1 --where path=/a --unless n=1
		selects 2 --find healthz --unless path=/healthz
		selects '0 4' --grep 'path=/(?<first>.)' --unless first=a
		bk-ledger index -q "$log"
	done
	is_fully_indexed "$log"
}

# bats test_tags=quick
@test "--unless applies to long logs, to -n and to context" {
	log=app
	seq 200000 | awk '{ print "path=/" ($1 % 50000 ? "healthz" : "a") " n=" $1 }' | bk-add -q app
	selects '49999 99999 149999 199999' --unless path=/healthz
	selects '99999 149999 199999' --where 'n>50000' --unless path=/healthz
	selects '0 1' --unless path=/absent -c 2
	selects '149999 199999' --unless path=/healthz -n 2
	selects '4 6' --where n=5 --context 2 --unless 'n<5' --unless n=6
}

@test "a warning counts the selected entries that --unless could not judge" {
	store t=1 t=9 't=1s a=1' '{"a":oops,"t":1}' plain
	run -0 --separate-stderr bk-read --unless 't<5' --unless 't>99' -o '%e ' "$log"
	[[ $output = '1 2 3 4 ' && $stderr = *"kept 2 entries that a condition such as 't<5' could"* ]]
	selects '1 4' --unless 't<5' --omit 'a.[1:]'
	selects '1 2 3 4' --unless t=1 -q
	seq -f 't=%gms' 100000 | bk-add -q app
	run -0 bk-read --unless 't<5' --tally app
	[[ $output = *'kept 100000 entries '* ]]
	start follower bk-read -F --unless 't<5' "$log"
	wait_until 30 grep -q 'keeping the entries that it cannot judge' follower.log
}

@test "an entry that an expression of --unless cannot search is reported" {
	store "k=$(printf 'a%.0s' {1..100})bc n=1" 'k=aac n=2' n=3
	run -65 --separate-stderr bk-read -o '%{n}' --unless 'k~^(a+)+c' "$log"
	[[ $output = 3 && $stderr = *'was not searched, and may match: match limit'* ]]
	selects 2 --unless 'k~^(a+)+c' --unless n=1
}
