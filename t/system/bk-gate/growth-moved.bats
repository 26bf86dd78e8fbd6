#!/usr/bin/env bats
# The limit on new metadata also covers the changes that the gate stores in a corrected form.
# files: in memory
# bats file_tags=ci

# shellcheck disable=SC2154 # variables of common.bash and rules.bash
load ../../lib/shell/common
load ../../lib/shell/gate
load rules

@test "a fragment whose start the gate moves counts against the limit" {
	two_machines 1 max-growth=32k
	open_ledger
	start_bookie b2
	local change=("load $open" "fragment 0 0 127.0.0.1:${port[b2]}")
	answers ESTORE "${change[@]}" "key bk.file."{1,2}" $(printf %050000d 0)" "set $open ."
	answers EVERSION "${change[@]}" "set $open ."
}
