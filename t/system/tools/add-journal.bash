# The set-up and helpers of the tests of bk-add --journal.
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
	with_journal bk-add --resume --journal log "$@"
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
