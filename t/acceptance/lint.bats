#!/usr/bin/env bats
# limit: 600 s

load ../lib/shell/common

@test "20: pages and scripts are clean (all else: .ci/lint)" {
	cd "$top"
	.ci/lint pages shell
}
