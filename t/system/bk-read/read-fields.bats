#!/usr/bin/env bats
# The fields of real logs, which have colours, punctuation and flawed JSON.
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

# cannot_judge COUNT OPTION...: the only warning about $log counts that many entries.
cannot_judge() {
	run -0 --separate-stderr bk-read --tally "${@:2}" "$log"
	[[ $stderr = *"could not judge $1 entr"* && ${#stderr_lines[@]} = 1 ]] || fail "${*:2}: $stderr"
}

@test "colour codes are not part of any field" {
	logrus=$'\e[31mERRO\e[0m[0007] failed   \e[31mstatus\e[0m=500 \e[31merror\e[0m="no route"'
	has "$logrus" '500|no route' status error
	has "$(docker_line "$logrus"$'\n')" '500|no route' status error
	has "${logrus//$'\e'/#033}" '500|no route' status error
	has $'\e[2m14:05\e[0m \e[91mERR\e[0m req{\e[3mid\e[0m\e[2m=\e[0m7}: \e[2mms=\e[0m\e[1m9\e[K' '7|9' id ms
	has '{"level":"\u001b[31merror\u001b[39m","text":"\\u001b[0m"}'$'\e[0m' 'error|\u001b[0m' level text
	has "$access"$' "GET / HTTP/1.1" \e[31m500\e[0m 7' '500|7' status bytes
	options=(--grep 'took (?<ms>\d+)ms')
	has $'took \e[1m12\e[0mms' 12 ms
}

@test "the pairs inside single quotes count after the line's own" {
	audit="type=USER_AUTH msg=audit(1794282000.123:501): pid=1 uid=0 msg='op=PAM:auth uid=9 acct=\"a b\" res=failed'"
	has "$audit"$'\035UID="root" AUID="unset"' '0|PAM:auth|a b|failed|root' uid op acct res UID
	has $'type=SYSCALL key=(null)\035ARCH=x86_64' '(null)|x86_64' key ARCH
	has "a='can't open' b='it\\'s' it's c=1 isn't d='cut off" "can't open|it's|1|cut off" a b c d
	has "s=1 body='{\"s\":2,\"id\":3}'" '1|2|3' s body.s id
}

@test "a key may be quoted, and a quoted value has Go's escapes" {
	has '"a b"=1 "c\"d"="\a\v\U0001f600 \U00000041" e=\a' $'1|\a\v😀 \\U00000041|\\a' 'a b' 'c"d' e
	has '{"dir":"c:\apps"}' 'c:\apps' dir
}

@test "the punctuation around a pair belongs to neither its key nor its value" {
	has 'to=<ann@a.org>, relay=mx[10.0.0.1]:25, dsn=2.0.0; stat=Sent' '<ann@a.org>|mx[10.0.0.1]:25|2.0.0' to relay dsn
	has 'session opened for user root(uid=0) by (auid=7)' '0|7' uid auid
	has '[a=1 b=2][c=3]: {d=4, e=f(5)}, <Job g=6>' '1|2|3|4|f(5)|6' a b c d e g
	has "a=1' b=2\" c=\"x y\" d=, e=1,2 f=-> h[0]=7 i=x)y" '1|2|x y||1,2|->|7|x)y' a b c d e f 'h[0]' i
}

@test "the pairs inside brackets count after the line's own" {
	has 'conn=1 ACCEPT from IP=10.0.0.1:4501 (IP=0.0.0.0:636)' 10.0.0.1:4501 IP
	has 'SRC=a DST=b PROTO=ICMP [SRC=b DST=c PROTO=UDP SPT=53 ]' 'a|b|ICMP|53' SRC DST PROTO SPT
	has 'id=1 s=5 n=1 saved User(id=42, x=F(y=1), s=2) n=2' '1|5|2' id s n
	has '[a=1 b=1] a=2 [c=1] c=2 x < y b=2 b=3' '2|3|2' a b c
}

@test "an object that is cut off overrides no access field" {
	has "$access"' "POST / HTTP/1.1" 502 1 {"status":"ok","id":7,"m":"cut s=2' '502|7|' status id s
}

@test "an object that follows a key or does not end the line overrides no pair or access field" {
	has 'status=500 body={"status":200,"u":{"id":7}}' '500|200|7|7' status body.status u.id body.u.id
	has 'body={"status": 200, "m": "x a=1"} status=500' '500|{"status": 200, "m": "x a=1"}|' status body a
	has 'app.ERROR: failed {"status":500} []' 500 status
	has 'failed {"a":1,"b":1} {"a":2}' '2|1' a b
	has "$access"' "GET / HTTP/1.1" 502 1 reply={"status":200}' '502|200' status reply.status
	has 'status=500 body={"status":200,"m":"too lo... took=3' '500|200|3' status body.status took
	has 'a 5" disk {"a":1} more' 1 a
}

@test "a flawed object supplies its complete members before the flaw" {
	has '{"a":-,"b":***,"c":,"d":{"e":-},"f":[1,,2],"g":1}' '-|***||-|[1,,2]|1' a b c d.e f g
	has '{"a":502,"b":0.004, 0.002,"c":1}' '502|0.004|' a b c
	has '{"a":1,"m":"say "hi" now","c":1}' '1||' a m c
	has '{"a":1,"b":50' '1|' a b
	has '{"a":1,"b":"x"' '1|x' a b
	has '{"a":1,"m":"cut s=2' '1||' a m s
	has '{"s":500,"req":{"s":200}' '500|200' s req.s
	has '{"req":{"s":200,"up":{"s":1},"m":"cut' '|200|' s req.s req
}

@test "an access line may lack its user, and have any status, a URL and forwarded addresses" {
	rest='[09/Mar/2026:14:05:07 +0100] "GET /a HTTP/1.1" 500 1'
	for prefix in '' 'Mar  9 14:05:07 web1 nginx: ' '14:05:07 - INFO - ' '10.9.9.9 <190>nginx: '; do
		for head in '10.0.0.1 - ' '10.0.0.1 - ""' '10.0.0.1 -' 10.0.0.1 '10.0.0.1, ::1,10.0.0.3 - '; do
			has "$prefix$head $rest" '10.0.0.1||500' client user status
		done
	done
	has "10.0.0.1 - 10.0.0.2 $rest" '10.0.0.1|10.0.0.2' client user
	has "INFO, a.example - - $rest" 'a.example|-' client user
	has "\"unknown, 10.0.0.2\" - - $rest" unknown client
	has "$access"' "GET https://a.org:8443/login?a=/2 HTTP/2.0" 0 0' '/login|a=/2|0' path query status
	has "$access"' "GET http://a.org?a=/2 HTTP/1.1" -1 +12' '/|-1|+12' path status bytes
	has "$access"' "CONNECT a.org:443 HTTP/1.1" 200 1' a.org:443 path
	has 'worker [12] "job" 5 10 status=ok' 'ok|' status client
}

@test "the fields of the journal's MESSAGE follow the journal's own" {
	options=(--journal --tally)
	head='{"__REALTIME_TIMESTAMP":"1000000","PRIORITY":"6","TAG":["a","b"],"MESSAGE":'
	has "$head"'"{\"PRIORITY\":1,\"n\":[1,2]}"}' $'1\t6|[1,2]' PRIORITY n
	has "$head"'[27,91,49,109,110,27,91,109,61,55,10,109,61,49]}' $'1\t7||n=7\\nm=1' n m MESSAGE
	[ "$(bk-read --journal --where n=7 --where TAG=a --tally "$log")" = 1 ]
	store "$head"'"{\"n\":1 2,\"s\":500}"}'
	cannot_judge 1 --journal --where s=500
}

@test "a syslog priority supplies the severity and the facility after all other keys" {
	has '<83>Mar  9 14:05:07 web1 sshd[7]: failed' 'err|authpriv' severity facility
	has '10.0.0.1 <191>1 2026-03-09T14:05:07Z web1 app - - [id severity="high"]' 'high|local7' severity facility
	has 'local <0>a=1' 'emerg|kern|1' severity facility a
	for entry in '<192>x' '<>x' '<0013>x' 'say <13>' '<13'; do
		has "$entry" '' severity
	done
}

@test "= and ~ test an array's text and members, and != and !~ hold if none matches" {
	store '{"t":["eu","a\"b"]}' '{"t":[]}' 't=["us", 7] x=1' '{"t":"[\"eu\"]"}' '{"t":[["eu"]]}'
	selects 0 --where t=eu
	selects 0 -i --where 't=A"B'
	selects 2 --where t=7
	selects '3 4' --where 't=["eu"]'
	selects '1 2 3 4' --where t!=eu
	selects '0 2' --where 't~^(eu|us)$'
	selects '1 3 4' --where 't!~^(eu|us)$'
	selects '0 2 3 4' --where 't!=[]'
}

@test "one warning counts the entries that may match but have the key beyond a flaw" {
	store '{"a":1,"s":500}' '{"a":1,"t":1ms,"s":500}' '{"a":2,"m":"5" disk","s" :404}' '{"a":1,"s":50' \
	    "{\"d\":$(printf '[%.0s' {1..3000})$(printf ']%.0s' {1..3000}),\"s\":500}" '{a:1, "s":500}' \
	    '{"a":3,"req":{"s":500,"m":"cut' '{"a":3}' 'no "s": 500' "$(padded_lines 1 2)"
	for _ in without with; do
		cannot_judge 5 --where 's>=500'
		[ "$output" = 1 ]
		cannot_judge 3 --where s=500
		cannot_judge 1 --where s=404
		cannot_judge 2 --where 's>=500' --where a=1 --omit '^{a' --omit '"d"'
		selects '' --where s=200
		selects '' --where 's>=500' --where a=3 --omit '"d"|^{a'
		bk-ledger index -q "$log"
	done
	is_fully_indexed "$log"
	start follower bk-read -F --where 's>=500' "$log"
	wait_until 30 grep -q 'cannot judge the entries' follower.log
}

# bats test_tags=quick
@test "an index changes no result for colours and syslog priorities" {
	for entry in $'k=ab\e[0mcd' $'k=10.\e[1m20.30.40' $'k=\e[1m10.20.30.41\e[0m' '<11>app: failed' \
	    '{"k":"10.\u00320.30.42","n":20}'; do
		store "$entry" "$(padded_lines 1 2)"
	done
	finds() { [ "$(bk-read -q --match 'log*' -o %n "${@:2}")" = "$1" ] || fail "${*:2}"; }
	for _ in without with; do
		finds '' --where k=abcd
		finds log1 --where 'k~^abcd$'
		finds '' --where k=10.20.30.40
		finds log3 --where k=10.20.30.41
		finds log4 --where severity=err --where facility=user
		finds '' --where k=10.20.30.42
		bk-ledger index -q --match 'log*'
		is_fully_indexed log5
	done
}
