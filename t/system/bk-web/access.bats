#!/usr/bin/env bats
# bk-web is closed by default, and a request can do nothing but search.
# files: in memory

# shellcheck disable=SC2016,SC2154 # inner shells; variables of the helpers
load ../../lib/shell/common
load ../../lib/shell/web-server

# The child records that it ran, and prints each argument as a JSON string.
echo_arguments='touch ran; for word in "${0##*/}" "$@"; do jq -cn --arg word "$word" "{\$word}"; done'

arguments_of() {
	query "$@" | jq -c 'objects | .word' | paste -sd ' '
}

# bats test_tags=quick
@test "only loopback and the token admit a query" {
	local address wrong
	for address in 0.0.0.0:0 '[::]:0' 192.0.2.1:0 bk.invalid:0; do
		run timeout 5 bk-web --listen "$address"
		[[ $status = 64 && $output = *'is not a loopback address'* ]] ||
		    fail "the address $address was accepted: $output"
	done
	start_web_with "$echo_arguments"
	[[ $(<web.out) =~ ^http://127\.0\.0\.1:[0-9]+/#token=[0-9a-f]{32}$ ]]
	is_refused 403 token "${client[@]}" -d '{}' "${site}read"
	for wrong in none "${token%?}" "${token}0" "${token%?}x" "x${token#?}"; do
		token=$wrong is_refused 403 token query logs '{}'
	done
	for wrong in bk.invalid localhost.bk.invalid 127.0.0.1.bk.invalid:80 192.0.2.1; do
		is_refused 421 'Host: localhost' query read '{}' -H "Host: $wrong"
	done
	[ ! -e ran ]
	[ "$(query read '{}' -H 'Host: localhost:1' | tail -n 1)" = '["exit",0]' ]
	stop web
	start_web bin/bk-web --listen unix:socket
	token='' is_refused 403 token query read '{}'
	[ "$(query read '{}' | tail -n 1)" = '["exit",0]' ]
}

# bats test_tags=quick
@test "a request adds no other option, file or ledger id" {
	local option log
	start_web_with "$echo_arguments"
	for option in '"recover"' '"cursor","file"' '"find-from","file"' '"cluster","local:other"' \
	    '"config","file"' '"seal","file"' '"bookie","b1"' '"rec"' '"","x"' '"find=x"' '"find"' \
	    '"merge","x"'; do
		is_refused 400 'does not allow' query read "{\"options\":[[$option]],\"logs\":[\"app\"]}"
	done
	is_refused 400 'does not allow' query logs '{"options":[["format","%n"]]}'
	for log in 7 007 0xc 0xc 0XC --recover - '' ../app 'a b' 'a*'; do
		is_refused 400 'not a valid log name' query read "{\"logs\":[\"$log\"]}"
	done
	[ ! -e ran ]
	[ "$(arguments_of read '{"options":[["find","x --recover; $(id)\n"],["merge"],["grep",""]],
	    "logs":["app","7a"]}')" = \
	    '"bk-read" "-J" "--find=x --recover; $(id)\n" "--merge" "--grep=" "app" "7a"' ]
}

@test "every option of the real commands is refused, unless it is known to be harmless" {
	local path option body
	start_web_with :
	for path in read logs; do
		case $path in
		read) bk-read --complete ;;
		logs) bk-ledger logs --complete ;;
		esac | sed -n 's/^--//p' >options
		while read -r option body; do
			body="{\"options\":[[\"$option\"${body:+,\"x\"}]]}"
			[ "$(query $path "$body")" != '["exit",0]' ] || echo "$option"
		done <options | sort | xargs >"$path.allowed"
	done
	[ "$(<logs.allowed)" = match ]
	[ "$(<read.allowed)" = "before count every fields find follow-name format from \
grep ignore-case journal match merge number print-period since stats tally unless until where" ]
}

@test "a position cannot reach the ledger of another log, and reading recovers nothing" {
	local secret
	mkfifo lines
	start writer sh -c 'exec bk-add -q -T app <lines'
	exec 7>lines
	echo first >&7
	wait_until 60 test -s writer.out
	secret=$(bk-add -m secret -o '%l\n' other)
	[ "$(bk-read "$secret")" = secret ]
	start_web bk-web 7>&-
	query read "{\"options\":[[\"from\",\"$secret:0\"]],\"logs\":[\"app\"]}" >got
	query read "{\"options\":[[\"before\",\"$secret:1\"]],\"logs\":[\"app\"]}" >>got
	query read "{\"options\":[[\"match\",\"$secret\"]]}" >>got
	[ "$(grep -c '^\["exit",' got)" -eq 3 ]
	run -1 grep secret got
	echo second >&7
	exec 7>&-
	await writer
	[ "$status" -eq 0 ]
}

@test "a malformed request gets a sentence" {
	local body
	start_web_with "$echo_arguments"
	for body in '' x '[]' '{"argv":[]}' '{"utc":1}' '{"logs":[],"logs":[]}' $'{"logs":["\xff"]}' \
	    "$(printf '[%.0s' {1..5000})"; do
		is_refused 400 'not a valid query' query read "$body"
	done
	is_refused 400 'must be arrays' query read '{"logs":"app"}'
	is_refused 400 'must be a string' query read '{"logs":[7]}'
	for body in '"any"' '[]' '["number",1]' '["find","a","b"]'; do
		is_refused 400 'one or two strings' query read "{\"options\":[$body]}"
	done
	is_refused 400 NUL query read '{"logs":["7\u0000a"]}'
	is_refused 405 POST query read '{}' -X OPTIONS
	is_refused 405 POST query read '{}' -G
	is_refused 404 'no such file' "${client[@]}" --path-as-is "$site../web.out"
	[ ! -e ran ]
}

@test "a query of 64 KiB runs, and a larger one is refused" {
	start_web_with :
	printf '%65536s' '{}' >body
	[ "$(query read @body)" = '["exit",0]' ]
	echo >>body
	is_refused 413 '64 KiB' query read @body
	head -c 5000000 /dev/zero >body
	is_refused 413 '64 KiB' query read @body
}

@test "the commands get bk-web's own settings, and TZ=UTC on request" {
	: >config
	TZ=Asia/Tokyo start_web_with 'echo "{\"word\":\"$TZ $*\"}"' -C config --cluster local:/x \
	    --max-frame-size 8M -v
	[ "$(arguments_of logs '{}')" = \
	    '"Asia/Tokyo logs -J --max-frame-size=8388608 --config=config --cluster=local:/x"' ]
	[[ $(arguments_of read '{"utc":true}') = '"UTC -J '* ]]
}

@test "each start has a new token, which no process, log or response shows" {
	local first
	start_web bk-web
	first=$token
	stop web
	start_web_with 'cat /proc/{$$,$PPID}/{cmdline,environ} >seen; ls -l /proc/$$/fd >open' -vv
	[ "$token" != "$first" ]
	query read '{}' -i >got
	"${client[@]}" -i "$site" >>got
	grep -qa bk-web seen
	run -1 grep -a "$token" seen got web.log
	run -1 grep -e socket: -e web.out open
	run -78 bash -c 'JOURNAL_STREAM=$(stat -Lc %d:%i /proc/$$/fd/1) timeout 60 bk-web; exit'
	[[ $output = *journal* && $output != *token=* ]]
}

@test "a Unix socket is private, and is removed at the end" {
	umask 0
	start_web bk-web --listen unix:socket
	[ "$(stat -c %a socket)" = 700 ]
	is_refused 421 'Host: localhost' query logs '{}' -H 'Host: bk.invalid'
	stop web
	[ "$status" -eq 0 ]
	[ ! -e socket ]
	run -64 timeout 60 bk-web --listen unix:
}

@test "a port without a host means loopback, and a port in use exits 71" {
	local at
	at=$(free_port)
	start_web bk-web --listen "$at"
	[ "$site" = "http://127.0.0.1:$at/" ]
	run -71 timeout 60 bk-web --listen "localhost:$at"
}

# inherit FAMILY ADDRESS COMMAND...: execs the command with a listening socket, as systemd does.
inherit() {
	exec python3 -c 'if True:
	    import os, socket, sys
	    listener = socket.socket(getattr(socket, sys.argv[1]))
	    listener.bind(eval(sys.argv[2]))
	    listener.listen()
	    os.dup2(listener.fileno(), 3)
	    os.set_inheritable(3, True)
	    os.environ.update(LISTEN_FDS="1", LISTEN_PID=str(os.getpid()))
	    os.execvp(sys.argv[3], sys.argv[3:])' "$@"
}

# refuses_socket FAMILY ADDRESS
refuses_socket() {
	start web inherit "$@" bk-web
	wait_until 5 has_ended "${pid[web]}" || fail "the socket $2 was accepted" || return
	await web
	[ "$status" -eq 78 ] && grep 'is not a listening Unix socket' web.log
}

# bats test_tags=quick
@test "an inherited socket must be a Unix socket with permissions" {
	refuses_socket AF_INET '("127.0.0.1", 0)'
	refuses_socket AF_UNIX "'\\0bk-web-test-$$'"
}

@test "the page's files are served under a policy that allows only themselves" {
	local file page=$top/bk-read/bk-web/page
	start_web bk-web
	"${client[@]}" -D headers "$site" | cmp - "$page/index.html"
	grep -i '^Content-Type: text/html; charset=utf-8' headers
	grep -i "^Content-Security-Policy: default-src 'none'; script-src 'self'; style-src 'self';" headers
	grep -i "frame-ancestors 'none'" headers
	grep -i '^X-Content-Type-Options: nosniff' headers
	run -1 grep -i -e '^Access-Control' -e '^Set-Cookie' -e unsafe headers
	for file in "$page"/*.{js,css}; do
		"${client[@]}" -D headers "$site${file##*/}?x" | cmp - "$file"
		grep -iE '^Content-Type: text/(javascript|css)' headers
	done
}
