#!/usr/bin/env bats
# The health checks of Apache's bookie. The tests in t/interop compare the
# responses with those of a Java bookie.

load ../../lib/shell/common

setup() {
	enter_own_folder
	new_cluster
}

# get PATH [OPTION...]: prints the body and then the status code.
get() {
	curl -s -m 30 --noproxy '*' -w ' %{http_code}' --unix-socket web \
	    "${@:2}" "http://localhost$1"
}

# state_is KEYS: exactly these keys of the bookie's state are true.
state_is() {
	[ "$(get /api/v1/bookie/state -f -w '' |
	    jq -r 'map_values(select(.)) | keys_unsorted | join(" ")')" = "$1" ]
}

@test "a read-only bookie stays ready, and no route changes its state" {
	start_bookie b1 --metrics "unix:$dir/web"
	[ "$(get /heartbeat)" = $'OK\n 200' ]
	get /api/v1/bookie/info -w '' | jq -e \
	    ".totalSpace == $(stat -f -c '%b * %S' .) and .freeSpace < .totalSpace"
	run -22 get /api/v1/bookie/state -f -X PUT -d '{"readOnly":true}'
	run -22 get /api/v1/bookie/state/readonly -f
	state_is 'running availableForHighPriorityWrites'
	kill -USR2 "${pid[b1]}"
	wait_until 60 state_is 'running readOnly availableForHighPriorityWrites'
	[ "$(get /api/v1/bookie/is_ready)" = 'OK 200' ]
}

@test "a bookie that is blocked while it starts is live but not ready" {
	echo '*journal*' >hung
	HUNG_SYNC=$dir/hung LD_PRELOAD=$build/t/preload/hung_sync.so \
	    launch_bookie b1 --metrics "unix:$dir/web"
	wait_until 60 get /heartbeat -f
	[ "$(get /api/v1/bookie/is_ready)" = 'Bookie is not fully started yet 503' ]
	[[ $(get /api/v1/bookie/state) = *'"running" : false'*' 200' ]]
	rm hung
	await_ready b1
	[ "$(get /api/v1/bookie/is_ready)" = 'OK 200' ]
}

# has_stopped_running: requests every page of b1 and sends it every harmless signal.
# It succeeds if b1 has closed its storage.
has_stopped_running() {
	local pages signal
	pages=$(curl -s -m 30 --noproxy '*' --unix-socket web \
	    http://localhost/{metrics,ready,live,api/v1/bookie/{info,state}})
	for signal in HUP USR1 USR2; do
		kill "-$signal" "${pid[b1]}" 2>/dev/null
	done
	[[ $pages = *'"running" : false'* ]] || has_ended "${pid[b1]}"
}

# bats test_tags=ci
@test "a bookie handles requests and signals while it waits to deregister" {
	start_bookie b1 --metrics "unix:$dir/web"
	hold_store
	kill -TERM "${pid[b1]}"
	wait_until 60 has_stopped_running
	stop holder KILL
	await b1
	[ "$status" -eq 0 ]
}
