#!/usr/bin/env bats
# Keeps the manual short enough for one person to read.
# bats file_tags=ci

# shellcheck disable=SC2154 # variables of common.bash
load ../../lib/shell/common

# at_most LIMIT PAGES: the pages whose names match this regular expression have at most
# LIMIT words together.
at_most() {
	local sum
	sum=$(grep -P " $2\$" counts | awk '{ sum += $1 } END { print sum + 0 }')
	((sum > 0 && sum <= $1)) || fail "$2: $sum words, but 1 to $1 are allowed"
}

@test "each page and the whole manual stay within their word limits" {
	local page
	set -o pipefail
	for page in "$top"/man/*.[1-8]; do
		mandoc -T ascii "$page" | wc -w | sed "s/\$/ ${page##*/}/"
	done >counts
	for page in "$top"/man/*.1; do
		at_most 2400 "${page##*/}"
	done
	for page in "$top"/man/*.8; do
		at_most 3200 "${page##*/}"
	done
	at_most 900 bk-upgrade.7
	at_most 3600 bk-python.7
	at_most 64000 '(?!bk-(internals|wire|disk|upgrade|python)\.).*\.[1578]'
	at_most 115000 '(?!bk-python\.).*'
}

@test "the changelog's newest entry begins with its breaks, and has at most 1,200 words" {
	sed '/^ -- /q' "$top/.debian/changelog" >entry
	sed -n 3p entry | grep 'Deliberate breaks'
	[ "$(wc -w <entry)" -le 1200 ]
}
