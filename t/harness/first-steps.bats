#!/usr/bin/env bats
# The examples with which t/README begins.

load ../lib/shell/common

first_screen() { sed '/^Conventions$/q' "$top/t/README"; }

@test "each t/run command of t/README's first screen selects a test" {
	local operands
	first_screen | sed -n 's/^    t\/run //p' | sed 's/  .*//' >commands
	[ "$(wc -l <commands)" = 2 ]
	while read -r operands; do
		xargs "$top/t/run" -l <<<"$operands" | grep .
	done <commands
}

@test "t/README's example of a new case passes in the file that it names" {
	local file=$top/t/system/hub-pub/pub.bats
	first_screen | grep -F "is for ${file#"$top/"}"
	{
		sed "/^# bats \|^@test/Q; s,^load ,&${file%/*}/," "$file"
		first_screen | sed -n '/^    @test/,/^    }/s/^    //p'
	} >example.bats
	# The inner run must find the bats command, not its internal namesake.
	PATH=${PATH//"$BATS_LIBEXEC:"/} bats --tap example.bats >result
	grep -x 'ok 1 a subscriber receives a published line' result
}
