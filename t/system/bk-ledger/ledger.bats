#!/usr/bin/env bats
# bk-ledger: every command, its output and its exit statuses.
# stores: local zk
# limit: 300 s
# files: in memory

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and common.bash
load ../../lib/shell/common

# cluster_with_numbers: starts three bookies and writes 100 lines to the named
# log "numbers".
cluster_with_numbers() {
	new_cluster
	start_bookies 3
	seq 1 100 | bk-add -E 2 -W 2 -A 2 numbers
}

@test "list prints nothing and exits 0 for an empty cluster" {
	new_cluster
	start_bookie b1
	run --separate-stderr bk-ledger list
	[ "$status" -eq 0 ]
	[ -z "$output" ]
	[ -z "$stderr" ]
}

@test "list prints id, state, last entry, length and name, separated by tabs" {
	cluster_with_numbers
	run -0 bk-ledger list
	[ "${output#*	}" = "CLOSED	99	192	numbers" ]
	bk-ledger show "${output%%	*}"
}

@test "list filters by --open, --closed, --bookie and named log" {
	cluster_with_numbers
	id=$(bk-ledger create -E 1 -W 1 -A 1)
	[ "$(bk-ledger list --open -o '%l\n')" = "$id" ]
	[ "$(bk-ledger list --closed -o '%n\n')" = numbers ]
	[ "$(bk-ledger list numbers -o '%e\n')" = 99 ]
	prints_nothing bk-ledger list --bookie nobody:1
	b=$(bk-ledger list "numbers" -o '%b\n' | cut -d, -f1)
	bk-ledger list --bookie "$b" -o '%n\n' | grep -qx numbers
}

@test "list, show, bookies and cluster print JSON objects with -J" {
	cluster_with_numbers
	bk-ledger list -J | jq -e '.name == "numbers" and .last == 99'
	bk-ledger show -J numbers | jq -e '.state == "ended"'
	id=$(bk-ledger list -o '%l\n')
	bk-ledger show -J "$id" | jq -e '.segments[0].bookies | length == 2'
	bk-ledger show -J "$id" | jq -e '.password == false'
	id=$(bk-ledger create --property who=me --property of='a"b')
	bk-ledger show -J "$id" | jq -e '.properties == {who: "me", of: "a\"b"}'
	bk-ledger list --names -J | jq -e '.ledgers == 1'
	bk-ledger bookies -J | jq -e .bookie
	bk-ledger cluster -J | jq -e '.bookies == 3'
}

# lock_owner NAME: prints the owner of the named log's writer lock.
lock_owner() {
	bk-ledger list --names -o '%n %h\n' | sed -n "s/^$1 //p"
}

@test "list and show mark a dead writer, and close ends its named log" {
	cluster_with_numbers
	mkfifo pipe
	start writer sh -c 'exec bk-add left <pipe'
	exec 7>pipe
	echo one >&7
	wait_until 60 eval '[ "$(bk-read left)" = one ]'
	holder=$(lock_owner left)
	[[ $holder == "process ${pid[writer]} on "* && $holder != *gone ]]
	stop writer KILL
	exec 7>&-
	[ "$(lock_owner left)" = "$holder, gone" ]
	bk-ledger show left | grep -qx "holder	$holder, gone"
	bk-ledger close left
	[ "$(timeout 60 bk-read -f left)" = one ]
}

@test "show --map draws present and missing replicas within 80 columns" {
	new_cluster
	start_bookies 2
	seq 1 200 | bk-add -E 2 -W 2 -A 2 numbers
	run -0 bk-ledger show --map numbers
	[ "${lines[0]}" = "numbers: 200 entries in 1 ledger, 2 copies of each" ]
	[[ ${lines[1]} =~ ^127.0.0.1:[0-9]+\ +#{60,}$ ]]
	[[ ${lines[3]} =~ ^copies\ +2{60,}$ ]]
	[ "${#lines[@]}" -eq 5 ]
	# A killed bookie would stay registered in ZooKeeper, and be drawn as unknown.
	stop b2
	run -0 bk-ledger show --map numbers
	grep -Eqx "127.0.0.1:${port[b1]} +#{60,}" <<<"$output"
	grep -Eqx "127.0.0.1:${port[b2]} +!{60,}" <<<"$output"
	grep -Eqx 'copies +1{60,}' <<<"$output"
	awk 'length($0) > 79 { exit 1 }' <<<"$output"
	run -64 bk-ledger show --map -J numbers
	run -66 bk-ledger show --map nobody
}

@test "show exits 66 and names a missing ledger or named log" {
	new_cluster
	start_bookie b1
	run --separate-stderr -66 bk-ledger show 4711
	[ "$stderr" = "bk-ledger: ledger 4711: no such ledger" ]
	run --separate-stderr -66 bk-ledger show nobody
	[ "$stderr" = "bk-ledger: nobody: no such named log; see 'bk-ledger list --names'" ]
}

@test "create prints the ledger id, and exits 64 for invalid quorums" {
	new_cluster
	start_bookies 2
	run -0 bk-ledger create -E 2 -W 2 -A 1
	[[ $output =~ ^[0-9]+$ ]]
	run --separate-stderr -64 bk-ledger create -E 1 -W 2 -A 1
	run --separate-stderr -64 bk-ledger create -E 2 -W 1 -A 2
	run --separate-stderr -64 bk-ledger create -E 99
}

@test "create takes quorums and digest from the config file" {
	new_cluster
	start_bookies 1
	printf 'ensemble 1\nwrite-quorum 1\nack-quorum 1\ndigest hmac\n' >config
	bk-ledger create -C config
	[ "$(bk-ledger list -o '%E %W %A %d\n')" = '1 1 1 hmac' ]
}

@test "create exits 69 and creates nothing if there are too few bookies" {
	new_cluster
	start_bookies 2
	run --separate-stderr -69 bk-ledger create -E 3 -W 3 -A 2
	[ "${#stderr_lines[@]}" -eq 1 ]
	prints_nothing bk-ledger list
}

# bats test_tags=ci
@test "create --id accepts a 63-bit id and refuses an id in use" {
	new_cluster
	start_bookie b1
	big=9223372036854775807
	[ "$(bk-ledger create -E 1 -W 1 -A 1 --id $big)" = $big ]
	run -73 bk-ledger create -E 1 -W 1 -A 1 --id $big
	[ "$(bk-ledger list -o '%l\n')" = $big ]
}

@test "close ends a killed writer's ledger at the last acknowledged entry" {
	new_cluster
	start_bookies 3
	id=$(bk-ledger create -E 3 -W 3 -A 2)
	mkfifo lines
	exec 6<>lines
	# shellcheck disable=SC2016 # for the inner shell
	start add sh -c 'exec bk-add -o "%e\n" "$1" <lines 6>&-' sh "$id"
	printf 'a\nb\nc\n' >&6
	wait_until 60 grep -qx 2 add.out
	stop add KILL
	exec 6>&-
	run -0 bk-ledger close "$id"
	[ "$output" = "$id"$'\t'CLOSED$'\t'2$'\t'3 ]
	run -0 bk-ledger close "$id"
	[ "$output" = "$id"$'\t'CLOSED$'\t'2$'\t'3 ]
	[ "$(bk-read "$id")" = $'a\nb\nc' ]
}

@test "close with a wrong password exits 77 and leaves the ledger open" {
	new_cluster
	start_bookies 2
	echo right >right
	echo wrong >wrong
	id=$(bk-ledger create -E 2 -W 2 -A 2 --password-file right)
	run --separate-stderr -77 bk-ledger close --password-file wrong "$id"
	[ "$(bk-ledger list -o '%S\n')" = OPEN ]
	bk-ledger close --password-file right "$id"
}

@test "delete needs -y without a terminal, and prints the deleted id" {
	cluster_with_numbers
	id=$(bk-ledger create -E 1 -W 1 -A 1)
	run --separate-stderr -64 bk-ledger delete "$id" </dev/null
	run -0 bk-ledger delete -n "$id"
	[ "$output" = "$id" ]
	bk-ledger show "$id" >show.out
	run -0 bk-ledger delete -y "$id"
	[ "$output" = "$id" ]
	run -66 bk-ledger show "$id"
}

@test "delete exits 77 for a ledger of a named log, unless --force is given" {
	cluster_with_numbers
	id=$(bk-ledger list -o '%l\n')
	run --separate-stderr -77 bk-ledger delete -y "$id"
	[[ $stderr == *numbers* ]]
	bk-ledger delete -y --force "$id"
	run -66 bk-ledger show "$id"
}

@test "an unreferenced shard ledger is listed as an orphan and cannot be written" {
	new_cluster
	start_bookies 3
	id=$(bk-ledger create -E 2 -W 2 -A 2 --property bk.shard=3)
	bk-ledger create -E 2 -W 2 -A 2
	run -0 bk-ledger list --orphans -o '%l\n'
	[ "$output" = "$id" ]
	run --separate-stderr -77 bk-add "$id" </dev/null
	[[ $stderr == *"belongs to a hub shard"* ]]
	bk-ledger delete -y "$id"
	prints_nothing bk-ledger list --orphans
}

# bats test_tags=quick
@test "owner prints a ledger's named log, and du prints the size of each log" {
	cluster_with_numbers
	echo more | bk-add -E 2 -W 2 -A 2 numbers
	mapfile -t ids < <(bk-ledger list -o '%l\n' numbers)
	run -0 bk-ledger owner "${ids[@]}"
	[ "$output" = "${ids[0]}	numbers"$'\n'"${ids[1]}	numbers" ]
	id=$(bk-ledger create -E 1 -W 1 -A 1)
	printf 'three' | bk-add "$id"
	run -1 bk-ledger owner "$id"
	[ "$output" = "$id"$'\t' ]
	run -66 bk-ledger owner 4711
	run -64 bk-ledger owner numbers

	# The size counts both replicas of each line, without the newline.
	run -0 bk-ledger du
	[ "$output" = $'numbers\t392\t2\n\t5\t1' ]
	[ "$(bk-ledger du -o '%n %L\n' numbers)" = "numbers 196" ]
	[ "$(bk-ledger du numbers numbers)" = $'numbers\t392\t2' ]
	run -66 bk-ledger du nobody
	run -64 bk-ledger du -o '%d\n' numbers
	[[ $output = *'%d needs --disk'* ]]
	[ "$(bk-ledger du -o '%%d' numbers)" = %d ]
}

@test "deleting a named log deletes its ledgers and frees the name" {
	cluster_with_numbers
	bk-ledger delete -y numbers
	prints_nothing bk-ledger list
	run -66 bk-read numbers
	echo new | bk-add -E 1 -W 1 -A 1 numbers
	[ "$(bk-read numbers)" = new ]
}

@test "delete reads the output of list from standard input" {
	new_cluster
	start_bookie b1
	for _ in 1 2 3; do bk-ledger create -E 1 -W 1 -A 1; done
	bk-ledger list | bk-ledger delete -y -
	prints_nothing bk-ledger list
}

# bats test_tags=ci
@test "delete deletes nothing if any operand or input line is invalid" {
	new_cluster
	start_bookie b1
	id=$(bk-ledger create -E 1 -W 1 -A 1)
	run -64 bk-ledger delete -y "$id" a/b
	run -65 --separate-stderr bk-ledger delete -y - < <(echo a/b; echo "$id")
	[ "$stderr" = "bk-ledger: line 1: not a valid ledger id or log name" ]
	# Only the first column is used, however long the line is.
	run -66 bk-ledger delete -y - < <(printf 'none\t%08000d\n' "$id")
	run -65 --separate-stderr bk-ledger delete -y - < <(printf %s "$id")
	[[ $stderr = "bk-ledger: line 1: no line ending, "* ]]
	bk-ledger show "$id"
}

@test "truncate deletes the old ledgers of a named log, but never the last" {
	new_cluster
	start_bookies 2
	for i in 1 2 3; do echo "$i" | bk-add -E 2 -W 2 -A 2 log; done
	mapfile -t ids < <(bk-ledger list log -o '%l\n')
	run -0 bk-ledger truncate -n --before "${ids[1]}:0" log
	[ "$output" = "${ids[0]}" ]
	[ "$(bk-read log)" = $'1\n2\n3' ]
	bk-ledger truncate -y --before "${ids[1]}:0" log
	[ "$(bk-read log)" = $'2\n3' ]
	run -66 bk-ledger show "${ids[0]}"
	run -64 bk-ledger truncate -y --count 0 log "${ids[1]}"
	[ "$(bk-read log)" = $'2\n3' ]
	bk-ledger truncate -y --count 0 log
	[ "$(bk-read log)" = 3 ]

	for i in 4444 55555 6666; do echo "$i" | bk-add -E 2 -W 2 -A 2 log; done
	bk-ledger truncate -y --size 6B log
	[ "$(bk-read log)" = $'55555\n6666' ]
	run -0 bk-ledger truncate -y --older 1h log
	[ -z "$output" ]
	wait_until 60 older_than 1 log
	bk-ledger truncate -y --older 1s log
	[ "$(bk-read log)" = 6666 ]
	run -64 bk-ledger truncate -y log
}

count_ledgers() { bk-ledger list -o '%l\n' "$1" | wc -l; }

# bats test_tags=ci
@test "a retention policy is applied at each new ledger and by compact" {
	new_cluster
	# The bookies must not apply the limits before the commands do.
	start_bookies 2 --gc-interval 1h
	bk-ledger create -E 2 -W 2 -A 2 --keep-count 2 log
	for i in 1 2 3 4; do echo "$i" | bk-add log; done
	[ "$(bk-read log)" = $'3\n4' ]
	bk-ledger show log | grep -q $'^keep-count\t2$'

	bk-ledger set -y --keep-count 0 --keep-size 10B log
	run -64 bk-ledger set log
	run -66 bk-ledger set -y --keep-size 10B nolog
	for i in 5555 6666 7777 8888 9999; do echo $i | bk-add log; done
	bk-read log | head -n 1 | grep -q '^[5-7]'
	bk-ledger compact --now
	[ "$(bk-read log)" = $'7777\n8888\n9999' ]

	bk-ledger set -y --keep-size 0 --keep-time 1s log
	wait_until 60 older_than 1 log
	wait_until 60 would_compact 3
	[ "$(count_ledgers log)" -eq 3 ]
	bk-ledger compact --now
	prints_nothing bk-read log
}

would_compact() { [ "$(bk-ledger compact -n | grep -c '^log')" -eq "$1" ]; }

# older_than SECONDS NAME: list and retention agree that the ledgers are that old.
# list uses the writer's timestamp; retention uses the later creation of the node.
older_than() {
	local n
	n=$(count_ledgers "$2")
	[ "$(bk-ledger list --older "$1s" "$2" | wc -l)" -eq "$n" ] || return
	[ "$(bk-ledger truncate -n --older "$1s" "$2" | wc -l)" -eq $((n - 1)) ]
}

@test "a named log can be truncated while it is being written" {
	new_cluster
	start_bookies 2
	mkfifo lines
	start writer sh -c 'exec bk-add -E 2 -W 2 -A 2 --roll-size 8 -o "%s\n" log \
	    <lines >acked'
	exec 9>lines
	for i in 1000 2000 3000 4000 5000 6000; do
		echo $i >&9
		wait_until 60 grep -q $i acked
		[ $i -ne 4000 ] || bk-ledger truncate -y --count 1 log
	done
	exec 9>&-
	wait_until 60 has_ended "${pid[writer]}"
	[ "$(bk-read -f log | tail -n 2)" = $'5000\n6000' ]
	[ "$(bk-read log | head -n 1)" -gt 2000 ]
}

@test "bookies lists running and stopped bookies" {
	new_cluster
	start_bookies 2
	run -0 bk-ledger bookies
	[ "${#lines[@]}" -eq 2 ]
	grep -qE '	up	writable	[0-9]+$' <<<"${lines[0]}"
	stop b1 KILL
	one_is_down() { [ "$(bk-ledger bookies -o '%s\n' | grep -c down)" -eq 1 ]; }
	wait_until 60 one_is_down
	run -66 bk-ledger bookies nobody:1
}

# bats test_tags=quick
@test "bookie prints the state and the cookie of one bookie" {
	new_cluster
	start_bookie b1
	id=$(bk-ledger bookies -o '%i\n')
	bk-ledger bookie "$id" | grep -qx "state"$'\t'"up"
	bk-ledger bookie --cookie show "$id" | grep -q "bookieHost: \"$id\""
	run --separate-stderr -77 bk-ledger bookie --cookie delete -y "$id"
}

@test "an admin command for an unknown bookie exits 66" {
	new_cluster
	start_bookie b1
	local option
	for option in --read-only --writable --retire "--retire --wait"; do
		# shellcheck disable=SC2086 # one or two options
		run -66 --separate-stderr bk-ledger bookie $option b1
		[ "$stderr" = "bk-ledger: bookie b1: no such bookie" ]
	done
	bk-ledger bookie --read-only "127.0.0.1:${port[b1]}"
}

@test "without a metadata store, a bookie lookup exits 66 and the list is empty" {
	local command
	for command in bookie bookies; do
		run -66 --separate-stderr bk-ledger $command b1
		[[ $stderr = "bk-ledger: b1: not found: "* ]]
	done
	run -0 bk-ledger bookies
	[ -z "$output" ]
}

@test "check exits 0 for intact ledgers and 1 for under-replicated ones" {
	new_cluster
	start_bookies 2
	seq 1 100 | bk-add -E 2 -W 2 -A 2 numbers
	# The spare starts late, so that the writer cannot replace a slow bookie.
	start_bookie b3
	bk-ledger check
	bk-ledger check --deep numbers
	b=127.0.0.1:${port[b1]}
	stop b1
	run -1 bk-ledger check numbers
	[[ $output == numbers$'\t'*$'\t'0-99$'\t'"1 of 2 copies"$'\t'* ]]
	[[ $output == *$'\t'"$b"$'\t'"mend: bk-ledger replicate numbers" ]]
	run -1 bk-ledger check -J
	jq -e '.copies == "1 of 2 copies"' <<<"$output"
	run --separate-stderr -66 bk-ledger check 4711
	[ "$stderr" = "bk-ledger: ledger 4711: no such ledger" ]
}

@test "load restores a dump into an empty cluster, and refuses bad input" {
	cluster_with_numbers
	bk-ledger dump >before
	grep -q ^ledger before
	export BK_CLUSTER=local:$dir/copy
	bk-ledger load <before
	bk-ledger dump | cmp - before
	bk-ledger load <before
	export BK_CLUSTER=local:$dir/other
	start_bookie c1
	run --separate-stderr -73 bk-ledger load <before
	[[ $stderr == *"this cluster already has bookies"* ]]
	run --separate-stderr -65 bk-ledger load < <(seq 1000)
	[ "${#stderr_lines[@]}" -eq 4 ]
	[ "${stderr_lines[2]}" = \
	    "bk-ledger: line 3: not in the format that 'bk-ledger dump' writes" ]
	[ "${stderr_lines[3]}" = \
	    "bk-ledger: 1000 of 1000 input lines are not in the dump format" ]
}

@test "load restores a deleted named log, which can then be written" {
	cluster_with_numbers
	bk-ledger dump >before
	bk-ledger delete -y numbers
	bk-ledger load <before
	[ "$(bk-read numbers | tail -n 1)" = 100 ]
	echo more | bk-add numbers
	[ "$(bk-read numbers | tail -n 1)" = more ]
}

# bats test_tags=ci
@test "metrics prints the Prometheus text format, with --http as a response" {
	new_cluster
	start_bookie b1
	run -0 bk-ledger metrics
	[[ $output == *"# TYPE bk_cluster_bookie_up gauge"* ]]
	[[ $output =~ bk_cluster_bookie_up\{bookie=\"[^\"]+\"\}\ 1 ]]
	run -0 bk-ledger metrics --http <<<$'GET /metrics HTTP/1.0\r\n\r'
	[[ ${lines[0]} == "HTTP/1.0 200 OK"* ]]
}

@test "config prints every setting with its origin" {
	mkdir -p "$XDG_CONFIG_HOME/bk"
	echo 'ack-quorum 1' >"$XDG_CONFIG_HOME/bk/config"
	export BK_CLUSTER=local:$dir/x
	bk-ledger config | grep -qx "ack-quorum	1	$XDG_CONFIG_HOME/bk/config:1"
	bk-ledger config | grep -qx "cluster	$BK_CLUSTER	BK_CLUSTER"
	bk-ledger config -J | jq -es 'length > 10'
}

# bats test_tags=ci
@test "cluster --verify exits 0 for an intact metadata store" {
	cluster_with_numbers
	run -0 --separate-stderr bk-ledger cluster --verify -o '%l\n'
	[ "$output" = 1 ]
	[ -z "$stderr" ]
}

@test "an unknown setting exits 78 and names the file and line" {
	printf '# fine\nno-such-thing 1\n' >config
	run --separate-stderr -78 bk-ledger list -C config
	[[ $stderr == *config:2* ]]
}

@test "every command has a short --help, and an unknown command exits 64" {
	for c in list show du owner create set close recover truncate delete \
	    compact check replicate bookies bookie cluster dump load metrics \
	    keygen config; do
		run --separate-stderr -0 bk-ledger "$c" --help
		[ -z "$stderr" ]
		[ "${#lines[@]}" -le 24 ]
	done
	run --separate-stderr -64 bk-ledger lisst
	[ "${#stderr_lines[@]}" -le 2 ]
	run --separate-stderr -64 bk-ledger list --opne
	[[ $stderr == *--open* ]]
	run -0 bk-ledger --version
}

# dies_of_sigpipe COMMAND: checks that the command dies silently of SIGPIPE when
# its reader exits early.
dies_of_sigpipe() {
	run --separate-stderr -141 bash -c "$1"' | sed q >/dev/null
	    exit ${PIPESTATUS[0]}'
	prints_nothing without_slow_bookies <<<"$stderr"
}

@test "the tools die silently of SIGPIPE when their reader exits" {
	local c
	cluster_with_numbers
	yes "$(head -c 1000 /dev/zero | tr '\0' x)" | head -n 10000 |
	    bk-add -E 2 -W 2 -A 2 long
	dies_of_sigpipe 'bk-read long'
	dies_of_sigpipe 'bk-read -J long'
	dies_of_sigpipe "bk-add -E 2 -W 2 -A 2 -T other < <(yes x)"
	for c in list dump config metrics bookies --help; do
		run --separate-stderr -141 perl -e '
		    pipe(my $in, my $out) or die;
		    close($in);
		    $SIG{PIPE} = "DEFAULT";
		    open(STDOUT, ">&", $out) or die;
		    exec "bk-ledger", @ARGV' -- "$c"
		[ -z "$stderr" ]
	done
}

@test "create stores a quorum for a named log only if one is given" {
	new_cluster
	start_bookies 3
	bk-ledger create --keep-time 30d plain
	bk-ledger create -E 3 -W 2 -A 1 given
	bk-ledger show given | grep '^quorum.*3.*2.*1'
	run -0 bk-ledger show plain
	[[ $output != *quorum* ]]
}
