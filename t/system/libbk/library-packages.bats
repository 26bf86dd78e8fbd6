#!/usr/bin/env bats
# The Python package and the Go module, installed outside the checkout and used with the
# installed libbk. t/system/libbk/bindings has the programs that these tests run.
# limit: 300 s
# suite: ops

load ../../lib/shell/common
load ../../lib/shell/examples
load ../../lib/shell/library
load ../../lib/shell/damage
load ../../lib/shell/scenario

setup_file() {
	install_library "$BATS_FILE_TMPDIR/prefix"
	export CHECKOUT=$BATS_FILE_TMPDIR/checkout PYTHONPATH=$BATS_FILE_TMPDIR/site
	mkdir -p "$CHECKOUT/lib/api" "$CHECKOUT/t/system/libbk"
	cp -r "$top"/lib/api/{go,python} "$CHECKOUT/lib/api"
	cp -r "$top/t/system/libbk/bindings" "$CHECKOUT/t/system/libbk"
	git -C "$CHECKOUT" init -q
	git -C "$CHECKOUT" add .
	git -C "$CHECKOUT" -c user.name=test -c user.email=test@example.org commit -qm test
	pip wheel --wheel-dir "$BATS_FILE_TMPDIR" "$CHECKOUT/lib/api/python"
	pip install --target "$PYTHONPATH" "$BATS_FILE_TMPDIR"/bk-*-py3-none-any.whl
	export GOCACHE=$build/go GOPROXY=off GOFLAGS=-buildvcs=false
	go_scenario=$BATS_FILE_TMPDIR/scenario
	export go_scenario python_scenario=$CHECKOUT/t/system/libbk/bindings/use_package.py
	export bindings=$CHECKOUT/t/system/libbk/bindings
	(cd "$CHECKOUT/t/system/libbk/bindings" && go build -o "$go_scenario")
}

# This pip builds with the setuptools beside it, so it needs no network.
pip() {
	"$top/build/venv/bin/python3" -m pip -q --isolated "$1" --no-index --no-build-isolation \
	    --no-cache-dir "${@:2}"
}

start_servers() {
	new_cluster
	start_bookies 3
	start_hub h1
}

# during_outage COMMAND...: freezes the servers between two steps of a scenario.
during_outage() {
	start_servers
	start_silent_store
	start_scenario caller "$@" "${nowhere#cluster }"
	await_step caller ready
	suspend_process b1 b2 b3 h1
	resume_scenario caller
	await_step caller interrupted
	kill -CONT "${pid[b1]}" "${pid[b2]}" "${pid[b3]}" "${pid[h1]}"
	resume_scenario caller
	await caller
	[ "$status" -eq "${exits:-0}" ] || fail "$(<caller.out)"
}

@test "pip installs the package from a git URL, and its README's example runs" {
	local readme=$top/lib/api/python/README.md
	pip install --target site "git+file://$CHECKOUT#subdirectory=lib/api/python"
	[ -e site/bk/py.typed ]
	[ -d "site/bk-$(pkg-config --modversion bk).dist-info" ]
	code_block python "$readme" >example.py
	run -0 --separate-stderr env PYTHONPATH=site python3 -X dev example.py
	[[ $stderr != *Warning* && $stderr != *Traceback* ]]
	[ "$output" = "$(code_block text "$readme")" ]
}

@test "Python has an exception for each result, and reports mistakes with them" {
	grep -oP '^#define BK_\w+ \K[1-9][0-9]*\b' "$top/lib/api/bk.h" >results
	python3 "$python_scenario" results | diff results -
	python3 "$python_scenario" mistakes
}

@test "Ctrl-C interrupts each kind of call in Python" {
	# An interrupted "with" block abandons an entry.
	exits=120 during_outage python3 "$python_scenario" outage
}

@test "a Python signal handler can close a handle at any line of a call that uses it" {
	# The C library overwrites freed memory, so that reading a freed item fails the test.
	MALLOC_PERTURB_=1 timeout -s KILL 200 python3 "$python_scenario" close_in_handler
}

@test "Python exits cleanly while handles are open and threads wait for them" {
	run -0 python3 -X dev "$python_scenario" abandon
	[ -z "$output" ]
	[ "$(bk-read --recover log)" = "$(seq 0 999)" ]
}

# has_hundred LOG...: each log is closed, and has the entries of exits.py.
has_hundred() {
	local name
	for name; do
		bk-read "$name" >"$name.entries" && seq 0 99 | cmp - "$name.entries" || return
	done
}

@test "Python stores what exit hooks and children of multiprocessing submit" {
	prints_nothing python3 "$bindings/exits.py" hooks
	prints_nothing python3 "$bindings/exits.py" late_hook
	prints_nothing python3 -W ignore "$bindings/exits.py" children
	has_hundred hook logging late parent fork spawn thread late-thread
}

@test "a normal exit of Python outlasts an outage, and any other reports its entries" {
	local name patient=(return exit garbage caught)
	new_cluster
	start_bookies 3
	for name in "${patient[@]}" ctrl-c; do
		start_scenario "$name" python3 "$bindings/exits.py" end_by "$name"
	done
	start_scenario pool python3 "$bindings/exits.py" pool pool
	for name in "${patient[@]}" ctrl-c pool; do await_step "$name" ready; done
	suspend_process b1 b2 b3
	for name in "${patient[@]}"; do
		resume_scenario "$name"
		await_step "$name" submitted
	done
	resume_scenario ctrl-c
	finish_scenario pool
	await ctrl-c
	[ "$status" -eq 130 ]
	grep '^bk: ctrl-c: abandoned 100 submitted entries' ctrl-c.log
	grep '^bk: pool: abandoned 100 submitted entries' pool.log
	kill -CONT "${pid[b1]}" "${pid[b2]}" "${pid[b3]}"
	for name in "${patient[@]}"; do
		await "$name"
		[ "$status" -eq 0 ]
		[ ! -s "$name.log" ]
	done
	has_hundred "${patient[@]}"
}

# bats test_tags=release
@test "the setting timeout and Ctrl-C in asyncio limit the exit of Python" {
	local name
	new_cluster
	start_bookies 3
	echo | python3 "$bindings/exits.py" pool pool
	python3 "$bindings/exits.py" unusual_pools
	bk-add handled </dev/null
	has_hundred pool threaded handled
	start_scenario return python3 "$bindings/exits.py" end_by return 15s
	start_scenario asyncio python3 "$bindings/exits.py" end_by asyncio
	for name in return asyncio; do await_step "$name" ready; done
	suspend_process b1 b2 b3
	for name in return asyncio; do
		resume_scenario "$name"
		await "$name"
		[ "$status" -eq 120 ]
		grep "^bk: $name: abandoned 100 submitted entries" "$name.log"
	done
	grep 'the setting timeout' return.log
}

@test "the exit status of Python shows abandoned entries, however late the import is" {
	local way
	single_copy_cluster
	for way in hook:all after-hooks:normal garbage:normal; do
		run python3 -X "lazy_imports=${way#*:}" "$bindings/late_import.py" "${way%:*}" "${pid[b1]}"
		kill -CONT "${pid[b1]}"
		[[ $status = 120 && $output = *'abandoned 1 submitted entry'* ]] || fail "$way: $status: $output"
	done
}

@test "the exit status of Python shows abandoned entries, unless an error has" {
	local way ways=(return:120 garbage:120 exit:120 fork:1 forkserver:1 spawn:120 close:0
	    flush:0 block:0)
	single_copy_cluster
	for way in "${ways[@]%:*}"; do
		start_scenario "$way" python3 "$bindings/exits.py" abandon "$way"
		await_step "$way" ready
	done
	suspend_process b1
	for way in "${ways[@]%:*}"; do resume_scenario "$way"; done
	for way in "${ways[@]}"; do
		await "${way%:*}"
		[ "$status" -eq "${way#*:}" ] || fail "$way: $status"
		grep 'abandoned 100 submitted entries' "${way%:*}.log"
	done
}

@test "an interrupted read in Python skips neither an entry nor a gap" {
	single_copy_cluster
	numbered 1 3000 | bk-add log
	corrupt b1 'line0001500'
	give_up
	libbk_log gaps >expected
	grep -qx lost expected
	python3 "$bindings/reads.py" interrupted | cmp - expected
}

@test "Python threads that share a reader get each entry once, and keep their timeouts" {
	timeout -s KILL 200 python3 "$bindings/reads.py" shared
}

@test "a Python consumer can set its window, and learns when that is full" {
	hub-sub -s me --window 4096 -c 0 rows
	seq 5002 | hub-pub rows
	timeout -s KILL 250 python3 "$bindings/reads.py" window
}

@test "a Python consumer learns of the start and the end of an outage" {
	local name
	start_servers
	start_scenario caller python3 "$bindings/reads.py" outage
	await_step caller ready
	suspend_process h1
	for name in b1 b2 b3; do stop "$name" KILL; done
	resume_scenario caller
	await_step caller warned
	start_bookies 3
	kill -CONT "${pid[h1]}"
	finish_scenario caller
}

@test "bk.aio has the objects of bk, and a cancelled read consumes nothing" {
	prints_nothing python3 -W error "$bindings/use_aio.py" same_objects
	prints_nothing timeout -s KILL 200 python3 "$bindings/use_aio.py" cancellations
	code_block python3 "$top/lib/api/python/README.md" >example.py
	run -0 --separate-stderr python3 -W error example.py
	[[ $stderr != *Warning* && $stderr != *Traceback* ]]
	[ "$output" = "b'hello'" ]
}

@test "each kind of call in bk.aio can be cancelled, and waiting tasks take no threads" {
	exits=120 during_outage python3 "$bindings/use_aio.py" outage
	[ "$(bk-read --recover closing)" = kept ]
	grep '^bk: abandoned 1 message ' caller.log
}

@test "the example of the Go module's README runs in a module of its own" {
	local readme=$top/lib/api/go/README.md
	# No proxy knows the module, so the instructions must not query one.
	export GOPROXY=file:///dev/null
	go mod init example
	code_block go "$readme" >main.go
	code_block sh "$readme" | sh -e
	go build
	run -0 --separate-stderr ./example
	[ "$output" = "$(code_block text "$readme")" ]
}

@test "the Go example of libbk(3) stores its entry" {
	sed -n '/^package main/,/^\.Ed/p' "$top/man/libbk.3" | sed '$d' >hello.go
	grep '^go ' "$top/man/libbk.3" >script
	[ "$(bash -e script)" = hello ]
}

@test "a context ends each kind of call in Go, and waiting goroutines take no threads" {
	during_outage "$go_scenario"
}

@test "calls in Go share one timeout, hold up no other method, and log the outage" {
	start_servers
	suspend_process h1
	timeout -s KILL 200 "$go_scenario" crowd "tcp://127.0.0.1:${port[h1]}"
}

@test "the Python package and the Go module refuse an old libbk when they load" {
	echo 'const char *bk_version(void) { return "0.6.0"; }' >old.c
	echo 'BK_1 { global: bk_version; };' >old.map
	cc -shared -fPIC -Wl,--version-script=old.map -o libbk.so.1 old.c
	LD_LIBRARY_PATH=$dir run -1 python3 -c 'import bk'
	[[ ${lines[-1]} = 'ImportError: '*'it has the release 0.6.0; upgrade it' ]]
	LD_LIBRARY_PATH=$dir run -1 "$go_scenario"
	[[ $output = *"version \`BK_1.4' not found"* ]]
}
