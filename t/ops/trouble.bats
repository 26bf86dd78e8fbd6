#!/usr/bin/env bats
# Check that bk-trouble(7) lists exactly the warnings and errors that the C
# sources contain. These tests need no build.

load ../lib/shell/common

# Make messages comparable. The manual writes a variable part in capitals and
# t/lib/shell/messages writes it as "*". Variable parts at the start ("NAME: ")
# and at the end (": REASON") are dropped, because callers often add them.
normalize() {
	sed -E 's/\b[A-Z][A-Z_]*\b|\(s\)|%[st]/*/g; s/ ?\*+/*/g; s/^(\*: )+//; s/(:\*?)+$//' |
	    grep '[a-z]' | sort -u
}

# Print the message of each entry in the manual page. The caller of a parser puts
# the rejected 'VALUE' before the reason, so that prefix is removed.
manual_entries() {
	sed -n 's/^\.It "\([^"]*\)"\( Bq ".*"\)\{0,1\}$/\1/p' "$top/man/bk-trouble.7" |
	    sed "s/^'VALUE' //" | sed 's/\\(dq/"/g; s/\\e/\\/g'
}

# The ledger metadata decoders are left out, because no program prints their
# detailed reasons.
source_files() {
	find "$top"/{lib,bk-*,hub-*} -name '*.[ch]' ! -name 'ledger_meta*' \
	    ! -name 'textproto*'
}

@test "bk-trouble(7) lists every warning and error in the sources, and no others" {
	source_files | xargs "$top/t/lib/shell/messages" | cut -f 2 >in-sources
	[ "$(wc -l <in-sources)" -gt 700 ]
	manual_entries >in-manual
	diff <(normalize <in-sources) <(normalize <in-manual) ||
	    fail "add each '<' line to man/bk-trouble.7 (or, if it is not a" \
	    "diagnostic, to t/lib/shell/messages); remove each '>' line from the page"
}

@test "bk-trouble(7) lists no message twice" {
	[ -z "$(manual_entries | sort | uniq -d)" ]
}
