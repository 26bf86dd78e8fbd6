#!/usr/bin/env bats
# Checks the text of the README, and gives its examples the cases that examples.bats lacks.
# limit: 300 s
# suite: acceptance

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and of common.bash
load ../../lib/shell/common
load ../../lib/shell/examples

setup() {
	enter_own_folder
	export HOME=$BATS_FILE_TMPDIR/home
	export XDG_STATE_HOME=$HOME/.local/state
	mkdir -p "$HOME"
	cd "$HOME" || return
	dir=$HOME
}

# Servers that an example started keep running for the next example.
teardown() {
	if [ -z "${BATS_TEST_COMPLETED:-}" ]; then
		show_logs "$dir"/*.log "$XDG_STATE_HOME"/bk/*.log
	fi
}

teardown_file() {
	local folder
	for folder in "$BATS_FILE_TMPDIR" "$BATS_RUN_TMPDIR"/test/*/; do
		"$top/t/lib/shell/reap" "${folder%/}"
	done
}

@test "the README fits 80 columns and 110 lines, and its first 24 lines are enough to start" {
	[ "$(wc -l <"$top/README")" -le 110 ]
	[ "$(wc -L <"$top/README")" -le 80 ]
	head -n 24 "$top/README" >start
	grep '^ *make demo ' start
	grep '^ *make check ' start
	grep 'make install' start
	grep '^\$ .*bk-add ' start
	grep '^\$ bk-read ' start
	run -1 grep -iE 'ledger|bookie|\<(hub|gate|topic)' start
}

@test "the README states the version, the licence, the maturity and where bugs go" {
	paste -sd ' ' "$top/README" >text
	grep -F "version $(bk-add --version | sed -n '1s/.* //p')," text
	grep -F "under the $(sed -n '1s/ License$//p' "$top/LICENSE") licence" text
	grep 'simulated and injected faults.*no known production use' text
	grep 'Report a bug or send a patch' text
}

@test "the README names the folder of each program whose source is below another's" {
	local main
	(cd "$top" && printf '%s\n' bk-*/*/main.c) >mains
	grep -x bk-add/bk-ship/main.c mains
	while read -r main; do
		grep -w "${main%/main.c}" "$top/README"
	done <mains
}

@test "the README's promise of exactly once names the section that has its exceptions" {
	local title
	title=$(grep -A 1 'exactly once' "$top/README" | grep -oP '"\K[^"]*(?=" in bk-shipping)')
	sed -n "/^\.Sh ${title^^}\$/,/^\.Sh /p" "$top/man/bk-shipping.7" | grep copytruncate
}

@test "the README lists every manual page except those of functions and subcommands" {
	diff <(cd "$top/man" && printf '%s\n' *.[124-8] libbk.3 | grep -v ^bk-ledger- | sort) \
	    <(sed '1,/^Manual$/d' "$top/README" | grep -oE '[a-z-]+\([1-8]' | tr '(' . | sort)
}

@test "the README's figures are outcomes in the benchmarks' summary, and include the worst" {
	awk -f "$top/t/bench/summary.awk" "$top"/t/bench/{RESULTS,summary.txt} |
	    sed -E 's/ +[0-9.]+  /  /g; s/ CPU ms / CPU /; s/ ms  / time /; s/ kB / space /' |
	    sed 's/ times /x /' | tr -s ' ' >outcomes
	sed -n '/^    Task /,/^$/s/^ \+//p' "$top/README" | tail -n +2 | tr -s ' ' >figures
	grep '^find .* one log' figures
	grep '^find .* logs' figures
	run -1 grep -vxFf outcomes figures
	grep -F " $(grep -oE '[0-9.]+x worse' outcomes | sort -n | tail -n 1)" figures
	run -1 grep -E '[0-9]\.[0-9]{2}|[0-9]{2}\.[0-9]' figures
}

@test "old logs are imported, and searched by time, by word and by field" {
	day=$(date -d 'last tuesday' +%F)
	mkdir app
	printf '%s\n' "$day 02:05:00 request 7f3a9c21 failed status=502" '  at main' >trace
	{ echo "$day 01:59:59 before" && cat trace; } | gzip >app/web.log.2.gz
	echo "$day 02:10:00 after" >app/web.log.1
	date '+%F %T live' >app/web.log
	readme_block 2 | commands | sed "s,/var/log/,$dir/," >script
	bash -e script >found
	head -n 4 found | cmp - <(cat trace trace)
	[[ $(tail -n +5 found) = "$day"T02:00:00*$'\t'1 ]]
	[[ $(bk-read --match 'app.*') = *live ]]
}

@test "the README's count over time draws bars on a terminal" {
	local command
	export XDG_STATE_HOME=$BATS_TEST_TMPDIR/state TZ=CET-1
	{
		seq -f '2025-12-22 02:10:00 status=502 n=%g' 212
		echo '2025-12-22 03:10:00 status=200 bytes=502'
		seq -f '2025-12-22 04:10:00 status=500 n=%g' 45
	} | bk-add -q --line-time app.web
	command=$(readme_block 2 | commands | grep -e --tally)
	script -qec "stty cols 80; $command" /dev/null </dev/null | tr -d '\r' >drawn
	diff - drawn <<-END
	2025-12-22T02:00:00+01:00  212  ###############################################
	2025-12-22T03:00:00+01:00    0
	2025-12-22T04:00:00+01:00   45  ##########
	END
}

@test "inetd stores the lines that arrive on a port" {
	diff <(sed -n 's/bk-users/bk-writers/; s/^#127/127/p' "$top/bk-add/units/inetd.conf" | xargs) \
	    <(readme_block 6 | xargs)
	inetd_stores "$(readme_block 6)" "received.$(uname -n)"
}

prints_both_files() {
	[ "$(bk-read --match 'web.*' | sort)" = "$(cat web/*)" ]
}

# bats test_tags=root
@test "cron ships each file to a log that is named after the host and the file" {
	mkdir web
	echo 'the first line of access.log' >web/access.log
	echo 'the first line of error.log' >web/error.log
	{
		cron_environment
		readme_block 5 | sed "s,/var/log/,$dir/,; s,/usr/local/bin,$build/bin,"
	} >cron.tab
	start_cron cron.tab
	wait_until 120 prints_both_files
	stop cron
	bk-read --match 'web.?*.error.log' | cmp - web/error.log
}

@test "the README's worker sets a bad job aside as the service of bk-operate(7)" {
	local command
	export BK_CONFIG=/dev/null XDG_STATE_HOME=$BATS_TEST_TMPDIR/state
	cd "$BATS_TEST_TMPDIR"
	mkdir etc
	readme_block 3 | commands | grep '>charge' | bash -e
	display bk-operate.7 'One machine' | grep -e OPTIONS -e sub-orders |
	    sed 's,sudo ,,; s,/etc/bk,etc,' | bash -e
	command=$(sed -n 's,^ExecStart=/usr/local/bin/,,p' "$top/hub-sub/units/hub-sub@.service")
	hub-sub -s orders -c 0 orders
	printf '%s\n' garbage id | hub-pub orders
	OPTIONS="--drain $(sed -n 's/^OPTIONS=//p' etc/sub-orders.env)" TOPICS=orders \
	    COMMAND=etc/sub-orders timeout 60 sh -c "${command//%i/orders}"
	[ "$(hub-sub -s dead-letter --peek failed)" = garbage ]
}

@test "a failing job is retried until it is rejected" {
	# shellcheck disable=SC2016 # for the script
	printf '#!/bin/sh\ncat >>tried\nexit $((HUB_DELIVERY < 4 ? 1 : 65))\n' >charge
	chmod +x charge
	readme_block 3 | commands | sed '/>charge/d; s/ garbage//' >script
	bash -e script
	[ "$(paste -s -d ' ' tried)" = '{"id":1} {"id":1} {"id":1} {"id":1}' ]
	[ "$(hub-sub --peek bad | tail -n 1)" = '{"id":1}' ]
}
