#!/usr/bin/env bats
# bk-add --line-time warns about lines from another time zone.
# stores: local
# sanitizers

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and common.bash
load ../../lib/shell/common

setup() {
	enter_own_folder
	new_cluster
	echo 'ensemble 1' >config
	export BK_CONFIG=$dir/config TZ=UTC
	start_bookie b1
}

@test "a zone that is not used causes one warning that names TZ" {
	local zone format
	for zone in AST CST IST SST Europe/Atlantis; do
		printf "2020-01-0%d 10:00:00 $zone x\n" 1 2 3 >in
		for format in '' '=%F %T' '=%F %T %Z'; do
			run -0 bk-add "--line-time$format" log in
			[[ $output = *"in: '$zone' is not the local time zone"*'set TZ'* && $output != *$'\n'* ]]
		done
	done
	prints_nothing bk-add --multiline log in
	run -0 bk-add --line-time -m '2020-01-01 10:00:00 -03 bob@shop' log
	[[ $output = *"'-03' is not the local time zone"* ]]
}

@test "the local zone and ordinary words cause no warning" {
	printf '2020-01-01 10:00:00 %s x\n' CET Europe/Paris GET POST ALERT TEST HTTP/1.1 WEST-1 '+3' >in
	TZ=Europe/Berlin prints_nothing bk-add --line-time log in
	[ "$(bk-read -o '%T{%T}\n' log | uniq)" = 09:00:00 ]
}

@test "a common abbreviation has its usual offset, unless the local zone uses it" {
	local line
	TZ=Asia/Manila stores_at 06:00:00 '' '06:00:00 PST x'
	[ "$(bk-read -o '%T{%T}\n' log)" = 22:00:00 ]
	TZ=Asia/Kolkata stores_at 19:30:00 '' '19:30:00 IST x'
	[ -z "$output" ]
	for line in '06:00:00 PST' '23:00:00 JST' '16:00:00 CEST'; do
		stores_at 14:00:00 '' "$line x"
		[ -z "$output" ]
	done
}

@test "a local abbreviation of the other season has that season's offset" {
	printf '2020-%s x\n' '01-01 08:00:00 CST' '01-02 09:00:00 CDT' \
	    '07-01 08:00:00 CST' '07-02 09:00:00 CDT' >in
	TZ=America/Chicago prints_nothing bk-ship log in
	[ "$(bk-read -o '%T{%H} ' log)" = '14 14 14 14 ' ]
}

@test "a message that begins like the other season's zone keeps its time, with a warning" {
	TZ=America/Chicago stores_at 08:00:00 '' '07:00:00 x' '08:00:00 CDT plugin loaded'
	[[ $output = *'is ambiguous, and is read as part of the message'* ]]
	TZ=America/Santiago stores_at 11:00:00 '' '11:00:00 -04 degrees'
	[[ $output = *"'-04' is not the local time zone"* ]]
}

@test "an abbreviation among times without a zone causes a warning, in any order" {
	local file
	printf '2020-01-01 10:00:00 %s\n' 'PST import started' reading >first
	printf '2020-01-01 10:00:00 %s\n' reading 'PST: import done' >last
	printf '2020-01-01 10:00:00 %s\n' reading 'PST [7] done' >bracket
	echo 'Jan  1 10:00:00 MST sshd[7]: x' >host
	for file in first last bracket host; do
		run -0 bk-ship "$file" "$file"
		[[ $output = *'a zone abbreviation after a time is ambiguous'* && $output != *$'\n'* ]]
	done
	[ "$(bk-read -o '%T{%H} ' last)" = '10 10 ' ]
	prints_nothing bk-ship --line-time='%F %T ' local first
	[ "$(bk-read -o '%T{%H} ' local)" = '10 10 ' ]
	head -n 1 first >only
	prints_nothing bk-ship --line-time='%F %T %Z' zoned only
	[ "$(bk-read -o '%T{%F %H}' zoned)" = '2020-01-01 18' ]
}

@test "a dotted date with a month above 12 causes one warning, unless a message quotes it" {
	printf '03.%s.2020 10:00:00 x\n' 04 12 13 14 >start
	sed 's/^/INFO /' start >field
	for file in start field; do
		run -0 bk-ship "$file" "$file"
		[[ $output = *'month above 12'*'%m.%d.%Y'* && $output != *$'\n'* ]]
	done
	tail -n 2 start >late
	run -0 bk-ship late late
	[[ $output = *'the format of the times in the lines is unknown'* ]]
	prints_nothing bk-ship --line-time='%m.%d.%Y %T' format start
	printf '%s\n' '2020-01-01 10:00:00 due:' '03.13.2020 10:00:00 x' >quoted
	prints_nothing bk-ship quoted quoted
}

@test "a dotted date without seconds in a later field needs --line-time" {
	printf 'invoice of 0%d.05.2020 10:00 sent\n' 1 2 3 >in
	touch -d '2021-01-01 12:00' in
	run -0 bk-ship implied in
	[[ $output = *'the format of the times in the lines is unknown'* ]]
	[ "$(bk-read -o '%T{%Y} ' implied)" = '2021 2021 2021 ' ]
	prints_nothing bk-ship --line-time explicit in
	[ "$(bk-read -o '%T{%Y} ' explicit)" = '2020 2020 2020 ' ]
}

@test "bk-ship reads a dotted date with seconds, at the start of a line, or after an id" {
	local format n=0
	for format in 'INFO %s:00 x' '%s x' '[%s] x' '1234567890 %s x'; do
		n=$((n + 1))
		# shellcheck disable=SC2059 # The format is the test's input.
		printf "$format\n" 0{1,2}'.05.2020 10:00' >"in$n"
		prints_nothing bk-ship "log$n" "in$n"
		[ "$(bk-read -o '%T{%F} ' "log$n")" = '2020-05-01 2020-05-02 ' ]
	done
}

@test "bk-ship refuses no valid TZ, and no invalid one that its lines do not need" {
	local zone
	echo '2020-01-01 10:00:00 x' >local.log
	cp /usr/share/zoneinfo/Asia/Tokyo my-zone
	for zone in '' : UTC utc GMT Etc/UTC UTC0 UTC+3 EST5EDT IST-5:30 '<+0330>-3:30' \
	    CET-1CEST,M3.5.0,M10.5.0/3 :/etc/localtime "$PWD/my-zone" ":$PWD/my-zone"; do
		TZ=$zone TZDIR=$PWD/none prints_nothing bk-ship log local.log
		TZ=$zone TZDIR=$PWD/none bk-ship -n other local.log
	done
	for zone in Europe/Berlin :Europe/Berlin Etc/GMT+5; do
		TZ=$zone bk-ship -n other local.log
	done
	printf '2020-01-01 10:00:00%s x\n' Z +01:00 ' JST' ' Asia/Tokyo' >zoned.log
	echo '2020-01-01T10:00:00Z stdout F 2020-01-01 10:00:00 x' >wrapped.log
	seq 3 >undated.log
	export TZ=Europe/Berln
	prints_nothing bk-ship '%f' zoned.log undated.log
	prints_nothing bk-ship --container wrapped wrapped.log
	prints_nothing bk-ship --plain plain local.log
}

@test "bk-ship exits 78 before it stores a line that needs an unknown TZ, and bk-add warns" {
	local zone options
	printf '%s\n' header '2020-01-01 10:00:0'{1,2}' x' >app.log
	echo '2020-01-01T10:00:00Z x' >zoned.log
	for zone in Europe/Berln Europe JST +02:00 "$PWD/app.log"; do
		TZ=$zone run -78 bk-ship app.log app.log
		[[ $output = *"TZ='$zone' is not a known time zone"* ]]
	done
	for options in -n -F --line-time='%F %T'; do
		TZ=Europe/Berln run -78 timeout 120 bk-ship "$options" '%f' '*.log'
	done
	prints_nothing bk-read app.log
	TZ=Europe/Berlin bk-ship '%f' '*.log'
	[ "$(bk-read -o '%T{%H} ' app.log)" = '09 09 09 ' ]
	bk-read zoned.log | cmp - zoned.log
	TZ=Europe/Berln run -0 bk-add --line-time stream app.log
	[[ $output = *'local times are read as UTC'* && $output != *$'\n'* ]]
}

@test "bk-ship names an unknown TZ once, also if the file has only one line" {
	local option
	echo '2020-01-01 10:00:00 x' >app.log
	for option in -q -n -F; do
		TZ=Europe/Berln run -78 timeout 120 bk-ship $option log app.log
		[ "$(grep -c "TZ='Europe/Berln' is not a known time zone" <<<"$output")" = 1 ]
	done
	TZ=Europe/Berlin bk-ship log app.log
	bk-read log | cmp - app.log
}

# bats test_tags=quick
@test "a follower stores each line once around its first need for an unknown TZ" {
	seq -f '2020-01-01T10:00:00Z %g' 50000 >app.log
	seq -f '2020-01-01T10:00:00 %g' 500 >>app.log
	TZ=Europe/Berln run -78 timeout 120 bk-ship -F log app.log
	TZ=Europe/Berlin bk-ship log app.log
	bk-read log | cmp - app.log
	[ "$(bk-read -o '%T{%H}\n' log | grep -c 09)" = 500 ]
}

@test "live lines that are hours behind cause one warning, even among others" {
	local zone deadline=$((SECONDS + 120))
	# shellcheck disable=SC2094 # The input ends when the warning has appeared.
	until grep -qs steadily err || ((SECONDS > deadline)); do
		for zone in UTC EST5 PST8; do TZ=$zone date '+%F %T x'; done
		sleep 0.3
	done | bk-add --line-time log 2>err
	[ "$(grep -c 'standard input: .*steadily behind the clock by [58]:00 hours.*set TZ' err)" -eq 1 ]
}

@test "a slow backlog that passes a whole hour causes no warning" {
	local behind
	for behind in 3650 3630 3610 3600 3590 3570; do
		printf '%(%F %T)T x\n' $((EPOCHSECONDS - behind))
		sleep 1
	done | prints_nothing bk-add --line-time log
}

@test "a period without a year finds the lines of eleven months ago" {
	local day
	day=$(date -d "$(date +%Y-%m-15) 11 months ago" +%F)
	printf "$day %s:00:00 x\n" 09 10 11 | bk-add --line-time log
	day=$(LC_ALL=C date -d "$day" '+%b %d')
	run -0 bk-read -o '%T{%H}' --since "$day 10:00" --until "$day 10:30" log
	[ "$output" = 10 ]
}

@test "a year that is not used causes one warning, whose format reads it" {
	local rest
	for rest in '2021 host' 'UTC 2021: x'; do
		printf "Mar  9 13:05:0%d $rest\n" 6 7 >in
		run -0 bk-add --line-time log in
		[[ ${#lines[@]} = 1 && $output =~ 'in: the number 2021 '.*\'(.*)\' ]]
		prints_nothing bk-add "--line-time=${BASH_REMATCH[1]}" log in
		[ "$(bk-read -o '%T\n' log | tail -1)" = 1615295107000 ]
	done
	LC_ALL=C date '+%b %e %T %Y host%n%b %e %T 2999 rows%n%b %e %T 2001:db8::1 x' | prints_nothing bk-add --line-time log
}

# stores_at TIME FORMAT LINE...: stores lines of one day, and checks the time of the last.
stores_at() {
	printf '2020-01-01 %s\n' "${@:3}" >in
	run -0 bk-add "--line-time${2:+=$2}" log in
	[ "$(bk-read -o '%T{%T}\n' log | tail -n 1)" = "$1" ]
}

@test "a message that resembles pm or an offset keeps its time among ordinary lines" {
	local line format
	for line in '02:00:00 '{'pm: suspend',-05,'-05, cold','(+01:00) done'} \
	    '12:00:00 am start'; do
		for format in '' '%F %T'; do
			stores_at "${line%% *}" "$format" '01:00:00 x' "$line"
			[[ $output = *'is ambiguous, and is read as part of the message'* ]]
		done
		stores_at "${line%% *}" '%F %T ' "$line"
		[ -z "$output" ]
	done
}

@test "AM or PM in capitals belongs to the time even after a banner, with a warning" {
	stores_at 13:00:01 '' '13:00:00 banner' '01:00:01 PM: x'
	[[ $output = *'is ambiguous, and is read as part of the time'* ]]
	stores_at 00:10:01 '' '00:10:00 banner' '12:10:01 AM: x'
	stores_at 02:00:00 '%F %T ' '01:00:00 x' '02:00:00 PM: suspend'
	[ -z "$output" ]
}

@test "an ambiguous pm or offset on every line is used, with one warning" {
	local line
	for line in '02:00:00 pm: x' '09:00:00 -05' '15:00:00 (+01:00) x'; do
		stores_at 14:00:00 '' "$line" "$line" '01:00:00 banner' "$line"
		[[ $output = *'is read as part of the time'* && $output != *$'\n'* ]]
	done
	stores_at 14:00:00 '%F %I:%M:%S %p' '02:00:00 pm: x'
	[ -z "$output" ]
	stores_at 14:00:00 '%F %T %z' '09:00:00 -05'
	[ -z "$output" ]
}

@test "a pm or offset that is clear or changes nothing causes no warning" {
	local line
	for line in '02:00:00'{' PM x','pm x',' pm] x',' p.m. x',' pm UTC x'} '2:00:00 pm x' \
	    $'02:00:00 pm\r' \
	    '09:00:00 '{'-05 [7]','-05:00 x','(-0500)'} '14:00:00 '{'pm: x',+00,'(+00:30)'}; do
		stores_at 14:00:00 '' '01:00:00 x' "$line"
		[ -z "$output" ]
	done
	stores_at 22:00:00 '' '9:00:00 pm: x' '09:30:00 PM: x' '10:00:00 pm: x'
	[ -z "$output" ]
}

@test "the summer offset of Newfoundland is used" {
	local line
	for line in '11:30:00 '{-0230,-02:30}' x' '14:00:00 '{+02:30,-2:30}' left'; do
		stores_at 14:00:00 '' '01:00:00 x' "$line"
		[ -z "$output" ]
	done
}

@test "a live line keeps its pm or offset among the lines of other senders" {
	local now format
	now=$(date +%s)
	# In this zone, the hour is 14.
	TZ=LOC$((now / 3600 % 24 - 14))
	for format in '%F %T a' '%F %T b' '%F %I:%M:%S pm: c'; do
		date -d "@$now" "+$format"
	done >in
	TZ=FAR+12 date -d "@$now" '+%F %T (-12:00) d' >>in
	bk-add --line-time log in
	[ "$(bk-read --json log | jq .ts | uniq)" = "${now}000" ]
}

@test "a rotated file does not decide what pm means in the next file" {
	printf '2020-01-01 01:00:0%d x\n' 1 2 3 >app.log.1
	touch -d '2020-01-01 01:01' app.log.1
	echo '2020-01-01 02:00:00 pm: x' >app.log
	bk-ship --plain --line-time log app.log
	[ "$(bk-read -o '%T{%H} ' log)" = '01 01 01 14 ' ]
}

@test "without the legacy zone files, EST5EDT is read and another old name is reported" {
	local line
	mkdir zones
	ln -s /usr/share/zoneinfo/America zones
	export TZDIR=$PWD/zones
	for line in '09:00:00 EST5EDT' '08:00:00 CST6CDT' '07:00:00 MST7MDT' '06:00:00 PST8PDT'; do
		stores_at 14:00:00 '' "$line x"
		[ -z "$output" ]
	done
	stores_at 14:00:00 '%F %T %Z' '14:00:00 Japan x'
	[[ $output = *"'Japan'"* ]]
}
