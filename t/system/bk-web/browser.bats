#!/usr/bin/env bats
# bk-web's page, as a user sees it in Chromium. The steps of each case are in browser.mjs.
# files: in memory
# limit: 180 s

# shellcheck disable=SC2154 # variables of common.bash
load ../../lib/shell/common
load ../../lib/shell/web-server

setup() {
	enter_own_folder
	export TZ=Europe/Berlin
	new_cluster
	start_bookie b1
	mkdir -p "$XDG_CONFIG_HOME/bk"
	printf '%s 1\n' ensemble write-quorum ack-quorum >"$XDG_CONFIG_HOME/bk/config"
	start_web bk-web
}

browse() {
	node "$BATS_TEST_DIRNAME/browser.mjs" "$1" "$(<web.out)" "${pid[web]}"
}

# bats test_tags=extra
@test "a user goes from a spike in the chart to one request's lines on two machines" {
	browse incident
}

# bats test_tags=extra
@test "the keyboard alone is enough, and a link repeats the search without the token" {
	browse keyboard
}

# bats test_tags=extra
@test "markup, control characters and invalid UTF-8 stay text, also in the shown command" {
	browse hostileText
}

# bats test_tags=extra
@test "older entries load without a gap or a repeat, despite unsorted and equal times" {
	browse paging
}

# bats test_tags=extra
@test "the chart and the list agree in the hour that a change of the clocks repeats" {
	browse repeatedHour
}

# bats test_tags=extra
@test "a drag to the last bar ends the period there, unless that bar is the present" {
	browse lastBar
}

# bats test_tags=extra
@test "a link to the last hour shows the same entries after more have arrived" {
	browse laterLink
}

# bats test_tags=extra
@test "a top value keeps its final newline, and a preview skips blank lines" {
	browse newlines
}

# bats test_tags=extra
@test "the page explains empty, refused and incomplete results" {
	browse failures
}

# bats test_tags=extra
@test "an entry of 5 MiB and a fast follower leave the page small, and searches end with it" {
	browse load
}
