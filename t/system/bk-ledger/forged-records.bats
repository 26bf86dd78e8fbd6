#!/usr/bin/env bats
# "bk-ledger status" takes only a number or a checked name from the records that a key with
# limited rights can store.
# stores: local zk

# shellcheck disable=SC2016,SC2154 # text for other shells; variables of the loaded files
load ../../lib/shell/common
load ../../lib/shell/gate
load ../bk-gate/rules

setup() {
	enter_own_folder
	two_machines
}

is_stored() {
	[ "$(grep -c ^OK web.out)" = "$1" ]
}

# store_as_web COMMAND...: the session stays open, so that its ephemeral nodes last.
store_as_web() {
	mkfifo commands
	exec 7<>commands
	start web sh -c 'exec raw-client "$0" web.key client.peers <commands' "bk://$gates"
	printf '%s\n' "$@" >&7
	wait_until 60 is_stored $#
}

# waiter NUMBER LOG PROCESS [REST]: prints the command that stores a waiting shipper's record.
waiter() {
	printf '%s\n' "ephemeral -bk/waiting/$chain-$1 $2\\0$3\\0db\\s77\\s-\\s1\\s1\\0${4-}"
}

# shipper KEY NAME LOGS: prints the command that stores the record of a shipper that has failed.
shipper() {
	local id
	id=$(printf %s "$1" | b2sum -l 128 | cut -c 1-16)
	printf '%s\n' "create -bk/shippers/$id bkshipper\\s1\\0$2\\0web\\0$3\\0\\00\\00\\00\\0failed\\0"
}

# Prints each command that the check "shippers" suggests. Neither form of the report may have
# a control character of its own, or mention the record's directory or operands.
fixes() {
	bk-ledger status --all "$@" >report || :
	bk-ledger status -J "$@" >json || :
	jq -r '.. | strings' json | cat - report >texts
	! grep -P '[\x00-\x08\x0b-\x1f\x7f]|server-keys|server\.key' texts || return
	jq -r '(.problems + .warnings)[] | select(.check == "shippers") | .fix, .alternative // empty' \
	    json | sort
}

# bats test_tags=quick
@test "status suggests no host, directory or operand from a waiting shipper's record" {
	local end=$'\x1f' esc=$'\e' rest
	rest="\\0/etc/bk/server-keys\\0bk-ship${end}copy.web${end}server.key$end"
	store_as_web "$(waiter 1 app.web 'logs\s4711' "$rest")" \
	    "$(waiter 2 app.web "-oProxy${esc}[2J;id\\s4712" "$rest")" \
	    "$(waiter 3 app.web 'logs\s-1' "$rest")" "$(waiter 4 app.web 'logs\s4294967295' "$rest")" \
	    "$(waiter 5 'app.web\nfix\sreboot' 'logs\s4713' "$rest")"
	[ "$(fixes | xargs)" = 'kill 4711 kill 4712' ]
	run ! grep -E '^(fix|or).*(logs|Proxy)' report
	[ "$(fixes --cluster "bk://$gates" | xargs)" = 'kill 4711 kill 4712' ]
}

# The records of dead shippers count after a minute, which this clock has skipped.
later() {
	CLOCK_OFFSET_FILE=offset LD_PRELOAD=$build/t/preload/clock_jump.so "$@"
}

# bats test_tags=quick,store:local
@test "status suggests dismissing only a name that cannot stand for other records" {
	local hostile='web:`id>pwned`;'\''"' name commands=()
	for name in backup db --all $'a.web@web:\e[2J'; do
		commands+=("$(shipper "a${#commands[@]}.web" "$name" "a${#commands[@]}.web")")
	done
	store_as_web "${commands[@]}" "$(shipper b.web $'b.web@web:\e[2J' b.web)" \
	    "$(shipper "$hostile" "$hostile" '')"
	perl -e 'print pack "q2", 3600, 0' >offset
	later fixes >suggested
	[ "$(grep -cx 'man bk-ledger-cluster' suggested)" = 5 ]
	[ "$(bash -c "$(grep -v ^man suggested)")" = "$hostile" ]
	[ ! -e pwned ]
}
