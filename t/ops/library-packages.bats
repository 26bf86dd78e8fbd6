#!/usr/bin/env bats
# The Python package and the Go module, installed outside the checkout and used with the
# installed libbk. t/bindings has the programs that these tests run.
# limit: 300 s

load ../lib/shell/common
load ../lib/shell/library
load ../lib/shell/scenario

setup_file() {
	install_library "$BATS_FILE_TMPDIR/prefix"
	export CHECKOUT=$BATS_FILE_TMPDIR/checkout PYTHONPATH=$BATS_FILE_TMPDIR/site
	mkdir -p "$CHECKOUT/lib/api" "$CHECKOUT/t"
	cp -r "$top"/lib/api/{go,python} "$CHECKOUT/lib/api"
	cp -r "$top/t/bindings" "$CHECKOUT/t"
	git -C "$CHECKOUT" init -q
	git -C "$CHECKOUT" add .
	git -C "$CHECKOUT" -c user.name=test -c user.email=test@example.org commit -qm test
	pip wheel --wheel-dir "$BATS_FILE_TMPDIR" "$CHECKOUT/lib/api/python"
	pip install --target "$PYTHONPATH" "$BATS_FILE_TMPDIR"/bk-*-py3-none-any.whl
	# Debian's Go compiles its standard library much faster than later versions do.
	export PATH=/usr/lib/go/bin:$PATH GOCACHE=$build/go GOPROXY=off GOFLAGS=-buildvcs=false
	go_scenario=$BATS_FILE_TMPDIR/scenario
	export go_scenario python_scenario=$CHECKOUT/t/bindings/use_package.py
	(cd "$CHECKOUT/t/bindings" && go build -o "$go_scenario")
}

# Debian's pip builds with Debian's setuptools, so it needs no network.
pip() {
	/usr/bin/python3 -m pip -q --isolated "$1" --no-index --no-build-isolation \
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
	finish_scenario caller
}

@test "pip installs the package from a git URL, and its README's example runs" {
	local readme=$top/lib/api/python/README.md
	pip install --target site "git+file://$CHECKOUT#subdirectory=lib/api/python"
	[ -e site/bk/py.typed ]
	[ -d "site/bk-$(pkg-config --modversion bk).dist-info" ]
	code_block python "$readme" >example.py
	run -0 env PYTHONPATH=site python3 -X dev example.py
	[ "$output" = "$(code_block text "$readme")" ]
}

@test "Python has an exception for each result, and reports mistakes with them" {
	grep -oP '^#define BK_\w+ \K[1-9][0-9]*\b' "$top/lib/api/bk.h" >results
	python3 "$python_scenario" results | diff results -
	python3 "$python_scenario" mistakes
}

@test "Ctrl-C interrupts each kind of call in Python" {
	during_outage python3 "$python_scenario" outage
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

@test "the example of the Go module's README runs in a module of its own" {
	local readme=$top/lib/api/go/README.md
	# No proxy knows the module, so the instructions must not query one.
	export GOPROXY=file:///dev/null
	go mod init example
	code_block go "$readme" >main.go
	code_block sh "$readme" | sh -e
	go build
	run -0 ./example
	[ "$output" = "$(code_block text "$readme")" ]
}

@test "a context ends each kind of call in Go, and waiting goroutines take no threads" {
	during_outage "$go_scenario"
}
