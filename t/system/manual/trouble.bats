#!/usr/bin/env bats
# Check that the messages that bk-trouble(7) and the pages on shipping quote exist in the C sources.
# A diagnostic gives its own remedy, so most need no entry. The test needs no build.
# suite: ops

load ../../lib/shell/common

# The page quotes a message as the double-quoted argument of .It or .Dq, with its
# variable parts in capitals. Print the fixed parts of two or more words.
quoted_phrases() {
	sed -nE 's/^\.(It|Dq) "([^"]*)".*/\2/p' "$top/man/bk-trouble.7" |
	    sed -E 's/\\\(dq/\\"/g; s/\\e/\\\\/g; s/\b[A-Z][A-Z_]*\b|\(s\)|%[st]|: /\n/g' |
	    grep -oE '[a-z]\S* .*[a-z]' | sort -u
}

# Print the sources with adjacent string literals joined.
joined_sources() {
	find "$top"/{lib,bk-*,hub-*} -name '*.[ch]' \
	    -exec perl -0777 -pe 's/"[\s\\]*\n\s*"//g; s/%%/%/g' {} +
}

@test "every message that bk-trouble(7) quotes is in the sources" {
	local phrase missing=
	quoted_phrases >phrases
	[ "$(wc -l <phrases)" -gt 30 ]
	joined_sources | grep -F '"' >sources
	while IFS= read -r phrase; do
		grep -qF -- "$phrase" sources || missing+=$'\n'$phrase
	done <phrases
	[ -z "$missing" ] || fail "update these quotations in man/bk-trouble.7:$missing"
}

@test "every message that the tables on shipping quote is in the sources" {
	local phrase
	# N stands for a number, and the noun after it may be singular in the sources.
	cat "$top"/man/bk-{shipping.7,ship.1,journal.1,listen.1} | tr '\n' ' ' |
	    grep -oP '\\\(lq\K.*?(?=\\\(rq)' |
	    sed -E 's/ N (.*)s$/\n\1/' >phrases
	[ "$(wc -l <phrases)" -gt 30 ]
	joined_sources | grep -F '"' >sources
	while IFS= read -r phrase; do
		grep -qF -- "$phrase" sources || fail "no message contains: $phrase"
	done <phrases
}
