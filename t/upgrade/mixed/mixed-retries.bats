#!/usr/bin/env bats
# A hub of release 0.4.0, which does not store when a job was first tried, takes turns with
# a current one.
# limit: 400 s
# bats file_tags=release
# suite: ops

# shellcheck disable=SC2034 # for releases.bash
release=0d090dca
load ../../lib/shell/common
load ../../lib/shell/releases

setup_file() {
	build_release
}

setup() {
	enter_own_folder
	new_cluster
}

@test "the hubs of each release take over the jobs of --retry-for" {
	local try=(timeout 60 hub-sub -s x --once --dead-letter dead t --retry-for)
	start_bookies 3
	start_hub h1 --shards 1
	hub-sub -s x -c 0 t
	hub-pub -m job t
	run -1 "${try[@]}" 1h --retry-delay 1h -- false
	stop h1 KILL
	old start_hub h1
	[ "$(hub-sub -s x --list -o '%e %d' t)" = 'retry 1' ]
	hub-sub -s x --run-now 1 t
	# This hub keeps neither the time of the first try nor a new delay.
	run -1 "${try[@]}" 1h --retry-delay 1h -- false
	run -1 "${try[@]}" 1h --shared -- false
	[[ $output == *'does not store when a job was first tried'* ]]
	stop h1
	start_hub h1
	run -1 "${try[@]}" 1h -- false
	[[ $output != *'does not store when a job was first tried'* ]]
	[ "$(hub-sub -s x --list -o %d t)" = 4 ]
	sleep 0.3
	run -1 "${try[@]}" 200ms -- false
	[ "$(hub-sub -s dead-letter --peek dead)" = job ]
}
