#!/bin/bash
# server-keys.sh: the commands of bk-server that create and copy a cluster's keys. A folder
# of keys appears by a rename, so it is complete or absent.
# shellcheck disable=SC2154 # variables of machines.sh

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

# create_credentials DIR URI
create_credentials() {
	ledger cluster credentials "$1" --cluster "$2" >/dev/null
	make_password "$1/server-keys/quorum.auth" ''
	make_password "$1/server-keys/super.auth" super:
}

# Prints the machines as the setting "cluster" lists them.
host_list() {
	local IFS=,
	echo "${machines[*]%:2181}"
}

make_keys() {
	local uri
	uri=zk://$(host_list)/ledgers
	[ ! -e /etc/bk/client-keys ] || refuse_keys "this machine has another cluster's keys"
	! may_vote || die 73 'this server was created without keys; see "Securing a new cluster"' \
	    'in bk-operate(7)'
	require_no_other_cluster "$uri"
	make_scratch
	create_credentials "$new" "$uri"
	# Programs that find this file advise "bk-server move" instead of "cluster init".
	! has_store || install -m 644 /dev/null "$new/client-keys/moving"
	chmod 755 "$new"
	sync "$new"/*-keys "$new"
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
	! has_store || say "this machine runs bk-cluster; to keep its data, follow" \
	    '"Growing to three servers" in bk-operate(7), which uses "move" instead of "init"'
}

# A lone server that already has a ZooKeeper keeps it.
do_keys() {
	(($# > 0)) || die 64 'name the servers, as in: bk-server keys one two three'
	if (($# == 1)) && { is_single_server || { [ ! -e "$keys" ] && ! may_vote; }; }; then
		single_keys "$1"
	elif is_single_server; then
		die 73 'this is a single server, which cannot grow in place; back it up, and restore' \
		    'the backup into a new cluster'
	else
		zookeeper_keys "$@"
	fi
}

# Every server gets the clients' keys too, so that they survive the loss of a machine.
export_keys() {
	local folders=(client-keys)
	[ "$1" = client ] || folders+=(server-keys)
	if is_single_server; then
		[ "$1" = server ] ||
		    die 64 "give each machine its own key: bk-server admit NAME | ssh NAME bk-server import"
		folders=(server-keys)
	fi
	[ -e "$keys" ] || die 66 "this machine has no $keys; see 'bk-server keys'"
	# The checksum of gzip reveals an interrupted transfer.
	tar -C "${keys%/*}" -cz "${folders[@]}"
}

# Unpacks the output of "bk-server export" or "bk-server admit" in $new.
receive_keys() {
	make_scratch
	if ! tar -C "$new" -xz || [[ ! -s $new/client-keys/config && ! -s $new/server-keys/gate ]]; then
		die 65 "the input is not the complete output of 'bk-server export' or 'admit';" \
		    'nothing was changed'
	fi
}

# cluster_in DIR: prints the URI in these folders of keys.
cluster_in() {
	sed -n 's/^cluster "\(.*\)"$/\1/p' "$1/client-keys/config"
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
		    diff -r -x started -x moving "$folder" "/etc/bk/${folder##*/}" >/dev/null ||
		    refuse_keys "/etc/bk/${folder##*/} differs from the new keys"
		sync "$folder"/* "$folder"
	done
	require_no_other_cluster "$(cluster_in "$new")"
	install_keys "$new"
}
