#!/usr/bin/env bats
# Who can use a cluster on an embedded metadata store.
# bats file_tags=root
# suite: ops

load ../../lib/shell/common
load ../../lib/shell/recipes

owner=12345 member=12346 stranger=12347 group=12340

setup() {
	enter_own_folder
	open_way
	cp -r "$build/bin" "$build/lib" .
	printf '%s\n' "cluster local:$dir/store" "data $dir/data" 'ballast 0' 'shards 1' >config
	chmod -R a+rX bin lib config
	install -d -o $owner -m 700 store data hub
	export BK_CONFIG=$dir/config PATH=$dir/bin:$PATH
	umask 077
}

# become USER COMMAND...: execs the command as that user.
become() {
	local groups=$group
	[ "$1" != $stranger ] || groups=$stranger
	exec setpriv --reuid="$1" --regid="$1" --groups=$groups "${@:2}"
}

as() (
	become "$@"
)

start_daemons() {
	local daemon
	for daemon in bk-bookied hub-relay; do
		start $daemon with_ready_fd $daemon.ready setpriv --reuid=$owner \
		    --regid=$owner --groups=$group $daemon --ready-fd 5
		await_ready $daemon
	done
}

@test "root can use another user's store, and leaves no file that the owner cannot use" {
	bk-ledger cluster init
	start_daemons
	bk-add -m root app
	start follow bk-read -f app
	wait_until 60 grep -q root follow.out
	prints_nothing find store ! -user $owner
	run -77 as $member bk-read app
}

@test "the mode 2770 shares an existing store and the daemons' sockets with one group" {
	start_daemons
	as $owner bk-add -m owner app
	stop hub-relay
	stop bk-bookied
	chgrp $group store
	chmod 2770 store
	start_daemons

	as $member bk-add -m member app
	as $member hub-sub -s me -c 0 news
	hub-pub -m hello news
	[ "$(as $member hub-sub -s me -c 1 news)" = hello ]
	run -77 as $stranger bk-read app
	[[ $output = *'only members of the group'* ]]
	run -1 as $stranger socat -u /dev/null UNIX-CONNECT:store/hub.socket
	[[ $output = *'Permission denied'* ]]

	# Another user takes over the log of a member whose writer was killed.
	echo killed >lines
	chmod a+r lines
	start writer become $member bk-ship --plain -F app lines
	wait_until 60 has killed app
	stop writer KILL
	as $owner bk-add -m last app
	[ "$(bk-read app | xargs)" = 'owner member killed last' ]
}

@test "a symbolic link in a shared store does not share the file that it names" {
	chgrp $group store
	chmod 2770 store
	as $owner bk-ledger cluster init
	install -o $owner -m 600 /dev/null data/private
	ln -sf "$dir/data/private" store/writer
	run ! as $owner bk-ledger list
	[[ $output = *store/writer* ]]
	[ "$(stat -c %a data/private)" = 600 ]
}
