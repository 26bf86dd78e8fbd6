# The set-up and helpers of the tests of bk-journal.
# shellcheck shell=bash

setup() {
	enter_own_folder
	new_cluster
	start_bookies 1
	mkdir -p "$XDG_CONFIG_HOME/bk"
	echo 'ensemble 1' >"$XDG_CONFIG_HOME/bk/config"
	start_journald
}

# resume [ARGUMENT...]: stores the new entries of the journal.
resume() (
	with_journal bk-journal log "$@"
)

# messages: prints the stored messages of the test.
messages() {
	bk-read log | jq -r 'select(.SYSLOG_IDENTIFIER == "test") | .MESSAGE' | xargs
}

# says TEXT: these are the stored messages of the test.
says() {
	[ "$(messages 2>/dev/null)" = "$1" ]
}

# archive_with TEXT: rotates the journal so that a file ends with this message, and
# prints the path of that file.
archive_with() {
	journal_say "$1"
	journal_ctl --rotate
	grep -rlaF "MESSAGE=$1" journal/log
}

# say_other TEXT: adds an entry that the filter "-t test" omits.
say_other() {
	(with_journal systemd-cat -t other <<<"$1")
	wait_until 60 journal_has "$1"
}

has_ledgers() {
	[ "$(bk-ledger list log | wc -l)" -ge "$1" ]
}

# wrap_journalctl LINE...: makes bin/journalctl a script that runs these lines first.
wrap_journalctl() {
	mkdir -p bin
	printf '%s\n' '#!/bin/bash' "$@" "exec $(command -v journalctl) \"\$@\"" >bin/journalctl
	chmod +x bin/journalctl
}
