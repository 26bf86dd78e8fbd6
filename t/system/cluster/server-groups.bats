#!/usr/bin/env bats
# What the groups can do on a server from bk-server, and who can access its files. The machine
# is a set of namespaces without systemd, whose commands all run with the umask 0.
# stores: local
# bats file_tags=root

# shellcheck disable=SC2016,SC2154 # shells of the machine; variables of common.bash
load ../../lib/shell/common
load ../../lib/shell/modes

setup() {
	enter_own_folder
	mkdir -m 755 etc
	cp -a /etc/{alternatives,ld.so.cache} etc
	echo '127.0.0.1 localhost logs' >etc/hosts
	printf '%s:x:%s::/:/bin/sh\n' root 0:0 bin 2:2 bk 200:200 reader 201:100 writer 202:100 \
	    stranger 203:100 >etc/passwd
	printf '%s\n' root:x:0: bin:x:2: users:x:100: bk:x:200: bk-users:x:300:bk,reader \
	    bk-writers:x:301:writer >etc/group
	chmod 644 etc/{hosts,passwd,group}
	start machine unshare --mount --net --uts bash -ec 'umask 022; hostname logs
	    ip link set lo up
	    for m in /run /var/lib /usr/local/{bin,sbin,share}; do mount -t tmpfs -o mode=755 tmpfs $m; done
	    cp -r "$1"/{bin,lib} /run; chmod -R a+rX /run
	    ln -s /run/bin/* /usr/local/bin; ln -s /run/bin/* /usr/local/sbin
	    install -Dt /usr/local/share/bk/bk-ledger "$0"/bk-ledger/bk-server/*.sh
	    install -Dt /usr/local/share/bk/bk-bookied "$0"/bk-bookied/units/*.sh
	    install "$0/bk-ledger/bk-server/bk-server" /usr/local/sbin
	    mount --bind etc /etc
	    echo ready; exec sleep infinity' "$top" "$build"
	wait_until 60 grep -q ready machine.out
}

# become USER SCRIPT: execs the script on the machine.
become() {
	exec nsenter -t "${pid[machine]}" --mount --net --uts setpriv --reuid "$1" \
	    --regid "$(awk -F : -v user="$1" '$1 == user { print $4 }' etc/passwd)" --init-groups \
	    env -i PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin \
	    bash -e -o pipefail -c "umask 0; ${*:2}"
}

as() (
	become "$@"
)

# Creates what the packages and the units provide.
configure() {
	as root 'install -d -m 755 /etc/bk; install -d -o bk -g bk -m 700 /var/lib/bk-{bookied,hub,gate}
	    install -m 644 <(printf "%s\n" "data /var/lib/bk-bookied" "ballast 0" "shards 1") /etc/bk/config'
}

# daemon PROGRAM NAME
daemon() {
	become bk "STATE_DIRECTORY=/var/lib/bk-$2 exec $1 -C /etc/bk/config --ready-fd 5" 5>"$2.ready"
}

start_daemons() {
	local name
	for name in bk-bookied:bookied bk-gate:gate hub-relay:hub; do
		start "${name#*:}" daemon "${name%:*}" "${name#*:}"
		await_ready "${name#*:}"
	done
}

new_server() {
	configure
	as root bk-server keys logs
	start_daemons
	as root 'bk-add -m evidence app.web7; hub-sub -s worker -c 0 jobs'
}

# The server comes from bk-cluster.
shared_server() {
	configure
	as root '/usr/local/share/bk/bk-bookied/create-cluster.sh; bk-server keys logs'
	start_daemons
	as root 'bk-add -m evidence app.web7; hub-sub -s worker -c 0 jobs'
}

has_three_servers_rights() {
	local user command socket key store=/var/lib/bk-cluster/store
	key=$(bk-bookied --keygen "$(mktemp -u -p .)")
	[ "$(as reader bk-read app.web7)" = evidence ]
	as reader 'bk-ledger list; hub-sub --list' >/dev/null
	for command in 'bk-ledger delete -y app.web7' 'bk-add -m line app.web7' 'hub-pub -m job jobs' \
	    'hub-sub -s worker -c 0 jobs'; do
		run -77 as reader "$command"
	done
	for user in reader writer; do
		run -77 as $user "bk-ledger admit home $key admin read"
		run -77 as $user "bk-ledger list --cluster local:$store"
		for socket in hub bookie-local; do
			run ! as $user "socat /dev/null UNIX:$store/$socket.socket"
			[[ $output = *'Permission denied'* ]]
		done
	done
	[ "$(as writer 'bk-add -m line own; bk-read own; bk-ledger delete -y own >/dev/null')" = line ]
	[ "$(as writer 'hub-pub -m job jobs; hub-sub -s worker -c 1 jobs')" = job ]
	run ! as stranger bk-read app.web7
	[[ $output = *'requires the group bk-users'* ]]
}

list_files() {
	as root "find /etc/bk /var/lib/* -printf '$mode_format'"
}

# has_server_modes [EXCEPTION...]
has_server_modes() {
	local keys=/etc/bk/server-keys
	list_files | has_private_files 'bk:*' "d 755 root:root @(/etc/bk|$keys|/var/lib/bk-cluster)" \
	    'f 644 root:root @(/etc/bk|/var/lib/bk-cluster)/config' \
	    "f 644 root:root $keys/@(addresses|config|gate|peers|revoked)" \
	    "f 640 bin:bk-users $keys/users.key" "$@"
}

writers_key='f 640 bin:bk-writers /etc/bk/server-keys/writers.key'

warning() {
	as "${1:-root}" 'bk-ledger status -J || :' |
	    jq -r '.warnings[]? | select(.problem | contains("bk-users")) | .fix'
}

@test "on a new single server, the groups have limited rights and all data is private" {
	new_server
	has_three_servers_rights
	prints_nothing warning
	as root 'bk-server admit old; bk-server revoke old; bk-server export server' >/dev/null
	has_server_modes "$writers_key" 'f 644 bk:bk /var/lib/bk-*/admitted?(.origin)'

	stop gate
	[ "$(as root 'hub-pub -m direct jobs; hub-sub -s worker -c 1 jobs')" = direct ]
	[ "$(as bk 'bk-add -m direct own; bk-read own')" = direct ]
}

@test "a server from bk-cluster keeps its users, until the step that status prints" {
	shared_server
	as reader 'bk-add -m line mine; bk-ledger delete -y mine'
	has_server_modes '[ds] @(?(2)770|660) *:bk-users /var/lib/bk-cluster/store*' \
	    'f 660 *:bk-users /var/lib/bk-cluster/store/*'
	[[ $(warning) = bk-server* && $(warning reader) = "$(warning)" ]]
	as root 'echo "5140 stream tcp wait nobody:bk-users bk-listen" >/etc/inetd.conf'
	run -0 as root "$(warning)"
	[[ $output = *'bk-writers in /etc/inetd.conf'* ]]
	for name in bookied gate hub; do
		wait_until 60 grep -q reloaded $name.log
	done
	has_three_servers_rights
	prints_nothing warning
	has_server_modes "$writers_key"

	as root 'cksum /etc/bk/server-keys/*' >before
	as root 'bk-server restrict; bk-server keys logs'
	as root 'cksum /etc/bk/server-keys/*' | diff before -
}

@test "status warns only if bk-users has a member besides bk, also by its primary group" {
	shared_server
	sed -i 's/bk,reader/bk/' etc/group
	prints_nothing warning
	sed -i 's/201:100/201:300/' etc/passwd
	[ -n "$(warning)" ]
	as root bk-ledger status --strict -q
}

@test "saved keys restore a server's arrangement, and close a store that was recreated as shared" {
	configure
	as root 'bk-server keys logs; bk-server export server' >keys.tgz
	as root 'rm -r /etc/bk/server-keys /var/lib/bk-cluster; bk-server import' <keys.tgz
	[ "$(as root 'stat -c "%a %U" /var/lib/bk-cluster/store')" = '700 bk' ]
	as root 'install -d -o bk -g bk-users -m 2770 /var/lib/bk-cluster/store
	    /usr/local/share/bk/bk-ledger/prepare-server.sh'
	[ "$(as root 'stat -c "%a %U" /var/lib/bk-cluster/store')" = '700 bk' ]
}

@test "the groups use the gate on another port, for a store in another place" {
	configure
	as root 'echo cluster local:/var/lib/elsewhere >>/etc/bk/config; bk-server keys logs:4000'
	start_daemons
	as writer bk-add -m line app
	[ "$(as reader bk-read app)" = line ]
	[ "$(as reader 'bk-ledger config -o "%n %v\n" | grep ^cluster')" = 'cluster bk://logs:4000' ]
	run -77 as reader bk-ledger delete -y app
}

@test "an admitted machine's key is private, also in a new /etc/bk" {
	configure
	as root 'bk-server keys logs; bk-server admit web7' >web7.tgz
	run -78 as root 'rm -r /etc/bk /var/lib/bk-cluster; bk-server import' <web7.tgz
	[ "$(as root 'stat -c %a /etc/bk; install -m 644 /dev/null /etc/bk/config')" = 755 ]
	# The key is installed, but no gate runs.
	run -69 as root bk-server import <web7.tgz
	list_files | has_private_files 'bk:*' \
	    'd 755 root:root @(/etc/bk?(/client-keys)|/var/lib/bk-cluster)' \
	    'd 2775 root:bk-writers /var/lib/bk-cluster/learnt-servers' \
	    'f 644 root:root /etc/bk/@(config|client-keys/@(admitted|config|peers))' \
	    'f 640 bin:bk-writers /etc/bk/client-keys/machine.key'
}
