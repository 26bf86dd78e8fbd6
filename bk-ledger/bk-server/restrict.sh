#!/bin/bash
# restrict.sh: "bk-server restrict", which ends the administration of a single server by the
# group bk-users. "bk-ledger status" warns until the store is closed, so that step comes last.
# shellcheck disable=SC2154 # variables of the other scripts of bk-server

# public_key_in FILE
public_key_in() {
	sed -n 's/^# public key: *//p' "$1" | grep . || die 65 "$1 is not a key file"
}

# Gives the groups the keys and rights that they have on three servers. The key of bk-users
# loses its rights under any name. Other lines stay.
restrict_keys() {
	local users writers peers config
	if [ ! -e "$keys/writers.key" ]; then
		make_scratch
		make_key "$new/writers.key" bin:bk-writers 640 >/dev/null
		mv "$new/writers.key" "$keys"
	fi
	users=$(public_key_in "$keys/users.key")
	writers=$(public_key_in "$keys/writers.key")
	peers=$(grep -vF -e "$users" -e "$writers" "$keys/peers")
	put_file "$keys/peers" "$(printf '%s\n' "$peers" "client/users $users $users_rights" \
	    "client/writers $writers $writers_rights")"
	! is_restricted || return 0
	config=$(sed "\\,^key-file $keys/server.key\$, i key-file $keys/writers.key" "$keys/config")
	put_file "$keys/config" "$config"
	is_restricted || die 78 "$keys/config lacks the line 'key-file $keys/server.key'"
}

# A restart ends the connections to the local sockets, and moves the clients to the gate.
restart_services() {
	reload_daemons
	! has_systemd || systemctl try-restart {bk-{gate,journal,listen},'bk-bookied*','hub-relay*',\
'bk-ship*','hub-sub@*'}.service
}

do_restrict() {
	local dir
	[ -e "$gate_file" ] || die 78 "'restrict' is only for a single server"
	# shellcheck disable=SC2034 # for ledger
	keys=${gate_file%/*} ledger_options=(-C /etc/bk/config)
	dir=$(find_store)
	lock_keys
	restrict_keys
	close_store "$dir"
	restart_services
	report_inetd_lines
	say "restart the members' other programs, which keep their access until then; save the" \
	    'keys again; and revoke any of these admitted machines that you do not know'
	ledger admit
}
