#!/usr/bin/env bats
# A refusal names the narrowest rights that suffice, and the hubs' ledgers need more than read.
# stores: local zk
# files: in memory

# shellcheck disable=SC2154 # variables of common.bash and rules.bash
load ../../lib/shell/common
load ../../lib/shell/gate
load rules

# needs 'HELD...' 'MISSING...' COMMAND...: with the held rights, web's command is refused and
# names the missing ones. With both, it succeeds.
needs() {
	local held missing right
	read -ra held <<<"$1"
	read -ra missing <<<"$2"
	admit_machine "web$((++machines))" "${held[@]}" "${missing[@]}" >/dev/null
	admit_machine "web$((++machines))" "${held[@]}" >/dev/null
	run -77 on "web$machines" "${@:3}"
	for right in "${missing[@]}"; do
		[[ $output$'\n' = *[\'\ ]"$right"[\'\ $'\n']* ]] ||
		    fail "'${*:3}' does not name $right: $output" || return
	done
	on "web$((machines - 1))" "${@:3}"
}

# with_queue: starts a hub with one message, and sets $queue to the ledger that holds it.
with_queue() {
	new_gated_cluster
	with_one_copy
	start_hub h1
	hub-sub -s hr -c 0 salaries
	hub-pub -m secret salaries
	bk-add -m line app
	holds_secret() {
		for queue in $(bk-ledger list -o '%l\n'); do
			bk-read "$queue" | grep -qa secret && return
		done
		return 1
	}
	wait_until 60 holds_secret
}

# bats test_tags=ci
@test "the refusal of a command on a log names the rights for that log" {
	new_gated_cluster
	with_one_copy
	local machines=0
	bk-add -m a kv
	needs '' read=kv bk-read kv
	needs '' 'add=kv read=kv' bk-add -m b kv
	needs read=kv add=kv bk-add -m c kv
	needs monitor read=kv bk-read kv
	needs '' add=new bk-ledger create new
	needs '' admin=kv bk-ledger set -y --keep-count 9 kv
	bk-add -m d kv
	needs 'add=kv read=kv' admin=kv bk-ledger truncate -y --count 1 kv
	needs 'add=kv read=kv' admin=kv bk-ledger set -y --keep-count 8 kv
	needs 'add=kv read=kv' admin=kv bk-ledger delete -y kv
	needs read admin=new bk-ledger delete -y new
}

# bats test_tags=ci
@test "the refusal of a command on the cluster names an unlimited right" {
	new_gated_cluster
	with_one_copy
	local machines=0
	bk-add -m a kv
	needs '' read bk-read "$(last_ledger kv)"
	needs '' monitor bk-ledger list
	needs monitor read bk-ledger check
	needs '' admin bk-ledger replicate --off 1h
	needs read admin bk-ledger admit
	bk-ledger export kv >kv.export
	needs 'add read' admin sh -c 'bk-ledger import copy <kv.export'
}

# bats test_tags=ci
@test "a bookie names no log that the key may not see" {
	two_machines
	with_one_copy
	answers EACCESS "load $closed" "read $b1 $db_ledger - 0"
	grep "needs the right 'read' for the ledger's log" raw.log
}

# bats test_tags=ci
@test "a reader that loses its right names the log" {
	new_gated_cluster
	with_one_copy
	admit_machine web read=app
	mkfifo pipe
	start writer sh -c 'exec bk-add app <pipe'
	exec 6>pipe
	echo first >&6
	wait_until 60 bk-read app
	start reader exec_on web bk-read -f app 6>&-
	wait_until 60 grep -q first reader.out
	bk-ledger admit --rights web
	echo second >&6
	exec 6>&-
	await reader
	[ "$status" -eq 77 ]
	[[ $(tail -n 1 reader.log) = *"needs the right 'read=app'" ]]
}

# bats test_tags=ci
@test "a refusal sends a member of bk-users to bk-writers" {
	local command
	new_gated_cluster
	with_one_copy
	bk-add -m line app
	mkdir client
	list_machine client/users read monitor
	for command in 'bk-ledger delete -y app' 'bk-add -m x app'; do
		# shellcheck disable=SC2086 # a list of words
		run -77 on client/users $command --peers-file server.peers
		[[ $output = *bk-writers* && $output != *'bk-server admit'* ]] || fail "$output"
	done
}

# bats test_tags=ci
@test "a hub's refusal names the rights for the topic" {
	with_queue
	local machines=0
	needs '' publish=salaries hub-pub -m 1 salaries
	needs '' subscribe=salaries hub-sub -s hr --peek salaries
	needs '' 'subscribe=sal*' hub-sub -s all -c 0 --match 'sal*'
	needs '' monitor hub-sub --list
	needs '' 'subscribe=salaries admin' hub-relay --delete salaries -y
	run -77 on "web$machines" hub-pub -m 1 'a b'
	[[ $output = *'publish="a b"'* ]]
}

# bats test_tags=ci
@test "the entries of a hub's ledger need a right that covers all topics" {
	with_queue
	local machines=0 right
	needs 'read subscribe=orders publish monitor admin=*' subscribe bk-read "$queue"
	for right in relay admin; do
		admit_machine "$right" read "$right"
		on "$right" bk-read "$queue" | grep -a secret
	done
}

# bats test_tags=quick
@test "of the keys in a peers file, only that of bk-users cannot read a hub's ledger" {
	with_queue
	mkdir client
	local name
	for name in client/users client/reader; do
		list_machine "$name" read monitor
		run -77 on "$name" bk-read "$queue"
		[ "$(on "$name" bk-read app)" = line ]
	done
	list_machine other read
	on other bk-read "$queue" | grep -a secret
	on other bk-ledger du -o '%N\n' >other.du
	bk-ledger du -o '%N\n' | diff - other.du
}

# bats test_tags=ci
@test "commands on all ledgers skip those of the hubs without an error" {
	with_queue
	admit_machine web read
	local command
	for command in list du 'du --disk' check 'check --deep' 'replicate -n' "show $queue"; do
		# shellcheck disable=SC2086 # a list of words
		run -0 --separate-stderr on web bk-ledger $command
		[ -z "$stderr" ] || fail "$command: $stderr"
	done
	on web bk-ledger list -o '%l\n' | grep -x "$queue"
	run on web bk-ledger status
	[[ $output != *denied* ]]
	admit_machine watcher read monitor
	run on watcher bk-ledger status
	[[ $output = *$'replicas\tok\t0 of 1 ledger(s) under-replicated; skipped '[1-9]* ]]
}
