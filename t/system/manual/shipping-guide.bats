#!/usr/bin/env bats
# Runs the examples of bk-journal(1), and gives those of bk-ship(1) and bk-read(1) rotated files
# and several logs. examples.bats types the other examples.
# files: in memory

# shellcheck disable=SC2154 # variables of bats and of common.bash
load ../../lib/shell/common
load ../../lib/shell/examples
load ../../lib/shell/journal

# example PAGE TEXT: prints the page's one-line example that contains TEXT.
example() {
	plain "$1" | sed -nE "s/^ {11,}(${1%.*} )/\1/p" | grep -F -- "$2"
}

@test "bk-ship(1) example: the older files are listed, and then stored" {
	echo old | gzip >app.log.1.gz
	touch -d yesterday app.log.1.gz
	echo new >app.log
	run -0 bash -ec "$(display bk-ship.1 'IMPORTING OLDER FILES' | commands)"
	[[ $output = *'app.log.1.gz: read as the history of'* ]]
	[ "$(bk-read app)" = $'old\nnew' ]
}

@test "bk-ship(1) example: the expression keeps a Java exception with its cause" {
	printf '%s\n' 'Error: a' $'\tat A' 'Caused by: b' $'\tat B' next >app.log
	pattern=$(plain bk-ship.1 | tr -s ' \n' ' ' | grep -oP -- "--multiline='\K[^']*")
	bk-ship --multiline="$pattern" app app.log
	[ "$(bk-read -o '%s|' app)" = $'Error: a\n\tat A\nCaused by: b\n\tat B|next|' ]
}

# bats test_tags=root
@test "bk-journal(1) examples: all entries, those of a unit and the warnings are stored" {
	diff /dev/null <(bk-journal --help | sed -n 's/^  bk-/$ bk-/p' | grep -vxFf <(examples bk-journal.1))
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
	bk-add -q --line-time -m '2020-03-09T14:00:02Z second' app.a
	bk-add --line-time -m '2020-03-09T14:00:01Z first' app.b
	example bk-read.1 --merge >script
	[ "$(bash -e script | cut -d ' ' -f 1,3)" = $'app.b: first\napp.a: second' ]
	printf 'ERROR timed out\nERROR refused\nINFO timeout\n' | bk-add app
	example bk-read.1 --grep >script
	[ "$(bash -e script)" = 'ERROR timed out' ]
}
