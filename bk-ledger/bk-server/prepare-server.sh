#!/bin/bash
# prepare-server.sh: checks that this machine can be a server, gives its daemons their
# addresses, and starts its gate. Run this script as root. With the operand "bookie", it only
# gives a single server's further bookies their ports.

# shellcheck source=bk-ledger/bk-server/machines.sh
. /usr/local/share/bk/bk-ledger/machines.sh
# shellcheck source=bk-ledger/bk-server/single-server.sh
. /usr/local/share/bk/bk-ledger/single-server.sh

# keep_id SETTING [INSTANCE]: if this bookie has data, sets its id to the one in its cookie.
keep_id() {
	local id
	id=$(cookie_field bookieHost "${2-}")
	[[ -z $id || $id = "$own_host":* ]] || add_setting "$1" "$id"
}

# A further bookie of bk-cluster has only a Unix socket, so it needs a port.
prepare_further_bookie() {
	local scope=bk-bookied@$1 port=3182
	keep_id "$scope.id" "$1"
	[[ $1 = *[!0-9]* ]] && ! grep -qsF "$scope.listen" /etc/bk/config || return 0
	while [ -e /var/lib/bk-bookied-$port ] || grep -qsw $port $own_settings /etc/bk/config; do
		port=$((port + 1))
	done
	add_setting "$scope.listen" $port
}

write_settings() {
	local dir name
	mkdir -p "${own_settings%/*}"
	exec 9<"${own_settings%/*}"
	flock 9
	keep_id id
	add_setting advertise "$own_host"
	! uses_gates || [ "$own_port" = "$list_port" ] || add_setting bk-gate.listen "$own_port"
	for dir in /var/lib/bk-bookied-*/; do
		name=${dir#/var/lib/bk-bookied-}
		[ ! -d "$dir" ] || prepare_further_bookie "${name%/}"
	done
	sync "${own_settings%/*}"
}

start_gate() {
	! has_systemd || systemctl --no-block start bk-gate.service
}

umask 022
if is_single_server; then
	prepare_single_server
	[[ -n ${1-} ]] || start_gate
	exit
fi
[ -z "${1-}" ] || exit 0

# The bookie starts even if ZooKeeper is refused, so its settings come first. The bookies
# of a growing cluster need their old settings until it has moved.
read_machines
find_own_entry
has_store || write_settings
if [ -e "$gate_file" ] || { has_gate && ! has_store; }; then
	start_gate
fi
check_machine

# A bookie gets its cookie only from a cluster that exists, so the move is over.
if compgen -G '/etc/bk/*-keys/moving' >/dev/null && ! has_store &&
    [ -n "$(cookie_field bookieHost)" ]; then
	rm -f /etc/bk/*-keys/moving
fi

# The mark travels with the keys, and makes "bk-server create" refuse on a replacement.
if [[ -d $keys && ! -e $keys/started ]] && may_vote; then
	touch "$keys/started"
	sync "$keys"
fi
