#!/usr/bin/env bats
# The options of bk-read for programs that show logs: --before, --fields, --print-period, and
# --journal with -J.
# stores: local
# sanitizers
# files: in memory

# shellcheck disable=SC2154 # variables of bats and of common.bash
load ../../lib/shell/common
load ../../lib/shell/damage

setup() {
	enter_own_folder
	[[ $BATS_TEST_DESCRIPTION = --print-period* ]] || single_copy_cluster
}

# ledger LOG ENTRY...: adds a ledger to the log, and prints its id.
ledger() {
	printf '%s\n' "${@:2}" | bk-add -o '%l\n' "$1" | uniq
}

# prints STATUS WANT OPTION...
prints() {
	run "-$1" --separate-stderr bk-read -o '%s ' "${@:3}"
	[[ ${output% } = "$2" ]] || fail "${*:3}: got '$output', want '$2'; $stderr"
}

# lists ENTRY WANT OPTION...: WANT has the entry's JSON members that begin with "fields".
lists() {
	logs=$((logs + 1))
	printf '%b' "$1" | bk-add -q0 "log$logs"
	run -0 bk-read -J --fields "${@:3}" "log$logs"
	output=$(jq -c 'with_entries(select(.key | startswith("fields")))' <<<"$output")
	[[ $output = "$2" ]] || fail "got $output"
}

@test "--before pages through random logs without a gap or a repeat" {
	python3 -B "$BATS_TEST_DIRNAME/paging_model.py" "${SEED:-1}"
}

@test "--before combines with the other positions, and the earliest one applies" {
	one=$(ledger log a b c) two=$(ledger log d e f)
	prints 0 'b c d' -n 3 --before "$two:1" log
	prints 0 'a b c' --before "$one:99" log
	prints 0 'a' --before "$one:2" --before "$two:1" --before "$one:1" log
	prints 0 'c d' --from "$one:2" --before "$two:1" log
	prints 0 '' --from "$two:0" --before "$one:2" log
	prints 0 '' --from "$one:2" --before "$one:1" log
	prints 0 'b c d' --range 1:4 --before "$two:1" log
	prints 0 'c d' -n +2 --before "$two:1" log
	prints 0 'e' -n 1 --before "$two:2" "$two"
	mapfile -t many < <(seq -f "--before=$two:%g" 1000)
	prints 0 'd' -n 1 "${many[@]}" log
}

@test "--before does not wait for an open ledger to end" {
	one=$(printf '%s\n' a b c | bk-add --reuse-ledger -o '%l\n' log | uniq)
	prints 0 'b' -n 1 --before "$one:2" log
	prints 0 'c' -n 1 --before "$one:9" log
}

# bats test_tags=quick
@test "--before repeats nothing after truncation has deleted its position" {
	one=$(ledger app.1 a b) other=$(ledger app.2 x y)
	ledger app.1 c d
	bk-ledger truncate -y --count 1 app.1
	prints 1 '' -n 5 --before "$one:1" app.1
	prints 1 'x y' -n 5 --before "$one:1" --match 'app.*'
	[[ $stderr = *"app.1: skipping this log"*"$one:1"* && ${#stderr_lines[@]} = 1 ]]
	prints 0 'c d x' -n 5 --before "$other:1" --match 'app.*'
}

@test "--before reports a position that is in no selected log" {
	ledger app a b
	other=$(ledger other x)
	prints 66 '' --before "$other:0" app
	[[ $stderr = *"position $other:0 is not in this log"* ]]
	prints 66 'a b' --before "$other:0" --match 'app*'
	[[ $stderr = *'is in none of the selected logs' ]]
	prints 1 'a b' --before 999:0 --match 'app*'
	[[ $stderr = *'999:0, because its ledger does not exist' ]]
	for option in -f -F --cursor=c --recover --before=7 --before=7:-1; do
		prints 64 '' --before 0:0 "$option" app
	done
}

@test "--fields lists nested members, groups, and values that are not text" {
	lists 'plain text' '{"fields":{}}'
	lists '{"a":{"b":{"c":1},"e":{}},"k":1,"k":"\\u0000\\n","t":[1, 2]}' \
	    '{"fields":{"k":"\u0000\n","t":"[1, 2]","a.b.c":"1","a.e":"{}"}}'
	lists 'took 7ms x=1' '{"fields":{"ms":"7","x":"1"}}' --grep 'took (?<ms>\d+)|(?<no>y)'
	lists 'a=\xff b=\x01' '{"fields":{"b":"\u0001"},"fields_b64":{"a":"/w=="}}'
	lists '{"a<b":1,"\xff":2,"":3,"x!":4,"o k":5}' '{"fields":{"o k":"5"},"fields_omitted":true}'
	run -64 bk-read --fields log1
	run -64 bk-read --fields -J --tally log1
}

@test "--fields is bounded for huge entries" {
	python3 - <<-'END' | bk-add -q log
		print(" ".join(f"k{i}=1" for i in range(500_000)))
		print('{"a":' * 2000 + '"' + "x" * 5_000_000 + '"' + "}" * 2000)
		print('{"text":"' + "x" * 5_000_000 + '","level":"error"}')
	END
	bk-read -J --fields log >out
	[ "$(jq -c '[(.fields | length), .fields_omitted]' out | xargs)" = '[54,true] [0,true] [1,true]' ]
}

@test "--journal -J has the printed text and the stored fields" {
	ledger log '{"__REALTIME_TIMESTAMP":"1700000000000000","MESSAGE":"up ms=7","_PID":"1"}' \
	    '{"__REALTIME_TIMESTAMP":"1700000000000000"}' 'foreign'
	bk-read --journal -J --fields log >out
	[ "$(jq -r .payload out)" = "$(bk-read --journal log)" ]
	[ "$(jq -c '.fields | [._PID, .ms]' out | xargs)" = '[1,7] [null,null]' ]
}

@test "--print-period needs no cluster, and its output reproduces the period" {
	export TZ=Asia/Kolkata
	period=$(bk-read --print-period --since '2026-12-24 08:30:00.05' --for 1h)
	[ "$period" = '--since @1798081200.050 --until @1798084800.050' ]
	read -ra options <<<"$period"
	[ "$(bk-read --print-period "${options[@]}")" = "$period" ]
	[ "$(bk-read --print-period --until 1960-01-01 log)" = '--until @0.000' ]
	[ "$(bk-read --print-period -J --since 10m | jq -c '[.now - .since, .until, .zone, .offset]')" = \
	    '[600000,null,"Asia/Kolkata",19800]' ]
	ln -s /usr/share/zoneinfo/Asia/Tokyo link
	for pair in "$PWD/link=Asia/Tokyo" :/usr/share/zoneinfo/Asia/Tokyo=Asia/Tokyo '=UTC' \
	    XYZ5=null No/Where=null; do
		[ "$(TZ=${pair%=*} bk-read --print-period -J | jq -r .zone)" = "${pair##*=}" ]
	done
	run -64 bk-read --print-period --since never
	run -74 sh -c 'bk-read --print-period -J >/dev/full'
}
