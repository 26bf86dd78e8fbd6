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
jars=/usr/share/java/zookeeper.jar:/usr/share/java/netty-codec.jar:/usr/share/java/slf4j-simple.jar

# A machine that still uses the store of bk-cluster keeps its new keys aside, because they
# would direct its programs to a cluster that is not ready. "bk-server move" installs them.
waiting_keys=/etc/bk/new-keys
keys=/etc/bk/server-keys
config=/etc/bk/config
if [ -e $waiting_keys/server-keys ]; then
	keys=$waiting_keys/server-keys
	config=$keys/config
fi

# The default port in a list of machines: that of the gates, or without them, of ZooKeeper.
list_port=3180
! grep -qs '^cluster[[:blank:]=]*"zk:' "$keys/config" || list_port=2181

# Only a single server has this file, with the address of its gate.
gate_file=/etc/bk/server-keys/gate

# /etc/bk/config overrides this file.
own_settings=/var/lib/bk-cluster/config

is_single_server() {
	[[ -e $gate_file && ! -e $waiting_keys/server-keys ]]
}

# Succeeds if this machine runs a gate in front of its ZooKeeper.
has_gate() {
	grep -qs '^bk-gate\.cluster' "$keys/config"
}

# Succeeds if the programs reach the metadata through the gates. Call read_machines first.
uses_gates() {
	[[ $cluster = bk://* ]]
}

# Prints how ZooKeeper's servers connect to each other; see run-zookeeper.sh.
transport() {
	cat "$keys/transport" 2>/dev/null || echo plain
}

# certificate_settings PEM: all servers share one certificate, which names none of them.
certificate_settings() {
	printf 'ssl.quorum.%s\n' {key,trust}Store.location="$1" hostnameVerification=false
}

has_systemd() {
	[ -d /run/systemd/system ]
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

# direct_ledger COMMAND ARGUMENT...: uses this machine's ZooKeeper, as its superuser.
direct_ledger() {
	ledger "$1" --cluster "zk://127.0.0.1:$client_port/ledgers" --auth-file "$keys/super.auth" \
	    "${@:2}"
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
		[[ $machine = *:* ]] || machine+=:$list_port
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
	[[ $cluster =~ ^zk://([^/]+)/ ]] || { has_gate && [[ $cluster =~ ^bk://([^/]+) ]]; } ||
	    die 78 "the cluster is $cluster ($(setting cluster %w)), which lists no machines;" \
		"run 'bk-server keys MACHINE...' on the first machine, and copy its keys" \
		'to the others'
	IFS=',;' read -ra hosts <<<"${BASH_REMATCH[1]}"
	list_port=2181
	! uses_gates || list_port=3180
	parse_machines "${hosts[@]}" || exit 78
}

# Prints $machines as the setting "cluster" lists them.
host_list() {
	local IFS=,
	echo "${machines[*]%:"$list_port"}"
}

# Prints the setting "cluster" for $machines.
cluster_uri() {
	if uses_gates; then
		echo "bk://$(host_list)"
	else
		echo "zk://$(host_list)/${cluster#zk://*/}"
	fi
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

# Sets $own_id, $own_host, $own_port and ZooKeeper's $client_port. The list may name this
# machine by its host name, with or without the domain, or by one of its addresses.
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
	client_port=$own_port
	((list_port == 2181)) || client_port=2181
}

has_store() {
	[[ -e $store/data.mdb && ! -e $store/moved ]]
}

require_daemons() {
	[[ -x /usr/local/sbin/bk-bookied && -x /usr/local/sbin/hub-relay ]] ||
	    die 69 'a server needs bk-bookied and hub-relay; install bk-bookie and bk-hub'
}

require_gate_program() {
	[ -x /usr/local/sbin/bk-gate ] || command -v bk-gate >/dev/null ||
	    die 69 'a server needs bk-gate; install bk-bookie'
}

require_openssl() {
	command -v openssl >/dev/null ||
	    die 69 "openssl is missing; install it with 'apt-get install openssl'"
}

require_packages() {
	require_daemons
	! has_gate || require_gate_program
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
	local protection=without members=("${machines[@]}")
	! uses_gates || members=("${machines[@]/%:*/:2181}")
	! has_quorum_password || protection=with
	echo "server $own_id of ${members[*]} $protection a quorum password"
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

# responds_as_member HOST:PORT: the ZooKeeper with this client port belongs to a quorum.
responds_as_member() {
	grep -qE '^Mode: (leader|follower)' <(probe "$1" 5 'echo srvr >&3 && cat <&3')
}

# serves MACHINE: this machine's ZooKeeper belongs to a quorum.
serves() {
	if uses_gates; then
		grep -qE $'^'"$1"$'\t(leader|follower)$' \
		    <(ledger cluster servers --cluster "bk://$1" 2>/dev/null 8<&- 9<&-)
	else
		responds_as_member "$1"
	fi
}

# is_stopped MACHINE: no address of the host accepts a connection to ZooKeeper. A server
# without a majority does not say whether it has data, so callers need it not to run at all.
# A gate can be down while its ZooKeeper runs, so only the election port is evidence.
is_stopped() {
	local results address=$1
	! uses_gates || address=${1%:*}:$election_port
	results=$(probe "$address" 10 'echo connected')
	! grep -qx connected <<<"$results" || return 1
	[[ $results = *'Connection refused'* ]] ||
	    die 69 "cannot reach $address to see whether ZooKeeper runs there; check that the machine" \
		'runs, that its name resolves, and that no firewall blocks the port'
}

# is_listening PORT: the state 0A means that a socket listens.
is_listening() {
	grep -qsE "^ *[0-9]+: [0-9A-F]+:$(printf %04X $((10#$1))) [0-9A-F:]+ 0A " \
	    /proc/net/tcp /proc/net/tcp6
}

require_free_ports() {
	local port
	for port in "$client_port" $quorum_port $election_port; do
		! is_listening "$port" ||
		    die 78 "another ZooKeeper or program listens on port $port; if nothing" \
			"needs it, stop it with 'systemctl disable --now zookeeper'"
	done
}

# Exits unless this machine can run its ZooKeeper server.
check_machine() {
	[[ -e $keys || ! -e /etc/bk/client-keys ]] ||
	    die 78 "this machine has only a client's keys; move /etc/bk/client-keys aside, and" \
		"import 'bk-server export server'"
	read_machines
	find_own_entry
	require_packages
	require_same_membership
	is_running || require_free_ports
}
