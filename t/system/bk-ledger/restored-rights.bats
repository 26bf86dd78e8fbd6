#!/usr/bin/env bats
# After a restore, a machine has only the rights that the restored and the saved list both give.
# files: in memory
# bats file_tags=quick

# shellcheck disable=SC2034,SC2154 # variables of common.bash
load ../../lib/shell/common
load ../../lib/shell/gate

# Only the gate keeps a copy of the list.
setup() {
	enter_own_folder
	port[gate]=$(free_port)
	new_server_key
	export BK_CLUSTER=local:$dir/cluster STATE_DIRECTORY=$dir/state
	mkdir state
	bk-ledger cluster init
	start_gate
	admit_machine web read 'publish=a*' max-logs=5
}

has_rights() {
	[ "$(bk-ledger admit)" = $'web\t'"$1" ]
}

# set_rights RIGHT...: also waits until the gate has saved them.
set_rights() {
	bk-ledger admit --rights web "$@"
	wait_until 60 grep -qF -- "own $*" state/admitted
}

# Starts the gate, and waits until it has adopted the stored list.
resume_gate() {
	start_gate
	wait_until 60 on web bk-ledger list --names
}

@test "a load leaves the rights that both lists give" {
	bk-ledger dump >metadata
	set_rights 'read=app.*' add=x publish
	run -0 bk-ledger load <metadata
	[[ $output = *'admits web: own read=app.* publish=a* max-logs=5' ]]
	has_rights 'own read=app.* publish=a* max-logs=5'
}

@test "a gate withdraws the rights that an old copy of the store gives back" {
	stop gate
	cp -a cluster copy
	resume_gate
	set_rights publish=ab subscribe max-growth=1M
	stop gate
	rm -r cluster
	mv copy cluster
	resume_gate
	run -77 on web bk-read app.db
	wait_until 60 has_rights 'own publish=ab max-logs=5 max-growth=1M'
	grep -q 'reduces the rights of web' gate.log
	set_rights read
	has_rights 'own read'
}

@test "a gate withdraws the rights of an old copy whose version has overtaken its own" {
	stop gate
	cp -a cluster copy
	resume_gate
	set_rights monitor
	stop gate
	rm -r cluster
	mv copy cluster
	bk-ledger cluster restored
	admit_machine db
	bk-ledger revoke db
	resume_gate
	wait_until 60 has_rights 'own max-logs=5'
}

@test "a gate withdraws the rights that a load into a new store gives back" {
	bk-ledger dump >metadata
	set_rights monitor
	stop gate
	rm -r cluster
	bk-ledger load <metadata
	# The new list gets a higher version than the saved one.
	admit_machine db
	bk-ledger revoke db
	resume_gate
	wait_until 60 has_rights 'own max-logs=5'
}

@test "rights that were given while the gate was down stay" {
	set_rights monitor
	stop gate
	bk-ledger admit --rights web read add
	resume_gate
	has_rights 'own read add'
	# The copy of an earlier release has no origin.
	stop gate
	rm state/admitted.origin
	bk-ledger admit --rights web admin
	resume_gate
	has_rights 'own admin'
	run -1 grep reduces gate.log
}

@test "rights that were given after a load into a new store stay" {
	bk-ledger dump >metadata
	set_rights monitor
	stop gate
	rm -r cluster
	bk-ledger load <metadata
	bk-ledger admit --rights web read add=kv
	# Neither a new key nor the use of the list by another command ends the grant.
	bk-ledger admit web "$(bk-bookied --keygen next.key)"
	admit_machine db
	bk-ledger revoke db
	resume_gate
	has_rights 'own read add=kv'
	run -1 grep reduces gate.log
}

@test "a new key does not confirm restored rights, but a new admission does" {
	bk-ledger dump >metadata
	set_rights monitor
	stop gate
	rm -r cluster
	bk-ledger load <metadata
	bk-ledger admit web "$(bk-bookied --keygen next.key)"
	resume_gate
	wait_until 60 has_rights 'own max-logs=5'
	stop gate
	rm -r cluster
	key=$(bk-bookied --keygen third.key)
	bk-ledger admit web "$key"
	start_gate
	wait_until 60 grep -qF "$key" state/admitted
	grep -qxF "key web $key own" state/admitted
}

@test "rights that were given after the return to an old copy of the store stay" {
	stop gate
	cp -a cluster copy
	resume_gate
	for right in add publish subscribe monitor; do
		set_rights "$right"
	done
	stop gate
	rm -r cluster
	mv copy cluster
	bk-ledger cluster restored
	bk-ledger admit --rights web read add=kv
	resume_gate
	has_rights 'own read add=kv'
}
