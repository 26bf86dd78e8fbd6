#!/bin/bash
# admit.sh: gives a machine a key of its own on a single server, and installs that key on
# the machine.
# shellcheck disable=SC2154 # variables of machines.sh, server-keys.sh and single-server.sh

machine_keys=/etc/bk/client-keys

require_gate() {
	is_single_server ||
	    die 78 "this machine has no gate, which only a single server from 'bk-server keys" \
		"NAME' has; with several servers, use 'bk-server export client' and 'bk-server rekey'"
	read_gate
}

# Prints the settings of an admitted machine. Its writers keep as many copies as the server's.
machine_settings() {
	local name
	printf '%s\n' "cluster \"bk://${gate%:"$gate_port"}\"" "key-file $machine_keys/machine.key" \
	    "peers-file $machine_keys/peers"
	for name in ensemble write-quorum ack-quorum; do
		[ "$(setting $name %w)" = 'built in' ] || echo "$name $(setting $name %v)"
	done
}

# admit_machine NAME [RIGHT...]: the file "admitted" has the name and the rights.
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
	elif [[ " $*" = *' -'* ]]; then
		die 64 'usage: bk-server admit [[--rights] NAME [RIGHT...]]'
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

# Makes the admitted name the default for %h, unless the shippers would then store their
# files a second time. The new key revokes the old one, so it is installed before it is used.
choose_host() {
	local dir=$new/client-keys name keeps_host=
	name=$(admitted_name "$dir")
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

# unit_log UNIT: prints a log name of this supplied unit, with %h and %f unexpanded.
unit_log() {
	local instance=${1#*@} file log
	instance=${instance%.service}
	case $1 in
	bk-ship@*) file=add-$instance.env log=$instance.%h ;;
	bk-ship-dir@*) file=ship-dir-$instance.env log=$instance.%h.%f ;;
	bk-listen.*) file=listen.env log=received.%h ;;
	*) echo journal.%h && return ;;
	esac
	{ echo "LOG=$log"; cat "/etc/bk/$file" 2>/dev/null || :; } | tr -d "\"'\r" |
	    sed -n 's/^[[:blank:]]*LOG[[:blank:]]*=[[:blank:]]*\([^[:blank:]]\+\).*/\1/p' | tail -n 1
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
		log=$(unit_log "$unit")
		[[ $log != *%f* ]] || log=${log//%h/${host//./_}}
		log=${log//%h/$host}
		ledger admit --test "${log//%f/FILE}" "$name" "${rights[@]}" &>/dev/null && continue
		log=${log//%f/*}
		say "the rights do not cover the log $log of $unit; on the server, run:" \
		    "bk-server admit --rights $name$(printf " '%s'" "${rights[@]:1}" {add,read}="$log")"
	done
}

# A hub that names a missing right has accepted the key.
test_servers() {
	local output
	output=$(ledger bookies -o '%s %a\n' 2>&1) ||
	    die 69 "the key is installed, but the gate cannot be used:"$'\n'"$output"
	if ! grep -q '^up ' <<<"$output" || grep -qE '^(silent|bk-ledger:) ' <<<"$output"; then
		die 69 "the key is installed, but a bookie cannot be used:"$'\n'"$output"
	fi
	output=$(timeout 30 /usr/local/bin/hub-sub -C /etc/bk/config --list 2>&1 >/dev/null) ||
	    [[ $output = *'needs the right'* ]] ||
	    die 69 "the key is installed, but no hub can be used:"$'\n'"$output"
}

# import_admitted [--force]: installs the output of "bk-server admit" from $new.
import_admitted() {
	local dir=$new/client-keys file
	[ ! -e "$keys" ] || die 73 'this machine is a server, and needs no admission'
	refuse_own_store
	lock_keys
	if [[ -e $machine_keys && -z ${1-} ]] &&
	    ! { [ -e $machine_keys/admitted ] && grep -qxFf "$dir/peers" $machine_keys/peers; }; then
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
	fi
	install_keys "$new"
	list_uncovered_units
	test_servers
}
