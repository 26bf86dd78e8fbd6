#!/usr/bin/env bats
# bk-ledger: every command, its output and its exit statuses.
# stores: local zk
# limit: 300 s

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and of lib
load ../../lib/shell/common

# A cluster of three bookies with one closed name of 100 lines.
cluster_with_numbers() {
	new_cluster
	start_bookies 3
	seq 1 100 | bk-add -E 2 -W 2 -A 2 numbers
}

@test "an empty cluster lists nothing and that is no error" {
	new_cluster
	start_bookie b1
	run --separate-stderr bk-ledger list
	[ "$status" -eq 0 ]
	[ -z "$output" ]
	[ -z "$stderr" ]
}

@test "list shows id, state, last entry, length and name, split by tabs" {
	cluster_with_numbers
	run -0 bk-ledger list
	[ "${output#*	}" = "CLOSED	99	192	numbers" ]
	bk-ledger show "${output%%	*}"
}

@test "list --open, --closed, --bookie and a name choose" {
	cluster_with_numbers
	id=$(bk-ledger create -E 1 -W 1 -A 1)
	[ "$(bk-ledger list --open -o '%l\n')" = "$id" ]
	[ "$(bk-ledger list --closed -o '%n\n')" = numbers ]
	[ "$(bk-ledger list numbers -o '%e\n')" = 99 ]
	prints_nothing bk-ledger list --bookie nobody:1
	b=$(bk-ledger list "numbers" -o '%b\n' | cut -d, -f1)
	bk-ledger list --bookie "$b" -o '%n\n' | grep -qx numbers
}

@test "list -J and show -J are JSON objects, a line each" {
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

# holder_of NAME: as lists tell it.
holder_of() {
	bk-ledger list --names -o '%n %h\n' | sed -n "s/^$1 //p"
}

@test "a writer that is gone is told, and its name can be ended" {
	cluster_with_numbers
	mkfifo pipe
	start writer sh -c 'exec bk-add left <pipe'
	exec 7>pipe
	echo one >&7
	wait_until 60 eval '[ "$(bk-read left)" = one ]'
	holder=$(holder_of left)
	[[ $holder == "process ${pid[writer]} on "* && $holder != *gone ]]
	stop writer KILL
	exec 7>&-
	[ "$(holder_of left)" = "$holder, gone" ]
	bk-ledger show left | grep -qx "holder	$holder, gone"
	bk-ledger close left
	[ "$(timeout 60 bk-read -f left)" = one ]
}

@test "show --map draws who holds what, and what is missing, in 80 columns" {
	new_cluster
	start_bookies 2
	seq 1 200 | bk-add -E 2 -W 2 -A 2 numbers
	run -0 bk-ledger show --map numbers
	[ "${lines[0]}" = "numbers: 200 entries in 1 ledger, 2 copies of each" ]
	[[ ${lines[1]} =~ ^127.0.0.1:[0-9]+\ +#{60,}$ ]]
	[[ ${lines[3]} =~ ^copies\ +2{60,}$ ]]
	[ "${#lines[@]}" -eq 5 ]
	stop b2 KILL
	run -0 bk-ledger show --map numbers
	grep -Eqx "127.0.0.1:${port[b1]} +#{60,}" <<<"$output"
	grep -Eqx "127.0.0.1:${port[b2]} +!{60,}" <<<"$output"
	grep -Eqx 'copies +1{60,}' <<<"$output"
	awk 'length($0) > 79 { exit 1 }' <<<"$output"
	run -64 bk-ledger show --map -J numbers
	run -66 bk-ledger show --map nobody
}

@test "show of what is not there is 66 and one line that names it" {
	new_cluster
	start_bookie b1
	run --separate-stderr -66 bk-ledger show 4711
	[ "$stderr" = "bk-ledger: ledger 4711: no such ledger" ]
	run --separate-stderr -66 bk-ledger show nobody
	[ "$stderr" = "bk-ledger: nobody: no such name; bk-ledger list has them" ]
}

@test "create prints an id; sizes that make no sense are 64" {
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

@test "create with more bookies than there are is 69 and makes nothing" {
	new_cluster
	start_bookies 2
	run --separate-stderr -69 bk-ledger create -E 3 -W 3 -A 2
	[ "${#stderr_lines[@]}" -eq 1 ]
	prints_nothing bk-ledger list
}

@test "create --id takes an id of 63 bits, once" {
	new_cluster
	start_bookie b1
	big=9223372036854775807
	[ "$(bk-ledger create -E 1 -W 1 -A 1 --id $big)" = $big ]
	run -73 bk-ledger create -E 1 -W 1 -A 1 --id $big
	[ "$(bk-ledger list -o '%l\n')" = $big ]
}

@test "close ends a ledger whose writer was killed, at what was acknowledged" {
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

@test "close with a wrong password is 77 and fences nobody" {
	new_cluster
	start_bookies 2
	echo right >right
	echo wrong >wrong
	id=$(bk-ledger create -E 2 -W 2 -A 2 --password-file right)
	run --separate-stderr -77 bk-ledger close --password-file wrong "$id"
	[ "$(bk-ledger list -o '%S\n')" = OPEN ]
	bk-ledger close --password-file right "$id"
}

@test "delete needs -y without a terminal, and says what went" {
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

@test "delete refuses a ledger that a name holds, with 77 and the name" {
	cluster_with_numbers
	id=$(bk-ledger list -o '%l\n')
	run --separate-stderr -77 bk-ledger delete -y "$id"
	[[ $stderr == *numbers* ]]
	bk-ledger delete -y --force "$id"
	run -66 bk-ledger show "$id"
}

@test "a ledger that hubs have lost is an orphan, and nobody else's to write" {
	new_cluster
	start_bookies 3
	id=$(bk-ledger create -E 2 -W 2 -A 2 --property bk.shard=3)
	bk-ledger create -E 2 -W 2 -A 2
	run -0 bk-ledger list --orphans -o '%l\n'
	[ "$output" = "$id" ]
	run --separate-stderr -77 bk-add "$id" </dev/null
	[[ $stderr == *hubs* ]]
	bk-ledger delete -y "$id"
	prints_nothing bk-ledger list --orphans
}

@test "owner tells whose a ledger is, and du how much names take" {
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

	# Lines without their newlines, twice.
	run -0 bk-ledger du
	[ "$output" = $'numbers\t392\t2\n\t5\t1' ]
	[ "$(bk-ledger du -o '%n %L\n' numbers)" = "numbers 196" ]
	run -66 bk-ledger du nobody
}

@test "delete of a name takes its ledgers; the word is free again" {
	cluster_with_numbers
	bk-ledger delete -y numbers
	prints_nothing bk-ledger list
	run -66 bk-read numbers
	echo new | bk-add -E 1 -W 1 -A 1 numbers
	[ "$(bk-read numbers)" = new ]
}

@test "ids from standard input, as list prints them" {
	new_cluster
	start_bookie b1
	for _ in 1 2 3; do bk-ledger create -E 1 -W 1 -A 1; done
	bk-ledger list | bk-ledger delete -y -
	prints_nothing bk-ledger list
}

@test "what makes no sense among ids deletes nothing" {
	new_cluster
	start_bookie b1
	id=$(bk-ledger create -E 1 -W 1 -A 1)
	run -64 bk-ledger delete -y "$id" a/b
	run -65 --separate-stderr bk-ledger delete -y - < <(echo a/b; echo "$id")
	[ "$stderr" = "bk-ledger: line 1: neither a ledger's id nor a name" ]
	# However long a line is, only its first column counts.
	run -66 bk-ledger delete -y - < <(printf 'none\t%08000d\n' "$id")
	run -65 --separate-stderr bk-ledger delete -y - < <(printf %s "$id")
	[[ $stderr = "bk-ledger: line 1: no line ending, "* ]]
	bk-ledger show "$id"
}

@test "truncate drops old ledgers of a name, never the last" {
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
	bk-ledger truncate -y --size 6 log
	[ "$(bk-read log)" = $'55555\n6666' ]
	run -0 bk-ledger truncate -y --older 1h log
	[ -z "$output" ]
	wait_until 60 older_than 1 log
	bk-ledger truncate -y --older 1s log
	[ "$(bk-read log)" = 6666 ]
	run -64 bk-ledger truncate -y log
}

ledgers_of() { bk-ledger list -o '%l\n' "$1" | wc -l; }

@test "a name keeps what it says, at each ledger and at each compact" {
	new_cluster
	start_bookies 2
	bk-ledger create -E 2 -W 2 -A 2 --keep-count 2 log
	for i in 1 2 3 4; do echo "$i" | bk-add log; done
	[ "$(bk-read log)" = $'3\n4' ]
	bk-ledger show log | grep -q $'^keep-count\t2$'

	bk-ledger set --keep-count 0 --keep-size 10 log
	run -64 bk-ledger set log
	run -66 bk-ledger set --keep-size 10 nolog
	for i in 5555 6666 7777 8888 9999; do echo $i | bk-add log; done
	bk-read log | head -n 1 | grep -q '^[5-7]'
	bk-ledger compact --now
	[ "$(bk-read log)" = $'7777\n8888\n9999' ]

	bk-ledger set --keep-size 0 --keep-time 1s log
	wait_until 60 older_than 1 log
	run -0 bk-ledger compact -n
	[ "$(grep -c '^log' <<<"$output")" -eq 2 ]
	[ "$(ledgers_of log)" -eq 3 ]
	bk-ledger compact --now
	[ "$(bk-read log)" = 9999 ]
}

# older_than SECONDS NAME: list and retention agree that the ledgers are that old.
# list uses the writer's timestamp; retention uses the later creation of the node.
older_than() {
	local n
	n=$(ledgers_of "$2")
	[ "$(bk-ledger list --older "$1s" "$2" | wc -l)" -eq "$n" ] || return
	[ "$(bk-ledger truncate -n --older "$1s" "$2" | wc -l)" -eq $((n - 1)) ]
}

@test "a name is truncated while it is written" {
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

@test "bookies shows who is there, and who no longer is" {
	new_cluster
	start_bookies 2
	run -0 bk-ledger bookies
	[ "${#lines[@]}" -eq 2 ]
	grep -qE '	up	writable	[0-9]+$' <<<"${lines[0]}"
	stop b1 KILL
	gone() { [ "$(bk-ledger bookies -o '%s\n' | grep -c down)" -eq 1 ]; }
	wait_until 60 gone
	run -66 bk-ledger bookies nobody:1
}

@test "bookie shows one, and its cookie" {
	new_cluster
	start_bookie b1
	id=$(bk-ledger bookies -o '%i\n')
	bk-ledger bookie "$id" | grep -qx "state"$'\t'"up"
	bk-ledger bookie --cookie show "$id" | grep -q "bookieHost: \"$id\""
	run --separate-stderr -77 bk-ledger bookie --cookie delete -y "$id"
}

@test "a bookie that never was takes no order" {
	new_cluster
	start_bookie b1
	local order
	for order in --read-only --writable --retire "--retire --wait"; do
		# shellcheck disable=SC2086 # words
		run -66 --separate-stderr bk-ledger bookie $order b1
		[ "$stderr" = "bk-ledger: bookie b1: no such bookie" ]
	done
	bk-ledger bookie --read-only "127.0.0.1:${port[b1]}"
}

@test "where nothing was ever stored there is no bookie" {
	local command
	for command in bookie bookies; do
		run -66 --separate-stderr bk-ledger $command b1
		[[ $stderr = "bk-ledger: b1: not there: "* ]]
	done
	run -0 bk-ledger bookies
	[ -z "$output" ]
}

@test "a bookie that is being retired stays read-only, and that is said" {
	new_cluster
	start_bookies 2
	local id=127.0.0.1:${port[b1]}
	bk-ledger bookie --retire "$id"
	run --separate-stderr -69 bk-ledger bookie --writable "$id"
	[ "$stderr" = "bk-ledger: bookie $id: it is being retired" ]
}

@test "check is 0 when whole, and 1 with what is short of copies" {
	cluster_with_numbers
	bk-ledger check
	bk-ledger check --deep numbers
	b=$(bk-ledger list numbers -o '%b\n' | cut -d, -f1)
	for i in 1 2 3; do
		[[ $b != *":${port[b$i]}" ]] || stop "b$i"
	done
	run -1 bk-ledger check numbers
	[[ $output == numbers$'\t'*$'\t'0-99$'\t'"1 of 2 copies"$'\t'* ]]
	[[ $output == *$'\t'"$b"$'\t'"mend: bk-ledger replicate numbers" ]]
	run -1 bk-ledger check -J
	jq -e '.copies == "1 of 2 copies"' <<<"$output"
	run --separate-stderr -66 bk-ledger check 4711
	[ "$stderr" = "bk-ledger: ledger 4711: no such ledger" ]
}

@test "what dump prints, load makes again in an empty cluster" {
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
	[[ $stderr == *"has bookies of its own"* ]]
	run --separate-stderr -65 bk-ledger load < <(seq 1000)
	[ "${#stderr_lines[@]}" -eq 4 ]
	[ "${stderr_lines[2]}" = "bk-ledger: line 3: not a line of dump" ]
	[ "${stderr_lines[3]}" = "bk-ledger: not lines of dump: 1000 of 1000" ]
}

@test "load brings back a name that was deleted, and it can be written again" {
	cluster_with_numbers
	bk-ledger dump >before
	bk-ledger delete -y numbers
	bk-ledger load <before
	[ "$(bk-read numbers | tail -n 1)" = 100 ]
	echo more | bk-add numbers
	[ "$(bk-read numbers | tail -n 1)" = more ]
}

@test "metrics are in Prometheus' text format, also as an HTTP answer" {
	new_cluster
	start_bookie b1
	run -0 bk-ledger metrics
	[[ $output == *"# TYPE bk_cluster_bookie_up gauge"* ]]
	[[ $output =~ bk_cluster_bookie_up\{bookie=\"[^\"]+\"\}\ 1 ]]
	run -0 bk-ledger metrics --http <<<$'GET /metrics HTTP/1.0\r\n\r'
	[[ ${lines[0]} == "HTTP/1.0 200 OK"* ]]
}

@test "config prints every setting and where it comes from" {
	mkdir -p "$XDG_CONFIG_HOME/bk"
	echo 'ack-quorum 1' >"$XDG_CONFIG_HOME/bk/config"
	export BK_CLUSTER=local:$dir/x
	bk-ledger config | grep -qx "ack-quorum	1	$XDG_CONFIG_HOME/bk/config:1"
	bk-ledger config | grep -qx "cluster	$BK_CLUSTER	BK_CLUSTER"
	bk-ledger config -J | jq -es 'length > 10'
}

@test "cluster --verify: 0 when all is well" {
	cluster_with_numbers
	run -0 --separate-stderr bk-ledger cluster --verify -o '%l\n'
	[ "$output" = 1 ]
	[ -z "$stderr" ]
}

@test "a config file with an unknown name is 78 with file and line" {
	printf '# fine\nno-such-thing 1\n' >config
	run --separate-stderr -78 bk-ledger list -C config
	[[ $stderr == *config:2* ]]
}

@test "every command has --help; a wrong one is 64 in two lines" {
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

# is_left COMMAND: its reader leaves before it has written all; it ends as by
# SIGPIPE and says nothing.
is_left() {
	run --separate-stderr -141 bash -c "$1"' | sed q >/dev/null
	    exit ${PIPESTATUS[0]}'
	[ -z "$stderr" ]
}

@test "a reader that leaves ends each as by the signal" {
	local c
	cluster_with_numbers
	yes "$(head -c 1000 /dev/zero | tr '\0' x)" | head -n 10000 |
	    bk-add -E 2 -W 2 -A 2 long
	is_left 'bk-read long'
	is_left 'bk-read -J long'
	is_left "bk-add -E 2 -W 2 -A 2 -T other < <(yes x)"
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
