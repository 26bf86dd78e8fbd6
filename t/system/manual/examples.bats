#!/usr/bin/env bats
# Types every example of the README, the manual and --help on a new account; see
# examples/run.py. Also checks that mdoc prints what the sources of the pages say.
# limit: 240 s

# shellcheck disable=SC2154 # variables of bats and of common.bash
load ../../lib/shell/common

here=$BATS_TEST_DIRNAME

# type_examples PATTERN [TREE EXPECTATIONS]
type_examples() {
	python3 -B "$here/examples/run.py" "${2:-$top}" "$build/bin" \
	    "${3:-$here/examples/expectations.toml}" "$1"
}

# bats test_tags=root
@test "the examples of the README work as printed" {
	type_examples README
}

# bats test_tags=root
@test "the examples of the manual work as printed" {
	type_examples '\.[1-8]$'
}

# bats test_tags=root
@test "the examples of --help work as printed" {
	type_examples ' --help$'
}

# is_rejected TEXT EXPECTATIONS LINE...: a page with this display fails with this text.
is_rejected() {
	printf '%s\n' '.Dd May 1, 2026' '.Dt NEW 1' .Os '.Sh EXAMPLES' '.Bd -literal' "${@:3}" .Ed \
	    >man/new.1
	printf '["new.1"]\n%s\n' "$2" >expectations
	run -1 type_examples new.1 . expectations
	[[ $output = *"$1"* ]] || fail "$output"
}

# bats test_tags=root
@test "a new example fails unless it works, or names a test that exists" {
	mkdir man
	is_rejected 'exit status 66' '' 'bk-read app | cat' true
	is_rejected 'exit status 1' '' 'false; true'
	is_rejected 'shows other output' '' '$ echo one' two
	is_rejected 'this check failed' "'*'.check = '[ \$output = two ]'" 'echo one'
	is_rejected 'should keep running' "'*'.until = 'false'" true
	is_rejected 'does not name the input' "'*'.inputs.file = 'echo'" true
	is_rejected 'selects 0 examples' "'EXAMPLES #2'.check = 'true'" true
	is_rejected 'no such test' "'*'.test = 'gone.bats: text'" true
}

@test "mdoc drops or moves no word or quote of the manual" {
	prints_nothing python3 "$here/markup.py" "$top"/man/*.[1-8] ||
	    fail "$(python3 "$here/markup.py" "$top"/man/*.[1-8])"
}

@test "the check of the markup finds each kind of fault, and accepts its remedy" {
	cat >faulty <<-'END'
		.It 0.8.0 Ta No longer used
		.Dq At least once
		.Dl echo Li
		.Ql echo "two words"
		.Ql | jq . | head
		.Ql tar c . ,
		.Dl tar c .
		.Ql ?
		printf 'a\n'
		.Ql find .
	END
	python3 "$here/markup.py" <(cat faulty; echo lists the files.) | cut -d : -f 3- | cut -c 2- |
	    diff faulty -
	cat >correct <<-'END'
		.It Fl a No or Fl b Ta \&No longer used
		.Ql echo \(dqtwo words\(dq
		.Ql "| jq . | head"
		.Ql ( tar c \&. ) ,
		printf 'a\en'
		.Ql bk-ledger status .
		bk-add then exits.
	END
	prints_nothing python3 "$here/markup.py" correct
}
