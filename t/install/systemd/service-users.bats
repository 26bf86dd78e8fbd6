#!/usr/bin/env bats
# What root does by hand leaves the services of bk-cluster working. The user nobody
# stands in for bk, the user daemon for a shipper or worker, and the group users for
# bk-users.
# bats file_tags=root
# suite: ops

load ../../lib/shell/common
load ../../lib/shell/examples
load ../../lib/shell/recipes

setup() {
	enter_own_folder
	open_way
	cp -r "$build/bin" "$build/lib" .
	install -d -m 755 cluster etc
	install -d -o nobody -g users -m 2770 cluster/store
	install -d -o nobody -m 700 data
	printf '%s\n' "cluster local:$dir/cluster/store" "data $dir/data" 'ballast 0' \
	    'shards 1' >etc/config
	chmod -R a+rX bin lib etc
	export BK_CONFIG=$dir/etc/config PATH=$dir/bin:$PATH
	unset BK_CLUSTER
}

service=(setpriv --reuid=nobody --regid=nogroup --groups=users)

member() {
	setpriv --reuid=daemon --regid=daemon --groups=users "$@"
}

# launch NAME COMMAND...: starts a daemon, and waits until it is ready.
launch() {
	rm -f "$1.ready"
	start "$1" with_ready_fd "$1.ready" "${@:2}" --ready-fd 5
	await_ready "$1"
}

start_services() {
	launch bookie "${service[@]}" bk-bookied
	launch hub "${service[@]}" hub-relay
}

stop_services() {
	stop hub
	stop bookie
}

# run_display TITLE N: runs this display of bk-operate(7) as root.
run_display() {
	display bk-operate.7 "$@" | sed "s,/var/lib/bk-cluster,$dir/cluster,
	    /PUBLIC-KEY/d; s,/etc/bk,$dir/etc,; s,bk-users,users,
	    s,\(-o\|chown\) bk ,\1 nobody ," >script
	[ -s script ] || return
	(umask 022 && bash -e script)
}

@test "a bookie that root runs by hand leaves only files of the service's user" {
	launch bookie bk-bookied
	bk-add -m one app
	stop bookie
	bk-bookied -y --rebuild-index
	prints_nothing find data -user root
	start_services
	[ "$(member bk-read app)" = one ]
}

@test "a bookie whose files belong to root keeps running as root" {
	launch bookie bk-bookied --user root
	bk-add -m one app
	stop bookie
	launch bookie bk-bookied
	[ "$(bk-read app)" = one ]
}

@test "after a restore from a dump, the hub and the group can use the store" {
	start_services
	member bk-add -m kept app
	bk-ledger dump >ledgers.dump
	stop_services
	run_display 'From a dump' 3
	start_services
	[ "$(member bk-read app)" = kept ]
	member hub-pub --lossy -m hello news
}

@test "shippers and workers keep working while the cluster is secured" {
	run_display 'Securing a running cluster' 1
	start_services
	member hub-sub -s worker -c 0 jobs
	run_display 'Securing a running cluster' 3
	sed -i '/^\* plain$/d' etc/peers
	stop_services
	start_services
	member bk-add -m line app
	member hub-pub -m job jobs
	[ "$(member hub-sub --shared -s worker --drain jobs -- cat)" = job ]
	[ "$(bk-read app)" = line ]
	run ! member cat etc/key
}
