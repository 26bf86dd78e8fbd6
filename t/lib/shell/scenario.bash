# scenario.bash - runs a test program of libbk that pauses until the test resumes it.
# shellcheck shell=bash disable=SC2154 # variables of common.bash

# start_scenario NAME COMMAND...: like start, with the pipe NAME.in as standard input.
start_scenario() {
	mkfifo "$1.in"
	start "$1" reading "$1.in" "${@:2}"
}

reading() {
	exec "${@:2}" <>"$1"
}

# await_step NAME STEP: waits until the program has paused at STEP.
await_step() {
	wait_until 300 has_reached "$@"
	# A warning may follow the step, because another thread prints it.
	[ "$(grep -v ' bk: ' "$1.out" | tail -n 1)" = "$2" ] || fail "$(<"$1.out")"
}

has_reached() {
	grep -qx "$2" "$1.out" || has_ended "${pid[$1]}"
}

resume_scenario() {
	echo >"$1.in"
}

# finish_scenario NAME: resumes the program, and checks that it succeeds.
finish_scenario() {
	resume_scenario "$1"
	wait_until 300 has_ended "${pid[$1]}"
	await "$1"
	[ "$status" -eq 0 ] || fail "$(<"$1.out")"
}

# Sets $nowhere to the setting for a cluster whose ZooKeeper never responds.
start_silent_store() {
	local port
	port=$(free_port)
	start silent socat -u "TCP-LISTEN:$port,bind=127.0.0.1,fork" /dev/null
	wait_until 60 listens "$port"
	export nowhere="cluster zk://127.0.0.1:$port/ledgers"
}
