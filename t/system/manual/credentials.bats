#!/usr/bin/env bats
# Tests "bk-ledger cluster credentials", and "Securing a new cluster" of bk-operate(7).
# A machine is a mount namespace with its own /etc, users and groups.
# bats file_tags=root
# suite: ops

load ../../lib/shell/common
load ../../lib/shell/examples
load ../../lib/shell/recipes

setup() {
	enter_own_folder
	umask 022
	open_way
	cp -r "$build/bin" "$build/lib" .
	cat >bin/on <<-END
		#!/bin/sh
		# on MACHINE USER COMMAND...
		exec unshare -m sh -ec 'mount --bind "$dir/\$0/etc" /etc; user=\$1; shift
		    exec setpriv --reuid "\$user" --regid "\$user" --init-groups "\$@"' "\$@"
	END
	chmod -R a+rx bin lib home
	PATH=$dir/bin:$PATH
	first_id=200
	new_machine bk1 bk-bookied
}

# new_machine NAME [PROGRAM]: creates the accounts of the tools and of this program. Their
# ids differ between the machines.
new_machine() {
	mkdir -p "$1/etc/bk"
	cp /etc/ld.so.cache "$1/etc"
	{
		echo "r - $first_id-$((first_id + 19))"
		printf '%s\n' 'u root 0' 'u '{bin,member,writer,stranger}' -' \
		    'm member bk-users' 'm writer bk-writers'
		cat "$top/bk-add/units/sysusers.conf" ${2:+"$top/$2/units/sysusers.conf"}
	} | systemd-sysusers --root "$dir/$1" - 2>>sysusers.out
	first_id=$((first_id + 20))
}

# restart NAME COMMAND...: starts a daemon of the machine $host, in place of a running one.
restart() {
	local name=$host-$1
	[ -z "${pid[$name]:-}" ] || stop "$name"
	start "$name" with_ready_fd "$name.ready" on "$host" bk "${@:2}" \
	    -C /etc/bk/config --ready-fd 5
	await_ready "$name"
}

reload() {
	kill -HUP "${pid[$host-$1]}"
	wait_until 60 grep reloaded "$host-$1.log"
}

# systemctl restart|reload PATTERN...: every server has a bookie, and bk1 has the other daemons.
# shellcheck disable=SC2053,SC2050 # the operands are patterns
systemctl() {
	local units
	for units in "${@:2}"; do
		[[ bk-bookied.service != $units ]] || "$1" bookie bk-bookied
		[ "$host" = bk1 ] || continue
		[[ bk-replicate.service != $units ]] || "$1" repair bk-ledger replicate --follow
		[[ hub-relay.service != $units ]] || "$1" hub hub-relay
	done
}

ssh() {
	local host=$1
	eval "${*:2}"
}

# follow N: runs this display of the procedure as root on bk1.
follow() {
	local host=bk1
	display bk-operate.7 'Securing a new cluster' "$1" >script
	[ -s script ]
	# shellcheck disable=SC2016 # expanded by eval
	eval "$(sed -E 's/\b(tar|bk-ledger) /on \\$host root &/g; s/^on \\/on /' script)"
}

start_open_cluster() {
	local host
	start_zookeeper
	new_machine bk2 bk-bookied
	new_machine bk3 bk-bookied
	bk-ledger cluster init --cluster "zk://$ZK/ledgers"
	hub=127.0.0.1:$(free_port)
	for host in bk3 bk2 bk1; do
		printf '%s\n' "cluster zk://$ZK/ledgers" "data $dir/$host/data" 'ballast 0' \
		    'shards 1' "bk-bookied.listen 127.0.0.1:$(free_port)" \
		    "hub-relay.listen $hub" >$host/etc/bk/config
		on $host root install -d -o bk -m 700 $host/data
		systemctl restart '*'
	done
}

check_root() {
	on "$1" root bk-add -m one scratch
	on "$1" root bk-ledger delete -y scratch
	on "$1" root bk-ledger cluster set lost-delay=10m
	on "$1" root hub-pub --keep 1d jobs </dev/null
	on "$1" root hub-sub --list | grep billing
	on "$1" root bk-ledger backup "$1/backup"
	run --separate-stderr -0 on "$1" root bk-ledger config
	[ -z "$stderr" ]
}

check_writer() {
	on "$1" writer bk-add -m line "app.$1"
	on "$1" writer hub-pub -m job jobs
	[ "$(on "$1" writer hub-sub -s billing -c 1 jobs)" = job ]
	run -77 on "$1" writer bk-ledger cluster set lost-delay=1m
	[[ $output = *'only the user'* && $output != *bk-writers* ]]
}

names_writers() {
	[ "$(grep -c 'requires the group bk-writers' <<<"$output")" = 1 ]
}

check_member() {
	on "$1" member bk-ledger logs | grep "app.$1"
	[ "$(on "$1" member bk-read early "app.$1" | xargs)" = 'kept line' ]
	on "$1" member hub-sub --list | grep billing
	on "$1" member bk-ledger metrics | grep -c ^bk_
	on "$1" member bk-ledger check
	wait_until 60 is_fully_checked "$1"
	run -77 on "$1" member bk-add -m x early
	names_writers
	run -77 on "$1" member bk-ledger delete -y early
	names_writers
	run -77 on "$1" member bk-ledger cluster protect --force
	run -77 on "$1" member hub-pub -m x jobs
	names_writers
	run -77 on "$1" member hub-pub --keep 1s jobs </dev/null
	names_writers
	run -77 on "$1" member hub-sub -s billing -c 0 jobs
	names_writers
	[ "$(secrets_of "$1" member)" = 'reader.auth reader.key' ]
	run -78 on "$1" stranger bk-ledger logs
	secrets_of "$1" stranger >secrets
	[ "$(wc -w <secrets)" = 0 ]
}

is_fully_checked() {
	on "$1" member bk-ledger status >status.log 2>&1 &&
	    grep 'bookies can free the space' status.log && ! grep 'not checked' status.log
}

secrets_of() {
	on "$1" "$2" find /etc/bk -name '*.*' -readable -printf '%f\n' | sort -u | xargs
}

check_outsider() {
	local keys=bk1/etc/bk/server-keys
	new_machine outside
	echo "cluster zk://$ZK/ledgers" >outside/etc/bk/config
	run -77 on outside root bk-ledger logs
	run -77 on outside root bk-read early
	run -77 on outside root bk-add -m x early
	run -77 on outside root bk-ledger delete -y --force early
	run -77 on outside root hub-pub --hub "tcp://$hub" -m x jobs
	run -77 on outside root hub-sub --hub "tcp://$hub" -s billing -c 0 jobs
	# The bookies and ZooKeeper each refuse, even if the other would not.
	run -78 on outside root bk-read --auth-file $keys/writer.auth early
	run -77 on bk1 root bk-ledger delete -y --auth-file $keys/reader.auth early
	run -77 on bk1 root bk-add -m x --key-file $keys/reader.key early
}

@test "twelve commands secure three machines, and each user has only the documented rights" {
	local machine
	start_open_cluster
	on bk2 stranger bk-add -m kept early
	on bk2 stranger hub-sub -s billing -c 0 jobs
	follow 1
	[ "$(tr '|;&' '\n' <script | grep -c .)" -le 12 ]
	new_machine web1
	follow 2
	for machine in bk2 web1; do
		check_root $machine
		check_writer $machine
		check_member $machine
	done
	check_outsider
	prints_nothing on bk3 bk sh -c 'bk-bookied -qt 2>&1 >/dev/null'

	# A read-only machine sees the problems that only a bookie or a hub knows.
	rm web1/etc/bk/client-keys/{admin.key,writer.key,writer.auth}
	sed -i '/admin\|writer/d' web1/etc/bk/client-keys/config
	run -77 on web1 root bk-add -m x early
	on bk1 bk bk-ledger compact --pause 1h
	on bk1 root hub-pub -m waiting jobs
	wait_until 60 eval 'on web1 root bk-ledger status | grep "compaction is paused on"'
	wait_until 60 eval 'on web1 root bk-ledger status | grep "backlog: subscriber billing"'

	# The rights of earlier releases do not include "monitor".
	sed -i 's/ read monitor$/ add read publish subscribe/' bk?/etc/bk/server-keys/peers
	kill -HUP "${pid[bk1-hub]}" "${pid[bk1-bookie]}" "${pid[bk2-bookie]}" "${pid[bk3-bookie]}"
	wait_until 60 eval 'on web1 root bk-ledger status | grep "only 0 of 3 bookies checked"'
	wait_until 60 grep reloaded bk1-hub.log
	run -77 on web1 root hub-sub --list
}

@test "a read-only password survives a change of the other one, until it is replaced" {
	local name
	start_zookeeper
	export BK_CLUSTER=zk://$ZK/ledgers
	for name in old new first second; do
		(umask 077 && echo "bk:$name" >$name)
	done
	bk-ledger cluster init --auth-file old
	run -78 bk-ledger cluster protect --auth-file old --read-only missing
	bk-ledger cluster protect --auth-file old --read-only first
	bk-ledger cluster protect --auth-file old new
	bk-ledger cluster protect --auth-file new
	run -77 bk-ledger logs --auth-file old
	bk-ledger logs --auth-file first
	run -77 bk-ledger cluster set lost-delay=1m --auth-file first
	bk-ledger cluster protect --auth-file new --read-only second
	run -77 bk-ledger logs --auth-file first
	bk-ledger logs --auth-file second
	run -78 bk-ledger cluster protect --auth-file new --read-only new
	[[ $output = *'can write'* ]]
}

@test "the modes do not depend on the umask, and clients lack the servers' key" {
	local mask
	for mask in 000 077; do
		(umask $mask && on bk1 root bk-ledger cluster credentials $mask)
		on bk1 root find $mask/server-keys -printf '%f %u:%g %m\n' | sort >modes
		diff modes - <<-END
			config root:root 644
			peers root:root 644
			reader.auth root:bk-users 640
			reader.key bin:bk-users 640
			server-keys root:root 755
			server.key bk:root 600
			writer.auth bk:bk-writers 640
			writer.key bin:bk-writers 640
		END
	done
	run -1 grep -rF "$(tail -n 1 000/server-keys/server.key)" 000/client-keys 077
	run -1 grep -rFf 000/server-keys/writer.auth 077
}

@test "a user who cannot set the owners gets private files and the remedy" {
	install -d -m 777 out
	run -0 on bk1 stranger bk-ledger cluster credentials out
	[[ $output = *"reader.key: cannot set the owner"*"'chown bin:bk-users' and 'chmod 640'"* ]]
	prints_nothing find out -name '*.*' -perm /077
}

@test "the command overwrites nothing, and leaves nothing after a failure" {
	mkdir out full
	ln -s nowhere out/client-keys
	run -73 bk-ledger cluster credentials out
	run -73 bk-ledger cluster -n credentials out
	[ "$(ls out)" = client-keys ]
	bk-ledger cluster -n credentials new
	run -64 bk-ledger cluster credentials --cluster "local:$dir/store" new
	run -64 bk-ledger cluster credentials --cluster $'zk://127.0.0.1/a\nid b' new
	[ ! -e new ]
	on bk1 root bk-ledger cluster credentials new
	cp -a new copy
	run -73 bk-ledger cluster credentials new
	diff -r new copy
	run --separate-stderr -0 on bk1 root sh -ec 'mount -t tmpfs -o size=20k none full
	    bk-ledger cluster credentials full || echo $?; ls full'
	[ "$output" = 73 ]
	[[ $stderr = *'No space left'* ]]
}

key_of() {
	on bk1 "$1" bk-ledger config -o '%n %v\n' | sed -n 's/^key-file //p'
}

@test "only a forbidden key that follows another in the same file is skipped" {
	bk-bookied --keygen private
	printf 'key-file %s\n' first private >bk1/etc/bk/config
	[ "$(key_of root)" = private ]
	[ "$(key_of member)" = first ]
	echo 'key-file misspelled' >>bk1/etc/bk/config
	[ "$(key_of member)" = misspelled ]
	mkdir -p "$XDG_CONFIG_HOME/bk"
	echo 'key-file private' >"$XDG_CONFIG_HOME/bk/config"
	[ "$(key_of member)" = private ]
}

@test "an inaccessible folder of credentials is an error, unless the configuration has a key" {
	local folder
	unset BK_CONFIG
	for folder in {server,client}-keys; do
		: >bk1/etc/bk/config
		mkdir -m 700 "bk1/etc/bk/$folder"
		run -78 on bk1 bk bk-ledger config -C /etc/bk/config
		[[ $output = *"$folder/config: Permission denied"* ]]
		echo bk-bookied.key-file /etc/bk/own.key >bk1/etc/bk/config
		on bk1 bk bk-ledger config -C /etc/bk/config
		rmdir "bk1/etc/bk/$folder"
	done
}
