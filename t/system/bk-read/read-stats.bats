#!/usr/bin/env bats
# bk-read --stats, and durations in --where. read-tally.bats runs the random test.
# files: in memory

# shellcheck disable=SC2154 # variables of bats and of common.bash
load ../../lib/shell/common

setup() {
	enter_own_folder
	export TZ=UTC FAKETIME_DONT_FAKE_MONOTONIC=1
	new_cluster
	start_bookie b1
	mkdir -p "$XDG_CONFIG_HOME/bk"
	printf '%s 1\n' ensemble write-quorum ack-quorum >"$XDG_CONFIG_HOME/bk/config"
	day=2020-06-15
	logs=0
}

# store VALUE...: makes $log a new log, in which the key t has these values.
store() {
	log=log$((++logs))
	printf 't=%s\n' "$@" | bk-add -q $log
}

# at MINUTE LINE...: adds lines with that time to the log "web".
at() {
	printf '%s\n' "${@:2}" | with_clock "$day 01:$1:00" bk-add -q web
}

# prints WANT ARGUMENT...: bk-read --stats t prints WANT, with tabs for its spaces and
# newlines for each "|". Its warnings are left in $stderr.
prints() {
	run -0 --separate-stderr bk-read --stats t "${@:2}"
	[ "$output" = "$(tr ' |' '\t\n' <<<"$1")" ] || fail "${*:2}: got '$output', want '$1'"
}

# gives WANT VALUE...: these values have this summary, and cause no warning.
gives() {
	store "${@:2}"
	prints "$1" "$log" && { [ -z "$stderr" ] || fail "$stderr"; }
}

# refuses STATUS TEXT ARGUMENT...: bk-read prints only an error that contains TEXT.
refuses() {
	run "-$1" --separate-stderr bk-read "${@:3}"
	[[ -z $output && $stderr = *"$2"* ]] || fail "${*:3}: $output $stderr"
}

# on_terminal COLUMNS COMMAND: prints what a shell command shows on a terminal.
on_terminal() {
	script -qec "stty cols $1; $2" /dev/null </dev/null | tr -d '\r'
}

@test "--stats prints the count, sum, minimum, mean, nearest ranks and maximum" {
	gives '100 5050 1 50.5 50 90 99 100' {100..1}
	gives '101 5151 1 51 51 91 100 101' {1..101}
	gives '3 -4 -5 -1.33333333333333 0 1 1 1' -5 -0 +1
	gives '2 0.3 0.1 0.15 0.1 0.2 0.2 0.2' 0.1 .20 - null '' '""'
	gives '0 0 - - - - - -' -
}

@test "a percentile has three digits, but stays between the extremes" {
	gives '3 11235 1 3745 1240 9999 9999 9999' 1 1235 9999
	gives '2 2002 1001 1001 1001 1001 1001 1001' 1001 1001
	gives '3 -29995 -20000 -9998.33333333333 -10000 0 0 0' -20000 -9995 0
}

@test "sums are exact, also for huge and tiny values" {
	local big=18446744073709551617
	gives "2 36893488147419103234 $big $big $big $big $big $big" $big $big
	gives '3 1e-999 -1e999 3.33333333333333e-1000 1e-999 1e999 1e999 1e999' 1e999 1e-999 -1E+999
	store 1e1000 "$(printf '1%.0s' {1..1001})e-999" 0e9999 2
	prints '2 2 0 1 0 2 2 2' "$log"
	[[ $stderr = *"skipped 2 entries "*"'1e1000'; its length or exponent is beyond the limits"* ]]
}

@test "a figure has an exponent only if it would need more than 20 zeros" {
	local zeros=00000000000000000000 pair f
	for pair in 12e20:12$zeros 12e21:1.2e22 -12e-22:-0.${zeros}12 -12e-23:-1.2e-22 \
	    -0.0:0 .5:0.5 -12.50:-12.5; do
		f=${pair#*:}
		gives "1 $f $f $f $f $f $f $f" "${pair%:*}"
	done
}

# bats test_tags=quick
@test "durations count as seconds, and only the more frequent kind is summarized" {
	gives '4 3690.25008 0.00008 922.56252 0.25 3600 3600 3600' 250ms 80µs 1m30s 1h
	store 1s 500 2s slow 3s 600 -
	prints '3 6 1 2 2 3 3 3' "$log"
	[[ $stderr = *"--stats 't': skipped 3 entries whose value is not a duration, such as '500'"* ]]
	prints '2 1100 500 550 500 600 600 600' --omit t=3s "$log"
	[[ $stderr = *"skipped 3 entries whose value is not a number, such as '1s'"* ]]
	prints '1 1 1 1 1 1 1 1 1s|1 2 2 2 2 2 2 2 2s|1 3 3 3 3 3 3 3 3s' -o '%{t}' "$log"
}

# selects CONDITION WANT: the condition selects these values.
selects() {
	run -0 --separate-stderr bk-read --where "$1" -o '%{t} ' "$log"
	[ "${output% }" = "$2" ] || fail "$1: got '$output', want '$2'"
}

# bats test_tags=quick
@test "--where compares durations with each other, and never with a bare number" {
	store 250ms 0.25s 250000001ns 80µs 80μs 1m30s 1.5m .025h -1s1ms 0s 300 0 1m30
	selects 't>250ms' '250000001ns 1m30s 1.5m .025h'
	[[ $stderr = *"skipped 3 entries whose value is not a duration, such as '300'"*'without a unit'* ]]
	selects 't>=90s' '1m30s 1.5m .025h'
	selects 't>1m29s999ms999us1000ns' ''
	selects 't<=80us' '80µs 80μs -1s1ms 0s'
	selects 't<-1s' -1s1ms
	selects 't=90s' ''
	selects 't>0.1' 300
	[[ $stderr = *"skipped 11 entries whose value is not a number, such as '250ms'"*'with a unit'* ]]
	for value in 1d 1e3s 1s1 1s-1s s 1S "1$(printf '0%.0s' {1..21})h"; do
		refuses 64 'needs a number or a duration' --where "t>$value" "$log"
	done
}

@test "--stats groups by -o and --every, and -J names the figures" {
	local none='0 0 - - - - - -' t=${day}T01:1
	at 10 'p=/a t=1' 'p=/b t=2' 'p=/b t=4' p=/c
	at 12 'p=/a t=3'
	prints '2 4 1 2 1 3 3 3 /a|2 6 2 3 2 4 4 4 /b' -o '%{p}' web
	prints "${t}0:00+00:00 3 7 1 2.33333333333333 2 4 4 4|${t}1:00+00:00 $none|${t}2:00+00:00 1 3 3 3 3 3 3 3" \
	    --every 1m web
	diff - <(bk-read --stats t -J -o '%{p}' --every 1m --since "$day 01:11" --for 2m web) <<-END
		{"ts":1592183460000,"time":"${t}1:00+00:00","count":0,"sum":0,"min":null,"mean":null,"p50":null,"p90":null,"p99":null,"max":null}
		{"ts":1592183520000,"time":"${t}2:00+00:00","count":1,"sum":3,"min":3,"mean":3,"p50":3,"p90":3,"p99":3,"max":3,"value":"/a"}
	END
	prints '4 10 1 2.5 2 4 4 4' --cursor cursor web
	prints "$none" --cursor cursor web
	[ -z "$stderr" ]
}

@test "the key may be a group of --grep, and a key that no entry has causes a warning" {
	at 10 'GET took 12 ms' 'GET took 30 ms' 'a crash T=1'
	prints '2 42 12 21 12 30 30 30' --grep 'took (?<t>\d+) ms' web
	prints '0 0 - - - - - -' web
	[[ $stderr = *"--stats: the selection of entries lacks the key 't'; its keys include T" ]]
}

@test "a warning counts the entries that have the key beyond a flaw in JSON" {
	at 10 '{"t":1,"cut":"of' '{"a":oops,"t":5}' '{"a":oops}' '{"t":3}'
	prints '2 4 1 2 1 3 3 3' web
	[[ $stderr = *'--stats: could not judge 1 entry '* && ${#stderr_lines[@]} = 1 ]]
	prints '0 0 - - - - - -' --grep '"t":5' web
	[[ $stderr = *'--stats: could not judge 1 entry '* && ${#stderr_lines[@]} = 1 ]]
}

@test "a terminal gets titles, and bars for p99" {
	at 10 'p=/a t=0.1234567' 'p=/b t=2'
	at 12 'p=/a t=1' 'p=/c t=-1234567.8'
	diff - <(on_terminal 80 'bk-read --stats t --where p=/a web') <<-END
		count      sum       min      mean       p50  p90  p99  max
		    2  1.12346  0.123457  0.561728  0.123457    1    1    1
	END
	diff - <(on_terminal 80 'bk-read --stats t --every 1m --omit /c web') <<-END
		2020-06-15  count   sum    min  mean    p50  p90  p99  max
		01:10           2  2.12  0.123  1.06  0.123    2    2    2  ###################
		01:11           0     0      -     -      -    -    -    -
		01:12           1     1      1     1      1    1    1    1  ##########
	END
	diff - <(on_terminal 90 'bk-read --stats t -o %{p} web') <<-END
		count       sum       min      mean       p50       p90       p99       max
		    2      1.12     0.123     0.562     0.123         1         1         1  /a  ####
		    1         2         2         2         2         2         2         2  /b  ########
		    1  -1234568  -1234568  -1234568  -1234568  -1234568  -1234568  -1234568  /c
	END
	echo t=4 | with_clock '2020-06-16 00:00:30' bk-add -q web
	diff - <(on_terminal 80 'bk-read --stats t --every 1d --omit /c web') <<-END
		                  count   sum    min  mean  p50  p90  p99  max
		2020-06-15T00:00      3  3.12  0.123  1.04    1    2    2    2  ########
		2020-06-16T00:00      1     4      4     4    4    4    4    4  ###############
	END
	[ "$(on_terminal 80 'bk-read --stats t -J web' | jq .max)" = 4 ]
}

@test "--stats refuses what --tally refuses, and a second key" {
	at 10 t=1
	for option in -f --verify --raw -0 '--context=1'; do
		refuses 64 '--stats ' --stats t --find x $option web
	done
	refuses 64 'only one of --tally and --stats' --stats t --tally web
	refuses 64 'only once' --stats t --stats u web
	refuses 64 'the key is empty' --stats '' web
	refuses 64 '--stats allows at most 1000000 intervals' --stats t --every 1ms --since 1h web
}

# peak ARGUMENT...: prints the most memory that bk-read takes, in kB.
peak() {
	/usr/bin/time -f %M -o peak bk-read "$@" >rows && cat peak
}

@test "memory does not grow with the number of distinct values" {
	use_small_pages
	seq -f 't=%.0f' 2000000 | bk-add -q web
	baseline=$(peak -q --stats absent web)
	(($(peak --stats t web) < baseline + 8000))
	[ "$(xargs <rows)" = '2000000 2000001000000 1 1000000.5 1000000 1800000 1980000 2000000' ]
}

# bats test_tags=release
@test "the summaries count towards the limit of 512 MiB" {
	seq -f 't=%.0f' 2000000 | bk-add -q web
	refuses 65 '--stats allows at most 512 MiB' --stats t -o %s --cursor cursor web
	[ ! -s cursor ]
}
