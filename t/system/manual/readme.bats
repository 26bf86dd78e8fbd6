#!/usr/bin/env bats
# Runs the examples of the README in order, in one initially empty home directory, and
# compares their output with the README. Paths are matched by pattern.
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

# t/install/systemd/systemd.bats runs the example for the services, and server.bats the last one.
# The example for one log server runs in single-server.bats.
@test "each example in the README has a test" {
	[ "$(grep -c '^```.' "$top/README")" -eq 8 ]
}

@test "the README has at most 130 lines, and runs bk-add in the first 12" {
	[ "$(wc -l <"$top/README")" -le 130 ]
	head -n 12 "$top/README" | grep '^\$ .*bk-add '
}

@test "the README states the version, the licence, the maturity and what a ledger is" {
	paste -sd ' ' "$top/README" >text
	grep -F "version $(bk-add --version | sed -n '1s/.* //p')," text
	grep -F "under the $(sed -n '1s/ License$//p' "$top/LICENSE") licence" text
	grep 'simulated and injected faults.*no known production use' text
	grep 'a ledger is a' text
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

@test "each command in the README's example of services has a comment" {
	readme_block 4 >lines
	grep systemctl lines
	run -1 grep -v '  # ' lines
}

@test "the README lists every manual page except those of functions and subcommands" {
	diff <(cd "$top/man" && printf '%s\n' *.[124-8] libbk.3 | grep -v ^bk-ledger- | sort) \
	    <(sed '1,/^Manual$/d' "$top/README" | grep -oE '[a-z-]+\([1-8]' | tr '(' . | sort)
}

@test "the README's figures are outcomes in the summary of the benchmarks" {
	awk -f "$top/t/bench/summary.awk" "$top"/t/bench/{RESULTS,summary.txt} |
	    sed -E 's/ +[0-9.]+  /  /g; s/ CPU ms / CPU time /; s/ ms  / time /; s/ kB / space /' |
	    tr -s ' ' >outcomes
	sed -n '/^    Task /,/^$/s/^ \+//p' "$top/README" | tail -n +2 | tr -s ' ' >figures
	grep '^find .* one log' figures
	grep '^find .* logs' figures
	run -1 grep -vxFf outcomes figures
	run -1 grep -E '[0-9]\.[0-9]{2}|[0-9]{2}\.[0-9]' figures
}

@test "lines are stored and read back without any configuration" {
	readme_block 1 >printed
	run_printed
}

@test "old logs are imported, and searched by time and by word" {
	day=$(date -d 'last tuesday' +%F)
	mkdir app
	printf '%s\n' "$day 02:05:00 request 7f3a9c21 failed" '  at main' >trace
	{ echo "$day 01:59:59 before" && cat trace; } | gzip >app/web.log.2.gz
	echo "$day 02:10:00 after" >app/web.log.1
	date '+%F %T live' >app/web.log
	readme_block 2 | commands | sed "s,/var/log/,$dir/," >script
	bash -e script >found
	cmp found <(cat trace trace)
	[[ $(bk-read --match 'app.*') = *live ]]
}

@test "the count over time draws the README's bars on a terminal" {
	local command
	export XDG_STATE_HOME=$BATS_TEST_TMPDIR/state TZ=CET-1
	{
		seq -f '2025-12-22 02:10:00 status=502 n=%g' 212
		echo '2025-12-22 03:10:00 status=200 bytes=502'
		seq -f '2025-12-22 04:10:00 status=500 n=%g' 45
	} | bk-add -q --line-time app.web
	command=$(sed -n 's/^    \$ \(.*--tally.*\)/\1/p' "$top/README")
	script -qec "stty cols 80; $command" /dev/null </dev/null | tr -d '\r' |
	    diff - <(sed -n 's/^    \(2025-12-22T\)/\1/p' "$top/README")
}

@test "inetd stores the lines that arrive on a port" {
	sed -n 's/^#127/127/p' "$top/bk-add/units/inetd.conf" | tr '\t' ' ' | diff - <(readme_block 5)
	inetd_stores "$(readme_block 5)" "received.$(uname -n)"
}

# Runs the command that the text of the cron example quotes.
prints_both_files() {
	[ "$(grep -oP '"\Kbk-read --match[^"]*' "$top/README" | bash | sort)" = "$(cat web/*)" ]
}

# bats test_tags=root
@test "cron ships each file to a log that is named after the host and the file" {
	mkdir web
	echo 'the first line of access.log' >web/access.log
	echo 'the first line of error.log' >web/error.log
	{
		cron_environment
		readme_block 6 | sed "s,/var/log/,$dir/,; s,/usr/local/bin,$build/bin,"
	} >cron.tab
	start_cron cron.tab
	wait_until 120 prints_both_files
	stop cron
	bk-read --match 'web.?*.error.log' | cmp - web/error.log
}

@test "the worker service of the README sets a bad job aside" {
	local command
	export BK_CONFIG=/dev/null XDG_STATE_HOME=$BATS_TEST_TMPDIR/state
	cd "$BATS_TEST_TMPDIR"
	mkdir etc
	{ readme_block 3 && readme_block 4; } | commands | grep -e '>charge' -e sub-orders |
	    sed 's,sudo ,,; s,/etc/bk,etc,' | bash -e
	command=$(sed -n 's,^ExecStart=/usr/local/bin/,,p' "$top/hub-sub/units/hub-sub@.service")
	hub-sub -s orders -c 0 orders
	printf '%s\n' garbage id | hub-pub orders
	OPTIONS="--drain $(sed -n 's/^OPTIONS=//p' etc/sub-orders.env)" TOPICS=orders \
	    COMMAND=etc/sub-orders timeout 60 sh -c "${command//%i/orders}"
	[ "$(hub-sub -s dead-letter --peek failed)" = garbage ]
}

@test "a failing job is retried until it is rejected, and requeued, while a delayed job waits" {
	# shellcheck disable=SC2016 # for the script
	printf '#!/bin/sh\ncat >>tried\nexit $((HUB_DELIVERY < 4 ? 1 : 65))\n' >charge
	chmod +x charge
	readme_block 3 | commands | sed '/>charge/d; s/ garbage//' >script
	bash -e script
	[ "$(paste -s -d ' ' tried)" = '{"id":1} {"id":1} {"id":1} {"id":1}' ]
	[ "$(hub-sub -s billing --peek orders)" = '{"id":1}' ]
	[ "$(hub-pub --list -o %s orders)" = '{"id":2}' ]
}
