#!/bin/bash
# change-machines.sh: "bk-server machines", which changes the list of servers.
#
# A new name renumbers the servers, so all kept servers change while they are stopped. They
# are a majority of the old list, so one of them has the newest data. Servers without data do
# not vote, and the list never shrinks, so every election includes one with the newest data.
# shellcheck disable=SC2154 # variables of the other scripts of bk-server

# During a change, this file holds the old list and the old quorum password.
old_quorum=/etc/bk/old-quorum

# Succeeds if a change of the current list has begun, but has not finished.
is_interrupted() {
	[[ -e $old_quorum && $(head -n 1 $old_quorum) = "${machines[*]}" ]]
}

# A longer list cannot be taken back: the other servers may have formed a quorum with it,
# which this server cannot see. Copying the data to one new server is safe, because the other
# members of any quorum then still include one with the newest data of the shorter list.
refuse_shorter_list() {
	die 78 "the list cannot shrink from ${#machines[@]} machines to $1; if a mistaken," \
	    'longer list has never formed a quorum, give it to all working servers, and copy' \
	    "the data to only one new server: 'bk-server export data | ssh NEW bk-server" \
	    "import data'; see \"Growing to five servers\" in bk-operate(7)"
}

# warn_of_names MACHINE...: $machines is the old list, and the operands are the new one.
# These are only warnings, because the names may be corrected in the DNS later.
warn_of_names() {
	local host other address
	local -A addresses
	for host in "${@%:*}"; do
		addresses[$host]=$(addresses_of "$host") || :
		[ "$host" != "$own_host" ] || addresses[$host]+=" $(hostname -I 2>/dev/null)" || :
	done
	for host in "${@%:*}"; do
		[[ " ${machines[*]%:*} " != *" $host "* ]] || continue
		[ -n "${addresses[$host]}" ] ||
		    say "warning: the name $host does not resolve; if it is mistyped, repeat" \
			'the command with the right name'
		for other in "${@%:*}"; do
			for address in ${addresses[$other]}; do
				[[ $other != "$host" ]] || break
				grep -qxF "$address" <<<"${addresses[$host]}" || continue
				say "warning: $host and $other have the same address, $address," \
				    'but a machine can run only one server'
				break
			done
		done
	done
}

# require_own_entry MACHINE...: exits unless this list names this machine exactly once.
require_own_entry() {
	# shellcheck disable=SC2034 # find_own_entry must not change the caller's variables
	local machines=("$@") own_id own_host own_port
	find_own_entry
}

# check_change MACHINE...: $machines is the old list, and the operands are the new one.
check_change() {
	local kept machine
	mapfile -t kept < <(comm -12 <(printf '%s\n' "${machines[@]}") <(printf '%s\n' "$@"))
	(($# >= ${#machines[@]})) || refuse_shorter_list $#
	((2 * ${#kept[@]} > $#)) ||
	    die 78 "the kept servers (${kept[*]%:*}) must be a majority of the old and the new" \
		'list; change fewer machines at a time'
	[[ " ${kept[*]} " = *" $own_host:$own_port "* ]] ||
	    die 78 "the new list lacks this machine, $own_host; run the command on the kept servers"
	require_own_entry "$@"
	[[ $(setting cluster %w) = "$keys"/* ]] ||
	    die 78 "$(setting cluster %w) would override the new list; remove that line first"
	# The lock keeps ZooKeeper from starting until the change is complete.
	[ ! -d "$data" ] || { exec 9<"$data" && flock --nonblock 9; } || refuse_change "$own_host"
	for machine in "${kept[@]}"; do
		[ "$machine" = "$own_host:$own_port" ] || is_stopped "$machine" ||
		    refuse_change "${machine%:*}"
	done
	may_vote || say "warning: this server has no data, so it cannot vote; the new list forms" \
	    'a quorum only if a majority of its servers have the data'
	warn_of_names "$@"
}

refuse_change() {
	die 75 "ZooKeeper runs on $1; first run 'systemctl stop bk-zookeeper' on every kept server"
}

# The file "membership" changes first and the servers' setting last, so that ZooKeeper does
# not start after an interruption. The new password excludes each server with another list,
# which could otherwise confirm writes under a number that is no longer its own. It does not
# exclude a thief, who can derive it from the old password.
apply_change() {
	local password
	password=$({ sed -n 2p $old_quorum && echo "${machines[*]}"; } | sha256sum)
	[ ! -e "$data/membership" ] ||
	    as_bk bash -ec "$(declare -f put_file); put_file \"\$@\"" - \
		"$data/membership" "$(membership)"
	put_file "$keys/quorum.auth" "${password%% *}"
	set_cluster "$(cluster_uri)"
	# The gate tells the admitted machines the new list.
	reload_daemons
}

do_machines() {
	local wanted password
	(($# > 0)) || die 64 'name all servers, as in: bk-server machines one two four'
	parse_machines "$@" || exit 64
	wanted=("${machines[@]}")
	[[ -e $keys || ! -e /etc/bk/client-keys ]] ||
	    die 78 'this machine is not a server; run the command on the kept servers'
	has_quorum_password ||
	    die 78 "only a cluster with the keys of 'bk-server keys' can change its list"
	lock_keys
	require_installed_keys
	! has_gate || [ "$(transport)" = tls ] ||
	    die 78 'first finish "Converting a cluster to gates" in bk-upgrade(7)'
	find_own_entry
	is_interrupted || require_same_membership
	if [ "${wanted[*]}" != "${machines[*]}" ]; then
		check_change "${wanted[@]}"
		password=$(quorum_password)
		is_interrupted || put_file $old_quorum "${machines[*]}"$'\n'"$password"
		machines=("${wanted[@]}")
		find_own_entry
		apply_change
	elif is_interrupted; then
		die 75 'a change of the list was interrupted; repeat it'
	fi
	rm -f $old_quorum
}
