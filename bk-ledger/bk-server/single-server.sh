#!/bin/bash
# single-server.sh: a cluster of one server, which keeps the embedded metadata store of
# bk-cluster, and serves it to other machines through bk-gate.
#
# On a restricted server, only root and bk open the store, and the groups bk-users and
# bk-writers use the gate. On any other, bk-users shares the store, and has all rights.
# shellcheck disable=SC2154 # variables of machines.sh and server-keys.sh

gate_port=3180

# Sets $gate to the server's HOST:PORT, and $own_host.
read_gate() {
	gate=$(<"$gate_file")
	own_host=${gate%:*}
}

# Prints the directory of the embedded store: the configured one, or that of bk-cluster.
find_store() {
	local source uri
	source=$(setting cluster %w) || exit 78
	uri=$(setting cluster %v)
	[ "$source" != 'built in' ] || uri=local:$store
	[[ $uri = local:/* ]] || die 78 "$source names another cluster; remove that line first"
	echo "${uri#local:}"
}

# has_own_setting NAME...: one of these settings is in /etc/bk/config, which takes precedence.
has_own_setting() {
	local name
	for name; do
		! grep -qsE "^[[:blank:]]*${name}[[:blank:]=:]" /etc/bk/config || return 0
	done
	return 1
}

# listen_lines SCOPE SOCKET PORT: local programs keep using the Unix socket, which needs no key.
listen_lines() {
	printf '%s\n' "$1.listen \"unix:$2\"" "$1.listen $3"
}

is_unprivileged_port() {
	[[ $1 =~ ^[1-9][0-9]{3,4}$ ]] && (($1 >= 1024 && $1 <= 65535))
}

# further_bookie_lines STORE: each further bookie gets a port, which it then keeps.
further_bookie_lines() {
	local dir name scope port next=3181
	for dir in /var/lib/bk-bookied-*/; do
		[ -d "$dir" ] || continue
		name=${dir#/var/lib/bk-bookied-} && name=${name%/} && scope=bk-bookied@$name
		echo "$scope.advertise $own_host"
		! has_own_setting "$scope.listen" || continue
		port=$(sed -n "s/^$scope.listen \([0-9]*\)\$/\1/p" "$keys/addresses" 2>/dev/null) || :
		[[ -n $port || $name = "${gate#*:}" ]] || ! is_unprivileged_port "$name" || port=$name
		while [ -z "$port" ]; do
			next=$((next + 1))
			[[ -e /var/lib/bk-bookied-$next || $next = "${gate#*:}" ]] ||
			    grep -qsw $next "$keys/addresses" /etc/bk/config || port=$next
		done
		listen_lines "$scope" "$1/bookie-$name.socket" "$port"
	done
}

# write_addresses DIR: writes the daemons' addresses into this folder of server keys. They
# open the ports to other machines, so they must not outlive the keys.
write_addresses() {
	local dir id text
	dir=$(find_store)
	id=$(cookie_field bookieHost)
	text=$(printf '%s\n' '# bk-server rewrites this file.' "id ${id:=local}" \
	    "advertise $own_host"
	    [ "${gate#*:}" = $gate_port ] || has_own_setting bk-gate.listen ||
		echo "bk-gate.listen ${gate#*:}"
	    has_own_setting listen bk-bookied.listen ||
		listen_lines bk-bookied "$dir/bookie-$id.socket" 3181
	    has_own_setting listen hub-relay.listen ||
		listen_lines hub-relay "$dir/hub.socket" 4080
	    further_bookie_lines "$dir")
	put_file "$1/addresses" "$text" "$1/config"
}

is_restricted() {
	grep -qsxF "key-file $keys/writers.key" "$keys/config"
}

# is_shared STORE: its group may write it.
is_shared() {
	[ -n "$(find -H "$1" -maxdepth 0 -perm -g=w 2>/dev/null)" ]
}

# close_store STORE: the directory comes first, so that its former users cannot swap files
# meanwhile. The files follow, because those users may own some, or have links to them.
close_store() {
	chown bk:bk "$1"
	chmod 00700 "$1"
	# Sessions remove their files at any time, which is not an error.
	chown -fRP bk:bk "$1/" || :
	setpriv --reuid bk --regid bk --clear-groups chmod -fR go=,g-s "$1/" || :
	sync "$1"
}

# Creates the store unless it exists, so that machines can be admitted before the first start.
create_store() {
	local dir
	dir=$(find_store)
	[ -d "${dir%/*}" ] || install -d -m 755 "${dir%/*}"
	if is_restricted; then
		[ -d "$dir" ] || install -d -o bk -g bk -m 700 "$dir"
		! is_shared "$dir" || close_store "$dir"
	else
		[ -d "$dir" ] || install -d -o bk -g bk-users -m 2770 "$dir"
	fi
	[ "$(setting cluster %w)" != 'built in' ] || add_setting cluster "local:$dir"
	[ -e "$dir/data.mdb" ] || setpriv --reuid bk --regid bk --init-groups \
	    /usr/local/bin/bk-ledger cluster init -q -C /etc/bk/config >/dev/null
}

# Brings the store and the addresses of a single server up to date.
prepare_single_server() {
	read_gate
	exec 9<"$keys"
	flock 9
	create_store
	write_addresses "$keys"
	exec 9<&-
}

# The daemons of a running bk-cluster open their ports only at a start.
restart_daemons() {
	! has_systemd || systemctl try-restart 'bk-bookied*.service' 'hub-relay*.service'
}

# inetd gives a program only the one group that its line names.
report_inetd_lines() {
	! is_restricted || ! grep -qsE '^[^#]*[:.]bk-users[[:blank:]]' /etc/inetd.conf ||
	    say 'bk-users can only read here, so replace it with bk-writers in /etc/inetd.conf'
}

# make_key FILE OWNER MODE: prints the public key.
make_key() {
	/usr/local/sbin/bk-bookied -C /dev/null --keygen "$1"
	chown "$2" "$1"
	chmod "$3" "$1"
}

# A store that a group already shares, such as that of bk-cluster, keeps its users. They can
# write it directly, so their key has all rights too.
make_single_keys() {
	local dir store_dir names=(users writers server)
	[ ! -e /etc/bk/client-keys ] || refuse_keys "this machine has another cluster's keys"
	store_dir=$(find_store)
	make_scratch
	dir=$new/server-keys
	install -d -m 755 "$dir"
	create_program_keys "$dir"
	if is_shared "$store_dir"; then
		names=(users server)
		rm "$dir/writers.key"
		sed -i "/^client.writers /d; s/ $users_rights\$/ $writers_rights admin/" "$dir/peers"
	fi
	{
		echo '# A program uses the last key-file that it may read.'
		printf "key-file $keys/%s.key\\n" "${names[@]}"
		printf '%s\n' "peers-file $keys/peers" 'include addresses'
	} >"$dir/config"
	echo "$gate" >"$dir/gate"
	chmod 644 "$dir"/{peers,config,gate}
	write_addresses "$dir"
	sync "$dir"/* "$dir"
	install_keys "$new"
}

require_single_packages() {
	require_daemons
	require_gate_program
}

# single_keys HOST[:PORT]: the name may also be an alias of this machine in the DNS.
single_keys() {
	parse_machines "$1" || exit 64
	own_host=${machines[0]%:*}
	gate=$own_host:$gate_port
	[[ $1 != *:* ]] || gate=${machines[0]}
	[ -n "$(comm -12 <(addresses_of "$own_host") <(hostname -I | xargs -n 1 | sort))" ] ||
	    find_own_entry
	require_single_packages
	[ -e "$keys" ] || make_single_keys
	[ "$(<"$gate_file")" = "$gate" ] ||
	    refuse_keys "$keys belongs to the server $(<"$gate_file")"
	prepare_single_server
	restart_daemons
	report_inetd_lines
}

# Installs the saved keys of a single server from $new. Revocations are only ever added.
import_single_server() {
	local saved=$new/server-keys
	require_single_packages
	[ ! -e /etc/bk/client-keys ] || refuse_keys "this machine has another cluster's keys"
	find_store >/dev/null
	if [ -e "$keys" ]; then
		diff -r -x addresses -x 'revoked*' "$saved" "$keys" >/dev/null ||
		    refuse_keys "$keys differs from the new keys"
		merge_revoked "$saved"
	else
		gate_file=$saved/gate read_gate
		write_addresses "$saved"
		sync "$saved"/* "$saved"
		install_keys "$new"
	fi
	prepare_single_server
	restart_daemons
	report_inetd_lines
}

list_missing_on_single_server() {
	local states
	states=$(ledger bookies --cluster "bk://$gate" -o '%s\n' 2>&1) || { echo "$states" && return; }
	grep -qx up <<<"$states" || echo 'no bookie is up'
}
