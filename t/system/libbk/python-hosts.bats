#!/usr/bin/env bats
# The Python package inside gevent, eventlet, multiprocessing and web servers.
# limit: 300 s
# suite: ops

load ../../lib/shell/common
load ../../lib/shell/library
load ../../lib/shell/scenario

# This interpreter finds the packages of .ci/requirements.txt.
python=$top/build/venv/bin/python3
bindings=$top/t/system/libbk/bindings
readme=$top/lib/api/python/README.md

# bound_all_topics: opening the subscription "bounded" of any topic causes a warning.
bound_all_topics() {
	hub-sub -q -y -s bounded --bound 99999 -c 0 --match '*'
}

start_servers() {
	export PYTHONPATH=$top/lib/api/python LD_LIBRARY_PATH=$build/lib
	export PYTHONDONTWRITEBYTECODE=1 EVENTLET_NO_GREENDNS=yes
	new_cluster
	start_bookies 3
	start_hub h1
}

# succeeds PROGRAM ARGUMENT...: the program of t/system/libbk/bindings ends without a traceback.
succeeds() {
	timeout -s KILL 250 "$python" "$bindings/$1" "${@:2}" 2>errors ||
	    fail "$*: $(<errors)"
	run -1 grep -A 40 Traceback errors
}

# has_hundred LOG...: each log has the entries 0 to 99.
has_hundred() {
	local name
	for name; do
		bk-read --recover "$name" | cmp - <(seq 0 99) || return
	done
}

has_one_visit() {
	[ "$(hub-sub -s all --lag visits)" = 1 ]
}

# serves_requests MODULE ARGUMENT...: the web server listens on $web_port, and stores the
# messages of its requests, although it is stopped while the hub is down.
serves_requests() {
	hub-sub -s all -c 0 visits
	start web "$python" -m "$@"
	wait_until 200 listens "$web_port"
	curl -fsS "http://127.0.0.1:$web_port/0"
	wait_until 200 has_one_visit
	stop h1
	curl -fsS "http://127.0.0.1:$web_port/[1-9]"
	kill "${pid[web]}"
	wait_until 200 grep -qE 'Worker exiting|Waiting for application shutdown' web.log
	start_hub h1
	await web
	run -1 grep -E 'Traceback|abandoned' web.log
	hub-sub -s all --drain visits | cmp - <(seq -f /%g 0 9)
}

# responds STATUS PAGE
responds() {
	[ "$(curl -s -m 60 -o /dev/null -w '%{http_code}' "http://127.0.0.1:$web_port/$2")" = "$1" ]
}

stores_visit() {
	responds 204 "$1" || return
	hub-sub -s all --drain visits | grep -x "/$1"
}

# survives_outage EXAMPLE MODULE ARGUMENT...: the web server recovers from two outages that
# outlast its timeout. It starts during the first one.
survives_outage() {
	local page
	code_block "python $1" "$readme" | sed 's/timeout="1min"/timeout="2s"/' >web.py
	hub-sub -s all -c 0 visits
	for page in first second; do
		stop h1
		[ $page = second ] || start web "$python" -m "${@:2}"
		wait_until 120 responds 500 outage
		start_hub h1
		wait_until 120 stores_visit $page
	done
	stop web
	grep 'visits: abandoned' web.log
}

@test "Python's import changes nothing, and its threads take no signal and end" {
	start_servers
	succeeds guest.py footprint
}

@test "Python catches SIGTERM only in a daemonic child that has a handle" {
	start_servers
	succeeds guest.py children
}

@test "SIGTERM closes the handles of a Python child, and ends it even in a long call" {
	local name
	start_servers
	for name in fork/fork spawn/spawn forkserver/forkserver \
	    fork/{restored,aio,chained,regex,reading}; do
		succeeds guest.py terminate "${name%/*}" "${name#*/}"
		has_hundred "${name#*/}"
	done
	succeeds guest.py terminate fork runaway
}

@test "a stop request uses the last preparation of its process, or kills the process" {
	start_servers
	succeeds guest.py stop_requests
}

@test "greenlets share Python's handles, whenever the program patches" {
	local name
	start_servers
	for name in {gevent,eventlet}-{first,imported,connected}; do
		bound_all_topics
		succeeds green.py "${name%-*}" "${name#*-}" share
	done
}

@test "other greenlets run during an outage, and the exit stores their entries" {
	local name names=({gevent,eventlet}-{first,imported})
	start_servers
	for name in "${names[@]}"; do
		start_scenario "$name" "$python" "$bindings/green.py" \
		    "${name%-*}" "${name#*-}" outage
		await_step "$name" ready
	done
	suspend_process b1 b2 b3 h1
	for name in "${names[@]}"; do resume_scenario "$name"; done
	for name in "${names[@]}"; do await_step "$name" submitted; done
	kill -CONT "${pid[b1]}" "${pid[b2]}" "${pid[b3]}" "${pid[h1]}"
	for name in "${names[@]}"; do
		await "$name"
		[ "$status" -eq 0 ]
		run -1 grep -E 'Traceback|abandoned' "$name.log"
		has_hundred "$name"-{kept,closed,dropped}
	done
}

@test "a forked child of a patched Python program stores its entries" {
	local name
	start_servers
	for name in gevent eventlet; do
		succeeds green.py "$name" first children
		has_hundred "$name"-first-{child,thread}
	done
}

@test "the README's application loses nothing when gunicorn stops" {
	local options web_port
	start_servers
	code_block 'python wsgi' "$readme" >web.py
	for options in sync gevent 'gevent --preload'; do
		web_port=$(free_port)
		# shellcheck disable=SC2086 # a list of options
		serves_requests gunicorn --bind "127.0.0.1:$web_port" --timeout 0 --keep-alive 0 \
		    --graceful-timeout 600 --config python:web --worker-class $options web:app
	done
}

@test "the README's application loses nothing when uvicorn stops" {
	local web_port
	start_servers
	code_block 'python asgi' "$readme" >web.py
	web_port=$(free_port)
	serves_requests uvicorn --port "$web_port" web:app
}

@test "the README's gunicorn application works again after a long outage" {
	local web_port
	start_servers
	web_port=$(free_port)
	survives_outage wsgi gunicorn --bind "127.0.0.1:$web_port" --timeout 0 --keep-alive 0 \
	    --config python:web --worker-class gevent web:app
}

@test "the README's uvicorn application works again after a long outage" {
	local web_port
	start_servers
	web_port=$(free_port)
	survives_outage asgi uvicorn --port "$web_port" web:app
}

@test "a late request of the README's uvicorn application keeps the new appender" {
	start_servers
	hub-sub -s all -c 0 visits
	code_block 'python asgi' "$readme" >web.py
	PYTHONPATH=$PYTHONPATH:$PWD succeeds late_request.py
	hub-sub -s all --drain visits | cmp - <(printf '%s\n' /early /late)
}

@test "a failed publish of bk.aio does not keep its caller's appender" {
	start_servers
	hub-sub -s x -c 0 t
	BK_LOSSY=0 succeeds guest.py failed_publish
}

@test "Python shows warnings by default, and they cannot feed a handler that publishes" {
	local route
	start_servers
	bound_all_topics
	run -0 "$python" -c 'import bk; bk.connect().subscribe("t", "bounded")'
	[[ $output == *'bk: t: '*'--bound'* ]]
	for route in direct queue thread; do
		start_scenario "$route" "$python" "$bindings/guest.py" feedback "$route"
		wait_until 250 grep -q '^bk: .*--bound' "$route.log"
		finish_scenario "$route"
	done
	run -1 grep -e --bound direct.out queue.out
	[ "$(wc -l <thread.out)" -le 21 ]
	succeeds guest.py log_file
	[ ! -s errors ]
}

@test "a topic stores the messages of bk.aio in the order of the calls" {
	start_servers
	hub-sub -s x -c 0 t
	succeeds guest.py order
}
