# Helpers for the scripts that create a sample of hubs with the programs in build/bin.
# Source this file at the top of the tree. It changes to the temporary directory $work, and
# sets $address to a free address for a hub.
# shellcheck shell=bash disable=SC2034

PATH=$PWD/build/bin:$PATH
address=127.0.0.1:$(t/lib/shell/free-port)
work=$(mktemp -d)
trap 'kill $(jobs -p) 2>/dev/null || true; wait; rm -rf "$work"' EXIT
cd "$work" || exit

unset HUB
export BK_CLUSTER BK_CONFIG=$work/config
echo 'ensemble 1' >config
echo '* plain' >plain

# start NAME COMMAND...: starts a daemon and waits until it reports readiness.
start() {
	rm -f "$1.ready"
	"${@:2}" --ready-fd 5 5>"$1.ready" 2>"$1.log" &
	until [ -s "$1.ready" ]; do sleep 0.1; done
}

# start_region NAME DIR HUB_OPTION...: starts a bookie and a hub with their data in DIR, and
# makes their cluster the default.
start_region() {
	mkdir -p "$2"
	BK_CLUSTER=local:$work/$2/store
	start "$1-b1" bk-bookied --id b1 --listen 127.0.0.1:0 --journal "$2/b1" --data "$2/b1" \
	    --journal-size 4M --ballast 1M
	start "$1" hub-relay --region "$1" --shards 1 --peers-file plain "${@:3}"
}

# save FILE...: stops the daemons, and adds these files to the sample.
save() {
	local daemon
	for daemon in $(jobs -p | tac); do
		kill "$daemon"
		wait "$daemon"
	done
	tar r -f sample.tar --sort=name --owner=0 --group=0 --exclude=admin --exclude=ballast \
	    --exclude=lock.mdb --exclude='sessions/*' "$@"
}
