# Real ZooKeeper ensembles on loopback, whose servers run under the watcher of bk-server.
# shellcheck shell=bash disable=SC2154 # variables of common.bash

# write_ensemble NAME...: configures these servers as one ensemble.
write_ensemble() {
	local name id=0 peers=
	for name; do
		peers+="server.$((++id))=127.0.0.1:$(free_port):$(free_port)"$'\n'
		port["$name"]=$(free_port)
		mkdir -p "$name/data"
		echo $id >"$name/data/myid"
	done
	for name; do
		printf '%s\n' tickTime=2000 initLimit=30 syncLimit=5 "dataDir=$dir/$name/data" \
		    "clientPort=${port[$name]}" clientPortAddress=127.0.0.1 preAllocSize=64 \
		    admin.enableServer=false standaloneEnabled=false "$peers" >"$name/zoo.cfg"
	done
}

# run_member NAME [JAVA_OPTION...]
run_member() {
	trap - DEBUG ERR
	# shellcheck source=bk-ledger/bk-server/watch-zookeeper.sh
	. "$top/bk-ledger/bk-server/watch-zookeeper.sh"
	# shellcheck disable=SC2317 # for watch_output
	say() { echo "$*" >&2; }
	unset GLIBC_TUNABLES
	configure_loggers "$dir/$1"
	local server=$BASHPID
	exec &> >(watch_output $server)
	SLOW_DISK=$dir/$1/slow LD_PRELOAD=$build/t/preload/slow_disk.so \
	    exec java -Xmx128m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData \
	    -cp "$ZK_JARS" "${logger_options[@]}" \
	    "${@:2}" org.apache.zookeeper.server.quorum.QuorumPeerMain "$1/zoo.cfg"
}

# start_member NAME [JAVA_OPTION...]
start_member() {
	start "$1" run_member "$@"
}

# has_role NAME PATTERN
has_role() {
	ZK=127.0.0.1:${port[$1]} ask_zookeeper srvr 2>/dev/null | grep -E "^Mode: ($2)" >/dev/null
}

# await_quorum NAME...
await_quorum() {
	local name
	for name; do
		wait_until 180 has_role "$name" 'leader|follower' || return
	done
}

# uri_of NAME...
uri_of() {
	local name list=
	for name; do
		list+=,127.0.0.1:${port[$name]}
	done
	echo "zk://${list#,}/ledgers"
}
