#!/usr/bin/env bats
# bk-read --find-from.
# files: in memory

# shellcheck disable=SC2154 # variables of bats and of common.bash
load ../../lib/shell/common
load ../../lib/shell/index

setup() {
	enter_own_folder
	export LC_ALL=C
	new_cluster
	start_bookie b1
	mkdir -p "$XDG_CONFIG_HOME/bk"
	printf '%s 1\n' ensemble write-quorum ack-quorum >"$XDG_CONFIG_HOME/bk/config"
}

# prints WANT ARGUMENT...: bk-read prints the words of WANT and no warning.
prints() {
	run -0 --separate-stderr bk-read "${@:2}"
	[ "${lines[*]}" = "$1" ] || fail "${*:2}: got '${lines[*]}', want '$1'" || return
	[ -z "$stderr" ] || fail "${*:2}: $stderr"
}

@test "--find-from finds any line of its files, and combines with the other searches" {
	printf '%s\n' a1 a1x b2:x '\nc3' D4 e5:x ÉÉ other | bk-add log
	printf '%s\n' a1 b2 >two
	printf '%s\n' c3 d4 éé >three
	prints 'a1 b2:x' --find-from two log
	prints 'a1 b2:x' --find-from - log <two
	prints 'a1 b2:x \nc3' --find-from two --find-from three log
	prints 'a1 b2:x \nc3 D4 ÉÉ' -i --find-from two --find-from three log
	for more in two three; do
		prints b2:x --find-from two --find-from $more --find x log
		prints b2:x --find-from two --find-from $more --grep : log
	done
	prints 'a1 b2:x e5:x' --find-from two --find x --any log
	prints a1 --find-from two --omit x log
	prints 'b2:x \nc3 D4' --find-from three --context 1 log
}

@test "a file with CRLF, a BOM, blanks, empty lines or no final newline gives the clean result" {
	printf '%s\n' a b c '' 'd e' d | bk-add log
	for content in 'a\nc\nd e\n' 'a\r\nc\r\nd e\r\n' '\xef\xbb\xbfa\nc\nd e\n' \
	    '\na\n\r\n \nc\nd e\n\n' 'a\nc\nd e' ' a\t\nc \r\n\xc2\xa0d e\xe2\x80\x8b'; do
		printf %b "$content" >ids
		prints 'a c d e' --find-from ids log
	done
	iconv -f UTF-8 -t UTF-16 ids >wide
	prints 'a c d e' --find-from wide log
}

@test "a million ids take at most 200 MB" {
	seq -f 'request %064.0f done' 999998 1000002 | bk-add log
	seq -f '%064.0f' 1000000 >ids
	/usr/bin/time -o usage -f %M bk-read --find-from ids --tally log >count
	[ "$(<count)" = 3 ]
	(($(<usage) < 200000000 / 1024))
}

@test "an endless list or line is refused" {
	local line
	bk-add -m a log
	for line in abc "$(printf %01000d 0)"; do
		run -65 bk-read --find-from <(yes "$line") log
		[[ $output = *'the list exceeds 10000000 lines or 256 MiB'* ]]
	done
	run -65 bk-read --find-from <(echo a; yes | tr -d '\n') log
	[[ $output = *':2: the line is too long'* ]]
	prints a --find-from <(echo a; printf '%05242880d' 0) log
}

@test "a line without a letter or digit is found, with one warning" {
	printf '%s\n' 'a - b' c 語 d | bk-add log
	printf '%s\n' c 語 - :: - >ids
	run -0 --separate-stderr bk-read --find-from ids log
	[ "${lines[*]}" = 'a - b c 語' ]
	[[ ${#stderr_lines[@]} = 1 && $stderr = *"ids:3: the line '-' has no letter or digit"* ]]
}

@test "an empty file matches nothing, and an unreadable or binary one is an error" {
	seq 3 | bk-add log
	run -0 --separate-stderr bk-read --find-from /dev/null log
	[[ -z $output && $stderr = *'has no text to search for' ]]
	run -66 bk-read --find-from missing log
	[[ $output = *'missing: No such file or directory' ]]
	run -66 bk-read --find-from . log
	printf '1\n2\0' >binary
	run -65 bk-read --find-from binary log
	[[ $output = *'binary:2: not text'* ]]
}

@test "--journal finds the lines in the printed and in the stored form" {
	printf '{"__CURSOR":"c","__REALTIME_TIMESTAMP":"1","_PID":"7","_COMM":"%s","MESSAGE":"m"}\n' \
	    a b c | bk-add journal
	printf '%s\n' 'a[7]' '_COMM":"b' none nothing >ids
	[ "$(bk-read --journal --find-from ids journal | grep -o '.\[7' | xargs)" = 'a[7 b[7' ]
}

# bats test_tags=quick
@test "with -i, a list of non-ASCII lines finds what each line finds alone" {
	kelvin=$'\342\204\252' ohm=$'\342\204\246'
	long=$(printf 'я%.0s' {1..200})
	printf '%s\n' Ошибка σοφος straẞe Ⱥb "5$ohm" 𐐨1 注文a 'é ok' "ü$kelvin" 😀ǆ "$long" >list
	printf '%s\n' ОШИБКА $'\377оШибка\320' ΣΟΦΟΣ σοφοσ STRAßE ⱥB 5ω '\n5Ω' 𐐀1 注文A 'É OK' \
	    "Ü$kelvin" 😀ǅ "${long//я/Я}" 'ⱥⱥ ⱥb' >found
	printf '%s\n' ошибк $'оши\377бка' σοφός STRASSE ⱥbc 15ω 𐐀12 "é o$kelvin" ük 😁ǆ '' >others
	{ cat others found others && seq 30000; } | bk-add log
	mapfile -t texts <list
	for text in "${texts[@]}"; do bk-read -i --find "$text" log; done | sort | cmp - <(sort found)
	printf '%s\n' none1 none2 none3 STRASSE >ascii
	for indexed in no yes; do
		bk-read -i --find-from list log | cmp - found
		bk-read -i --any "${texts[@]/#/--find=}" log | cmp - found
		bk-read -i --find-from ascii --find-from list log |
		    cmp - <(echo STRASSE; cat found; echo STRASSE)
		prints '' --find-from list log
		[ $indexed = yes ] || bk-ledger index -q log
	done
	is_fully_indexed log
}

@test "with -i, non-ASCII lines are found in a printed journal entry, and coloured" {
	printf '%s\n' 'Ⱥ[7]' ошибка é ü >list
	printf '{"__CURSOR":"c","__REALTIME_TIMESTAMP":"1","_PID":"7","_COMM":"%s","MESSAGE":"m"}\n' \
	    a ⱥ | bk-add journal
	prints 1 -i --journal --find-from list --tally journal
	# Folding shortens the characters before the matches.
	bk-add -m 'ⱥⱥ ОШИБКА и ⱥ[7] x' log
	on=$'\e[01;31m' off=$'\e[m'
	[ "$(script -qec 'bk-read -q -i --find-from list log' /dev/null </dev/null)" = \
	    "ⱥⱥ ${on}ОШИБКА$off и ${on}ⱥ[7]$off x"$'\r' ]
}

@test "random lists give the result of grep -wF, with and without an index" {
	perl -e 'srand shift;
	    sub id { (sprintf("%08x%08X", rand 2**32, rand 2**32), "req-" . (1e9 + int rand 1e5),
		join(".", 10, 0, map { int rand 256 } 1, 2), int rand 1e5,
		"long" x 70 . int rand 99)[rand 4.02] }
	    print join((" ", "=", "_", "")[rand 4], map { id() } 0 .. rand 3), "\n" for 1 .. 60000' \
	    "${SEED:-1}" >lines
	bk-add --roll-size 500k log lines
	for indexed in no yes; do
		for kind in '[0-9A-Fa-f]{16}' 'req-[0-9]+' '10\.[0-9.]+[0-9]' '[0-9]+' '[-.[:alnum:]]+'; do
			for n in 4 1000; do
				grep -oE "$kind" lines | shuf -n $n --random-source lines >ids
				[ $n = 4 ] || grep -m 1 -oE '\b(long)+[0-9]+$' lines >>ids
				grep -wFf ids lines >want || [ $n = 4 ]
				bk-read --find-from ids log | cmp - want
				tr '[:lower:]' '[:upper:]' <ids >upper
				bk-read -i --find-from upper log |
				    cmp - <(grep -iwFf ids lines)
			done
		done
		[ $indexed = yes ] || bk-ledger index -q log
	done
	is_fully_indexed log
}

@test "long lines that begin alike, or begin each other, give the result of grep -wF" {
	perl -e 'srand shift; sub tail { join "", map { qw(a b B . é)[rand 5] } 0 .. rand 9 }
	    print STDOUT "x " x rand 2, "y" x 252, tail(), "\n" for 1 .. 5000;
	    print STDERR "y" x 252, tail(), "\n" for 1 .. 300' "${SEED:-1}" >lines 2>all
	grep -E '^.{255}' all >list
	bk-add log lines
	export LC_ALL=C
	# Unlike --find, grep -w also wants a boundary after a dot or a non-ASCII byte.
	sed -E 's/\./\\./g; s/[abB]$/&\\b/' list >patterns
	bk-read --find-from list log | cmp - <(grep -f patterns lines)
	bk-read -i --find-from <(sed 's/y/Y/g; s/é/É/g' list) log | cmp - <(grep -if patterns lines)
	(($(bk-read --tally --find-from list log) > 100))
}

# bytes_read ARGUMENT...: prints how many bytes a count reads, and leaves it in "count".
bytes_read() {
	# shellcheck disable=SC2016 # the inner shell expands these
	sh -c 'bk-read --tally "$@" >count; sed -n "s/^rchar: //p" /proc/$$/io' sh "$@"
}

@test "a list uses the index, unless a scan is cheaper than its lookups" {
	# About one search in ten reads 0.5 MB more. The log is large enough to allow for that.
	perl -e 'srand 1; printf "id%d %08x%08x\n", $_, rand 2**32, rand 2**32 for 1 .. 1000000' |
	    bk-add log
	seq -f 'id%.0f' 100 >few
	seq -f 'id%.0f' 1 10 1000000 >many
	scan=$(bytes_read --find-from few log)
	bk-ledger index -q log
	(($(bytes_read --find-from few log) < scan / 4))
	[ "$(<count)" = 100 ]
	(($(bytes_read --find-from many log) < 2 * scan))
	[ "$(<count)" = 100000 ]
}
