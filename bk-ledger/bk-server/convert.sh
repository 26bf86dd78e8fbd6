#!/bin/bash
# convert.sh: "bk-server convert", which puts a running secured cluster behind gates.
#
# Every server restarts once in each of three rounds, and begins a round only when the
# metadata shows that all have completed the previous one. Servers of adjacent rounds can
# form a quorum.
#   1  accepts TLS, the new quorum password and the new keys, and starts its gate
#   2  uses TLS, the new password, the new keys and the gates
#   3  accepts nothing else
# shellcheck disable=SC2154 # variables of the other scripts of bk-server

# During the conversion, this folder has the server keys of the converted cluster.
next=$keys/next

transports=(plain accept-tls send-tls tls)
old_peers='^client/(reader|writer|admin)[[:blank:]]'
old_settings="^cluster[[:blank:]=]|^# A program uses|-file $keys/(reader|writer)\\.(key|auth)\$"

# Prints the round that this machine's files belong to.
installed_round() {
	local round
	for round in "${!transports[@]}"; do
		[ "$(transport)" != "${transports[round]}" ] || { echo "$round" && return; }
	done
	die 78 "$keys/transport is damaged; copy it from another server"
}

is_converted() {
	[[ $(transport) = tls && ! -e $next ]]
}

read_records() {
	records=$(ledger cluster conversion)
}

has_record() {
	grep -qxF "$1" <<<"$records"
}

# servers_before ROUND: prints the listed servers that have not completed this round.
servers_before() {
	local host
	for host in "${machines[@]%:*}"; do
		has_record "round $1 $host" || echo "$host"
	done | xargs
}

# Prints the machines, listed or not, that have begun but not finished the conversion.
unfinished_machines() {
	awk '$1 == "round" { done[$3] += $2 == 3 }
	    END { for (host in done) if (!done[host]) print host }' <<<"$records" | sort | xargs
}

# Succeeds if the check for hosts with old keys has passed, so that round 3 may begin.
is_closed() {
	has_record closed || [[ -e $next/closed || $(transport) = tls ]]
}

# Sets $is_listed and $own_host. An unlisted machine runs only bookies or hubs.
prepare_conversion() {
	! is_single_server || die 78 'a single server already has a gate'
	require_installed_keys
	has_quorum_password || die 78 'bk-server has not secured this cluster, so it cannot convert it'
	if ! uses_gates && [[ $cluster != */ledgers || "${machines[*]%:2181}" = *:* ]]; then
		die 78 "only a cluster at /ledgers and port 2181 can be converted, not $cluster;" \
		    "to change the port, stop bk-server on all servers, remove $data/membership," \
		    "and remove the ports from the setting 'cluster' on all machines"
	fi
	[[ $(setting cluster %w) = "$keys"/* ]] || is_converted ||
	    die 78 "$(setting cluster %w) would override the new setting 'cluster'; remove that line"
	is_listed=false
	own_host=${HOSTNAME,,}
	if (find_own_entry) 2>/dev/null; then
		is_listed=true
		check_machine
		require_gate_program
	fi
	lock_keys
	make_scratch
}

# install_next DIR: $next is briefly absent if it had other secrets, which nothing uses yet.
# After the first round ZooKeeper cannot start without $next, so the same secrets stay in place.
install_next() {
	if cmp -s {"$1","$next"}/quorum.pem; then
		[ ! -e "$1/closed" ] || touch "$next/closed"
		sync "$next"
		return
	fi
	sync "$1"/* "$1"
	[ ! -e "$next" ] || mv "$next" "$new/discarded"
	mv "$1" "$next"
	sync "$keys"
}

# Creates $next. It keeps the server key, which no client has, and by which clients
# recognize the cluster.
make_next() {
	make_server_keys "$new/next"
	cp -p "$keys/server.key" "$new/next"
	sed -i "s|^\\* .*|* $(public_keys /etc/bk server | sed -n 1p)|" "$new/next/peers"
	install_next "$new/next"
}

# Only the first server that is converted creates secrets.
require_shared_secrets() {
	local status=0
	[ -e "$next" ] || has_record secrets || make_next
	[ ! -e "$next" ] ||
	    ledger cluster conversion secrets "$(sha256sum <"$next/quorum.pem")" 2>/dev/null ||
	    status=$?
	[[ -e $next && $status != 73 ]] ||
	    die 78 'the conversion has begun on another server; there, first run:' \
		"bk-server export server | ssh $own_host bk-server import"
	((status == 0)) || die $status 'cannot record the conversion in the metadata; try again'
}

# Succeeds if $new comes from a converting server, or if it comes from a converted server
# and this one is not converted.
is_conversion_input() {
	[[ -e $keys && -e $new/server-keys ]] && has_quorum_password || return 1
	[ -e "$new/server-keys/next" ] || { [ -e "$new/server-keys/quorum.pem" ] && ! is_converted; }
}

# If the exporting server is already converted, this machine skips the first round.
import_conversion() {
	local from=$new/server-keys
	lock_keys
	cmp -s {"$from","$keys"}/server.key || refuse_keys "$keys belongs to another cluster"
	merge_revoked "$from"
	if [ -e "$from/next" ]; then
		from+=/next
	else
		touch "$from/closed"
	fi
	[ "$(transport)" = plain ] || cmp -s {"$from","$keys"}/quorum.pem ||
	    die 73 'this machine is being converted with other secrets; nothing was changed'
	[ "$(transport)" != tls ] || return 0
	install_next "$from"
	[ ! -e "$next/closed" ] || install_round 2
}

# merge_file NAME PATTERN: gives the installed file the lines of the new one, and keeps its
# other lines, except those that match the pattern.
merge_file() {
	put_file "$keys/$1" "$(cat "$next/$1"
	    grep -vxFf "$next/$1" "$keys/$1" | grep -vE -- "$2" || :)"
}

# Prints a pattern for the lines of "peers" that have an exported key, under whatever name.
old_key_pattern() {
	grep -E "$old_peers" "$keys/peers" | awk '{ gsub(/\+/, "[+]"); printf "%s|", $2 }' || :
	echo "$old_peers"
}

# install_round ROUND: the server can start after any prefix of these changes.
install_round() {
	local file
	for file in quorum.pem {super,zookeeper}.auth {users,writers}.key; do
		put_file "$keys/$file" "$(<"$next/$file")" "$next/$file"
	done
	if (($1 < 3)); then
		merge_file peers '^$'
	else
		merge_file peers "$(old_key_pattern)"
		put_file "$keys/quorum.auth" "$(<"$next/quorum.auth")"
	fi
	put_file "$keys/transport" "${transports[$1]}" "$keys/config"
	if (($1 > 1)); then
		merge_file config "$old_settings"
	elif ! has_gate; then
		put_file "$keys/config" "$(cat "$keys/config" && grep '^bk-gate\.' "$next/config")"
	fi
	if (($1 == 3)); then
		# "rekey" and "replaced" remain from the rotation of passwords in 0.7.0.
		rm -rf "$keys"/{reader,writer}.{key,auth} /etc/bk/{client-keys,rekey,replaced}
		# A killed step leaves its scratch folder, which may hold keys.
		find /etc/bk -maxdepth 1 -name '.keys.*' ! -path "$new" -exec rm -r {} +
		sync "$keys" /etc/bk
	fi
}

list_missing_others() (
	unset 'machines[own_id - 1]'
	list_missing
)

# This server itself may be down, so that it can catch up.
require_others_up() {
	local missing
	$is_listed || return 0
	missing=$(list_missing_others)
	[ -z "$missing" ] ||
	    die 69 "$missing"$'\n'"This step restarts ZooKeeper, so it needs all other servers."
}

# Also restarts the shippers and workers. A daemon's first start fails if the election takes
# long, but systemd repeats it, so the callers wait instead of giving up.
restart_programs() {
	local show=(systemctl show -p InvocationID bk-zookeeper.service) before
	before=$("${show[@]}")
	systemctl try-restart 'bk-*.service' 'hub-*.service' || $is_listed
	$is_listed || return 0
	systemctl start bk-server.service || :
	[ "$("${show[@]}")" != "$before" ] || die 69 'cannot restart bk-zookeeper; see its journal'
}

# run_round ROUND
run_round() {
	install_round "$1"
	restart_programs
	do_wait
	! $is_listed || (($1 < 3)) || reset_permissions
	ledger cluster conversion "round $1 $own_host" yes
	read_records
}

# list_direct_clients [--force]: prints the addresses of the other machines that have a session
# at ZooKeeper's own port. A complete response lists at least the probe's own connection.
list_direct_clients() {
	local host sessions
	for host in "${machines[@]%:*}"; do
		sessions=$(probe "$host:2181" 10 'echo cons >&3 && cat <&3')
		if ! grep -q '^ /' <<<"$sessions"; then
			say "the ZooKeeper of $host is down or refuses the command 'cons', so its" \
			    'clients are unknown'
			[ -n "${1-}" ] || die 69 "nothing was changed; start it, add 'cons' to" \
			    'any 4lw.commands.whitelist in its /etc/bk/zookeeper.env, or use --force'
		fi
		sed -En 's/^ \/\[?([0-9a-f.:]+)(%[^]]*)?\]?:[0-9]+\[.*sid=.*/\1/p' <<<"$sessions" |
		    grep -vE '^127\.|^(0:)+1$' || :
	done
}

# list_old_hosts [--force]: "set -e" has no effect in a command substitution.
list_old_hosts() {
	local addresses address name
	read_records || exit
	addresses=$(awk '$1 == "latest" || $1 == "open" { print $2 }' <<<"$records"
	    list_direct_clients "$@") || exit
	for address in $addresses; do
		name=$(timeout 5 getent hosts "$address" | awk 'NR == 1 { print $2 }') || :
		echo "${name:-$address}"
	done | sort -u
}

# require_no_old_hosts [--force]: waits a little for programs that have just been restarted.
require_no_old_hosts() {
	local end=$((SECONDS + 5)) hosts
	while
		hosts=$(list_old_hosts "$@") || exit
		[[ -n $hosts && -z ${1-} ]] && ((SECONDS < end))
	do
		sleep 1
	done
	[ -n "$hosts" ] || return 0
	say "the latest connection of these hosts used the old keys:"$'\n'"$hosts"
	[ -n "${1-}" ] || die 75 'nothing was changed; admit each host and restart its programs,' \
	    'or lock them out with --force'
}

# end_conversion [--force]: deletes the records, for which "bk-ledger status" warns.
end_conversion() {
	local waiting
	waiting=$(unfinished_machines)
	if [[ -n $waiting && -z ${1-} ]]; then
		say "the old keys still work on $waiting; run 'bk-server convert --finish' there"
	else
		ledger cluster conversion end
		say 'the cluster is converted'
	fi
}

# finish_conversion [--force]
finish_conversion() {
	local waiting
	waiting=$(servers_before 2)
	if ! is_closed && [[ -n $waiting || $(installed_round) != 2 ]]; then
		die 75 "first run 'bk-server convert' on ${waiting:-$own_host}, until it says to finish"
	fi
	(($(installed_round) >= 2)) || die 75 "first run 'bk-server convert' here"
	require_others_up
	is_closed || require_no_old_hosts "$@"
	ledger cluster conversion closed yes
	run_round 3
	say 'these machines are admitted; the old keys could admit any, so revoke unknown ones:'
	ledger admit
	mv "$next" "$new/discarded"
	sync "$keys"
	end_conversion
}

# Succeeds if this machine and all listed servers have completed round 1.
may_begin_round_2() {
	has_record "round 1 $own_host" && [ -z "$(servers_before 1)" ]
}

# Completes an interrupted round, or else begins the next one if all servers are ready.
advance_conversion() {
	local round waiting
	round=$(installed_round)
	if ((round == 0)) || { ((round == 1)) && may_begin_round_2; }; then
		round=$((round + 1))
	elif ((round == 3)) || has_record "round $round $own_host"; then
		round=
	fi
	if [ -n "$round" ]; then
		require_others_up
		require_shared_secrets
		! $is_listed || ((round > 1)) || require_class_path "$next/quorum.pem"
		run_round "$round"
	fi
	waiting=$(servers_before 1)
	[ -n "$waiting" ] || waiting=$(servers_before 2)
	if [ -n "$waiting" ] && ! is_closed; then
		say "next, run 'bk-server convert' on $waiting"
	else
		say "next, admit the clients, and run 'bk-server convert --finish' on each server"
	fi
}

# do_convert [--finish [--force]]
do_convert() {
	prepare_conversion
	read_records
	if is_converted && (($# == 0)); then
		say 'this server is converted'
	elif is_converted; then
		# Restored metadata may have the old permissions and records.
		! $is_listed || reset_permissions
		ledger cluster conversion "round 3 $own_host" yes
		read_records
		end_conversion "${@:2}"
	elif (($# == 0)); then
		advance_conversion
	else
		finish_conversion "${@:2}"
	fi
}
