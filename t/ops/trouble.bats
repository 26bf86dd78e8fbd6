#!/usr/bin/env bats
# bk-trouble(7) has an entry for each message at warning or above, as the sources
# have it, and for no other.

load ../lib/shell/common

# What is filled in, capitals in the page and stars of t/lib/shell/messages, is alike here;
# what stands before a reason only says whose it is.
alike() {
	sed -E 's/\b[A-Z][A-Z_]*\b/*/g; s/ ?\*+/*/g; s/^(\*: )+//' |
	    grep '[a-z]' | sort -u
}

entries() {
	sed -n 's/^\.It "\(.*\)"$/\1/p' "$top/man/bk-trouble.7" |
	    sed 's/\\(dq/"/g; s/\\e/\\/g'
}

# Why a ledger's record cannot be decoded is asked for by nobody.
sources() {
	find "$top"/{lib,bk-*,hub-*} -name '*.c' ! -name 'ledger_meta*' \
	    ! -name 'textproto*'
}

@test "each message has an entry, and each entry a message" {
	sources | xargs "$top/t/lib/shell/messages" | cut -f 2 >said
	[ "$(wc -l <said)" -gt 300 ]
	entries >explained
	diff <(alike <said) <(alike <explained) ||
	    fail "< lacks an entry in man/bk-trouble.7, > is said by nobody"
}

@test "no entry stands there twice" {
	[ -z "$(entries | sort | uniq -d)" ]
}
