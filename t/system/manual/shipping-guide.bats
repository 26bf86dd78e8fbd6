#!/usr/bin/env bats
# Runs the examples of bk-shipping(7), bk-journal(1) and bk-listen(1), and those in the
# subsections of bk-add(1), bk-ship(1) and bk-read(1). pages.bats runs their other examples.
# files: in memory

# shellcheck disable=SC2154 # variables of bats and of common.bash
load ../../lib/shell/common
load ../../lib/shell/examples
load ../../lib/shell/journal

# run_guide TITLE [PAGE]: runs the example under this heading, which must succeed.
run_guide() {
	display "${2:-bk-shipping.7}" "$1" | commands >script
	[ -s script ]
	run -0 bash -e script
}

# prints_as_shown TITLE: the guide's example prints exactly the lines that it shows.
prints_as_shown() {
	run_guide "$1"
	[ "$output" = "$(display bk-shipping.7 "$1" | grep -v '^\$ ')" ]
}

# example PAGE TEXT: prints the page's one-line example that contains TEXT.
example() {
	plain "$1" | sed -nE "s/^ {11,}(${1%.*} )/\1/p" | grep -F -- "$2"
}

@test "bk-shipping(7) example: a line that was rotated and compressed is stored once" {
	has_displays bk-shipping.7 3
	prints_as_shown 'The reason'
}

@test "bk-shipping(7) example: a search prints a whole stack trace" {
	prints_as_shown 'STACK TRACES AND OTHER RECORDS'
}

@test "bk-ship(1) example: the older files are listed, and then stored" {
	has_displays bk-ship.1 6
	echo old | gzip >app.log.1.gz
	touch -d yesterday app.log.1.gz
	echo new >app.log
	run_guide 'IMPORTING OLDER FILES' bk-ship.1
	[[ $output = *'app.log.1.gz: read as the history of'* ]]
	[ "$(bk-read app)" = $'old\nnew' ]
}

@test "bk-ship(1) example: a dry run of a pattern names the log of each file" {
	mkdir logs
	echo one >logs/access.log
	run_guide 'SHIPPING MANY FILES' bk-ship.1
	[[ $output = *'access.log: read into the log web.access.log'* ]]
}

@test "bk-ship(1) example: the expression keeps a Java exception with its cause" {
	printf '%s\n' 'Error: a' $'\tat A' 'Caused by: b' $'\tat B' next >app.log
	pattern=$(plain bk-ship.1 | tr -s ' \n' ' ' | grep -oP -- "--multiline='\K[^']*")
	bk-ship --multiline="$pattern" app app.log
	[ "$(bk-read -o '%s|' app)" = $'Error: a\n\tat A\nCaused by: b\n\tat B|next|' ]
}

@test "bk-ship(1) example: the preview lacks the health check and the token" {
	printf '%s\n' 'GET /healthz' 'GET /?token=abc&x' >app.log
	example bk-ship.1 --omit >script
	[ "$(bash -e script)" = 'GET /?token=***&x' ]
}

@test "bk-shipping(7) example: a dry run prints the times" {
	echo '2020-03-09T14:05:07Z started' >app.log
	TZ=UTC run_guide 'Which time in a line is used'
	grep '^first-time.2020-03-09.14:05:07' <<<"$output"
}

@test "bk-ship(1) example: an import keeps the times and stack traces" {
	printf '2020-03-09T14:05:07Z failed\n  at main\n' >app.log.1
	touch -d yesterday app.log.1
	echo '2020-03-10T14:05:07Z served' >app.log
	page_block bk-ship.1 1 | commands >script
	bash -e script
	bk-read --until 2020-03-10T00:00Z -n 1 app | cmp - app.log.1
}

@test "bk-add(1) example: --line-time takes a format" {
	has_displays bk-add.1 7
	echo '09.03.2020 14:05:07.250 started' >app.log
	example bk-add.1 --line-time= >script
	TZ=UTC bash -e script
	[ "$(bk-read -o '%T{iso}' app)" = 2020-03-09T14:05:07.250Z ]
}

@test "bk-listen(1) example: a syslog datagram is stored" {
	local port
	has_displays bk-listen.1 3
	port=$(free_port)
	example bk-listen.1 syslog | sed "s/^/exec /; s/:5140/:$port --ready-fd 1/" >script
	start receiver bash -e script
	wait_until 60 test -s receiver.out
	echo '<13>hello' >"/dev/udp/127.0.0.1/$port"
	[ "$(bk-read -F -c 1 "syslog.$HOSTNAME")" = '<13>hello' ]
}

@test "bk-listen(1) example: messages over TCP and UDP begin with their sender" {
	local port
	port=$(free_port)
	example bk-listen.1 --with-sender |
	    sed "s/^/exec /; s/:5140/127.0.0.1:$port/g; s/$/ --ready-fd 1/" >script
	start receiver bash -e script
	wait_until 60 test -s receiver.out
	echo stream >"/dev/tcp/127.0.0.1/$port"
	echo datagram >"/dev/udp/127.0.0.1/$port"
	[ "$(bk-read -F -c 2 devices | sort)" = $'127.0.0.1 datagram\n127.0.0.1 stream' ]
}

@test "bk-listen(1) example: a datagram on a Unix socket is stored" {
	example bk-listen.1 unixgram | sed 's/^/exec /; s/$/ --ready-fd 1/' >script
	start receiver bash -e script
	wait_until 60 test -s receiver.out
	echo request | socat -u - UNIX-SENDTO:nginx.sock
	[ "$(bk-read -F -c 1 web)" = request ]
}

# bats test_tags=root
@test "bk-journal(1) examples: all entries, those of a unit and the warnings are stored" {
	has_blocks bk-journal.1 3
	start_journald
	(with_journal systemd-cat -p warning <<<overheated)
	journal_say harmless
	page_block bk-journal.1 1 | commands | sed 's/^/exec /' >script
	start shipper with_journal bash -e script
	wait_until 60 eval "bk-read 'journal.$HOSTNAME' | grep -q harmless"
	page_block bk-journal.1 3 | commands >script
	(with_journal bash -e script)
	bk-read problems | jq -r .MESSAGE >stored
	grep -x overheated stored
	run -1 grep -x harmless stored
	# journalctl -u also selects what root has logged about the unit.
	printf '%s\n' MESSAGE=login COREDUMP_UNIT=ssh.service \
	    MESSAGE_ID=fc2e22bc6ee647b6b90729ab34a250b1 | (with_journal logger --journald)
	wait_until 60 journal_has login
	page_block bk-journal.1 2 | commands >script
	(with_journal bash -e script) >printed
	[[ $(<printed) = *': login' ]]
	[ "$(wc -l <printed)" -eq 1 ]
}

@test "bk-read(1) examples: logs are merged by time, and searched" {
	has_displays bk-read.1 7
	bk-add -q --line-time -m '2020-03-09T14:00:02Z second' web.a
	bk-add --line-time -m '2020-03-09T14:00:01Z first' web.b
	example bk-read.1 --merge >script
	[ "$(bash -e script | cut -d ' ' -f 1,3)" = $'web.b: first\nweb.a: second' ]
	printf 'ERROR timed out\nERROR refused\nINFO timeout\n' | bk-add app
	example bk-read.1 --grep >script
	[ "$(bash -e script)" = 'ERROR timed out' ]
}
