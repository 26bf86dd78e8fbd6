#!/usr/bin/env bats
# A bookie or hub serves other machines only if its settings say so.
# files: in memory

load ../../lib/shell/common
load ../../lib/shell/sites

REMEDY='to serve other machines, set key-file and peers-file, or add'

setup() {
	enter_own_folder
	new_cluster
	printf 'ensemble 1\nwrite-quorum 1\nack-quorum 1\nballast 0\nshards 1\n' >config
	export BK_CONFIG=$dir/config
}

# The centre runs the servers, and the site is another machine.
begin_sites() {
	new_centre
	new_site site
	at centre ip address add fd00::1/64 dev lo nodad
	at centre ip address add fd00::2/64 dev lo nodad
}

# activate NAME PORT COMMAND...: runs the daemon on a wildcard socket, as systemd does.
activate() {
	start "$1" exec_at centre systemd-socket-activate -l "$2" -E BK_CONFIG -E BK_CLUSTER \
	    "$(command -v "$3")" "${@:4}"
	wait_until 60 at centre socat -u /dev/null "TCP:127.0.0.1:$2"
	wait_until 60 grep -q ': serving ' "$1.log"
}

activate_both() {
	activate b1 3181 bk-bookied --data "$dir/b1"
	activate h1 4080 hub-relay
}

# answers PLACE HOST PORT [SOURCE]: the daemon responds to a request.
answers() {
	at "$1" python3 - "${@:2}" <<-'END'
		import socket, sys
		host, port, *source = sys.argv[1:]
		s = socket.create_connection((host, port), 30, (source[0], 0) if source else None)
		try:
		    # A bookie's read request, or a hub's publish request.
		    body = bytes.fromhex("02020000" + "00" * 16 if port == "3181" else
		                         "0801100020012800320174a2030512030a0178")
		    s.sendall(len(body).to_bytes(4, "big") + body)
		    sys.exit(0 if s.recv(1) else 1)
		except ConnectionError:
		    sys.exit(1)
	END
}

refuses() { ! answers "$@"; }

# bats test_tags=root,extra
@test "without settings, the daemons serve all addresses of their own machine, and no other" {
	local number name
	begin_sites
	activate_both
	for number in 3181 4080; do
		answers centre 127.0.0.1 $number
		answers centre 127.0.0.1 $number 127.0.0.2
		answers centre ::1 $number
		answers centre "::ffff:$centre" $number
		answers centre "$centre" $number 10.77.1.1
		answers centre fd00::1 $number fd00::2
		refuses site "$centre" $number
		refuses site 10.77.1.1 $number
	done
	for name in b1 h1; do
		[ "$(grep -c "refusing .*10.78.1.2.*$REMEDY" $name.log)" -eq 1 ]
	done
	grep -F "'bk-bookied.listen 3181'" b1.log
	grep -F "'hub-relay.listen 4080'" h1.log
	at centre hub-sub -s x -c 0 news
	at centre hub-pub --hub "tcp://$centre:4080" -m hello news
	[ "$(at centre hub-sub -s x -c 1 news)" = hello ]
}

# bats test_tags=root,extra
@test "a listen or advertise value admits other machines, and keeps the bookie's id" {
	local settings id
	begin_sites
	activate_both
	id=$(at centre bk-ledger bookies -o '%i\n')
	cp config plain
	for settings in $'bk-bookied.listen 3181\nhub-relay.listen 4080' "advertise ${id%:*}"; do
		stop h1
		stop b1
		rm b1.log h1.log
		cat plain - <<<"$settings" >config
		activate_both
		answers site "$centre" 3181
		answers site "$centre" 4080
		[ "$(at centre bk-ledger bookies -o '%i\n')" = "$id" ]
	done
}

# bats test_tags=root,extra
@test "a reload that adds a peers file admits other machines" {
	begin_sites
	activate_both
	echo '* plain' >peers
	echo "peers-file $dir/peers" >>config
	kill -HUP "${pid[b1]}" "${pid[h1]}"
	wait_until 60 answers site "$centre" 3181
	wait_until 60 answers site "$centre" 4080
}

# forward PORT COMMAND: runs the command for each connection, as inetd's nowait mode does.
forward() {
	echo "exec $2" >"forward$1"
	start "inetd$1" exec_at centre socat "TCP-LISTEN:$1,reuseaddr,fork" \
	    "EXEC:sh forward$1,nofork"
	wait_until 60 at centre socat -u /dev/null "TCP:127.0.0.1:$1"
}

# bats test_tags=root,extra
@test "inetd's nowait mode admits other machines only if it is told to" {
	begin_sites
	start b1 with_ready_fd b1.ready bk-bookied --data "$dir/b1" --ready-fd 5
	await_ready b1
	start h1 with_ready_fd h1.ready hub-relay --ready-fd 5
	await_ready h1
	forward 3181 "bk-bookied --data $dir/b1"
	forward 4080 hub-relay
	forward 4081 'hub-relay --listen 4081'
	answers centre "$centre" 3181
	answers centre "$centre" 4080
	refuses site "$centre" 3181
	refuses site "$centre" 4080
	answers site "$centre" 4081
}

# bats test_tags=root,extra,zk-client
@test "-t refuses a remote ZooKeeper unless the daemon is told to serve other machines" {
	local daemon told
	new_centre
	echo '* plain' >peers
	echo "data $dir/b1" >>config
	for daemon in bk-bookied hub-relay; do
		export BK_CLUSTER=zk://127.0.0.1:1,192.0.2.1/ledgers
		run -78 at centre $daemon -t
		[[ $output = *"not on a loopback address"*"$REMEDY '$daemon.listen "* ]]
		for told in --listen=0.0.0.0:0 --advertise=one --peers-file=peers; do
			run -0 at centre $daemon -t $told
		done
		run -0 at centre $daemon -t --cluster 'zk://localhost:1,127.0.0.2:1,[::1]:1/ledgers'
	done
}

# bats test_tags=root,extra,zk-client
@test "a bookie with a remote ZooKeeper exits 78 before it creates anything" {
	new_centre
	run -78 at centre bk-bookied --cluster zk://192.0.2.1/ledgers --data "$dir/b1"
	[[ $output = *"$REMEDY"* && ! -e b1 ]]
	run -78 at centre hub-relay --cluster zk://192.0.2.1/ledgers
	[[ $output = *"$REMEDY"* ]]
}

# bats test_tags=quick,store:local
@test "a hub with --peer must be told to serve other machines, also on a reload" {
	run -78 hub-relay -t --peer far=tcp://127.0.0.1:1
	[[ $output = *"--peer links another region"*"$REMEDY"* ]]
	run -78 timeout 60 hub-relay --peer far=tcp://127.0.0.1:1
	start_bookie b1
	start h1 with_ready_fd h1.ready hub-relay --ready-fd 5
	await_ready h1
	echo 'peer far=tcp://127.0.0.1:1' >>config
	kill -HUP "${pid[h1]}"
	wait_until 60 grep -q 'reload failed' h1.log
	grep -F "$REMEDY" h1.log
}
