# A private systemd-journald, which keeps its sockets and files in the test's folder.
# These functions need root.
# shellcheck shell=bash disable=SC2016 # inner shells

# with_journal COMMAND...: execs the command where the private journal is the system's.
with_journal() {
	exec unshare --mount sh -ec 'mount --bind journal/run /run
	    mount --bind journal/log /var/log
	    [ ! -e journal/boot_id ] || mount --bind journal/boot_id /proc/sys/kernel/random/boot_id
	    [ ! -e journal/machine-id ] || mount --bind journal/machine-id /etc/machine-id
	    exec "$@"' sh "$@"
}

# start_journald: its uptime is ahead by $UPTIME_AHEAD seconds, if that is set.
start_journald() {
	mkdir -p journal/{log/journal,run/systemd/journald.conf.d}
	printf '%s\n' '[Journal]' ReadKMsg=no Audit=no ForwardToWall=no RateLimitBurst=0 \
	    >journal/run/systemd/journald.conf.d/test.conf
	SYSTEMD_LOG_TARGET=console start journald with_journal unshare --net \
	    ${UPTIME_AHEAD:+--time --monotonic "$UPTIME_AHEAD"} /lib/systemd/systemd-journald
	# After a restart, the journal already has the message. journald answers --sync only
	# when it has opened its sockets and files.
	wait_until 60 journal_ctl --sync 2>/dev/null
	wait_until 60 journal_has 'Journal started'
}

# reboot_journald: restarts journald with a new boot id and an empty /run. It writes to
# /var/log at once, unless the argument is "volatile". The id is $BOOT_ID, or random.
reboot_journald() {
	stop journald
	boot_journald "$@"
}

# boot_journald: the part of reboot_journald that follows the shutdown.
boot_journald() {
	rm -rf journal/run
	echo "${BOOT_ID:-$(</proc/sys/kernel/random/uuid)}" >journal/boot_id
	mkdir -p journal/run/systemd/journal
	[ "${1:-}" = volatile ] || touch journal/run/systemd/journal/flushed
	start_journald
	wait_until 60 journal_has_started
}

journal_has_started() {
	journal_ctl -q -b -o cat 'MESSAGE=Journal started' 2>/dev/null | grep -q .
}

journal_ctl() (
	with_journal journalctl "$@"
)

# journal_has TEXT: an entry has this message.
journal_has() {
	journal_ctl -q -o cat "MESSAGE=$1" 2>/dev/null | grep -q .
}

# journal_send: makes each line of standard input an entry.
journal_send() (
	with_journal systemd-cat -t test
)

# journal_say TEXT: adds an entry, and waits until the journal has it.
journal_say() {
	journal_send <<<"$1"
	wait_until 60 journal_has "$1"
}

# has_journal LOG: the log has each entry of the journal once, in order.
has_journal() {
	cmp -s <(bk-read "$1" 2>/dev/null | jq -cS .) \
	    <(journal_ctl --all -o json | jq -cS .)
}
