# Helpers that start bk-web and query it with curl. Load this file after common.bash.
# shellcheck shell=bash disable=SC2034,SC2154 # variables for the tests, and of common.bash

# start_web COMMAND...: starts the command as the job "web". Sets $site, $token and the array
# $client, which is a curl command that can reach the site.
start_web() {
	start web "$@"
	wait_until 60 has_printed_address
	local address
	address=$(<web.out)
	client=(curl -sS -N --noproxy '*' -m 120)
	case $address in
	http://*) site=${address%#*} token=${address#*#token=} ;;
	unix:*) site=http://localhost/ token=none client+=(--unix-socket "${address#unix:}") ;;
	*) fail 'bk-web printed no address' ;;
	esac
}

has_printed_address() {
	[ -s web.out ] || has_ended "${pid[web]}"
}

# start_web_with SCRIPT [OPTION...]: starts a copy of bk-web whose bk-read and bk-ledger are this
# shell script.
start_web_with() {
	mkdir bin
	ln -s "$build/lib" lib
	cp "$(command -v bk-web)" bin
	printf '#!/bin/bash\n%s\n' "$1" >bin/bk-read
	chmod +x bin/bk-read
	ln -s bk-read bin/bk-ledger
	start_web bin/bk-web "${@:2}"
}

# query PATH BODY [CURL_OPTION...]: prints the response.
query() {
	"${client[@]}" -H "Bk-Token: $token" --data-binary "$2" "${@:3}" "$site$1"
}

# start_query NAME BODY: runs bk-read in the background, through a client that "stop" ends.
start_query() {
	start "$1" "${client[@]}" -H "Bk-Token: $token" --data-binary "$2" "${site}read"
}

# is_refused STATUS TEXT COMMAND...: the command, which runs curl, gets one line with this text.
is_refused() {
	local status
	status=$("${@:3}" -o refusal -w '%{http_code} %{content_type}')
	[[ $status = "$1 text/plain; charset=utf-8" && $(<refusal) = *"$2"* ]] ||
	    fail "expected the refusal $1 '$2', but got $status: $(head -c 300 refusal)"
}

# has_searches N: the job "web" has this many children.
has_searches() {
	[ "$(ps -o pid= --ppid "${pid[web]}" | wc -l)" -eq "$1" ]
}
