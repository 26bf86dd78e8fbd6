#!/usr/bin/env bats

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and of lib
load ../lib/shell/common
load ../lib/shell/acceptance

@test "17: a fresh account stores and reads lines without any setup" {
	echo one | bk-add t
	[ "$(bk-read t)" = one ]
	echo two | bk-add t
	[ "$(bk-read t)" = $'one\ntwo' ]
}
