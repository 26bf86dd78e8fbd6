#!/usr/bin/env bats
# bk-read --find and --grep.
# sanitizers
# files: in memory

# shellcheck disable=SC2154 # variables of bats and of common.bash
load ../../lib/shell/common
load ../../lib/shell/damage
load ../../lib/shell/index

setup() {
	enter_own_folder
	export TZ=UTC LC_ALL=C TERM=xterm FAKETIME_DONT_FAKE_MONOTONIC=1
	unset NO_COLOR
	new_cluster
	start_bookie b1
	mkdir -p "$XDG_CONFIG_HOME/bk"
	printf '%s 1\n' ensemble write-quorum ack-quorum >"$XDG_CONFIG_HOME/bk/config"
}

# add NAME MINUTE ENTRY...: adds a ledger whose entries have that time.
add() {
	printf '%s\n' "${@:3}" | with_clock "2020-06-15 01:$2:00" bk-add -q "$1"
}

# prints WANT ARGUMENT...: bk-read prints the words of WANT and no warning.
prints() {
	run -0 --separate-stderr bk-read "${@:2}"
	[ "${lines[*]}" = "$1" ] || fail "${*:2}: got '${lines[*]}', want '$1'" || return
	[ -z "$stderr" ] || fail "${*:2}: $stderr"
}

# on_terminal COMMAND: prints what a shell command shows on a terminal.
on_terminal() {
	script -qec "$1" /dev/null </dev/null | tr -d '\r'
}

# random_lines N: prints lines whose words also form across the ends of lines.
random_lines() {
	awk -v n="$1" -v seed="${SEED:-1}" 'BEGIN {
		srand(seed)
		k = split("ab,a,b,AB,_, , ,-,.,1,\303\244,ba", part, ",")
		for (i = 0; i < n; i++) {
			line = i % 9001 ? "" : "rare "
			for (j = int(rand() * 12); j > 0; j--)
				line = line part[1 + int(rand() * k)]
			print line (i % 3 ? "" : " " rand() rand() rand())
		}
	}'
}

# bats test_tags=ci
@test "--find and --grep select the same entries as grep" {
	random_lines 30000 >input
	bk-add log input
	for text in ab a 'ab ab' -a- .1 _ ä rare; do
		bk-read --find="$text" log | cmp - <(grep -P "$(words_regex "$text")" input)
		bk-read -i --find="$text" log | cmp - <(grep -iP "$(words_regex "$text")" input)
	done
	for regex in '^ab' 'ab$' '^$' '' 'abab?a' 'rare|ABAB' '(?i)abab' 'ab{0}a' '\x61bb' \
	    '(rare)?ab\.' '[]ab]a-' '\Aab\z' 'ab(?!.)' '[[:digit:]ab]1' 'ba*+\b'; do
		bk-read --grep "$regex" log | cmp - <(grep -P "$regex" input)
		bk-read -i --grep "$regex" log | cmp - <(grep -iP "$regex" input)
	done
	bk-read --find ab --find 1 --grep ^b --grep '\d$' log |
		cmp - <(grep -w ab input | grep -w 1 | grep '^b.*[0-9]$')
	prints '' --find absent log
}

@test "a search works on encrypted, striped and uncompressed ledgers, and with HMAC" {
	start_bookie b2
	start_bookie b3
	(umask 077 && printf 'bk-seal-1 %064d\n' 7 >key)
	random_lines 40000 >input
	n=0
	for how in -q '-E3 -W2 -A2' --digest=hmac --compression=none; do
		for seal in -q --seal=key; do
			log=log$((++n))
			# shellcheck disable=SC2086 # several options
			bk-add $how $seal $log input
			bk-read $seal --grep '' $log | cmp - input
			bk-read $seal --find ab $log | cmp - <(grep -w ab input)
			bk-read $seal --find rare -n 4 $log | cmp - <(grep rare input | tail -n 4)
			bk-read $seal --find ab -c 1 $log | cmp - <(grep -wm1 ab input)
			bk-read $seal --find ab --range 5000:29999 $log |
				cmp - <(sed -n 5001,30000p input | grep -w ab)
		done
	done
	run -77 bk-read --find absent log2
	printf 'bk-seal-1 %064d\n' 8 >key
	run -77 bk-read --seal key --find absent log2
	run -77 bk-read --seal key -n 1 --find absent log2
}

@test "entries may have several lines and any bytes" {
	printf 'one\ntwo\nthree;x\0\377two\0;tw;o;' | bk-add -d ';' log
	prints '0 1' --find two -o '%e\n' log
	prints 0 --grep '^two$' -o '%e\n' log
	prints 1 --grep '\x00\xff' -o '%e\n' log
	bk-read -J --find three log | jq -e '.payload == "one\ntwo\nthree"'
}

@test "(*UTF) matches characters, even in an entry with invalid bytes" {
	printf 'ÜBER\n\377 über \303\n\377\nü\377ber\n' | bk-add log
	prints '0 1' -i --grep '(*UTF)über' -o '%e\n' log
	prints '0 1' -i --grep '(*UTF)\Dber' -o '%e\n' log
	prints 0 -i --grep '(*UTF)^.?ber' -o '%e\n' log
	prints 1 --grep '(*UTF)(*UCP)\b\w{4}\b' -n 1 -o '%e\n' log
	[ "$(on_terminal "bk-read -q -c 1 --grep '(*UTF)E*' log")" = $'ÜB\e[01;31mE\e[mR' ]
}

@test "-n and -c count matches, within the other selections" {
	add log 10 x-1 y x-2
	add log 20 y y
	add log 30 x-3 x-4 y
	prints 'x-2 x-3 x-4' --find x -n 3 log
	prints 'x-1 x-2 x-3 x-4' --find x -n 9 log
	prints '' --find x -n 0 log
	prints x-4 --find x -n +3 log
	prints 'x-2 x-3' --find x -n 3 -c 2 log
	prints x-2 --find x -n 1 --until '2020-06-15 01:25' log
	prints 'x-3 x-4' --find x -n 3 --since '2020-06-15 01:15' log
	prints x-4 --find x -n +1 --since '2020-06-15 01:15' log
	prints 'x-2 x-3' --find x --range 1:5 log
	position=$(bk-read --find x-2 -o %l:%e log)
	prints 'x-2 x-3 x-4' --find x --from "$position" log
	prints x-2 --find x -n 1 "${position%:*}"
}

@test "the cursor passes the entries that do not match, but no unprinted match" {
	add log 10 x-1 y x-2 y
	add other 10 x-8 x-9 y
	prints x-1 --find x -c 1 --cursor cursor log
	prints x-2 --find x --cursor cursor log
	prints '' --find x -n +3 --cursor skip log
	prints x-2 --find x -n 1 -c 1 --cursor both log other
	prints x-9 --find x --cursor both log other
	add log 20 x-3 x-4
	prints 'x-3 x-4' --cursor cursor log
	prints x-4 --find x -n +3 --cursor skip log
	prints '' --find z --until '2020-06-15 01:15' --cursor until log
	prints 'x-3 x-4' --cursor until log
}

@test "-F prints new matches while a merged log has none" {
	add app.a 10 x-1 x-2 y
	start noise bash -c 'exec bk-add -T app.b < <(perl -e "$0")' \
	    '$| = 1; select undef, undef, undef, 0.01 while print "y\n"'
	await_text noise.out y
	start reader bk-read -F -n 1 --find x --merge --match 'app.*' --cursor cursor
	wait_until 60 grep -q x-2 reader.out
	printf '%s\n' y x-3 y | bk-add app.a
	wait_until 60 grep -qx "app.a $(bk-read -n 1 -o '%l %e' app.a)" cursor
	[ "$(xargs <reader.out)" = 'x-2 x-3' ]
}

# bats test_tags=quick
@test "a merged search prints its matches in time order" {
	add a 10 x-1
	add a 40 y
	add a 20 x-2
	add b 30 x-3 y
	add b 50 x-4
	add c 15 y
	prints 'x-1 y x-3 y y x-2 x-4' --merge a b c
	for _ in scanned indexed; do
		for option in --find=x --grep=x --omit=y; do
			for other in '' -n2 -f --cursor=cursor; do
				prints 'x-1 x-2 x-3 x-4' --merge $option $other a b c
			done
			rm cursor
		done
		prints 'x-1 x-2' --merge --find x -c 2 a b c
		bk-ledger index -q a b c
	done
}

@test "a search reports a missing ledger unless it starts after it" {
	add log 10 x-1
	add log 20 y
	add log 30 x-2
	bk-ledger delete -y --force "$(bk-read --find y -o %l log)"
	prints x-2 --find x -n 1 log
	for option in -q -n2; do
		run -1 --separate-stderr bk-read --find x $option log
		[ "${lines[*]}" = 'x-1 x-2' ]
		[[ $stderr == *skipped* ]]
	done
}

@test "a search reports damaged and lost entries unless enough matches follow them" {
	printf '%s %070000d\n' x 1 damaged 2 x 3 y 4 | bk-add log
	corrupt b1 damaged
	prints 2 --find x -n 1 -o %e log
	run -74 bk-read --find x -o %e log
	run -74 bk-read --find x -n 2 -o %e log
	give_up
	for option in -q -n2; do
		run -1 --separate-stderr bk-read --find x -o %e $option log
		[ "$output" = 02 ]
		[[ $stderr == *'entries 1-1 were given up as lost'* ]]
	done
}

@test "a bad search exits 64, and an entry beyond the limits of PCRE2 is reported" {
	run -64 bk-read --grep '(' log
	run -64 bk-read --find '' log
	run -64 bk-read --find $'a\nb' log
	add log 10 00 "$(printf %060d 1)" 000
	for option in -q -n2; do
		run -65 --separate-stderr bk-read --grep '^(0+)+$' $option log
		[ "${lines[*]}" = '00 000' ]
		[[ $stderr == *':1 was not searched'*limit* ]]
	done
}

@test "a terminal shows the matches in colour" {
	add log 10 'ab abc 12'
	on=$'\e[01;31m' off=$'\e[m'
	[ "$(on_terminal "bk-read -q --find ab --grep '\d' -o '%S %s' log")" = \
	    "9 ${on}ab$off abc ${on}12$off" ]
	[ "$(NO_COLOR=1 on_terminal 'bk-read -q --find ab log')" = 'ab abc 12' ]
	[ "$(on_terminal 'bk-read -q --find ab -o %s{json} log')" = '"ab abc 12"' ]
	on_terminal 'bk-read -q --find ab -J log' | jq -e '.payload == "ab abc 12"'
}

@test "a terminal shows the progress of a search that waits" {
	add log 10 x
	suspend_process b1
	start reader script -qfec 'bk-read -f --wait --find x log' /dev/null
	wait_until 60 grep -q 'entries searched' reader.out
	kill -CONT "${pid[b1]}"
	await reader
	[ "$status" -eq 0 ]
}

@test "a slow --find suggests an index on a terminal" {
	awk 'BEGIN { for (i = 0; i < 7000; i++) printf "%s%10000s\n", i % 10 ? "y" : "x", "" }' |
		bk-add log
	slowly='| { read -r line; sleep 0.6; wc -l; }'
	[[ $(on_terminal "bk-read --find x log $slowly") == *'run: bk-ledger index log'* ]]
	[[ $(on_terminal "bk-read --find x -c 600 log $slowly") == *'run: bk-ledger index log'* ]]
	[[ $(on_terminal "bk-read --find x --grep '(?<k>x)' --where k=x log $slowly") == *'make --find faster'* ]]
	# The time of all logs counts.
	printf 'z %10000s\n' {1..700} | bk-add first
	[[ $(on_terminal "bk-read --find z --match '*' $slowly") == *"index --match '*'"* ]]
	[ "$(on_terminal "bk-read --grep x log $slowly")" = 699 ]
	[ "$(sh -c "bk-read --find x log $slowly" 2>&1)" = 699 ]
}

@test "a terminal is told if an empty period lies outside the times of the logs" {
	bk-add -q b </dev/null
	add b 45 x
	add a 30 x
	add a 10 x
	add a 20 x
	add b 50 x
	export TERM=dumb
	day=2020-06-15T01
	[[ $(on_terminal "bk-read --until $day:10 a b") == *'before the oldest'*01:10:00* ]]
	[[ $(on_terminal "bk-read --since $day:31 a") == *'after the newest'*01:30:00* ]]
	[[ $(on_terminal "bk-read --until $day:10 b") == *'before the oldest'*01:45:00* ]]
	prints_nothing on_terminal "bk-read --since $day:31 --until $day:40 a b"
	prints_nothing on_terminal "bk-read --since $day:30 --grep y a"
	prints '' --since $day:31 a
}

@test "--find needs a word boundary only beside a word character of its text" {
	add log 10 a/var/log ann@example.org 10.0.0.17 登录id7失败
	prints a/var/log --find /var/ log
	prints ann@example.org --find @example.org log
	prints 10.0.0.17 --find 10.0.0. log
	prints 登录id7失败 --find id7 log
	prints '' --find /va log
	prints '' --find ar/ log
}

@test "a pattern matches characters unless it is ASCII or invalid UTF-8" {
	add log 10 Échec $'\377échec\303' Müller 登录 $'\351t\351'
	prints 01 -i --find échec -o %e log
	prints 01 -i --grep '\bÉCHEC\b' -o %e log
	prints Müller --grep '[äöü]' log
	prints Müller --grep 'lleré?' log
	prints Müller --grep M..ller log
	prints 4 -i --find $'\351T' -o %e log
	prints 4 -i --grep $'^\351T.$' -o %e log
}

@test "an expression with \\p matches characters, and loses no match in invalid UTF-8" {
	add log 10 中文 Иван иван plain $'\351t\351' $'\377中' 中id. '中\p'
	prints 0567 --grep '\p{Han}' -o %e log
	prints 1 --grep '\p{Lu}' -o %e log
	prints 12 -i --grep '\b\x{438}\p{Cyrillic}{3}\b' -o %e log
	prints 1234 --omit '\p{Han}' -o %e log
	prints 0 --grep '^[^\P{Han}]{2}$' -o %e log
	prints 3 --grep '^\pL{5}$' -o %e log
	prints 4 --grep '^\p{L}.\xe9$' -o %e log
	prints 4 --grep $'\351\\p{L}' -o %e log
	prints 6 --grep '\bid\p{P}' -o %e log
	prints '' --grep '\p{Cyrillic}\W\p{Cyrillic}' -o %e log
	prints 01234567 --omit '\p{Han}\W$|\W\p{Cyrillic}' -o %e log
	for plain in '\\p' '\Q\p\E' '(?#\p).p'; do
		prints 7 --grep "^\\xe4..$plain\$" -o %e log
	done
	run -64 bk-read --grep '\p{Nothing}' log
	[[ $output = *'unknown property'* ]]
	[ "$(on_terminal "bk-read -q -c 1 --grep '\p{Lu}' log")" = $'\e[01;31mИ\e[mван' ]
}

@test "colouring an entry takes linear time, even if it has invalid bytes" {
	printf 'ошибка и %.0s' {1..40000} >text
	bk-add -0 log text
	printf '\377ошибка' >>text
	bk-add -0 log text
	for search in '--grep ошибка' '-i --find ОШИБКА' "--grep '\p{Cyrillic}{6}'"; do
		on_terminal "ulimit -t 3; bk-read -q $search log" >shown
		[ "$(grep -ao $'\e\\[01;31mошибка\e' shown | wc -l)" -eq 80001 ]
	done
	printf 'xzё %.0s' {1..60000} | bk-add rejected
	[ "$(ulimit -t 3; bk-read -i --find Zё rejected | wc -c; echo "${PIPESTATUS[0]}")" = $'0\n0' ]
}

@test "--omit leaves out whole entries" {
	add log 10 x-1 x-Health y x-2 x-ping
	printf 'x\nping' | bk-add -w log
	prints 'x-1 y x-2' -i --omit health --omit 'ping$' log
	prints x-2 --find x --omit ping -n 1 log
	run -64 bk-read --omit '(' log
	[[ $output = *'option --omit'* ]]
}

@test "only a terminal gets hints for -C, -v and a --find without matches" {
	add log 10 xy
	[[ $(on_terminal 'bk-read -C 2 --grep x log' || :) = *'--context 2'* ]]
	run -78 bk-read -C 2 --grep x log
	[[ $output != *--context* ]]
	[[ $(on_terminal 'bk-read -v --grep x log') = *--verbose*--omit* ]]
	[[ $(on_terminal 'bk-read -v log') != *--omit* ]]
	[[ $(bk-read -v --grep x log 2>&1) != *--omit* ]]
	[[ $(on_terminal 'bk-read --find x log') = *--grep* ]]
	[[ $(on_terminal 'bk-read --find xy log') != *--grep* ]]
	prints_nothing on_terminal 'bk-read -q --find x log'
	prints '' --find x log
}

@test "a terminal gets the colours of grep, gcc and tput intact" {
	kept=$'\e[01;31m\e[Kred\e[m\e[K \e[1mbold\e(B\e[m.'
	bk-add -m "$kept"$'\e[K\e[m\e[1K\e(0\e[m\e(B' log
	shown=$kept$'\\x1b[K\e[m\\x1b[1K\\x1b(0\e[m\\x1b(B'
	[ "$(on_terminal 'bk-read -q log')" = "$shown" ]
}

@test "an entry's colours do not reach the next entry on a terminal" {
	printf '%s\n' $'\e[8mhidden' $'\e[38;5;0mblack' $'\e[31mred\e[0m' plain | tee input | bk-add log
	shown=$'\e[8mhidden\e[m\n\e[38;5;0mblack\e[m\n\e[31mred\e[0m\nplain'
	[ "$(on_terminal 'bk-read -q log')" = "$shown" ]
	bk-read log | cmp - input
}

@test "the default output of bk-read and hub-sub cannot control a terminal" {
	kept=$'\e[1;31mred\e[m\tś\351\\'
	line=$kept$'\e]0;t\a\e[2K\rx\b\302\233\233\177\e[>4m\e[1\r'
	shown=$kept'\x1b]0;t\x07\x1b[2K\x0dx\x08\xc2\x9b\x9b\x7f\x1b[>4m\x1b[1'
	start_hub hub
	hub-sub -s reader --create -c 0 topic
	printf '%s\n' "$line" "$line" | tee input | bk-add log
	hub-pub topic <input
	for command in 'bk-read -q log' 'hub-sub -q -s reader --peek -c 2 topic'; do
		[ "$(on_terminal "$command")" = "$shown"$'\n'"$shown" ]
		for how in --raw '-o %s' '| cat'; do
			on_terminal "$command $how" | tr -d '\n' | cmp - <(tr -d '\r\n' <input)
		done
	done
	[ "$(on_terminal 'hub-sub -q -s reader -c 2 topic')" = "$shown"$'\n'"$shown" ]
	[ "$(on_terminal "bk-read -q -c 1 --grep '31|\r' log")" = "$shown" ]
}

@test "--context crosses ledgers, and other options select only the matches" {
	add log 10 a b
	bk-add -q log </dev/null
	add log 20 x-1 c d e x-2
	add log 40 f g
	add other 30 h x-3
	set -- --find x --context 1
	prints 'b x-1 c e x-2 f h x-3' "$@" log other
	prints 'b x-1 c e x-2 h x-3 f' "$@" --merge log other
	prints 'b x-1 c e x-2 f' "$@" --since '2020-06-15 01:15' --until '2020-06-15 01:25' log
	prints 'b x-1 c' "$@" -c 1 log other
	prints 'e x-2 f' "$@" -n 1 log
	prints 'x-1 c' "$@" --omit 'b|2' log
	prints 'x-1 c e x-2' "$@" "$(bk-read --find c -o %l log)"
	bk-read "$@" -J log | cmp - <(bk-read -J log | sed '1d;5d;9d;/"x-/s/{/{"match":true,/')
	[ "$(bk-read "$@" -J --merge log other | jq -j 'select(.match).payload')" = x-1x-2x-3 ]
	bk-read --find x -J log | cmp - <(bk-read -J log | grep x-)
	for option in --cursor=file --verify -fc1 --context=-1; do
		run -64 bk-read "$@" $option log other
		[[ $output = *--context* ]]
	done
	run -64 bk-read --context 1 log
	bk-ledger truncate -y --count 2 log
	prints 'x-1 c e x-2 f' "$@" log
}

@test "--context separates its groups as grep does, but only on a terminal" {
	export NO_COLOR=1
	add log 10 a b x c
	bk-add -q log </dev/null
	add log 20 d x e f g x h
	add log 30 i
	add log 40 j x
	add log 50 k l x m n
	add log 55 o x
	add other 25 x p q r x
	for n in 1 2; do
		bk-read log | grep -C $n x >want
		on_terminal "bk-read -q --find x --context $n log" | diff want -
		bk-read --find x --context $n log | diff <(grep -vx -e -- want) -
	done
	shown() { on_terminal "bk-read -q --find x --context 1 $*" | paste -sd ' '; }
	[ "$(shown --omit '[cdg]' -c 3 log)" = 'b x x e -- x h' ]
	[ "$(shown -n 1 log other)" = 'o x -- r x' ]
	[ "$(shown --merge -o "'%s\n'" log other)" = \
	    'b x c d x e -- g x h -- x p -- r x -- j x k l x m -- o x' ]
	[ "$(shown -o %s other)" = xprx ]
	[ "$(shown -d "'\n'" other)" = 'x p r x' ]
	[ "$(shown -J other | jq -j .payload)" = xprx ]
	[ "$(shown --journal other)" = 'x p -- r x' ]
}

@test "--context equals grep -C in large, encrypted and merged logs" {
	bk-ledger keygen key
	random_lines 60000 >input
	for seal in -q --seal=key; do
		for log in a b; do
			with_clock '2020-06-15 01:00:00' bk-add -q $seal $log input
		done
		for text in rare ab; do
			grep -wC3 --no-group-separator $text input >want
			bk-read $seal --find $text --context 3 a | cmp - want
			bk-read $seal --find $text --context 3 --merge a b | cmp - <(cat want want)
			bk-read $seal --find $text --context 3 -f a b | sort | cmp - <(sort want want)
		done
		bk-ledger delete -y a b
	done
}

@test "--context follows a log, even while a merged log has no match" {
	start noise bash -c 'exec bk-add -T noise < <(perl -e "$0")' \
	    '$| = 1; select undef, undef, undef, 0.01 while print "y\n"'
	await_text noise.out y
	mkfifo pipe
	start writer sh -c 'exec bk-add log <pipe'
	start first bk-read -F --wait --find x --context 2 -c 1 log
	start merged bk-read -F --wait --find x --context 2 --merge log noise
	{
		printf '%s\n' a b c x
		await_text first.out x
		echo d
		await_text merged.out d
	} >pipe
	await writer
	printf '%s\n' e f g h x-2 | bk-add log
	await first
	[ "$status $(xargs <first.out)" = '0 b c x d e' ]
	await_text merged.out x-2
	[ "$(xargs <merged.out)" = 'b c x d e g h x-2' ]
}

@test "--context reports neighbours that are damaged, lost or deleted" {
	add log 10 damaged
	add log 20 x
	add log 30 y
	id=$(bk-read -n 1 -o %l log)
	add log 40 z
	corrupt b1 damaged
	run -74 bk-read --find x --context 1 -n 1 log
	give_up
	bk-ledger delete -y --force "$id"
	run -1 --separate-stderr bk-read --find x --context 1 -n 1 -c 1 log
	[ "${lines[*]}" = 'x z' ]
	[[ $stderr = *'near a match'*"ledger $id near a match"* ]]
}
