#!/usr/bin/env bats
# What a command gets on its standard input, and what -v logs about its tries.
# stores: local
# files: in memory

# shellcheck disable=SC2016,SC2154 # the commands expand their own variables
load ../../../lib/shell/common
load ../../../lib/shell/acceptance
load ../../../lib/shell/subs
load ../../../lib/shell/jobs

# arrive_as SUFFIX OPTIONS MESSAGE...: a command gets each message, followed by the suffix.
# Messages and suffix contain backslash escapes.
arrive_as() {
	local message
	for message in "${@:3}"; do
		printf %b "$message" | base64 -w 0 | jq -Rsc '{payload_b64: .}' | hub-pub -J t
		# shellcheck disable=SC2086 # the options are several words
		sub -s x --once $2 t -- cat | cmp - <(printf %b "$message$1")
	done
}

# bats test_tags=quick
@test "a loop with read gets every job that was published as a line" {
	minimal_region
	publish_backlog 3
	sub -s x --drain t -- sh -c 'while read -r line; do echo "$line"; done' >ran
	ran_is 1,2,3
}

# bats test_tags=quick
@test "only a line of text gets a newline, and only without an output option" {
	minimal_region
	sub -s x -c 0 t
	arrive_as '\n' '' '' 'a b' 'a\tb\r' '\033[1mred' '\xc2\xa0\xc3\xa9\xf0\x9f\x98\x80'
	arrive_as '' '' 'a\nb' 'a\n' 'a\0b' '\x1f' '\x7f' '\xc2\x85' '\xff' 'a\xc2' '\xed\xa0\x80'
	arrive_as '' --raw text
	arrive_as '' '-o %s' text
	arrive_as '\0' -0 text
	arrive_as ';' '-d ;' text
}

@test "-v logs the key, the outcome and the duration of each try" {
	local key
	minimal_region
	publish_backlog 1
	key=$(sub -s x --list -o %K t)
	sub -v -s x --drain --retry-delay 1ms t -- sh -c \
	    'case $HUB_DELIVERY in 1) exit 75 ;; 2) kill -KILL $$ ;; 3) sleep 1 ;; esac' 2>log
	grep -F "job $key: " log | sed -E 's/.*: (try .) ended after [0-9.]+ s/\1/' >tries
	printf 'try %s\n' '1: exit status 75' '2: killed by signal 9' '3: done' | cmp - tries
	grep -E 'try 3 ended after [1-9][0-9]*\.[0-9]{3} s' log

	publish_backlog 30
	mkfifo replies
	# shellcheck disable=SC2094 # the file is a FIFO
	sub -v -s x -c 30 -o '%i\n' --ack=fd:5 t 5<>replies >replies 2>log
	[ "$(grep -c 'try 1 ended after .*: done$' log)" = 30 ]
	publish_backlog 1
	run -0 sub -s x --drain t -- true
	[ -z "$output" ]
}
