#!/usr/bin/env bats
# bk-web streams the output of its commands, limits them, and ends them with their connections.
# files: in memory

# shellcheck disable=SC2016,SC2154 # inner shells; variables of the helpers
load ../../lib/shell/common
load ../../lib/shell/web-server

follow='{"options":[["follow-name"]],"logs":["app"]}'

@test "a response has the lines of the equivalent command, its warnings and its status" {
	seq 100000 | bk-add -q app
	start_web bk-web
	query read '{"logs":["app"]}' | cmp - <(bk-read -J app && echo '["exit",0]')
	query read '{"logs":["app"]}' --http1.0 -H 'Connection: keep-alive' |
	    cmp - <(bk-read -J app && echo '["exit",0]')
	query logs '{}' | cmp - <(bk-ledger logs -J && echo '["exit",0]')
	run -0 query read '{"options":[["find","77"],["tally"]],"logs":["app","nowhere"]}'
	[ "$(grep '^{' <<<"$output")" = "$(bk-read -J --find 77 --tally app nowhere)" ]
	[[ $output = *'["stderr","bk-read: nowhere: no such named log'* ]]
	[ "${lines[-1]}" = '["exit",66]' ]
	[ ! -s web.log ]
}

@test "markup, control characters and invalid UTF-8 stay inside JSON strings" {
	local name=$'a\xe2\x80\xaeb'
	printf '%s\0' '<script>alert(1)</script>' $'x\n["exit",0]\r\n\x1b[2J' $'\xff\xc3(' \
	    $'{"<img src=x>\\u0001":"<b>","\xff":1}' | tee entries | bk-add -q -0 "$name"
	start_web bk-web
	{
		query read "{\"options\":[[\"fields\"]],\"logs\":[\"$name\"]}" -D headers
		query read "{\"options\":[[\"tally\"],[\"format\",\"%s\"]],\"logs\":[\"$name\"]}"
		query read '{"options":[["since","<b>\n[\"exit\",0]\u001b"]],"logs":["app"]}'
		query logs '{}'
	} >got
	grep -i '^Content-Type: application/x-ndjson' headers
	iconv -f UTF-8 -t UTF-8 got >/dev/null
	run -1 grep -P '[\x00-\x1f]' got
	[ "$(jq -c 'arrays | select(.[0] == "exit") | .[1]' got | xargs)" = '0 0 64 0' ]
	[ "$(head -n 2 got | jq -j '.payload + "\u0000"' | cksum)" = "$(head -zn 2 entries | cksum)" ]
	[ "$(tail -n 2 got | head -n 1 | jq -r .name)" = "$name" ]
}

@test "a warning never splits a line of output, and its invalid UTF-8 is replaced" {
	start_web_with 'printf "{\"a\":"; printf "bad \xff\e\n" >&2
	    until [ -e go ]; do sleep 0.05; done; echo "1}"'
	start_query client '{}'
	wait_until 60 test -s client.out
	touch go
	await client
	[ "$(<client.out)" = '["stderr","bad \ufffd\u001b"]'$'\n{"a":1}\n["exit",0]' ]
}

# bats test_tags=quick
@test "a command cannot forge the end, and a closed connection ends an idle one" {
	start_web_with 'echo {}; [ $# = 1 ] || echo "[\"exit\",0]"; exec sleep 600' --max-searches 1
	start_query idle '{}'
	wait_until 60 test -s idle.out
	is_refused 503 'limit of 1 searches' query read '{"logs":["a"]}' -m 5
	stop idle
	wait_until 10 has_searches 0
	run query read '{"logs":["forged"]}' -m 10
	[[ ${lines[1]} = '["error","The command printed'* ]] || fail "forged: $output"
	[ "${lines[2]}" = '["exit",70]' ]
}

@test "a follower gets new entries, also after a long pause, and ends with its connection" {
	bk-add -q -m first app
	# Only bk-web's clock runs fast, so that each of its timeouts passes within a second.
	start_web_with "unset LD_PRELOAD; exec '$(command -v bk-read)' \"\$@\""
	stop web
	start_web env LD_PRELOAD="$(clock_preload)" FAKETIME='+0 x200' bin/bk-web
	start_query follower "$follow"
	wait_until 60 grep -q first follower.out
	# The server closes this silent connection when its timeout expires.
	site=${site%/}
	timeout 60 cat <"/dev/tcp/127.0.0.1/${site##*:}" >/dev/null
	bk-add -m second app
	wait_until 60 grep -q second follower.out
	stop follower
	wait_until 60 has_searches 0
}

@test "a command that ignores SIGTERM is killed, and a killed one is reported" {
	start_web_with 'trap "" TERM; echo "{\"pid\":$$}"; printf "{\"cut"; exec sleep 600'
	start_query client '{}'
	wait_until 60 test -s client.out
	stop client
	wait_until 60 has_searches 0
	start_query client '{}'
	wait_until 60 test -s client.out
	kill -KILL "$(jq .pid client.out)"
	await client
	[ "$(tail -n +2 client.out)" = '["error","The search was ended by signal 9 (Killed)."]
["exit",137]' ]
}

@test "no search outlives bk-web, and its response stays incomplete" {
	local signal
	start_web_with 'echo "{\"pid\":$$}"; exec sleep 600'
	for signal in TERM KILL; do
		start_query client '{}'
		wait_until 60 test -s client.out
		stop web $signal
		[[ $signal:$status = TERM:0 || $signal:$status = KILL:137 ]]
		await client
		wait_until 60 has_ended "$(jq .pid client.out)"
		start_web bin/bk-web
		run -1 grep exit client.out
	done
}

# has_stalled PID: the process has written nothing since the last call.
has_stalled() {
	local before=${written:-}
	written=$(grep ^wchar "/proc/$1/io")
	[[ $written = "$before" && $(<"/proc/$1/wchan") = *pipe_write ]]
}

@test "a client that does not read blocks its own search, and loses nothing" {
	start_web_with '[ $# = 1 ] || exit 0; echo $$ >child; exec seq -f "{\"n\":%.0f}" 3000000'
	mkfifo response
	exec 7<>response
	start client "${client[@]}" -H "Bk-Token: $token" -d '{}' -o response "${site}read"
	wait_until 60 test -s child
	wait_until 60 has_stalled "$(<child)"
	[ "$(query read '{"logs":["other"]}')" = '["exit",0]' ]
	[ "${written#* }" -lt 20000000 ]
	head -n 3000001 <&7 | cmp - <(seq -f '{"n":%.0f}' 3000000 && echo '["exit",0]')
}

@test "the largest entry passes, and an endless line ends the search" {
	head -c 5242000 /dev/zero | tr '\0' '\1' | bk-add -q app
	start_web bk-web
	query read '{"logs":["app"]}' | cmp - <(bk-read -J app && echo '["exit",0]')
	stop web
	start_web_with 'exec cat /dev/zero'
	run -0 query read '{}'
	[[ ${lines[0]} = '["error","An entry needs more than 64 MiB'* ]]
	[ "${lines[1]}" = '["exit",70]' ]
	wait_until 60 has_searches 0
}

@test "a missing command is reported" {
	start_web_with :
	rm bin/bk-read
	run -0 query read '{}'
	[[ ${lines[0]} = '["stderr","bk-web: cannot run '*'/bin/bk-read: No such file'* ]]
	[ "${lines[1]}" = '["exit",69]' ]
}

descriptors() {
	find "/proc/${pid[web]}/fd" -mindepth 1 | wc -l
}

@test "clients that leave at random moments leave no process or descriptor behind" {
	local before
	start_web_with 'echo warning >&2; exec seq -f "{\"n\":%.0f}" "${2#--count=}"'
	[ "$(query read '{"options":[["count","0"]]}' | tail -n 1)" = '["exit",0]' ]
	before=$(descriptors)
	python3 - "$site" "$token" "$RANDOM" <<-'END'
		import random, socket, struct, sys, urllib.parse
		site = urllib.parse.urlsplit(sys.argv[1])
		rng = random.Random(sys.argv[3])
		clients = []
		for _ in range(200):
		    body = '{"options":[["count","%d"]]}' % 10 ** rng.randrange(8)
		    request = (f"POST /read HTTP/1.{rng.randrange(2)}\r\nHost: localhost\r\n"
		               f"Bk-Token: {sys.argv[2]}\r\nContent-Length: {len(body)}\r\n\r\n{body}")
		    clients.append(socket.create_connection((site.hostname, site.port), 60))
		    clients[-1].sendall(request.encode() * rng.choice([1, 1, 2]))
		    if len(clients) > 5:
		        with clients.pop(rng.randrange(6)) as client:
		            for _ in range(rng.randrange(4)):
		                client.recv(100000)
		            if rng.randrange(2):
		                client.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
	END
	wait_until 60 has_searches 0
	wait_until 60 eval '[ "$(descriptors)" -le "$before" ]'
	stop web
	[ "$status" -eq 0 ]
}
