#!/bin/bash
# admit.sh: gives a machine a key of its own, and installs that key on the machine.
# shellcheck disable=SC2154 # variables of machines.sh, server-keys.sh and single-server.sh

machine_keys=/etc/bk/client-keys

# This line in a machine's settings keeps later imports from changing %h.
keeps_host_line='# %h stands for the host name, under which this machine may have logs.'

# Sets $cluster to the URI of the gates. A single server keeps its keys until it has moved.
require_gate() {
	if [ -e "$gate_file" ]; then
		# shellcheck disable=SC2034 # for ledger
		keys=${gate_file%/*} ledger_options=(-C /etc/bk/config)
		read_gate
		cluster=bk://${gate%:"$gate_port"}
	elif has_quorum_password && ! has_store; then
		read_machines
		uses_gates || die 78 'this cluster does not use gates yet; follow' \
		    '"Converting a cluster to gates" in bk-upgrade(7)'
	else
		die 78 "this machine has no gate; run the command on a server from 'bk-server keys'"
	fi
}

machine_settings() {
	printf '%s\n' "cluster \"$cluster\"" "key-file $machine_keys/machine.key" \
	    "peers-file $machine_keys/peers"
}

# admit_machine NAME [RIGHT...] [--force]: the file "admitted" has the name and the rights.
admit_machine() {
	local dir key
	require_pipe 1 'bk-server admit NAME | ssh NAME bk-server import'
	make_scratch
	dir=$new/client-keys
	mkdir "$dir"
	key=$(make_key "$dir/machine.key" root 600)
	grep '^\*[[:blank:]]' "$keys/peers" >"$dir/peers"
	machine_settings >"$dir/config"
	ledger admit "$1" "$key" "${@:2}" >"$dir/admitted"
	tar -C "$new" -cz client-keys
}

do_admit() {
	require_gate
	if (($# == 0)); then
		ledger admit
	elif [[ $1 = --rights && $# -gt 1 && $* != *' -'* ]]; then
		ledger admit "$@"
	elif [[ $1 = --force && $# -gt 1 && $* != *' -'* ]]; then
		admit_machine "${@:2}" --force
	elif [[ " $*" = *' -'* ]]; then
		die 64 'usage: bk-server admit [[--rights | --force] NAME [RIGHT...]]'
	else
		admit_machine "$@"
	fi
}

do_revoke() {
	[[ $# = 1 && $1 != -* ]] || die 64 'name one machine, as in: bk-server revoke web7'
	require_gate
	ledger revoke "$1"
}

# The functions below run on the admitted machine.

# admitted_name DIR
admitted_name() {
	cut -f 1 "$1/admitted"
}

# find_own_logs [OPTION...]: exits 0 if the key can list a log that is named after this
# machine's host name, 1 if it cannot, and 2 if the cluster does not respond.
find_own_logs() {
	local names
	names=$(timeout 60 /usr/local/bin/bk-ledger list --names "$@" 2>/dev/null | cut -f 1) ||
	    return 2
	host=$HOSTNAME awk 'BEGIN { host = flat = ENVIRON["host"]; gsub(/\./, "_", flat) }
	    sub(/^[^.]+\./, "") && ($0 == host || index($0, flat ".") == 1) { found = 1 }
	    END { exit !found }' <<<"$names"
}

# Succeeds if the installed key shows that the machine has logs under its host name. If that
# key no longer works, the machine is assumed to have them unless it used another name.
had_own_logs() {
	local status=0
	[ -e $machine_keys/config ] || return 1
	find_own_logs -C /etc/bk/config || status=$?
	((status == 0)) || { ((status == 2)) && ! grep -q '^host ' $machine_keys/config; }
}

# Succeeds if the machine has the keys that all clients of a cluster without gates share.
has_shared_keys() {
	[[ -e $machine_keys/config && ! -e $machine_keys/admitted ]]
}

# Makes the admitted name the default for %h, unless the shippers would then store their
# files a second time. The new key revokes the old one, so it is installed before it is used.
choose_host() {
	local dir=$new/client-keys name keeps_host=
	name=$(admitted_name "$dir")
	if has_shared_keys || grep -qsxF "$keeps_host_line" $machine_keys/config; then
		echo "$keeps_host_line" >>"$dir/config"
		return
	fi
	[ "$name" != "$HOSTNAME" ] || return 0
	grep -qsxF "host $name" $machine_keys/config || ! had_own_logs || keeps_host=yes
	[ ! -e $machine_keys/admitted ] || put_file $machine_keys/machine.key "$(<"$dir/machine.key")"
	if grep -qsxF "host $name" $machine_keys/config || { [ -z "$keeps_host" ] &&
	    ! find_own_logs -C "$dir/config" --key-file "$dir/machine.key" \
		--peers-file "$dir/peers"; }; then
		echo "host $name" >>"$dir/config"
		say "%h stands for $name in log names; restart the programs that already run"
	else
		say "%h still stands for $HOSTNAME, because this machine may have logs under that name"
	fi
}

# unit_variable FILE NAME [DEFAULT]: prints the last value of a variable, without quotes.
unit_variable() {
	{ echo "$2=${3-}"; cat "/etc/bk/$1" 2>/dev/null || :; } | tr -d "\"'\r" |
	    sed -e :a -e '/\\$/ { N; s/\\\n//; ba; }' |
	    sed -n "s/^[[:blank:]]*$2[[:blank:]]*=[[:blank:]]*//p" | tail -n 1
}

# unit_log UNIT HOST: prints a log name of this supplied unit, with %f unexpanded.
unit_log() {
	local instance=${1#*@} host=$2 file log own=
	instance=${instance%.service}
	case $1 in
	bk-ship@*) file=add-$instance.env log=$instance.%h ;;
	bk-ship-dir@*) file=ship-dir-$instance.env log=$instance.%h.%f ;;
	bk-listen.*) file=listen.env log=received.%h ;;
	*) file=journal.env log=journal.%h ;;
	esac
	[ "$file" = journal.env ] || read -r own _ <<<"$(unit_variable "$file" LOG)"
	log=${own:-$log}
	[[ ! " $(unit_variable "$file" OPTIONS)" =~ .*[[:blank:]]--host[=[:blank:]]+([^[:blank:]]+) ]] ||
	    host=${BASH_REMATCH[1]}
	[[ $log != *%f* ]] || host=${host//./_}
	echo "${log//%h/$host}"
}

list_uncovered_units() {
	local name rights host path unit log
	read -r name rights <$machine_keys/admitted
	read -ra rights <<<"$rights"
	host=$HOSTNAME
	[ "$(setting host %w)" = 'built in' ] || host=$(setting host %v)
	for path in /etc/systemd/system/*.wants/bk-{ship@*,ship-dir@*,journal.service,listen.s*}; do
		[ -L "$path" ] || continue
		unit=${path##*/}
		log=$(unit_log "$unit" "$host")
		ledger admit --test "${log//%f/FILE}" "$name" "${rights[@]}" &>/dev/null && continue
		log=${log//%f/*}
		say "the rights do not cover the log $log of $unit; on the server, run:" \
		    "bk-server admit --rights $name$(printf " '%s'" "${rights[@]:1}" {add,read}="$log")"
	done
}

# The bookie of a server that has just failed is silent until its session expires.
test_bookies() {
	local output end=$((SECONDS + 20))
	while :; do
		output=$(ledger bookies -o '%s %a\n' 2>&1) ||
		    die 69 "the key is installed, but the gate cannot be used:"$'\n'"$output"
		grep -q '^up ' <<<"$output" || break
		grep -qE '^(silent|bk-ledger:) ' <<<"$output" || return 0
		((SECONDS < end)) || break
		sleep 1
	done
	die 69 "the key is installed, but a bookie cannot be used:"$'\n'"$output"
}

# A hub that names a missing right has accepted the key.
test_servers() {
	local output
	test_bookies
	output=$(timeout 30 /usr/local/bin/hub-sub -C /etc/bk/config --list 2>&1 >/dev/null) ||
	    [[ $output = *'needs the right'* ]] ||
	    die 69 "the key is installed, but no hub can be used:"$'\n'"$output"
}

# Programs keep the servers that they learn from a gate in a directory beside the peers
# file. It is a link to a place where the supplied units may write.
prepare_learnt_servers() {
	local dir=${own_settings%/*}/learnt-servers
	[ -d "${dir%/*}" ] || install -d -m 755 "${dir%/*}"
	install -d -g bk-writers -m 2775 "$dir"
	ln -sfT "$dir" $machine_keys/learnt-servers
}

# server_key DIR
server_key() {
	awk '$1 == "*" { print $2 }' "$1/peers"
}

# import_admitted [--force]: installs the output of "bk-server admit" from $new.
import_admitted() {
	local dir=$new/client-keys file
	[ ! -e "$keys" ] || die 73 'this machine is a server, and needs no admission'
	refuse_own_store
	lock_keys
	if [[ -e $machine_keys && -z ${1-} ]] &&
	    ! grep -qxFf <(server_key "$dir") <(server_key $machine_keys); then
		die 73 "$machine_keys belongs to another server; nothing was changed;" \
		    "to replace it, use 'bk-server import --replace --force'"
	fi
	[[ $(setting cluster %w) = $machine_keys/* ]] || require_no_other_cluster "$(cluster_in "$new")"
	chown -R root:root "$dir"
	chmod 755 "$dir"
	chmod 644 "$dir"/{admitted,config,peers}
	chown bin:bk-writers "$dir/machine.key"
	chmod 640 "$dir/machine.key"
	choose_host
	sync "$dir"/* "$dir"
	if [ -e $machine_keys ]; then
		for file in machine.key peers config admitted; do
			mv "$dir/$file" $machine_keys
		done
		sync $machine_keys
		rm -f $machine_keys/{{reader,writer,admin}.key,{reader,writer}.auth,moving}
	fi
	install_keys "$new"
	prepare_learnt_servers
	list_uncovered_units
	test_servers
}
