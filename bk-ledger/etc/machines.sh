#!/bin/bash
# machines.sh: the list of machines, and this machine's place in it. bk-server and the
# scripts of its units read this file.
#
# The list is the hosts of the setting "cluster". ZooKeeper's ids follow their sorted
# order, so that the order in the setting does not matter.
# shellcheck disable=SC2034 # variables of the scripts that read this file

set -eu -o pipefail
export LC_ALL=C
unset BK_CLUSTER BK_CONFIG

data=/var/lib/bk-zookeeper
store=/var/lib/bk-cluster/store
quorum_port=2888
election_port=3888

# A machine that still uses the store of bk-cluster keeps its new keys aside, because they
# would direct its programs to a cluster that is not ready. "bk-server move" installs them.
waiting_keys=/etc/bk/new-keys
keys=/etc/bk/server-keys
config=/etc/bk/config
if [[ ! -e $keys && -e $waiting_keys/server-keys ]]; then
	keys=$waiting_keys/server-keys
	config=$keys/config
fi

# Only a single server has this file, with the address of its gate.
gate_file=/etc/bk/server-keys/gate

# /etc/bk/config overrides this file.
own_settings=/var/lib/bk-cluster/config

is_single_server() {
	[ -e $gate_file ]
}

say() {
	echo "bk-server: $*" >&2
}

# die STATUS MESSAGE...
die() {
	say "${@:2}"
	exit "$1"
}

# put_file FILE TEXT [MODEL]: replaces the file by a rename, unless it already has the text.
# The file keeps its owner and mode. A new file gets those of MODEL, or else mode 600.
put_file() {
	local model=${3-}
	[[ ! -e $1 || $(<"$1") != "$2" ]] || return 0
	[ ! -e "$1" ] || model=$1
	(umask 077 && printf '%s\n' "$2" >"$1.new")
	[ -z "$model" ] || chown --reference "$model" "$1.new"
	[ -z "$model" ] || chmod --reference "$model" "$1.new"
	sync "$1.new"
	mv "$1.new" "$1"
	sync "${1%/*}"
}

# add_setting NAME VALUE: adds the line, unless the file has this setting.
add_setting() {
	touch $own_settings
	! cut -d ' ' -f 1 $own_settings | grep -qxF "$1" || return 0
	{ cat $own_settings && echo "$1 $2"; } >$own_settings.new
	chmod 644 $own_settings.new
	sync $own_settings.new
	mv $own_settings.new $own_settings
}

ledger_options=(-C "$config")

ledger() {
	/usr/local/bin/bk-ledger "$1" "${ledger_options[@]}" "${@:2}"
}

# setting NAME FORMAT: prints the value (%v) of a setting, or its source (%w). An invalid
# value of another setting is reported, but must not keep ZooKeeper from starting.
setting() {
	{ ledger config -q -o "%n $2\n" || :; } | sed -n "s/^$1 //p" | grep .
}

# parse_machines HOST[:PORT]...: sets the array $machines to the sorted HOST:PORT pairs.
parse_machines() {
	local machine repeated
	machines=()
	for machine in "${@,,}"; do
		[[ $machine =~ ^[a-z0-9][a-z0-9._-]*(:[0-9]{1,5})?$ ]] || {
			say "'$machine' is not a host name or an IPv4 address"
			return 1
		}
		[[ $machine = *:* ]] || machine+=:2181
		machines+=("$machine")
	done
	mapfile -t machines < <(printf '%s\n' "${machines[@]}" | sort)
	repeated=$(printf '%s\n' "${machines[@]%:*}" | uniq -d)
	[ -z "$repeated" ] || {
		say "the list names $repeated twice"
		return 1
	}
}

# Sets $cluster and $machines from the settings.
read_machines() {
	local hosts
	cluster=$(setting cluster %v) || exit 78
	[[ $cluster =~ ^zk://([^/]+)/ ]] ||
	    die 78 "the cluster is $cluster ($(setting cluster %w)), which lists no machines;" \
		"run 'bk-server keys MACHINE...' on the first machine, and copy its keys" \
		'to the others'
	IFS=',;' read -ra hosts <<<"${BASH_REMATCH[1]}"
	parse_machines "${hosts[@]}" || exit 78
}

# ids_matching PATTERN...: prints the ids of the machines whose host matches a pattern.
ids_matching() {
	local i pattern
	for i in "${!machines[@]}"; do
		for pattern; do
			# shellcheck disable=SC2053 # the right side is a pattern
			[[ ${machines[i]%:*} != $pattern ]] || echo $((i + 1))
		done
	done | uniq
}

# Sets $own_id, $own_host and $own_port. The list may name this machine by its host name,
# with or without the domain, or by one of its addresses.
find_own_entry() {
	local name=${HOSTNAME,,} addresses
	read -ra addresses < <(hostname -I 2>/dev/null) || :
	own_id=$(ids_matching "$name" "${addresses[@]}")
	[ -n "$own_id" ] || own_id=$(ids_matching "${name%%.*}" "$name.*")
	[[ $own_id =~ ^[0-9]+$ ]] ||
	    die 78 "the list of machines (${machines[*]%:*}) must name this machine, $name," \
		"exactly once; correct its name with 'hostnamectl set-hostname', or" \
		'run only bk-bookied here'
	own_host=${machines[own_id - 1]%:*}
	own_port=${machines[own_id - 1]#*:}
}

has_store() {
	[[ -e $store/data.mdb && ! -e $store/moved ]]
}

require_daemons() {
	[[ -x /usr/local/sbin/bk-bookied && -x /usr/local/sbin/hub-relay ]] ||
	    die 69 'a server needs bk-bookied and hub-relay; install bk-bookie and bk-hub'
}

require_packages() {
	require_daemons
	[ -e /usr/share/java/zookeeper.jar ] || grep -qsw -e -cp /etc/bk/zookeeper.env ||
	    die 69 "ZooKeeper is missing; install it with 'apt-get install zookeeper'"
}

# cookie_field NAME [INSTANCE]: prints a field of this bookie's cookie, if it has data.
cookie_field() {
	local cookie
	cookie=$(/usr/local/sbin/bk-bookied -C /etc/bk/config ${2:+--instance "$2"} --inspect \
	    2>/dev/null | awk -F '\t' '$1 == "cookie" && !n++ { print $2 }') || :
	[ -z "$cookie" ] || sed -n "s/^$1: *\"\([A-Za-z0-9._:-]*\)\"\$/\1/p" "$cookie"
}

has_quorum_password() {
	[ -e "$keys/quorum.auth" ]
}

quorum_password() {
	grep -m 1 -xE '[0-9a-f]{64}' "$keys/quorum.auth" ||
	    die 78 "$keys/quorum.auth is damaged; copy it from another server"
}

# Prints what the data directory belongs to. Its file "membership" keeps this text.
membership() {
	local protection=without
	! has_quorum_password || protection=with
	echo "server $own_id of ${machines[*]} $protection a quorum password"
}

require_same_membership() {
	may_vote || return 0
	[[ ! -e $data/membership || $(<$data/membership) = "$(membership)" ]] ||
	    die 78 "$data belongs to $(<$data/membership), but the settings describe" \
		"$(membership); restore the setting 'cluster', the host name and the keys," \
		"or repeat an interrupted 'bk-server machines'"
}

has_data() {
	compgen -G "$data/version-2/snapshot.*" >/dev/null
}

# Any other server copies the data from a majority before it votes.
may_vote() {
	has_data || [ -e $data/initialize ]
}

# Our own server holds a lock on its directory.
is_running() {
	[ -d $data ] && ! flock --shared --nonblock $data true
}

require_zookeeper_stopped() {
	! is_running || die 75 "first run 'systemctl stop bk-server bk-zookeeper'"
}

addresses_of() {
	timeout 20 getent --no-addrconfig ahosts "$1" | cut -d ' ' -f 1 | sort -u
}

# probe HOST:PORT SECONDS SCRIPT: connects to all addresses of the host at once, because
# some may be unreachable. The script gets each connection as descriptor 3. Its output and
# the errors of the connections are printed.
probe() {
	local address
	for address in $(addresses_of "${1%:*}"); do
		timeout "$2" bash -c "exec 3<>/dev/tcp/\$0/\$1 && $3" "$address" "${1#*:}" &
	done 2>&1 8<&- 9<&-
}

# serves HOST:PORT: this ZooKeeper belongs to a quorum.
serves() {
	grep -qE '^Mode: (leader|follower)' <(probe "$1" 5 'echo srvr >&3 && cat <&3')
}

# is_stopped HOST:PORT: no address of the host accepts a connection. A server without a
# majority does not say whether it has data, so callers need it not to run at all.
is_stopped() {
	local results
	results=$(probe "$1" 10 'echo connected')
	! grep -qx connected <<<"$results" || return 1
	[[ $results = *'Connection refused'* ]] ||
	    die 69 "cannot reach $1 to see whether ZooKeeper runs there; check that the machine" \
		'runs, that its name resolves, and that no firewall blocks the port'
}

require_free_ports() {
	local port
	for port in "$own_port" $quorum_port $election_port; do
		# The state 0A means that the socket listens.
		! grep -qsE "^ *[0-9]+: [0-9A-F]+:$(printf %04X $((10#$port))) [0-9A-F:]+ 0A " \
		    /proc/net/tcp /proc/net/tcp6 ||
		    die 78 "another ZooKeeper or program listens on port $port; if nothing" \
			"needs it, stop it with 'systemctl disable --now zookeeper'"
	done
}

# Exits unless this machine can run its ZooKeeper server.
check_machine() {
	read_machines
	find_own_entry
	require_packages
	[[ -e $keys || ! -e /etc/bk/client-keys ]] ||
	    die 78 "this machine has only a client's keys; import 'bk-server export server'"
	require_same_membership
	is_running || require_free_ports
}
