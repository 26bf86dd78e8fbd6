#!/bin/bash
# run-zookeeper.sh [--open-port=yes] [JAVA_OPTION...]: runs the distribution's ZooKeeper as
# this machine's server. It derives the configuration from the list of machines at every start.

# shellcheck source=bk-ledger/bk-server/machines.sh
. /usr/local/share/bk/bk-ledger/machines.sh
# shellcheck source=bk-ledger/bk-server/watch-zookeeper.sh
. /usr/local/share/bk/bk-ledger/watch-zookeeper.sh

run=/run/bk-zookeeper

print_configuration() {
	local i hosts=("${machines[@]%:*}")
	cat <<-END
		dataDir=$data
		clientPort=$client_port
		# A follower has a minute to copy the data, and may then be silent for 10 seconds.
		tickTime=2000
		initLimit=30
		syncLimit=5
		# This is the upper limit of the daemons' option --session-timeout.
		maxSessionTimeout=3600000
		autopurge.purgeInterval=1
		autopurge.snapRetainCount=3
		admin.enableServer=false
		quorumListenOnAllIPs=true
		# A standalone server would start without data.
		standaloneEnabled=false
	END
	# A server tells the others its own address, and its name may resolve to 127.0.1.1.
	# They ignore a wildcard, and use the name from their own configuration.
	hosts[own_id - 1]=0.0.0.0
	for i in "${!hosts[@]}"; do
		echo "server.$((i + 1))=${hosts[i]}:$quorum_port:$election_port"
	done
	! has_quorum_password ||
	    printf 'quorum.auth.%s=true\n' enableSasl learnerRequireSasl serverRequireSasl
}

# A running cluster can go from "plain" to "tls" in this order, one server at a time:
#   accept-tls  connects in clear text, and accepts both kinds of connection
#   send-tls    connects with TLS, and accepts both kinds
#   tls         uses only TLS, and serves only clients on this machine
print_transport() {
	case $(transport) in
	plain) return ;;
	accept-tls) echo portUnification=true ;;
	send-tls) printf '%s=true\n' portUnification sslQuorum ;;
	tls) echo sslQuorum=true ;;
	*) die 78 "$keys/transport is damaged; copy it from another server" ;;
	esac
	[ -s "$keys/quorum.pem" ] || die 78 "$keys/quorum.pem is missing; copy it from another server"
	certificate_settings "$keys/quorum.pem"
}

# Each shipper, worker and command has a connection, which a gate makes from loopback.
print_client_settings() {
	local limit=4096
	! has_gate || limit=0
	echo maxClientCnxns=$limit
	case ${open_port:-no} in
	yes) ;;
	no) [ "$(transport)" != tls ] || echo clientPortAddress=127.0.0.1 ;;
	*) die 78 "OPEN_PORT in /etc/bk/zookeeper.env must be yes or no, not '$open_port'" ;;
	esac
}

# The servers prove to each other with SASL that they know the password. A conversion replaces
# the password along with the transport, so its user has another name with TLS.
print_logins() {
	local module=org.apache.zookeeper.server.auth.DigestLoginModule name=server user accepted=
	local -A passwords
	has_quorum_password || return 0
	[[ $(transport) = send-tls || $(transport) = tls ]] || name=bk
	case $(transport) in
	accept-tls | send-tls)
		passwords[bk]=$(quorum_password)
		passwords[server]=$(keys=$keys/next quorum_password)
		;;
	*) passwords[$name]=$(quorum_password) ;;
	esac
	for user in "${!passwords[@]}"; do
		accepted+=" user_$user=\"${passwords[$user]}\""
	done
	echo "QuorumServer { $module required$accepted; };"
	echo "QuorumLearner { $module required username=\"$name\" password=\"${passwords[$name]}\"; };"
}

# The superuser is exempt from all permissions. ZooKeeper needs the SHA-1 hash of its login.
print_superuser() {
	local login hash
	[ -e "$keys/super.auth" ] || return 0
	login=$(<"$keys/super.auth")
	[[ $login =~ ^super:[0-9a-f]{64}$ ]] ||
	    die 78 "$keys/super.auth is damaged; copy it from another server"
	hash=$(printf %s "$login" | sha1sum | sed 's/ .*//; s/../\\x&/g')
	echo "DigestAuthenticationProvider.superDigest=super:$(printf %b "$hash" | base64)"
}

# Exits if a majority runs ZooKeeper behind gates that do not respond, so that its cluster is
# unknown. That majority does not need this server, and systemd tries again.
require_visible_majority() {
	local machine role hidden=()
	while read -r machine role; do
		[[ $role = unreachable && $machine != "$own_host":* ]] || continue
		! grep -qx connected <(probe "${machine%:*}:$election_port" 3 'echo connected') ||
		    hidden+=("${machine%:*}")
	done < <(ledger cluster servers 2>/dev/null 9<&-)
	((2 * ${#hidden[@]} <= ${#machines[@]})) ||
	    die 75 "cannot tell which cluster ZooKeeper has on ${hidden[*]}, because no gate" \
		"responds there; start bk-gate there, or check this machine's keys"
}

# ZooKeeper would replace this server's data with that of any majority. The bookie's cookie
# shows which cluster the data belongs to.
require_same_cluster() {
	local machine ours theirs
	ours=$(cookie_field instanceId)
	[ -n "$ours" ] || return 0
	for machine in "${machines[@]}"; do
		serves "$machine" || continue
		theirs=$(ledger cluster -q -o %I 2>&1) ||
		    [[ $theirs = *'does not exist'* ]] || return 0
		[[ $theirs != *"$ours"* ]] || return 0
		die 78 "the running servers lack this machine's cluster, and" \
		    "would erase its data; stop them, move their $data aside, and see" \
		    '"Recovering ZooKeeper" in bk-operate(7)'
	done
	! uses_gates || require_visible_majority
}

open_port=
[[ ${1-} != --open-port=* ]] || { open_port=${1#*=} && shift; }
umask 077
check_machine
exec 9<$data
flock --wait 5 9 || die 75 "another process uses $data"
# Check again, because "bk-server machines" may have changed the list while it held the lock.
require_same_membership
! has_data || has_store || require_same_cluster
# A crash or a full disk can leave an empty log, which ZooKeeper cannot open.
[ ! -d $data/version-2 ] || find $data/version-2 -name 'log.*' -empty -delete
put_file $data/membership "$(membership)"
put_file $data/myid "$own_id"
{ print_configuration; print_transport; print_client_settings; print_superuser; } >$run/zoo.cfg
print_logins >$run/logins
configure_loggers $run
may_vote || say "$data is empty, so this server waits until a majority of the others" \
    "can send it the data; only a cluster that is entirely new needs 'bk-server create'"

# "bk-ledger status" learns the heap's size from "envi", and "bk-server convert --finish" lists
# the clients with "cons".
commands=srvr,mntr,envi
[[ $(transport) != *-tls ]] || commands+=,cons
options=(-cp "$jars" -XX:+ExitOnOutOfMemoryError -Dzookeeper.db.autocreate=false
    # Since ZooKeeper 3.9.4, this mode forbids the mechanism of the quorum password.
    -Dzookeeper.fips-mode=false
    # In zoo.cfg, this setting would override the list in JAVA_OPTIONS.
    "-Dzookeeper.4lw.commands.whitelist=$commands" "${logger_options[@]}")
! has_quorum_password || options+=("-Djava.security.auth.login.config=$run/logins")
exec &> >(exec 9<&- && watch_output $$)
exec java "${options[@]}" "$@" org.apache.zookeeper.server.quorum.QuorumPeerMain $run/zoo.cfg
