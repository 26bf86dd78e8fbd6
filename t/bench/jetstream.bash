# jetstream.bash: compares topics and work queues with NATS JetStream. Each side keeps one
# synced copy. Loaded by run.
# shellcheck shell=bash disable=SC2154

jetstream=$PWD/build/bench/jetstream

# Debian's nats-server lacks atomic batches, which are its fastest way to publish with
# syncs. The server and the client are therefore built from source.
build_jetstream() (
	export GOBIN=$jetstream/bin CGO_ENABLED=0
	mkdir -p "$jetstream" && cp t/bench/jetstream/*.go "$jetstream" && cd "$jetstream" &&
	    go install github.com/nats-io/nats-server/v2@v2.15.4 &&
	    { [ -e go.mod ] || go mod init jetstream; } &&
	    go get github.com/nats-io/nats.go@v1.56.0 && go vet && go install -buildvcs=false
) >&2

# The worker of the Go module is a program of its own, so that the client of NATS is
# built without cgo.
build_go_worker() (
	cd t/bench/jetstream/worker &&
	    PKG_CONFIG_PATH=$bin/../lib/pkgconfig go build -buildvcs=false -o "$jetstream/bin"
) >&2

# Starts a server and sets $NATS_URL.
start_jetstream() {
	NATS_URL=127.0.0.1:$(t/lib/shell/free-port)
	printf 'listen: "%s"\njetstream { store_dir: "%s", sync_interval: always }\n' \
	    "$NATS_URL" "$dir/nats" >"$dir/nats.conf"
	nats-server -c "$dir/nats.conf" >"$dir/nats.log" 2>&1 &
	pids+=($!)
	for _ in $(seq 300); do
		grep -q 'Server is ready' "$dir/nats.log" && return
		sleep 0.1
	done
	die "nats-server did not start"
}

create_on_both_sides() {
	{ hub-sub -s reader -c 0 "$1" && jetstream create "$1"; } || die "cannot create $1"
}

prints_messages() { "$@" | cmp - "$dir/messages"; }

# compare_workers JOBS WINDOW TARGET_OF_HUB_SUB TARGET_OF_GO
compare_workers() {
	local topic=jobs-$2-$round theirs name
	create_on_both_sides "$topic"
	head -n "$1" "$dir/messages" >"$dir/jobs"
	{ hub-pub "$topic" "$dir/jobs" && jetstream publish "$topic" <"$dir/jobs"; } ||
	    die "cannot publish the jobs"
	theirs=$(duration jetstream work "$topic" "$1" "$2")
	compare "ms for JetStream's jobs, window $2" hub-sub "$theirs" \
	    "$(duration jetstream hub-work "$topic" "$1" "$2")" "$3"
	# The Go module gets its own topic, so that no earlier reader has warmed a cache.
	{ hub-sub -s reader -c 0 "go-$topic" && hub-pub "go-$topic" "$dir/jobs"; } ||
	    die "cannot publish the jobs"
	compare "ms for nats.go's jobs, window $2" "Go module" "$theirs" \
	    "$(LD_LIBRARY_PATH=$bin/../lib duration go-worker "go-$topic" "$1" "$2")" "$4"
	for name in "$topic" "go-$topic"; do
		[ "$(hub-sub -s reader --lag "$name")" = 0 ] || die "jobs are unfinished"
	done
}

measure_jetstream() {
	local -x PATH=$jetstream/bin:$bin:$PATH BK_CLUSTER=local:$dir/store NATS_URL
	local count=100000
	build_jetstream || die "cannot build NATS, which needs Go 1.26 or later"
	build_go_worker || die "cannot build the Go worker"
	reset_servers
	start_bookie b1
	start_hub h1
	start_jetstream
	access_log $count >"$dir/messages"
	while next_round 5; do
		create_on_both_sides "bulk-$round"
		compare "ms for JetStream to publish" hub-pub \
		    "$(duration jetstream publish "bulk-$round" <"$dir/messages")" \
		    "$(duration hub-pub "bulk-$round" "$dir/messages")" ">= 5"
		compare "ms for JetStream to consume" hub-sub \
		    "$(duration prints_messages jetstream consume "bulk-$round" $count)" \
		    "$(duration prints_messages hub-sub -s reader -c $count "bulk-$round")" ">= 5"
		compare_workers 5000 1 ">= 0.8" ">= 1"
		compare_workers $count 256 ">= 1" ">= 2"
	done
	reset_servers
}
