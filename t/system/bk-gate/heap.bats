#!/usr/bin/env bats
# "bk-ledger status" warns before ZooKeeper's data outgrows its heap, which is 128 MB here.
# stores: zk

# shellcheck disable=SC2154 # variables of common.bash and rules.bash
load ../../lib/shell/common
load ../../lib/shell/gate
load rules

# add_megabytes N
add_megabytes() {
	local i filler
	filler=$(printf %50000s '' | tr ' ' x)
	{
		printf '%s\n' "${blank[@]}" "key bk.file."{1..2}" $filler"
		for ((i = 0; i < 10 * $1; i++)); do
			printf '%s\n' id 'create $ .'
		done
	} | raw-client "bk://$gates" web.key client.peers >responses
	run -1 grep -v ^OK responses
}

@test "status warns once the data needs a third of the heap, with and without a gate" {
	two_machines
	add_megabytes 6
	run bk-ledger status
	[[ $output = *$'metadata\tok'* && $output != *'out of memory'* ]]
	add_megabytes 7
	run bk-ledger status
	[[ $output = *"behind gate $gates may run out of memory"*-Xmx* ]]
	run bk-ledger status --cluster "zk://$ZK/ledgers"
	[[ $output = *"ZooKeeper server $ZK may run out of memory"* ]]
	seq 3 | on db bk-add app.db
}
