#!/usr/bin/env bats
# "bk-read --find" prints what grep prints, whatever the state of the log's
# indexes. $SEED selects the lines and the texts.
# files: in memory

# shellcheck disable=SC2154 # variables of bats and common.bash
load ../../lib/shell/common
load ../../lib/shell/damage
load ../../lib/shell/index

setup() {
	enter_own_folder
	single_copy_cluster
	seal=()
}

# random_lines PART COUNT: prints lines of 10 kB, and adds pieces of them to the file
# "texts". Some pieces are whole tokens, and some begin or end anywhere.
random_lines() {
	# shellcheck disable=SC2016 # Perl variables
	perl -e 'my ($seed, $part, $count) = @ARGV;
	    srand $seed * 100 + $part;
	    sub pick { $_[rand @_] }
	    my @kinds = (sub { sprintf pick("%x", "%X", "Id%x", "%032x"), rand 2**32 },
		sub { join ".", map int rand 256, 0 .. 1 + rand 4 },
		sub { pick(qw(user User v)) . pick("", "_", "=") . int rand 3000 },
		sub { pick("\xd0\xb4\xd0\xb0", "\xff", "+", "ERROR") . int rand 99 });
	    my %sampled = map { $_ => 1 } 1, $count, 1 + int rand $count;
	    open my $texts, ">>", "texts" or die;
	    for my $n (1 .. $count) {
		my @tokens = map pick(@kinds)->(), 0 .. 1 + rand 6;
		my $line = join pick(" ", " ", ".", "-", "_", "/", "\t", "\xc3\xa9"), @tokens;
		printf pick("%10000s\n", "%-10000s\n"), $line;
		print $texts pick(@tokens, $line, substr $line, rand 3, 3 + rand 20), "\n"
		    if $sampled{$n};
	    }' "${SEED:-1}" "$@"
}

# append PART COUNT: stores a ledger, and keeps its lines in the file part.PART.
append() {
	random_lines "$@" >"part.$1"
	bk-add "${seal[@]}" --roll-size 1G app "part.$1"
}

equals_grep() {
	local text options matches=0
	local -x LC_ALL=C
	while IFS= read -r text; do
		options=()
		((RANDOM % 3)) || options=(-i) text=${text^^}
		grep -ahP "${options[@]}" "$(words_regex "$text")" part.* >expected || [ $? = 1 ]
		[ ! -s expected ] || matches=$((matches + 1))
		if ((RANDOM % 4 == 0)); then
			options+=(-n 2)
			tail -n 2 expected >last
			mv last expected
		fi
		bk-read "${seal[@]}" "${options[@]}" --find="$text" app >found
		cmp expected found || fail "the results differ for: ${options[*]} $text"
	done <texts
	[ "$matches" -gt 0 ]
}

@test "--find equals grep with an absent, present, partial, damaged and leftover index" {
	append 1 3000
	append 2 4000
	equals_grep
	bk-ledger index app
	is_fully_indexed app
	equals_grep
	append 3 100
	equals_grep
	corrupt b1 bkix
	equals_grep
	bk-ledger index app
	is_fully_indexed app
	bk-ledger truncate -y --count 2 app
	rm part.1
	equals_grep
	# The log loses its name but keeps its index, and a new log takes the name.
	tree-check "$BK_CLUSTER" remove -bk/names/app
	rm part.*
	append 4 100
	equals_grep
}

@test "--find equals grep with an encrypted index, and with one whose ledger is deleted" {
	bk-ledger keygen key
	seal=(--seal key)
	append 1 6900
	append 2 100
	bk-ledger index --seal key app
	is_fully_indexed app
	equals_grep
	run -77 bk-read --find absent app
	bk-ledger delete -y --force "$(index_ledgers)"
	equals_grep
}

# bats test_tags=release
@test "--find equals grep with the index of a striped log" {
	start_bookie b2
	start_bookie b3
	printf 'ensemble 3\nwrite-quorum 2\nack-quorum 2\n' >config
	bk-ledger keygen key
	for option in -q --seal=key; do
		seal=("$option")
		append 1 6900
		bk-ledger index "$option" app
		is_fully_indexed app
		equals_grep
		bk-ledger delete -y app
	done
}

@test "an index with an intact table and an unreadable page hides no match" {
	uncompressed
	stop b1
	start_bookie b1
	{ seq -f id%g 2000 99999 | xargs -n 5000 && padded_lines 1 1100; } | bk-add app
	bk-ledger index app
	id=$(index_ledgers)
	# The pages fill several extents. Damage all but the first, which has the table.
	corrupt b1 '\G(?:\A.*?bkix.{65000}|(?!\A)).{9000}\K.'
	[ "$(bk-read --raw -c 1 "$id" | head -c 4)" = bkix ]
	run -74 bk-read -o %e "$id"
	for n in {500..507}; do
		[ "$(bk-read --find "line id$n" app | xargs)" = "line id$n" ]
	done
}

# megabytes_read OPTION...: searches the log into the file "found".
megabytes_read() {
	sh -ec 'bk-read -o "%e " "$@" app >found; cat /proc/$$/io' sh "$@" |
	    awk '$1 == "rchar:" { print int($2 / 1e6) }'
}

@test "an indexed search reads a small part of the log, and its cursor passes the rest" {
	uncompressed
	stop b1
	start_bookie b1
	padded_lines 1 1100 | bk-add --roll-size 1G app
	[ "$(megabytes_read --find id500)" -ge 68 ]
	bk-ledger index app
	for options in '' '-n 1' '--find line' '--since 2000-01-01' '--cursor cursor' '-F -c 1' \
	    --merge '--until 2100-01-01' '--range 400:600'; do
		# shellcheck disable=SC2086 # a list of options
		[ "$(megabytes_read --find id500 $options)" -lt 20 ]
		[ "$(<found)" = '499 ' ]
	done
	prints_nothing bk-read --cursor cursor app
	[ "$(megabytes_read --find id500 --context 1)" -lt 20 ]
	[ "$(<found)" = '498 499 500 ' ]
}

@test "--find finds the words after escapes, with and without an index" {
	local found=('\n' '\r' '\t' '\u003C' '#011' '#012' '#015' $'\e[m' $'\e[1;31m\e[K'
	    '\u001b[32m' '#033[0m')
	local others=(x '\b' '\T' '\u00g0' '#013' '#033' '[31m' $'\e[2J')
	for word in 7f3a 10.0.0.1 _x Oké; do
		printf "a%s$word\n" "${found[@]}" "${others[@]}" | bk-add app
	done
	for _ in without with; do
		for word in 7f3a 10.0.0.1 _x Oké; do
			printf "a%s$word\n" "${found[@]}" >expected
			bk-read --find "$word" app | diff expected -
			bk-read -i --find "${word^^}" app | diff expected -
		done
		[ "$(bk-read --find t7f3a app)" = 'a\t7f3a' ]
		[ "$(bk-read -i --find '\t7f3a' app | wc -l)" -eq 2 ]
		prints_nothing bk-read --find f3a app
		bk-ledger index app
		is_fully_indexed app
	done
}

@test "--any prints the entries with one of the texts, and uses the index" {
	uncompressed
	stop b1
	start_bookie b1
	{ padded_lines 1 500 && echo '+++'; } | bk-add app
	for _ in without with; do
		size=$(megabytes_read --any --find id7 --find 'line id400' --find=absent{1..40})
		[ "$(<found)" = '6 399 ' ]
		[ "$(bk-read -o '%e ' --any --find id7 --find +++ app)" = '6 500 ' ]
		[ "$(bk-read -o %e --any --find=id{7,8,19} --grep 'd. ' --omit 7 app)" = 7 ]
		prints_nothing bk-read --find id7 --find id400 app
		bk-ledger index app
	done
	((size < 10))
	run -0 --separate-stderr bk-read --any -n 1 app
	[[ $stderr = *--any*'without --find'* ]]
}

@test "an indexed search still reports lost entries" {
	padded_lines 1 1100 | bk-add app
	bk-add -m doomed app
	bk-ledger index app
	corrupt b1 doomed
	give_up
	run -1 --separate-stderr bk-read -o '%s' --find id500 app
	[[ $output = 'line id500 '* && $stderr = *lost* ]]
}

@test "random searches equal those of Python, with and without an index" {
	model=(python3 "$BATS_TEST_DIRNAME/search_model.py" "${SEED:-1}")
	padded_lines 1 1100 | bk-add app
	"${model[@]}" write app
	"${model[@]}" check app
	bk-ledger index app
	is_fully_indexed app
	"${model[@]}" check app
}

@test "an index changes no result for letters that fold to ASCII, nor any context" {
	kelvin=$'\342\204\252'
	for entry in "é o$kelvin" before 'É OK' after; do
		{ seq 3000 && echo "$entry"; } | bk-add app
	done
	for _ in without with; do
		[ "$(bk-read -i --find 'é ok' app)" = 'É OK' ]
		[ "$(bk-read -i --find "É O$kelvin" app)" = "é o$kelvin" ]
		[ "$(bk-read -i --grep 'é ok' app | wc -l)" -eq 2 ]
		bk-read --find OK --context 4000 app | cmp - <(bk-read app | grep -C 4000 OK)
		bk-ledger index app
		is_fully_indexed app
	done
}
