#!/bin/bash
# replace-keys.sh: installs new keys over those that a machine uses. Each file is replaced
# by a rename, so that running programs always find it. Local changes are kept.
# shellcheck disable=SC2154 # variables of machines.sh and server-keys.sh

# The server on which "bk-server rekey" was run keeps the new files here until --finish.
pending=/etc/bk/rekey

# Each line is the SHA-256 hash of a ZooKeeper password that was replaced on this machine.
replaced=/etc/bk/replaced

lock_keys() {
	exec 8</etc/bk
	flock 8
}

discard_pending() {
	[ ! -e $pending ] || mv $pending "$new/discarded"
	sync /etc/bk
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
	    'bk-replicate*.service' &>/dev/null || :
	while read -r status; do
		process=${status%/*}
		caught=$(sed -n 's/^SigCgt:.*\(.\)$/\1/p' "$status" 2>/dev/null) || :
		[[ $process/root/etc/bk -ef /etc/bk && $caught = [13579bdf] ]] || continue
		kill -HUP "${process#/proc/}" 2>/dev/null || :
	done < <(grep -lsxE 'Name:.(bk-bookied|hub-relay)' /proc/[0-9]*/status)
}

# fingerprints DIR: prints the hashes of the clients' ZooKeeper passwords in DIR.
fingerprints() {
	local file
	for file in "$1"/{client,server}-keys/{reader,writer}.auth; do
		[ ! -s "$file" ] || printf %s "$(<"$file")" | sha256sum | cut -d ' ' -f 1
	done | sort -u
}

# remember_replaced DIR: records the installed passwords, unless DIR has them too.
remember_replaced() {
	local hashes
	hashes=$({ [ ! -e $replaced ] || cat $replaced; } && fingerprints /etc/bk)
	hashes=$(comm -23 <(sort -u <<<"$hashes") <(fingerprints "$1"))
	[[ -z $hashes && ! -e $replaced ]] || put_file $replaced "$hashes"
}

# was_replaced DIR: this machine has replaced one of the passwords in DIR.
was_replaced() {
	grep -qsxFf <(fingerprints "$1") $replaced
}

# replace_keys DIR [server]: installs the secrets in DIR, except those that were deleted
# here. The operand "server" says that the servers' key changes too.
replace_keys() {
	local file own
	remember_replaced "$1"
	replace_peers "$1" reader writer admin "${@:2}"
	for file in "$1"/{client,server}-keys/{reader,writer,admin,server}.key \
	    "$1"/{client,server}-keys/{quorum,super,reader,writer}.auth; do
		own=/etc/bk${file#"$1"}
		[[ -e $file && (-e $own || $own = "$keys/super.auth") ]] || continue
		put_file "$own" "$(<"$file")" "$file"
	done
	reload_daemons
}

# set_cluster URI: changes the setting in each folder of keys that has it.
set_cluster() {
	local file text
	for file in /etc/bk/{client,server}-keys/config; do
		[ -e "$file" ] || continue
		text=$(uri=$1 awk '/^cluster[ \t=]/ { $0 = "cluster \"" ENVIRON["uri"] "\"" } 1' \
		    "$file")
		put_file "$file" "$text"
	done
}

require_same_kind() {
	if [[ -e $keys && ! -e $new/server-keys ]]; then
		die 73 "this machine is a server, so it needs 'bk-server export server'"
	elif [[ ! -e $keys && -e $new/server-keys ]]; then
		die 73 "this machine is a client, so it needs 'bk-server export client'"
	fi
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
	[ ! -e /etc/bk/client-keys/admitted ] ||
	    die 73 'this machine is admitted to a single server; move /etc/bk/client-keys aside'
	require_same_kind
	[ -n "${1-}" ] || ! was_replaced "$new" ||
	    die 73 'this machine has already replaced these secrets; nothing was changed; export' \
		"the keys from the server on which 'bk-server rekey' was run last"
	uri=$(cluster_in "$new")
	ours=$(public_keys /etc/bk server | sed -n 1p)
	[[ -n ${1-} || (-n $ours && $ours = "$(public_keys "$new" server | sed -n 1p)") ]] ||
	    die 73 'these keys belong to another cluster, or all secrets were replaced; nothing' \
		"was changed; after 'rekey --all', add --force"
	[ -n "$uri" ] || die 65 "the exported settings lack the line 'cluster'"
	require_same_quorum "$uri" "$@"
	! cmp -s $pending/previous.auth "$new/server-keys/writer.auth" ||
	    die 73 'these are the secrets that are being replaced; nothing was changed'
	cmp -s {$pending,"$new"}/server-keys/writer.auth || discard_pending
	set_cluster "$uri"
	[ -e "$new/client-keys/moving" ] || rm -f /etc/bk/client-keys/moving
	replace_keys "$new" ${1:+server}
	[ "$(setting cluster %v | sorted_parts)" = "$(sorted_parts <<<"$uri")" ] ||
	    say "the setting 'cluster' ($(setting cluster %w)) differs from that of the keys, $uri"
}
