#!/usr/bin/env bats
# The command lines and defaults of bk-ship, bk-journal and bk-listen. add-listen.bats and the
# folders files and journal test the same inputs in depth.
# stores: local
# files: in memory

# shellcheck disable=SC2154 # variables of bats and of common.bash
load ../../lib/shell/common
load ../../lib/shell/journal

OLD_LINE='2020-03-09T14:05:07Z started'

# start_receiver ARGUMENT...
start_receiver() {
	start receiver with_ready_fd receiver.ready bk-listen --ready-fd 5 "$@"
	await_ready receiver
}

# send ADDRESS: sends standard input, and waits until it is stored.
send() {
	socat -t 120 - "$1"
}

# is_refused TEXT COMMAND...: the command is a usage error whose message contains TEXT.
is_refused() {
	run --separate-stderr -64 "${@:2}"
	[[ ${stderr_lines[0]} = "$2: "*"$1"* ]] || fail "$stderr"
	[ "${stderr_lines[1]}" = "try '$2 --help'" ]
	[ ! -e "$XDG_STATE_HOME/bk" ]
}

# bats test_tags=ci
@test "bk-ship stores a stack trace as one entry, with the time of its first line" {
	printf '%s\n' "$OLD_LINE" '  at main' >app.log
	bk-ship -q app app.log
	[ "$(bk-read -o '%T{iso} %s|' app)" = "2020-03-09T14:05:07.000Z $(<app.log)|" ]
}

# bats test_tags=root
@test "bk-journal gives entries their own times" {
	local received
	start_journald
	journal_say early
	(with_journal bk-journal -q own -- -t test)
	received=$(($(journal_ctl -t test -o json | jq -r .__REALTIME_TIMESTAMP) / 1000))
	[ "$(bk-read -o %T own)" -eq "$received" ]
}

# bats test_tags=quick
@test "bk-journal refuses a wrong command line" {
	is_refused 'missing log name' bk-journal -F
	is_refused 'needs a log name' bk-journal 17
	is_refused 'valid log name' bk-journal 'journal.%f'
	is_refused 'unknown option -u' bk-journal log -u ssh
	is_refused 'unknown option --resume' bk-journal --resume log
	is_refused '--until cannot be used with bk-journal: -F has no end; omit it' \
	    bk-journal -F log -- --until today
	is_refused 'with bk-journal: give -F' bk-journal log -- -f
	is_refused 'a cursor in bk-journal' bk-journal log -- -n 1 --cursor x
}

# bats test_tags=ci
@test "bk-listen stores each line unchanged, with the time of its arrival" {
	local before
	start_receiver in unix:socket
	before=$(date +%s%3N)
	printf '%s\n' "$OLD_LINE" '  at main' | send UNIX:socket
	stop receiver
	[ "$status" -eq 0 ]
	[ "$(bk-read -o '%s|' in)" = "$OLD_LINE|  at main|" ]
	[ "$(bk-read -c 1 -o %T in)" -ge "$before" ]
}

@test "bk-listen records the sender, and uses the line's time, only on request" {
	start_receiver --with-sender --line-time in unix:socket
	send UNIX:socket <<<"$OLD_LINE"
	stop receiver
	[ "$(bk-read -o '%T{iso} %s' in)" = "2020-03-09T14:05:07.000Z local $OLD_LINE" ]
}

@test "bk-listen receives on several addresses" {
	local at
	at=$(free_port)
	start_receiver in "tcp://127.0.0.1:$at" "udp://127.0.0.1:$at" unix:socket
	send "TCP:127.0.0.1:$at" <<<tcp
	send UNIX:socket <<<unix
	echo udp >"/dev/udp/127.0.0.1/$at"
	[ "$(bk-read -F -c 3 in)" = $'tcp\nunix\nudp' ]
}

@test "bk-listen takes inherited sockets for the address -, and ignores other addresses" {
	start receiver systemd-socket-activate -E XDG_STATE_HOME -l "$dir/socket" \
	    bk-listen in - unix:ignored
	wait_until 60 test -S socket
	send UNIX:socket <<<inherited
	[ "$(bk-read -F -c 1 in)" = inherited ]
	[ ! -e ignored ]
}

# bats test_tags=ci
@test "bk-listen refuses a wrong command line" {
	is_refused 'missing log name' bk-listen
	is_refused 'missing address' bk-listen in
	is_refused 'needs a log name' bk-listen 17 unix:socket
	is_refused nonsense bk-listen in nonsense
	is_refused "'in' is not tcp://" bk-listen udp://127.0.0.1:5140 in
	is_refused 'auto, lines or octets' bk-listen --framing json in unix:socket
	is_refused 'unknown option -F' bk-listen -F in unix:socket
	is_refused 'options -0 and -d are' bk-listen -0 -d x in unix:socket
	[ ! -e socket ]
	run -78 bk-listen in - </dev/null
	[[ $output = 'bk-listen: address -: no listening socket'* ]]
}

@test "bk-ship obeys the settings of bk-add" {
	echo 'bk-add.keep-time 1h' >config
	echo line >app.log
	bk-ship -C config app app.log
	[ "$(bk-ledger logs -o %a app)" = 3600000 ]
}
