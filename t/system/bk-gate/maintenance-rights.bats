#!/usr/bin/env bats
# An admitted machine learns from one refusal all the rights that a repair, index or copy needs.
# stores: local
# files: in memory
# bats file_tags=ci

load ../../lib/shell/common
load ../../lib/shell/gate
load rules

# advice_suffices 'RIGHT...' COMMAND: web's shell command is refused with one line that names exactly
# these rights, and succeeds once web has them.
advice_suffices() {
	local named
	bk-ledger admit --rights web own
	run -77 on web sh -c "$2"
	[ "${#lines[@]}" -eq 1 ]
	read -ra named < <(grep -o "'[^']*'" <<<"$output" | xargs)
	[ "${named[*]}" = "$1" ]
	bk-ledger admit --rights web "${named[@]}"
	on web sh -c "$2"
}

@test "the refusal of a repair, index, import or backup names sufficient rights" {
	new_gated_cluster
	with_one_copy
	admit_machine web
	bk-add -m a kv
	bk-ledger export kv >kv.export
	advice_suffices 'admin add=kv read=kv' 'bk-ledger recover -y --lose-entries kv'
	advice_suffices 'admin add=kv read=kv' 'bk-ledger replicate kv'
	advice_suffices 'admin add read' 'bk-ledger replicate'
	advice_suffices 'admin add=kv read=kv' 'bk-ledger index kv'
	advice_suffices admin 'bk-ledger index --delete kv'
	bk-ledger admit --rights web admin=kv
	run -77 on web bk-ledger index --delete kv
	[[ ${#lines[@]} = 1 && $output = *"the right 'admin'" ]]
	advice_suffices 'admin add=copy read=copy' 'bk-ledger import copy <kv.export'
	advice_suffices 'admin read' 'bk-ledger backup backups'
}
