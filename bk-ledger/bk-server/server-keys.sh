#!/bin/bash
# server-keys.sh: the commands of bk-server that create and copy a cluster's keys. A folder
# of keys appears by a rename, so it is complete or absent.
# shellcheck disable=SC2154 # variables of machines.sh

users_rights='read monitor'
writers_rights='add read publish subscribe monitor'

# Sets $new to a private directory that disappears at the exit.
make_scratch() {
	mkdir -p /etc/bk
	new=$(mktemp -d /etc/bk/.keys.XXXXXX)
	trap 'rm -rf "$new"' EXIT
}

# install_keys DIR: moves each folder of keys that /etc/bk lacks from DIR, and removes DIR.
install_keys() {
	local folder
	for folder in client-keys server-keys; do
		[[ -e /etc/bk/$folder || ! -e $1/$folder ]] || mv "$1/$folder" /etc/bk
	done
	rm -r "$1"
	sync /etc/bk
}

sorted_parts() {
	tr ,/ '\n' | sort
}

# refuse_keys REASON
refuse_keys() {
	die 73 "$1; nothing was changed. Newer keys of the same cluster need 'import --replace'." \
	    "If no cluster uses this machine's keys, move /etc/bk/*-keys and $data aside," \
	    'and start again'
}

# require_no_other_cluster URI: a line in /etc/bk/config would override the keys' setting.
require_no_other_cluster() {
	local source
	source=$(setting cluster %w) || exit 78
	[[ $source = 'built in' || $source = /var/lib/bk-cluster/* ||
	    $(setting cluster %v | sorted_parts) = "$(sorted_parts <<<"$1")" ]] ||
	    die 78 "$source names another cluster; remove that line first"
}

require_installed_keys() {
	! has_store ||
	    die 78 "this machine still has the cluster $store; run 'bk-server move' first"
	[ -e /etc/bk/server-keys ] || die 78 "this machine has no server keys; see 'bk-server keys'"
	read_machines
}

# make_password FILE PREFIX
make_password() {
	install -o bk -m 600 /dev/null "$1"
	{ printf %s "$2" && od -An -v -N 32 -t x1 /dev/urandom | tr -d ' \n'; } >"$1"
	sync "$1"
}

# make_certificate FILE: writes a key and its self-signed certificate, which is valid whatever
# the clock says. Only "openssl ca" can choose the first day.
make_certificate() (
	require_openssl
	umask 077
	mkdir "$1.work"
	cd "$1.work" || exit
	touch index
	printf '%s\n' '[ca]' default_ca=ca database=index serial=serial policy=names \
	    '[names]' commonName=supplied '[req]' distinguished_name=names >config
	{
		openssl req -config config -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes \
		    -subj /CN=bk-zookeeper -keyout key -out request &&
		    openssl ca -config config -batch -notext -selfsign -md sha256 -rand_serial \
			-startdate 19700101000000Z -enddate 99991231235959Z -outdir . \
			-keyfile key -in request -out certificate
	} 2>errors || die 70 "openssl cannot create a certificate: $(<errors)"
	install -o bk -m 600 <(cat key certificate) "$1"
	sync "$1"
	rm -r "$1.work"
)

# create_zookeeper_secrets DIR
create_zookeeper_secrets() {
	make_password "$1/quorum.auth" ''
	make_password "$1/super.auth" super:
	make_password "$1/zookeeper.auth" bk:
	make_certificate "$1/quorum.pem"
}

# create_program_keys DIR: a program refuses a group-readable key that its user owns, so the
# groups' keys belong to "bin".
create_program_keys() {
	local server users writers
	server=$(make_key "$1/server.key" bk:root 600)
	users=$(make_key "$1/users.key" bin:bk-users 640)
	writers=$(make_key "$1/writers.key" bin:bk-writers 640)
	printf '%s\n' "* $server" "client/users $users $users_rights" \
	    "client/writers $writers $writers_rights" >"$1/peers"
	chmod 644 "$1/peers"
}

# Prints the settings of a server of $machines.
server_settings() {
	local dir=/etc/bk/server-keys
	cat <<-END
		cluster "bk://$(host_list)"
		# A program uses the last key-file that it may read.
		key-file $dir/users.key
		key-file $dir/writers.key
		key-file $dir/server.key
		peers-file $dir/peers
		bk-gate.cluster "zk://127.0.0.1:2181/ledgers"
		bk-gate.auth-file $dir/super.auth
		bk-gate.servers "$(host_list)"
	END
}

# make_server_keys DIR: creates the folder of keys of a new cluster of $machines.
make_server_keys() {
	install -d -m 755 "$1"
	create_program_keys "$1"
	create_zookeeper_secrets "$1"
	server_settings >"$1/config"
	echo tls >"$1/transport"
	chmod 644 "$1"/{config,transport}
}

make_keys() {
	[ ! -e /etc/bk/client-keys ] || refuse_keys "this machine has another cluster's keys"
	! may_vote || die 73 'this server was created without keys; see "Securing a new cluster"' \
	    'in bk-operate(7)'
	require_no_other_cluster "bk://$(host_list)"
	require_gate_program
	make_scratch
	make_server_keys "$new/server-keys"
	inherit_single_keys "$new/server-keys"
	# Programs that find this file advise "bk-server move" instead of "cluster init".
	! has_store || install -m 644 /dev/null "$new/server-keys/moving"
	chmod 755 "$new"
	sync "$new/server-keys"/* "$new/server-keys" "$new"
	mv -T "$new" "$waiting_keys"
	sync /etc/bk
}

# zookeeper_keys MACHINE...
zookeeper_keys() {
	local wanted
	parse_machines "$@" || exit 64
	find_own_entry
	require_packages
	((${#machines[@]} >= 3)) || say 'with fewer than three machines, none of them may fail'
	wanted=${machines[*]}
	if [ ! -e "$keys" ]; then
		make_keys
	elif ! { has_quorum_password && read_machines && [ "${machines[*]}" = "$wanted" ]; }; then
		refuse_keys "$keys belongs to another cluster, $(setting cluster %v)"
	fi
	[ ! -e "$waiting_keys" ] || has_store || install_keys "$waiting_keys"
	! has_store || say "this machine has its own cluster; to keep its data, follow" \
	    '"Growing to three servers" in bk-operate(7), which uses "move" instead of "init"'
}

# A lone server that already has a ZooKeeper keeps it.
do_keys() {
	(($# > 0)) || die 64 'name the servers, as in: bk-server keys one two three'
	if (($# == 1)) && { is_single_server || { [ ! -e "$keys" ] && ! may_vote; }; }; then
		single_keys "$1"
	elif is_single_server; then
		grow_keys "$@"
	else
		zookeeper_keys "$@"
	fi
}

# Prints the revocations in the gate's copy of the admitted list, as the file "revoked" has them.
list_revocations() {
	local copy=/var/lib/bk-gate/admitted
	! grep -qs '^revoked ' $copy || sed -n '1p; /^revoked /p' $copy
}

# The servers of a cluster without gates also need the clients' keys.
export_keys() {
	local folders=(server-keys)
	[ -e "$keys" ] || die 66 "this machine has no $keys; see 'bk-server keys'"
	[ ! -e "${keys%/*}/client-keys" ] || folders+=(client-keys)
	add_revocations "$(list_revocations)"
	# The checksum of gzip reveals an interrupted transfer.
	tar -C "${keys%/*}" -cz "${folders[@]}"
}

# Unpacks the output of "bk-server export" or "bk-server admit" in $new.
receive_keys() {
	make_scratch
	if ! tar -C "$new" -xz || [[ ! -s $new/client-keys/config && ! -s $new/server-keys/config ]]; then
		die 65 "the input is not the complete output of 'bk-server export' or 'admit';" \
		    'nothing was changed'
	fi
}

# cluster_in DIR: prints the URI in these folders of keys.
cluster_in() {
	sed -n 's/^cluster "\(.*\)"$/\1/p' "$1"/*-keys/config | tail -n 1
}

# add_revocations LINES
add_revocations() {
	[ -n "$1" ] || return 0
	put_file "$keys/revoked" "$({ cat "$keys/revoked" 2>/dev/null || :; echo "$1"; } |
	    awk '!seen[$0]++')" "$keys/peers"
}

# merge_revoked DIR: adds the revocations in this folder of server keys to the installed ones.
merge_revoked() {
	[ ! -e "$1/revoked" ] || add_revocations "$(<"$1/revoked")"
}

refuse_own_store() {
	! has_store || die 73 "this machine has its own cluster in $store;" \
	    'see "Growing to three servers" in bk-operate(7)'
}

import_keys() {
	local folder
	refuse_own_store
	[ ! -e "$new/server-keys" ] || id bk &>/dev/null ||
	    die 69 'the user bk is missing; install the bookie first'
	for folder in "$new"/*-keys; do
		[ ! -e "/etc/bk/${folder##*/}" ] ||
		    diff -r -x started -x moving -x 'revoked*' "$folder" "/etc/bk/${folder##*/}" \
			>/dev/null ||
		    refuse_keys "/etc/bk/${folder##*/} differs from the new keys"
		sync "$folder"/* "$folder"
	done
	[[ ! -e $new/server-keys || ! -e /etc/bk/client-keys/admitted ]] ||
	    refuse_keys 'this machine is an admitted client'
	require_no_other_cluster "$(cluster_in "$new")"
	[ ! -e "$keys" ] || merge_revoked "$new/server-keys"
	install_keys "$new"
}
