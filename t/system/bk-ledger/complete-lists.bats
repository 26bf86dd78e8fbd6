#!/usr/bin/env bats
# A command that exits 0 has omitted nothing, whichever read of the metadata has failed.
# files: in memory

# shellcheck disable=SC2154 # variables of common.bash and gate.bash
load ../../lib/shell/common
load ../../lib/shell/gate

# start_writer NAME: starts a writer whose open ledger has five entries.
start_writer() {
	mkfifo pipe
	exec 7<>pipe
	start writer bk-add "$1" pipe 7>&-
	seq 5 >&7
	wait_until 60 has_five "$1"
}

has_five() {
	[ "$(bk-read "$1" 2>/dev/null)" = "$(seq 5)" ]
}

has_length() {
	[ "$(bk-ledger du -o %L log)" = "$1" ]
}

# is_complete_or_fails COMMAND...: fails each of the command's transactions in turn.
is_complete_or_fails() {
	local n failures=0
	"$@" >expected
	[ -s expected ]
	for ((n = 1; ; n++)); do
		rm -f fault
		if STORE_FAULT=$n LD_PRELOAD=$build/t/preload/store_fault.so "$@" >out 2>error; then
			diff expected out || fail "$*: exits 0 after transaction $n has failed"
		else
			[ -s error ]
			failures=$((failures + 1))
		fi
		[ -e fault ] || break
	done
	((failures > 0))
}

metric_names() (
	set -o pipefail
	bk-ledger metrics | grep -oE '^bk_cluster_(bookies_needed|ledgers) '
)

@test "lists of logs, ledgers and hubs are complete, or the command fails" {
	local id command
	new_gated_cluster 2
	start_hub h1 --shards 1
	seq 2 | bk-add --roll-size 1B app.a
	id=$(bk-ledger list -o '%l\n' app.a | head -n 1)
	start_writer app.b
	for command in 'list app.a' 'list --names' 'du app.a app.b' "show $id" 'du -o %n\n' \
	    'list -o %n\n' 'logs -o %n:%e\n'; do
		# shellcheck disable=SC2086 # the command's words
		is_complete_or_fails bk-ledger $command
	done
	is_complete_or_fails bk-read --match 'app.*'
	is_complete_or_fails hub-relay --list hubs
	is_complete_or_fails metric_names
}

# bats test_tags=quick
@test "du fails if it cannot measure an open ledger" {
	new_gated_cluster 2
	list_machine watcher monitor
	start_writer log
	run -77 --separate-stderr on watcher bk-ledger du -o '%n\n'
	[[ $output = log && $stderr = *'the sizes omit 1 open ledger'* ]]
	stop b1 KILL
	stop b2 KILL
	run -69 --separate-stderr bk-ledger du -o '%n\n' log
	[[ $output = log && $stderr = *'the sizes omit 1 open ledger'* ]]
}

@test "du --disk estimates an open ledger's copy on a bookie that is down" {
	new_gated_cluster 2
	mkfifo pipe
	exec 7<>pipe
	start writer bk-add log pipe 7>&-
	printf '%0100000d\n' 0 >&7
	wait_until 60 has_length 100000
	stop b2 KILL
	run -0 --separate-stderr bk-ledger du --disk -o '%d' log
	[[ $output -ge 100000 && $stderr = *'did not report its disk use'* ]]
}
