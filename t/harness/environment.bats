#!/usr/bin/env bats
# The results of tests depend neither on the version of jq nor on the caller's locale.

load ../lib/shell/common

@test "jq -e fails on empty input, and otherwise keeps its output and status" {
	run -4 jq -e . </dev/null
	run -4 jq --arg a b -re . <<<''
	run -1 jq -e .a <<<'{"a": false}'
	run -0 jq -e .a <<<'{"a": 1} {"a": 2}'
	[ "$output" = $'1\n2' ]
	prints_nothing jq . </dev/null
}

@test "a test file is parsed as UTF-8 even if the caller has no locale" {
	printf '%s\n' "load '$top/t/lib/shell/common'" '@test "escape" {' \
	    "[ \$'\\ufeff' = \$'\\357\\273\\277' ]" '}' >inner.bats
	run -0 env -i PATH="$PATH" TMPDIR="$dir" "$BATS_ROOT/bin/bats" --tap inner.bats
	[ "${lines[1]}" = 'ok 1 escape' ]
}

@test "any report of a sanitizer counts, except the false warning about ptrace" {
	run -1 has_sanitizer_report
	printf '==7==%s\n' 'WARNING: ptrace appears to be blocked (is seccomp enabled?).' \
	    'Child exited with signal 32.' >sanitizer.7
	run -1 has_sanitizer_report
	echo '==7==LeakSanitizer has encountered a fatal error.' >>sanitizer.7
	has_sanitizer_report
	rm sanitizer.7
}
