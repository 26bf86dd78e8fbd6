#!/usr/bin/env bats
# The messages and workers of the Go module, and the examples of its README that use them.
# library-packages.bats tests its installation and its behaviour in outages.
# limit: 200 s
# suite: ops

# shellcheck disable=SC2154 # variables of common.bash
load ../../lib/shell/common
load ../../lib/shell/library

setup_file() {
	install_library "$BATS_FILE_TMPDIR/prefix"
	export GOCACHE=$build/go GOPROXY=off GOFLAGS=-buildvcs=false
	export CHECKOUT=$BATS_FILE_TMPDIR/checkout readme=$top/lib/api/go/README.md
	# Go's cache does not notice a change of bk.h, but it compiles a new folder afresh.
	mkdir -p "$CHECKOUT/lib/api" "$CHECKOUT/t/system/libbk"
	cp -r "$top/lib/api/go" "$CHECKOUT/lib/api"
	cp -r "$top/t/system/libbk/bindings" "$CHECKOUT/t/system/libbk"
	# This enables cgo's complete pointer checks.
	export GOEXPERIMENT=cgocheck2
	(cd "$CHECKOUT/t/system/libbk/bindings/queues" &&
	    go test -c -vet=off -o "$BATS_FILE_TMPDIR/tests")
}

setup() {
	enter_own_folder
	new_cluster
	start_bookies 3
	start_hub h1
}

# go_tests PATTERN: runs tests of t/system/libbk/bindings/queues.
go_tests() {
	GOMAXPROCS=4 MALLOC_PERTURB_=1 "$BATS_FILE_TMPDIR/tests" -test.v \
	    -test.timeout 10m -test.run "$1" >tests.out 2>&1 || fail "$(<tests.out)"
	grep -q '^--- PASS' tests.out
}

# Prints the README's first program, with the other examples at the end of main().
readme_program() {
	code_block go "$readme" | sed 's|^\t"log"$|&; "os/signal"; "syscall"; "time"|; $d'
	code_block 'go fragment' "$readme"
	echo 'ctx, _ = signal.NotifyContext(ctx, syscall.SIGTERM)'
	code_block 'go worker' "$readme"
	cat <<-'EOF'
	}

	func send(ctx context.Context, to string, text []byte) error {
		if to == "" {
			return errors.New("no recipient")
		}
		fmt.Println(to, string(text))
		return nil
	}
	EOF
}

@test "Go has headers, delays, patterns, starting points, the lag and lists of logs" {
	go_tests 'TestMessage|TestLog'
}

@test "Go workers finish, retry, reject and hand back jobs, and log the stack of a panic" {
	go_tests TestWork
	grep -A 20 'panic: boom$' tests.out | grep workers_test.go
}

@test "Go consumers log stored filters and lost results, unless the program sets a logger" {
	local name
	"$BATS_FILE_TMPDIR/tests" -test.list TestWarning >names
	[ -s names ]
	for name in $(<names); do go_tests "^$name\$"; done
}

@test "a first call waits for a hub that is restarting, logs that once, and holds up no log" {
	hub-sub -s reader -c 0 TestFirstCall
	stop h1
	start caller env MALLOC_PERTURB_=1 "$BATS_FILE_TMPDIR/tests" -test.run TestFirstCall
	wait_until 120 grep -q 'the log is written' caller.out
	start_hub h1
	await caller
	[ "$status" -eq 0 ] || fail "$(<caller.out)"
}

@test "the README's examples run, and its worker logs failures and outlasts a restart" {
	go mod init example
	readme_program >main.go
	code_block sh "$readme" | sh -e
	go build
	hub-sub -s senders -c 0 mail
	hub-pub --header to=ann -m hello mail
	start example ./example
	wait_until 120 grep -q 'ann hello' example.out
	{ code_block text "$readme"; sed -n 's|.*// Prints: ||p' "$readme"; echo ann hello; } |
	    diff - example.out
	stop h1
	start_hub h1
	hub-pub -m anonymous mail
	wait_until 120 grep -q 'no recipient' example.log
	kill -TERM "${pid[example]}"
	await example
	[ "$status" -eq 0 ]
}
