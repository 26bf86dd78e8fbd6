# Every bats file loads this first. Each test then runs in its own folder, with the
# built programs in PATH, a private HOME and no cluster configured. The processes
# that a test starts are killed when it ends, and their logs are shown if it fails.
#
# $BK_TEST_STORE selects the metadata store, local (embedded) or zk; see new_cluster.
# A file that defines its own setup or teardown calls enter_own_folder,
# leave_own_folder, start_store and stop_store itself.
# shellcheck shell=bash disable=SC2034

bats_require_minimum_version 1.5.0

top=$(cd "${BASH_SOURCE[0]%/*}/../../.." && pwd)
build=$(cd "$top" && exec realpath -m "${BUILD:-build}")
data=$top/t/lib/data
store=${BK_TEST_STORE:-local}
PATH=$build/bin:$build/t/helper:$PATH
# $PROGRAMS_DIR selects other programs than the built ones, such as a release's.
[ -z "${PROGRAMS_DIR:-}" ] || PATH=$(cd "$top" && exec realpath -e "$PROGRAMS_DIR"):$PATH
export PATH
# shellcheck source=/dev/null
. "$top/t/lib/shell/malloc.bash"

declare -gA pid port

# The locale also affects how bash parses the test cases, so setup would be too late.
export LC_ALL=C.UTF-8
unset LANGUAGE

# Nothing writes to this pipe, so a read with a timeout sleeps without a new process.
idle_pipe=${BATS_RUN_TMPDIR:-$PWD}/idle
[ -p "$idle_pipe" ] || mkfifo "$idle_pipe"

# bats records the call stack before every command, which takes far longer than most
# commands do. This function makes it record the stack only when a command fails. It
# records twice because the error trap may discard the latest record. These are
# internals of bats, so other versions than the tested one are left unchanged.
trace_failures_only() {
	[[ $BATS_VERSION = 1.8.* ]] && declare -F bats_debug_trap >/dev/null || return 0
	# shellcheck disable=SC2016 # expanded by the trap
	local record='bats_debug_trap "$BASH_SOURCE"'
	trap - DEBUG
	# shellcheck disable=SC2064 # expand the local variable now
	trap "BATS_ERROR_STATUS=\${BATS_ERROR_STATUS:-\$?}; $record; $record; bats_error_trap" ERR
	BATS_DEBUG_LAST_STACK_TRACE=() BATS_DEBUG_LASTLAST_STACK_TRACE=()
}

setup_file() {
	start_store
}

teardown_file() {
	stop_store
}

setup() {
	enter_own_folder
}

teardown() {
	leave_own_folder
}

# Starts the ZooKeeper server that the tests of a file share, if they need one.
start_store() {
	trace_failures_only
	[ "$store" != zk ] || start_zookeeper
}

stop_store() {
	[ "$store" != zk ] || stop_zookeeper
}

enter_own_folder() {
	trace_failures_only
	cd "$BATS_TEST_TMPDIR" || return
	dir=$PWD
	mkdir home
	# Every run makes the same random choices, unless $SEED selects others. A subshell
	# draws a new seed, so it must not use $RANDOM without assigning it first.
	RANDOM=${SEED:-1}
	export HOME=$dir/home
	export XDG_STATE_HOME=$HOME/state XDG_CONFIG_HOME=$HOME/config
	unset BK_CLUSTER BK_CONFIG BK_PASSWORD_FILE HUB XDG_RUNTIME_DIR \
	    NOTIFY_SOCKET LISTEN_FDS LISTEN_PID LISTEN_FDNAMES JOURNAL_STREAM
	local reports="log_path=$dir/sanitizer"
	# The link order is not verified because libfaketime is preloaded.
	ASAN_OPTIONS+=:$reports:abort_on_error=1:detect_leaks=1
	export ASAN_OPTIONS=$ASAN_OPTIONS:verify_asan_link_order=0
	export UBSAN_OPTIONS=$reports:abort_on_error=1:print_stacktrace=1
	export LSAN_OPTIONS=$reports
}

# LeakSanitizer tries ptrace in a child, and prints these two lines by mistake if it does not
# get the child's status. It still searches for leaks, and reports a failure of that search.
has_sanitizer_report() {
	compgen -G "$dir/sanitizer.*" >/dev/null &&
	    grep -qvE '^==[0-9]+==(WARNING: ptrace appears to be blocked|Child exited with)' \
		"$dir"/sanitizer.*
}

# A daemon's sanitizer report fails the test that started it.
leave_own_folder() {
	{
		# A child that has not executed its program yet is invisible to reap.
		# shellcheck disable=SC2046 # a list of process ids
		kill -KILL $(jobs -rp) || :
		"$top/t/lib/shell/reap" "$dir"
		wait
	} 2>/dev/null
	if [ -z "${BATS_TEST_COMPLETED:-}" ]; then
		show_logs "$dir"/*.log "$dir"/home/state/bk/*.log
	fi
	if has_sanitizer_report; then
		show_logs "$dir"/sanitizer.*
		return 1
	fi
}

show_logs() {
	local log
	for log; do
		[ -s "$log" ] || continue
		echo "--- ${log#"$dir"/}"
		tail -n 40 "$log"
	done
}

# clock_preload: prints the value of LD_PRELOAD with which a program takes its time
# from the FAKETIME variables of libfaketime.
clock_preload() {
	echo "$build/t/preload/no_semaphores.so" /usr/lib/*/faketime/libfaketimeMT.so.1
}

# with_clock SPEC COMMAND...: runs the command with a wrong clock. For example, the
# SPEC +1d is a day ahead, and '+0 x60' runs 60 times too fast.
with_clock() {
	LD_PRELOAD=$(clock_preload) FAKETIME=$1 "${@:2}"
}

# shuffled WORD...: prints the words in an order that depends only on $SEED.
shuffled() {
	perl -MList::Util=shuffle -le 'srand shift; print for shuffle @ARGV' "${SEED:-1}" "$@"
}

# fail TEXT: fails the test with a message.
fail() {
	echo "$*" >&2
	return 1
}

# wait_until SECONDS COMMAND...: tries the command until it succeeds.
wait_until() {
	local limit=$1 wait_began=${EPOCHREALTIME/[.,]/} waited_ms pause
	shift
	until "$@"; do
		waited_ms=$(((${EPOCHREALTIME/[.,]/} - wait_began) / 1000))
		if ((waited_ms > limit * 1000)); then
			fail "timed out after $limit s waiting for: $*"
			return
		fi
		# A long wait polls less often, to leave the processors to others.
		printf -v pause 0.%03d $((waited_ms < 1920 ? 10 + waited_ms / 8 : 250))
		read -r -t "$pause" pause <>"$idle_pipe" || :
	done
}

# prints_nothing COMMAND...: the command succeeds and has no standard output.
prints_nothing() {
	local output
	output=$("$@") && [ -z "$output" ]
}

# Makes "jq -e" fail on empty input, as it does since jq 1.7. Otherwise, the check of a
# command's output would pass if the command crashed.
jq() {
	local results
	if [[ ! " $* " =~ \ (-[a-zA-Z]*e[a-zA-Z]*|--exit-status)\  ]]; then
		command jq "$@"
		return
	fi
	results=$(command jq "$@") || return
	[ -n "$results" ] || return 4
	printf '%s\n' "$results"
}

# start NAME COMMAND...: runs the command in the background, with standard output in
# NAME.out, standard error in NAME.log and its process id in ${pid[NAME]}.
start() {
	local name=$1
	shift
	[ ! -e "$name.ready" ] || rm -f "$name.ready"
	: >"$name.out" 2>"$name.log" # both are empty before the caller looks at them
	"$@" </dev/null >"$name.out" 2>"$name.log" 3>&- 4>&- &
	pid[$name]=$!
}

# stop NAME [SIGNAL]: signals the process, which may already have exited, and sets
# $status to its exit status.
stop() {
	kill "-${2:-TERM}" "${pid[$1]}" 2>/dev/null || :
	await "$1"
}

# await NAME: waits up to a minute for the process to exit, and sets $status.
await() {
	status=0
	wait_until 60 has_ended "${pid[$1]}" || return
	wait "${pid[$1]}" 2>/dev/null || status=$?
	unset "pid[$1]"
}

# suspend_process NAME...: stops the processes until kill -CONT. It picks a moment when
# they do not hold the embedded store's lock, which would block all other programs.
suspend_process() {
	local name
	for name; do
		wait_until 60 stop_outside_store "${pid[$name]}" || return
	done
}

stop_outside_store() {
	kill -STOP "$1" || return 0
	wait_until 60 is_stopped "$1" || return
	holds_store "$1" || return 0
	kill -CONT "$1"
	return 1
}

# is_stopped PID: all threads of the process are stopped, or it has exited.
is_stopped() {
	! grep -hs '^State:' "/proc/$1"/task/*/status |
	    grep -qv 'stopped\|zombie'
}

holds_store() {
	local lock=${BK_CLUSTER#local:}/writer
	[ -e "$lock" ] &&
	    grep -q " $1 [^ ]*:$(stat -c %i "$lock") " /proc/locks
}

# hold_store: starts the process "holder", which takes the embedded store's write lock
# and then stops itself.
hold_store() {
	# shellcheck disable=SC2016 # Perl variables
	start holder perl -MFcntl -e 'open(F, "+<", $ARGV[0]) or die;
	    my $lock = pack("s x62", F_WRLCK);
	    fcntl(F, F_SETLKW, $lock) or die;
	    kill STOP => $$' "${BK_CLUSTER#local:}/writer"
	wait_until 60 is_stopped "${pid[holder]}"
}

# has_ended PID: the process does not exist, or all its threads have exited. Its locks
# and sockets stay open until then, even if its main thread is already a zombie.
has_ended() {
	local file stat
	for file in "/proc/$1"/task/*/stat; do
		{ read -r stat <"$file"; } 2>/dev/null || continue
		[[ ${stat##*) } = [ZX]* ]] || return 1
	done
}

# free_port: prints a TCP port that no other test uses.
free_port() {
	"$top/t/lib/shell/free-port"
}

# Sets BK_CLUSTER to a new cluster without bookies, on the store under test.
new_cluster() {
	case $store in
	local)
		export BK_CLUSTER=local:$dir/cluster
		;;
	zk)
		export BK_CLUSTER=zk://$ZK/cluster-$BATS_TEST_NUMBER-$RANDOM
		bk-ledger cluster init
		;;
	esac
}

# start_bookie NAME [OPTION...]: starts a bookie and waits until it is ready. The
# same name always gets the same port and folders.
start_bookie() {
	launch_bookie "$@" && await_ready "$1"
}

# start_bookies N [OPTION...]: starts the bookies b1 to bN.
start_bookies() {
	local n=$1 i
	shift
	for ((i = 1; i <= n; i++)); do
		launch_bookie "b$i" "$@" || return
	done
	for ((i = 1; i <= n; i++)); do
		await_ready "b$i" || return
	done
}

launch_bookie() {
	local name=$1
	shift
	[ -n "${port[$name]:-}" ] || port[$name]=$(free_port)
	start "$name" with_ready_fd "$name.ready" bk-bookied \
	    --listen "127.0.0.1:${port[$name]}" \
	    --journal "$dir/$name/journal" --data "$dir/$name/data" \
	    --ready-fd 5 "$@"
}

# start_hub NAME [OPTION...]: starts a hub and waits until it is ready. The same
# name always gets the same port.
start_hub() {
	launch_hub "$@" && await_ready "$1"
}

launch_hub() {
	local name=$1
	shift
	[ -n "${port[$name]:-}" ] || port[$name]=$(free_port)
	start "$name" with_ready_fd "$name.ready" hub-relay \
	    --listen "127.0.0.1:${port[$name]}" --ready-fd 5 "$@"
}

# with_ready_fd FILE COMMAND...: execs the command with descriptor 5 writing to FILE.
with_ready_fd() {
	exec 5>"$1"
	shift
	exec "$@"
}

# await_ready NAME: waits until the launched bookie or hub is ready.
await_ready() {
	wait_until 60 ready_or_dead "$1"
	[ -s "$1.ready" ] || fail "$1 did not start"
}

ready_or_dead() {
	[ -s "$1.ready" ] || has_ended "${pid[$1]}"
}

# Copies standard input without the warning about slow hubs, which a busy machine can
# cause.
without_slow_hubs() {
	grep -v ': no hub is responding$'
}

# Prints $stderr of "run --separate-stderr" without that warning.
said() {
	# shellcheck disable=SC2154 # set by run
	without_slow_hubs <<<"$stderr"
}

# await_registration NAME...: waits until each restarted bookie has replaced the
# registration of its killed predecessor. The bookie is briefly unlisted at that time.
await_registration() {
	local name
	for name; do
		! grep -q 'still registered by an earlier session' "$name.log" ||
		    wait_until 60 grep -q 'registered in the metadata store' "$name.log"
	done
}

# without_slow_bookies: copies standard input without bk-add's warnings about failed
# bookies. On a busy machine, a bookie that responds a second later than another one
# causes such a warning.
without_slow_bookies() {
	local warning='bookie \S+ failed (again )?at entry|writes are stable again'
	sed -zE "s/bk-add: \S+: ($warning) [^\n]*\n//g"
}

# listens PORT: a process listens on the TCP port.
listens() {
	local hex
	hex=$(printf %04X "$1")
	awk -v at=":$hex" '$2 ~ at "$" && $4 == "0A" { found = 1 }
	    END { exit !found }' /proc/net/tcp
}

# verify_units FILE...: systemd reports no error in these units. A broken unit is
# checked too, to show that it would.
verify_units() {
	local unit said
	printf '[Service]\nExecStart=/nowhere\n' >wrong.service
	said=$(systemd-analyze verify --man=no "$@" ./wrong.service 2>&1) || :
	[[ $said = *wrong.service:* ]] || fail "a broken unit was not reported: $said" || return
	for unit; do
		! grep -F "${unit##*/}" <<<"$said" || return
	done
}

# start_zookeeper: starts a server and sets ZK to its address and ZK_PID to its
# process id. If setup_file calls this, teardown_file must call stop_zookeeper.
start_zookeeper() {
	local home=${BATS_TEST_TMPDIR:-$BATS_FILE_TMPDIR}/zookeeper
	ZK=127.0.0.1:$(free_port)
	export ZK ZK_HOME=$home
	write_zookeeper "$home" "$ZK"
	restart_zookeeper || return
	# Only setup_file makes the archive, so that no test case is delayed.
	[[ -n ${BATS_TEST_TMPDIR:-} || -e $ZK_ARCHIVE ]] || archive_zookeeper_classes
}

# Some tests export run_zookeeper, which needs these variables.
export ZK_JARS=/usr/share/java/zookeeper.jar:/usr/share/java/slf4j-simple.jar
export ZK_ARCHIVE=$top/build/zookeeper.jsa

# Stores the classes that the server has loaded in a class data sharing archive, which
# halves the CPU time of later starts. Java ignores an archive that is out of date.
archive_zookeeper_classes() {
	local new=$ZK_ARCHIVE.$BASHPID
	# The server may still be writing the last line.
	sed '$d' "$ZK_HOME/classes" >"$ZK_HOME/archived"
	if java -Xshare:dump -Xmx128m -XX:+UseSerialGC -XX:SharedArchiveFile="$new" \
	    -XX:SharedClassListFile="$ZK_HOME/archived" -cp "$ZK_JARS" >/dev/null; then
		mv -f "$new" "$ZK_ARCHIVE"
	fi
}

# write_zookeeper FOLDER HOST:PORT: writes the configuration of a server.
write_zookeeper() {
	mkdir -p "$1/data"
	cat >"$1/zoo.cfg" <<-END
		tickTime=500
		dataDir=$1/data
		clientPort=${2#*:}
		clientPortAddress=${2%:*}
		admin.enableServer=false
		4lw.commands.whitelist=*
		maxClientCnxns=0
	END
}

# run_zookeeper FOLDER: execs the server that is configured in FOLDER. To save CPU time,
# the server has no worker threads for its sockets, does not verify its bytecode and
# does not log a stack trace for each client that disconnects.
run_zookeeper() {
	local log=-Dorg.slf4j.simpleLogger classes=-XX:DumpLoadedClassList=$1/classes
	[ ! -e "$ZK_ARCHIVE" ] || classes=-XX:SharedArchiveFile=$ZK_ARCHIVE
	unset GLIBC_TUNABLES
	exec java -Xmx128m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData \
	    -XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote "$classes" \
	    -Dzookeeper.forceSync=no -Dzookeeper.nio.numWorkerThreads=0 \
	    -cp "$ZK_JARS" $log.defaultLogLevel=warn \
	    $log.log.org.apache.zookeeper.server.NIOServerCnxn=error \
	    org.apache.zookeeper.server.quorum.QuorumPeerMain "$1/zoo.cfg"
}

# restart_zookeeper: starts the server again with its data, after it was killed.
restart_zookeeper() {
	run_zookeeper "$ZK_HOME" </dev/null >"$ZK_HOME/log" 2>&1 3>&- 4>&- &
	export ZK_PID=$!
	if ! wait_until 180 zookeeper_answers; then
		tail -n 20 "$ZK_HOME/log"
		return 1
	fi
}

stop_zookeeper() {
	kill -KILL "$ZK_PID"
	"$top/t/lib/shell/reap" "$ZK_HOME"
}

# A starting server may leave a connection open after it has responded, so this
# function does not wait for the end of the response.
zookeeper_answers() (
	exec 5<>"/dev/tcp/${ZK%:*}/${ZK#*:}" && printf srvr >&5 &&
	    read -r -t 5 -u 5 && [[ $REPLY = 'Zookeeper version:'* ]]
) 2>/dev/null

# ask_zookeeper WORD: prints the response to a four-letter command.
ask_zookeeper() {
	local answer
	exec {zk}<>"/dev/tcp/${ZK%:*}/${ZK#*:}" || return
	printf %s "$1" >&"$zk"
	answer=$(timeout 5 cat <&"$zk")
	exec {zk}>&-
	printf '%s\n' "$answer"
}

# shellcheck source=/dev/null
[ -z "${BK_TEST_ADMITTED:-}" ] || . "$top/t/lib/shell/admitted.bash"
