# Helpers for the tests of bk-ledger backup and restore. Load after common.bash.
# shellcheck shell=bash disable=SC2154

# replace_cluster N: kills the test's servers, and starts a new cluster with N bookies.
replace_cluster() {
	local name
	for name in "${!pid[@]}"; do
		stop "$name" KILL
	done
	rm -rf cluster b[0-9]
	new_cluster
	start_bookies "$1"
}

# mark_interrupted DIR INSTANCE: marks the cluster as a restore of the directory's newest backup
# does before it stores anything. INSTANCE is the id of the saved cluster.
mark_interrupted() {
	local manifests=("$1"/manifests/*)
	printf '%s %s ledgers' "${manifests[-1]##*/}" "$2" |
	    tree-check "$BK_CLUSTER" put -bk/restoring
}

# Succeeds once a restore has taken over that mark.
is_resumed() {
	[ "$(tree-check "$BK_CLUSTER" version -bk/restoring)" -gt 0 ]
}

instance_id() {
	tree-check "$BK_CLUSTER" get /INSTANCEID
}

# entries_of [OPTION...] LOG...: prints each entry with its ledger, id and time.
entries_of() {
	bk-read -o '%l %e %T %s\n' "$@"
}

# killed_at SYSCALL N COMMAND...: runs the command, and kills it at its Nth such call.
killed_at() {
	strace -qq -o /dev/null -e "trace=$1" -e "inject=$1:signal=KILL:when=$2" "${@:3}"
}

# flip_byte FILE OFFSET
flip_byte() {
	perl -e 'open F, "+<", $ARGV[0] or die; seek F, $ARGV[1], 0; read F, $b, 1;
	    seek F, $ARGV[1], 0; print F ~$b' "$@"
}

# count_files DIR
count_files() {
	find "$1" -type f | wc -l
}

# live_writer OPERAND...: starts a bk-add that stores what is written to descriptor 7.
live_writer() {
	mkfifo pipe
	exec 7<>pipe
	# shellcheck disable=SC2016 # for the inner shell
	start writer sh -c 'exec bk-add -o "%s\n" "$@" <pipe 7>&-' sh "$@"
}

# write_lines FIRST LAST: waits until that writer has acknowledged these numbers.
write_lines() {
	seq "$1" "$2" >&7
	wait_until 60 grep -qx "$2" writer.out
}
