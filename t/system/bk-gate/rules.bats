#!/usr/bin/env bats
# The gate's rules for a key that may only append, tested with raw operations.
# stores: local zk
# files: in memory
# limit: 200 s
# bats file_tags=quick

# shellcheck disable=SC2154 # variables of common.bash and rules.bash
load ../../lib/shell/common
load ../../lib/shell/gate
load rules

@test "a machine sees only the names of its own logs" {
	two_machines
	[ "$(raw 'list -bk/names')" = 'OK app.web,' ] || fail 'the list has other names'
	refused 'get -bk/names/app.db'
	refused 'exists -bk/names/missing.db'
	run -77 --separate-stderr on web bk-read app.db
	[[ $stderr = *"'read=app.db'"* ]]
}

@test "a machine cannot read another's chain or ledger" {
	two_machines
	answers OK "get -bk/chains/$chain" "get $closed"
	refused "get -bk/chains/$db_chain"
	refused "get -bk/chains/$db_chain/p0000000000"
	refused "get $db_ledger"
	answers EACCESS "load $closed" "read $b1 $db_ledger - 0"
	run -1 grep app.db raw.log
}

@test "a machine can list neither chains nor ledgers" {
	two_machines
	refused 'list -bk/chains'
	refused 'list /00/0000'
}

@test "whatever the rules do not list is refused" {
	two_machines
	refused 'get -bk/generations'
	refused "get -bk/chains/0$chain"
	refused 'create -bk/restoring x'
	refused "delete /available/$b1"
	refused 'set -bk/names x'
}

@test "the rights to read or change all logs do not cover the list of keys" {
	two_machines 1 read
	list_machine manager add
	answers OK "get $db_ledger" 'list -bk/chains'
	refused 'get -bk/admitted'
	[ "$(raw_as manager "delete $db_ledger" 'create -bk/admitted/x x')" = $'OK\nEACCESS' ] ||
	    fail 'the manager has other rights'
}

@test "a right to read gives no right to write" {
	two_machines 1 read=app.db
	answers OK "get -bk/chains/$db_chain" "get $db_ledger"
	refused "ephemeral -bk/chains/$db_chain/holder x"
	refused "load $db_ledger" 'key bk.file.x 1' "set $db_ledger ."
	list_machine reader read=app.db
	[ "$(raw_as reader id)" = 'EACCESS -1' ] || fail 'a reader has drawn an id'
}

@test "an admitted key with an unlimited add can only append" {
	two_machines 1 add
	seq 4 6 | on web bk-add app.db
	refused "delete $db_ledger"
	[ "$(bk-read app.db)" = "$(seq 6)" ]
}

# creates STATUS NAME [FIELDS]: tries to create a log with a new id.
creates() {
	answers "$1" id begin "create -bk/chains/\$ bkchain\\s1\\nstate\\swriting\\nid\\s\$\\n$3" \
	    "create -bk/names/$2 \$" commit
}

@test "a log is created only empty, and with a name of the machine" {
	two_machines
	creates OK new.web ''
	creates EACCESS new.db ''
	creates EACCESS full.web 'count\s1\n'
	refused "create -bk/names/alias.web $db_chain"
	refused id begin 'create -bk/chains/$ bkchain\s1\nstate\swriting\nid\s$\n' \
	    "create -bk/names/alias.web $db_chain" commit
}

@test "a key has a limited number of logs" {
	two_machines 1 max-logs=2
	creates OK second.web ''
	creates EACCESS third.web ''
	run -77 --separate-stderr on web bk-add third.web <<<1
	[[ $stderr = *max-logs* ]]
	seq 4 5 | on web bk-add app.web
}

@test "chains and ledgers get only ids that the connection has drawn" {
	two_machines
	answers EEXIST "${blank[@]}" 'create 999 .'
	answers EEXIST begin 'create -bk/chains/999 bkchain\s1\nstate\swriting\nid\s999\n' \
	    'create -bk/names/new.web 999' commit
	answers EEXIST id "${blank[@]}" 'create $ .' 'delete $' 'create $ .'
}

@test "a machine cannot move the id counter" {
	two_machines
	refused 'create /idgen-long/HOB-0000000007'
	refused 'create /idgen/ID-0000000900'
}

# edits STATUS SED: tries to store the record of app.web after this edit.
edits() {
	answers "$1" "set -bk/chains/$chain $(stored "-bk/chains/$chain" | sed "$2")"
}

@test "a machine can neither truncate its log nor change its retention" {
	two_machines
	edits OK 's/ended/writing/'
	edits EACCESS 's/count/first\\s1\\ncount/'
	edits EACCESS 's/$/keep-age-ms\\s1\\n/'
	edits EACCESS 's/count\\s1\\n//'
	run -77 on web bk-ledger set -y --keep-time 1s app.web
	has_lines '1 2 3'
}

@test "a lock must be ephemeral, and a page changes only with its record" {
	two_machines
	answers OK "ephemeral -bk/chains/$chain/holder x"
	refused "create -bk/chains/$chain/holder x"
	refused "set -bk/chains/$chain/p0000000000 bkpage\\s1\\n"
	refused "delete -bk/chains/$chain/p0000000000"
	refused "delete -bk/chains/$chain"
}

@test "an append keeps the earlier ledgers of the page" {
	two_machines
	new_ledger
	local record
	record="set -bk/chains/$chain $(stored "-bk/chains/$chain" | sed 's/count\\s1/count\\s2/')"
	refused begin "$record" "set -bk/chains/$chain/p0000000000 bkpage\\s1\\n-\\n$new\\n" commit
	answers OK begin "$record" \
	    "set -bk/chains/$chain/p0000000000 bkpage\\s1\\n$closed\\n$new\\n" commit
}

@test "a log lists only its own ledgers, each once" {
	two_machines
	creates OK new.web ''
	refused "append $(chain_of new.web) $db_ledger"
	refused "append $(chain_of new.web) $closed"
	refused "append $chain $closed"
}

@test "a ledger that was created before the log's end cannot be appended" {
	two_machines
	open_ledger
	new_ledger
	refused "append $chain $new"
	closes OK 2
	refused "append $chain $new"
}

@test "a log can be deleted only when its entries have expired" {
	two_machines
	run -77 on web bk-ledger delete -y app.web
	refused 'delete -bk/names/app.web'
	has_lines '1 2 3'
	bk-ledger set -y --keep-time 1s app.web
	wait_until 100 prints_nothing bk-read app.web
	on web bk-ledger delete -y app.web
	[ "$(bk-ledger list --names -o '%n\n')" = app.db ]
}

@test "the deletion of an empty log removes no other name" {
	two_machines
	creates OK new.web ''
	local id
	id=$(chain_of new.web)
	refused begin "set -bk/chains/$id bkchain\\s1\\nstate\\sdeleted\\nid\\s$id\\n" \
	    'delete -bk/names/app.db' commit
}

@test "only a ledger that no log lists can be deleted" {
	two_machines
	refused "delete $closed"
	refused "delete $db_ledger"
	new_ledger
	answers OK "delete $new"
}

@test "a transaction changes at most one ledger" {
	two_machines
	new_ledger
	refused "load $new" begin "set $new ." "set $new ." commit
}

@test "a new ledger is empty, and has the name of its own chain" {
	two_machines
	refused id "load $closed" 'create $ .'
	refused id "${blank[@]}" "key bk.chain $db_chain" 'key bk.name app.db' 'create $ .'
	refused id "${blank[@]}" 'key bk.name app.db' 'create $ .'
	refused id "${blank[@]}" 'key bk.chain' 'create $ .'
}

@test "a ledger lists only bookies of the cluster, each once" {
	two_machines 3
	refused id "${blank[@]}" "fragment 0 0 $b1 $b2 127.0.0.1:${port[gate]}" 'create $ .'
	refused id "${blank[@]}" "fragment 0 0 $b1 $b2 $b2" 'create $ .'
}

@test "a machine cannot set the properties that backdate a ledger or excuse a loss" {
	two_machines
	refused id "${blank[@]}" 'key bk.copied 1' 'create $ .'
	refused "load $closed" 'key bk.lost 0-2' "set $closed ."
	open_ledger
	refused "load $open" 'key bk.run 0' "set $open ."
	refused "load $open" 'key bk.line-times 0' "set $open ."
}

@test "the settings of a ledger are fixed" {
	two_machines
	local field
	for field in 'ctime 1' 'digest 1' 'password x'; do
		refused "load $closed" "field $field" "set $closed ."
	done
}

@test "a closed ledger keeps its entries and its time of closing" {
	two_machines
	refused "load $closed" 'field last 1' "set $closed ."
	refused "${blank[@]}" "set $closed ."
	answers OK "load $closed" 'key bk.closed.at 1' 'key bk.times 1\s1\s1' "set $closed ."
	[[ $(stored "$closed") =~ bk\.closed\.at..[0-9]{13} ]] || fail 'the time was not saved'
	has_lines '1 2 3' "$(since $((now - 600000)))"
}

@test "a recovery cannot be undone" {
	two_machines
	open_ledger
	refused "load $open" 'field state 2' "set $open ." 'field state 1' "set $open ."
}

@test "a ledger is closed only at its end" {
	two_machines
	open_ledger
	closes EACCESS 1
	closes EACCESS 3
	closes OK 2
	has_lines '1 2 3 a b c'
}

@test "the check of a close fences the ledger" {
	two_machines
	open_ledger
	closes EACCESS 1
	answers EFENCED "load $open" "add $b1 $open - 2 3 $((now + 2000)) d"
}

@test "a close must include an entry that only one bookie knows to be confirmed" {
	two_machines 3
	open_ledger
	answers OK "load $open" "add $b3 $open - 2 3 $((now + 2000)) d" "lac $b3 $open - 3"
	closes EACCESS 2
}

@test "a close waits for enough bookies, but not for all" {
	two_machines 3
	stop b3
	open_ledger
	start_bookie b3
	stop b1
	stop b2
	closes ENOTENOUGH -1
	start_bookie b2
	wait_until 60 closes OK 2
	has_lines '1 2 3 a b c'
}

@test "one dead bookie does not stop a writer whose ack quorum is 1" {
	two_machines 3
	open_ledger 'field ack 1'
	stop b1
	closes OK 2
}

@test "a new fragment cannot take confirmed entries to another bookie" {
	two_machines
	start_bookie b2
	stop b2
	open_ledger
	start_bookie b2
	b2=127.0.0.1:${port[b2]}
	answers EVERSION "load $open" "fragment 0 0 $b2" "set $open ."
	has_lines '1 2 3 a b c'
	refused "load $open" "fragment 0 0 $b2" "set $open ."
	refused "load $open" "fragment 2 9 $b1" "set $open ."
	has_lines '1 2 3 a b c'
}

# note ENTRIES MIN MAX: prints the command that parks the loaded ledger.
note() {
	echo "key bk.parked 1\\s$1\\s3\\s$2\\s$3\\s1\\s$now"
}

@test "a ledger is parked only at its confirmed end" {
	two_machines
	open_ledger
	refused "load $open" "$(note 2 "$now" "$now")" "set $open ."
	answers OK "load $open" "add $b1 $open - 2 3 $((now + 2000)) d"
	refused "load $open" "$(note 4 "$now" "$now")" "set $open ."
}

@test "forged times in a parking note hide no entry" {
	two_machines
	open_ledger
	answers OK "load $open" "$(note 3 1 1)" "set $open ."
	bk-ledger recover "$open"
	on web bk-add app.web </dev/null
	has_lines 'b c' "$(since $((now + 1000)))"
}

@test "forged times of an open ledger do not survive a recovery by the server" {
	two_machines
	open_ledger
	answers OK "load $open" 'key bk.times 1\s1\s9' "set $open ."
	bk-ledger recover "$open"
	has_lines '1 2 3 a b c' "$(since $((now - 600000)))"
}

@test "forged times of a close hide no entry" {
	two_machines
	open_ledger
	closes OK 2 "key bk.times $((now + 2000))\\s$((now + 2000))\\s1"
	new_ledger
	answers OK "append $chain $new"
	has_lines '1 2 3 a' "--until=@$((now / 1000 + 1))"
}

@test "forged times of unsorted entries hide none of them" {
	two_machines
	open_ledger 'key bk.chain' "key bk.lag.chain $chain" 'key bk.lag 60000' \
	    'key bk.line-times 0'
	answers OK "load $open" "add $b1 $open - 2 3 $now d"
	closes OK 3 "key bk.times $now\\s$((now + 2000))\\s1\\s0" "key bk.outliers 4\\s1\\s$now\\s0"
	has_lines 'b c' "$(since $((now + 1000)))"
}

@test "a ledger cannot claim that earlier ones are older than itself" {
	two_machines
	new_ledger 'field state 3' 'key bk.times 1\s1\s9'
	answers OK "append $chain $new"
	has_lines '1 2 3' "$(since $((now - 600000)))"
}

@test "the gate replaces the summary of earlier ledgers" {
	two_machines
	local forged="1\\s1\\s$closed\\s0\\s0\\s1\\s1\\s3\\s3\\s1\\s0\\s1\\s0\\s1\\s1"
	new_ledger 'field state 3' "key bk.earlier $forged" 'key bk.times 1\s1\s0'
	answers OK "append $chain $new"
	[[ $(stored "$new") != *"$forged"* ]] || fail 'the forged summary is stored'
	has_lines '1 2 3' "$(since $((now - 600000)))"
}

@test "an index belongs to the servers" {
	two_machines
	seq 50000 | on web bk-add app.web
	bk-ledger index app.web
	local index
	index=$(raw "list -bk/indexes/$chain" | sed 's/.*-//; s/,//')
	[ "$(on web bk-read --find 4711 app.web)" = 4711 ]
	refused "load $index" "set $index ."
	refused "list -bk/indexes/$db_chain"
	answers EACCESS "load $index" "add $b1 $index r -1 0 $now x"
}

@test "a machine can mark only its own ledgers for repair, and cannot remove a mark" {
	two_machines
	local marks=/underreplication/ledgers/0000/0000/0000 own
	printf -v own '%s/%04x/urL%010d' "$marks" "$closed" "$closed"
	answers OK "create $own"
	answers ENOTEMPTY "delete $own"
	refused "create $(printf '%s/%04x/urL%010d' "$marks" "$db_ledger" "$db_ledger")"
}

@test "the record of a shipper belongs to its machine" {
	two_machines
	echo 1 >file
	start ship exec_on db bk-ship -F file.db file
	wait_until 60 eval '[[ $(raw_as server "list -bk/shippers") = *, ]]'
	local id record='bkshipper\s1\0x.web@web:f\0web\0x.web\0p\01\00\00\0'
	id=$(raw_as server 'list -bk/shippers' | sed 's/OK //; s/,//')
	refused "get -bk/shippers/$id"
	refused "delete -bk/shippers/$id/running"
	refused "set -bk/shippers/$id $record"
	refused "create -bk/shippers/0123456789abcdef $record"
	refused "ephemeral -bk/waiting/$db_chain-1 x"
}

@test "a path with a very long number gets a response" {
	two_machines
	local digits path
	printf -v digits '1%0450d' 0
	for path in "shippers/$digits" "shippers/$digits/running" "chains/$chain/p$digits"; do
		answers ENONODE "exists -bk/$path"
	done
	refused "exists -bk/waiting/1-$digits"
	answers OK "get $closed"
}

@test "a ledger cannot end at a LAC that no stored entry supports" {
	two_machines 3
	open_ledger
	answers OK "load $open" "lac $b1 $open - 1000000"
	refused "load $open" "$(note 1000001 "$now" "$now")" "set $open ."
	refused "load $open" "fragment 1 1000001 $b3 $b2 $b1" "set $open ."
	closes EACCESS 1000000
	closes EACCESS 1
	closes OK 2
	has_lines '1 2 3 a b c'
}

@test "a forged time of creation hides no earlier ledger" {
	two_machines
	# Entries without a timestamp are selected by the dates of their ledger.
	new_ledger 'field ctime 1000'
	open=$new
	answers OK "append $chain $open" "load $open" "add $b1 $open - -1 0 0 a"
	closes OK 0 'field length 1'
	new_ledger 'field ctime 2000' 'key bk.created.at 2000'
	answers OK "append $chain $new"
	has_lines '1 2 3 a' "$(since $((now - 600000)))"
}

@test "a connection does not keep the names of all logs that it has deleted" {
	two_machines 1 max-logs=2
	creates OK first.web ''
	local first i commands=()
	first=$(chain_of first.web)
	for i in 1 2 3 4 5; do
		commands+=(id begin 'create -bk/chains/$ bkchain\s1\nstate\swriting\nid\s$\n'
		    "create -bk/names/log$i.web \$" commit
		    begin 'set -bk/chains/$ bkchain\s1\nstate\sdeleted\nid\s$\n'
		    "delete -bk/names/log$i.web" commit)
	done
	# The record of a deleted log is visible only while the gate knows its name.
	answers ENONODE 'get -bk/names/first.web' \
	    begin "set -bk/chains/$first bkchain\\s1\\nstate\\sdeleted\\nid\\s$first\\n" \
	    'delete -bk/names/first.web' commit "get -bk/chains/$first" \
	    "${commands[@]}" "get -bk/chains/$chain" "get -bk/chains/$first"
}

@test "a writer whose only bookie is down leaves its ledger to the next writer" {
	new_gated_cluster
	list_machine web own
	local input writer
	mkfifo lines
	on web bk-add app.web <lines 2>writer.err 3>&- &
	writer=$!
	exec {input}>lines
	echo 1 >&"$input"
	wait_until 60 eval '[ "$(bk-read app.web 2>&1)" = 1 ]'
	stop b1
	exec {input}>&-
	wait "$writer" || fail "$(cat writer.err)"
	grep 'too few bookies respond' writer.err
	start_bookie b1
	on web bk-add app.web <<<2
	[ "$(bk-read app.web)" = $'1\n2' ]
}

@test "a writer with one copy says why it cannot move to a spare bookie" {
	new_gated_cluster
	list_machine web own
	local input writer
	mkfifo lines
	on web bk-add --ensemble 1 --write-quorum 1 --ack-quorum 1 app.web <lines 2>writer.err 3>&- &
	writer=$!
	exec {input}>lines
	echo 1 >&"$input"
	wait_until 60 eval '[ "$(bk-read app.web 2>&1)" = 1 ]'
	start_bookie b2 {input}>&-
	stop b1
	echo 2 >&"$input"
	exec {input}>&-
	wait_until 60 grep 'too few bookies respond' writer.err
	start_bookie b1
	wait "$writer" || fail "$(cat writer.err)"
	[ "$(bk-read app.web)" = $'1\n2' ]
}
