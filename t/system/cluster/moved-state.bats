#!/usr/bin/env bats
# A cluster on the embedded metadata store can be moved or copied as a whole. A
# copy is independent of its original.
# files: in memory

# shellcheck disable=SC2154 # variables of bats and common.bash
load ../../lib/shell/common
load ../../lib/shell/examples

servers() {
	hub-relay --list hubs | cut -f 3
	bk-ledger bookies -o '%p\n' | grep -x '[1-9][0-9]*'
}

stop_servers() {
	local process
	for process in $(servers); do
		kill "$process"
		wait_until 60 has_ended "$process"
	done
}

fill() {
	seq 10 | bk-add -q app
	hub-sub -s reader --drain news
	seq 5 | hub-pub news
}

# The cluster has what fill() stored, and accepts more.
is_whole() {
	seq 11 20 | bk-add app
	bk-read app | cmp - <(seq 20)
	echo 6 | hub-pub news
	hub-sub -s reader --drain news | cmp - <(seq 6)
	bk-ledger check
}

# copy_of DIR: makes the directory "copy". cp fails if a server renames a file meanwhile.
copy_of() {
	rm -rf copy
	cp -a "$1" copy
}

in_copy() {
	XDG_STATE_HOME=$dir/copy "$@"
}

@test "the local cluster keeps its logs and topics when it moves as the manual says" {
	fill
	stop_servers
	display bk-operate.7 'Moving to a larger disk' 3 |
	    sed "s,~/.local/state,$XDG_STATE_HOME,; s,/srv/,$dir/srv/," >script
	# shellcheck source=/dev/null
	. ./script
	[ "$XDG_STATE_HOME" = "$dir/srv/state" ]
	is_whole
	stop_servers
	ln -s srv/state link
	XDG_STATE_HOME=$dir/link/ bk-read app | cmp - <(seq 20)
}

@test "the moved local cluster works through the link that the manual suggests" {
	fill
	stop_servers
	{
		display bk-operate.7 'Moving to a larger disk' 3 | grep -v ^export
		grep -o 'ln -s /srv/state.*bk' "$top/man/bk-operate.7"
	} | sed "s,~/.local/state,$XDG_STATE_HOME,; s,/srv/,$dir/srv/," >script
	bash -e script
	[ -d srv/state/bk/store ]
	is_whole
}

@test "the local cluster survives the renaming of a home directory while its bookies run" {
	seq 10 | bk-add -q app
	mv home renamed
	export HOME=$dir/renamed XDG_STATE_HOME=$dir/renamed/state
	bk-read app | cmp - <(seq 10)
	seq 11 20 | bk-add app
	bk-read app | cmp - <(seq 20)
	[ ! -e home ]
}

@test "a copy of a running local cluster leaves the original's servers and data alone" {
	fill
	stop_servers
	bk-read app >/dev/null
	hub-sub -s other --drain news
	servers >original
	wait_until 60 copy_of "$XDG_STATE_HOME"
	in_copy servers >copied || :
	run -1 grep -xFf original copied
	in_copy is_whole
	in_copy bk-ledger delete -y app
	in_copy bk-ledger compact
	in_copy stop_servers
	servers | cmp - original
	is_whole
}

@test "a copy of the local cluster does not use the original's bookie through a link" {
	fill
	stop_servers
	mv "$XDG_STATE_HOME/bk/b1" larger
	ln -s "$dir/larger" "$XDG_STATE_HOME/bk/b1"
	cp -a "$XDG_STATE_HOME" copy
	cksum larger/current/* >before
	in_copy bk-read app | cmp - <(seq 10)
	grep -q 'b1: the same directory as .*, which belongs to the cluster in' copy/bk/bookie.log
	cksum larger/current/* | cmp - before
	is_whole
}

@test "a copied store does not reach a bookie that stays registered in the original" {
	export BK_CLUSTER=local:$dir/original/store
	start_bookie b1 --stay-listed
	echo first | bk-add -E 1 -W 1 -A 1 app
	wait_until 60 copy_of original
	run ! timeout 60 bk-read --cluster "local:$dir/copy/store" app
	[[ $output != *first* ]]
	ln -s original link
	[ "$(bk-read --cluster local:link/store/ app)" = first ]
	# The copy cannot tell the release of that bookie.
	run -1 bk-ledger status --cluster "local:$dir/copy/store"
	[[ $output != *'not supported'* ]]
}

@test "a copied store does not reach the hub that a socket starts for the original" {
	export BK_CLUSTER=local:$dir/original/store
	start_bookies 2
	port[hub]=$(free_port)
	start hub systemd-socket-activate -l "127.0.0.1:${port[hub]}" --fdname=hub \
	    -E GLIBC_TUNABLES -E BK_CLUSTER -E HOME "$(command -v hub-relay)"
	wait_until 60 listens "${port[hub]}"
	HUB=tcp://127.0.0.1:${port[hub]} hub-sub -s reader --drain news
	wait_until 60 copy_of original
	start publisher hub-pub --cluster "local:$dir/copy/store" -m copy news
	wait_until 60 grep -q 'no hub' publisher.log
	stop publisher KILL
	echo original | hub-pub news
	[ "$(hub-sub -s reader --drain news)" = original ]
}

@test "a cluster that was started with relative paths is reachable from elsewhere, and moves" {
	local cluster
	for cluster in local:here/store/ local:there/store local:link; do
		start bookies with_ready_fd bookies.ready bk-bookied --local 2 \
		    --cluster $cluster --ready-fd 5
		await_ready bookies
		start hub with_ready_fd hub.ready hub-relay --cluster $cluster --ready-fd 5
		await_ready hub
		(
			cd /
			export BK_CLUSTER=local:$dir/${cluster#local:}
			echo $cluster | tee -a "$dir/expected" | bk-add app
			bk-read app | cmp - "$dir/expected"
			echo message | timeout 60 hub-pub --lossy news
		)
		stop hub
		stop bookies
		[ ! -e here ] || { mv here there && ln -s there/store link; }
	done
	[ -e there/b2/current/VERSION ]
}
