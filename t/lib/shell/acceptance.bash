# What tests of t/acceptance share, and some others. Load after lib.
# shellcheck shell=bash disable=SC2154 # variables of bats and of lib

# cluster: two bookies and a spare, with the quorums of a single machine.
cluster() {
	new_cluster
	printf 'ensemble 2\nwrite-quorum 2\nack-quorum 2\n' >config
	export BK_CONFIG=$dir/config
	start_bookies 3
}

# region: the same with a hub.
region() {
	cluster
	start_hub h1
}
