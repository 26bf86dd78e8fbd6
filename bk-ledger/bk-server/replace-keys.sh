#!/bin/bash
# replace-keys.sh: installs new keys over those that a machine uses. Each file is replaced
# by a rename, so that running programs always find it. Local changes are kept.
# shellcheck disable=SC2154 # variables of machines.sh and server-keys.sh

lock_keys() {
	exec 8</etc/bk
	flock 8
}

# public_keys DIR NAME: prints the public key of this identity from each key file and each
# file "peers" in DIR.
public_keys() {
	local peer=client/$2 key='[A-Za-z0-9+/]{43}='
	[ "$2" != server ] || peer='\*'
	grep -hsE -m 1 "^(# public key:|$peer)[[:blank:]]+$key" "$1"/{server,client}-keys/"$2.key" \
	    "$1"/{server,client}-keys/peers | grep -oE "$key" || :
}

# replace_peers DIR NAME...: in the installed files "peers", replaces every occurrence of
# these identities' public keys by the keys in DIR.
replace_peers() {
	local file text name key old
	for file in /etc/bk/{client,server}-keys/peers; do
		[ -e "$file" ] || continue
		text=$(<"$file")
		for name in "${@:2}"; do
			key=$(public_keys "$1" "$name" | sed -n 1p)
			for old in $(public_keys /etc/bk "$name"); do
				text=${text//"$old"/${key:-$old}}
			done
		done
		put_file "$file" "$text"
	done
}

# Makes the daemons read their keys again. systemd defers the reload of a service that is
# still starting. For machines without systemd, SIGHUP also goes to each daemon that sees
# this /etc/bk and catches the signal, which an odd mask SigCgt shows.
reload_daemons() {
	local status process caught
	systemctl --no-block reload 'bk-bookied*.service' 'hub-relay*.service' \
	    'bk-replicate*.service' 'bk-gate*.service' &>/dev/null || :
	while read -r status; do
		process=${status%/*}
		caught=$(sed -n 's/^SigCgt:.*\(.\)$/\1/p' "$status" 2>/dev/null) || :
		[[ $process/root/etc/bk -ef /etc/bk && $caught = [13579bdf] ]] || continue
		kill -HUP "${process#/proc/}" 2>/dev/null || :
	done < <(grep -lsxE 'Name:.(bk-bookied|bk-gate|hub-relay)' /proc/[0-9]*/status)
}

# replace_keys DIR [server]: installs the secrets in DIR, except those that were deleted
# here. The operand "server" says that the servers' key changes too.
replace_keys() {
	local file own
	replace_peers "$1" reader writer admin users writers "${@:2}"
	for file in "$1"/*-keys/*.{key,auth,pem}; do
		own=/etc/bk${file#"$1"}
		[[ -e $file && (-e $own || $own = "$keys/super.auth") ]] || continue
		put_file "$own" "$(<"$file")" "$file"
	done
	reload_daemons
}

# set_cluster URI: changes the list of machines in each folder of keys that has it.
set_cluster() {
	local file text hosts=${1#*://}
	for file in /etc/bk/{client,server}-keys/config; do
		[ -e "$file" ] || continue
		text=$(uri=$1 hosts=${hosts%%/*} awk '
		    /^cluster[ \t=]/ { $0 = "cluster \"" ENVIRON["uri"] "\"" }
		    /^bk-gate\.servers[ \t=]/ { $0 = "bk-gate.servers \"" ENVIRON["hosts"] "\"" }
		    1' "$file")
		put_file "$file" "$text"
	done
}

require_same_kind() {
	[ -e "$keys" ] ||
	    die 73 "this machine is a client, so it needs the output of 'bk-server admit'"
	[ -e "$new/server-keys" ] ||
	    die 73 "this machine is a server, so it needs 'bk-server export server'"
	[[ ! -e $gate_file && $(transport) = "$(keys=$new/server-keys transport)" ]] ||
	    die 73 'these keys are for another kind of cluster; nothing was changed; see' \
		'"Converting a cluster to gates" in bk-upgrade(7)'
}

# require_same_quorum URI [--force]: on a server with data, refuses another list of machines,
# because that needs the checks of "bk-server machines". Another quorum password needs
# --force and a stopped ZooKeeper.
require_same_quorum() {
	may_vote || return 0
	[ -z "${2-}" ] || require_zookeeper_stopped
	if [ "$(setting cluster %v | sorted_parts)" != "$(sorted_parts <<<"$1")" ] ||
	    { [ -z "${2-}" ] && has_quorum_password &&
		[ "$(<"$keys/quorum.auth")" != "$(<"$new/server-keys/quorum.auth")" ]; }; then
		die 73 'these keys have another list of machines or quorum password than this' \
		    "machine's ZooKeeper; nothing was changed; see bk-server(8)"
	fi
}

# import_replacement [--force]
import_replacement() {
	local uri ours
	if [[ ! -e $keys && ! -e /etc/bk/client-keys ]] || has_store; then
		import_keys
		return
	fi
	lock_keys
	require_same_kind
	uri=$(cluster_in "$new")
	ours=$(public_keys /etc/bk server | sed -n 1p)
	[[ -n ${1-} || (-n $ours && $ours = "$(public_keys "$new" server | sed -n 1p)") ]] ||
	    die 73 'these keys belong to another cluster, or all secrets were replaced; nothing' \
		"was changed; after 'rekey', add --force"
	[ -n "$uri" ] || die 65 "the exported settings lack the line 'cluster'"
	require_same_quorum "$uri" "$@"
	set_cluster "$uri"
	merge_revoked "$new/server-keys"
	replace_keys "$new" ${1:+server}
	[ "$(setting cluster %v | sorted_parts)" = "$(sorted_parts <<<"$uri")" ] ||
	    say "the setting 'cluster' ($(setting cluster %w)) differs from that of the keys, $uri"
}
