#!/usr/bin/env bats
# Restoring lost replicas on real bookies with bk-ledger check and replicate,
# declaring entries lost, and retiring, renaming and placing bookies.
# stores: local zk
# limit: 400 s
# files: in memory

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and common.bash
load ../../../lib/shell/common

setup() {
	enter_own_folder
	new_cluster
}

# name_of ID: prints the name under which the test started that bookie.
name_of() {
	local name
	for name in "${!port[@]}"; do
		if [[ $1 == *":${port[$name]}" ]]; then
			echo "$name"
			return
		fi
	done
	return 1
}

id_of() { echo "127.0.0.1:${port[$1]}"; }

# members LOG: prints the ensemble of the log's last ledger, one bookie per
# line.
members() {
	bk-ledger list "$1" -o '%b\n' | tail -n 1 | tr , '\n'
}

is_unregistered() {
	local all
	all=$(bk-ledger bookies -o '%i %s %m\n') &&
	    ! grep -q "^$1 .*[ey]\$" <<<"$all"
}

# lose ID: kills the bookie and waits until its registration has expired.
lose() {
	local name
	name=$(name_of "$1")
	stop "$name" KILL
	wait_until 60 is_unregistered "$1"
}

# start_cluster N: starts b1 to bN with a short session timeout, so that a
# killed bookie is soon unregistered.
start_cluster() {
	start_bookies "$1" --session-timeout 5s
}

# each_has_entries LEDGER FILE BOOKIE...: checks that each bookie returns
# exactly the entries in FILE.
each_has_entries() {
	local ledger=$1 entries=$2 b
	shift 2
	for b; do
		bk-read --bookie "$b" "$ledger" | cmp - "$entries" || return
	done
}

# bats test_tags=memcheck
@test "replicate restores the replicas of a lost bookie byte for byte" {
	start_cluster 4
	seq 1 20000 >lines
	bk-add -E 3 -W 3 -A 3 lines-of-log <lines
	id=$(bk-ledger list -o '%l\n')
	mapfile -t original < <(members lines-of-log)
	lose "${original[0]}"
	run -1 bk-ledger check
	[[ $output == *"2 of 3 copies"*"${original[0]}"*"mend: bk-ledger replicate $id" ]]
	run -1 bk-ledger replicate -n lines-of-log
	[[ $output == *"mend: bk-ledger replicate lines-of-log" ]]
	run -0 --separate-stderr bk-ledger replicate lines-of-log
	[ -z "$output" ]
	[ -z "$stderr" ]
	run -0 bk-ledger check --deep
	mapfile -t repaired < <(members lines-of-log)
	[ "${repaired[1]} ${repaired[2]}" = "${original[1]} ${original[2]}" ]
	[ "${repaired[0]}" != "${original[0]}" ]
	each_has_entries "$id" lines "${repaired[@]}"
	bk-read --verify lines-of-log
	bk-read lines-of-log | cmp - lines
	# The lost bookie returns with replicas that no ledger refers to any
	# more.
	start_bookie "$(name_of "${original[0]}")"
	bk-ledger check --deep
}

@test "replicate without operands repairs striped ledgers that lost two replicas" {
	start_cluster 6
	seq 1 3000 >lines
	bk-add -E 4 -W 3 -A 3 a <lines
	bk-add -E 4 -W 3 -A 3 b <lines
	mapfile -t original < <(members a)
	lose "${original[1]}"
	lose "${original[2]}"
	run -1 bk-ledger check a
	[[ $output == *"1 of 3 copies"* ]]
	bk-ledger replicate
	bk-ledger check --deep
	bk-read --verify a
	bk-read a | cmp - lines
	bk-read --verify b
	bk-read b | cmp - lines
}

# bytes_written NAME: prints how many bytes the bookie has written since it
# started.
bytes_written() {
	sed -n 's/^wchar: //p' "/proc/${pid[$1]}/io"
}

@test "two concurrent repairs finish the work of repairs that were killed" {
	start_cluster 4
	head -c 9000000 /dev/urandom | base64 -w 1000 >lines
	bk-add -E 3 -W 3 -A 2 big <lines
	mapfile -t original < <(members big)
	lose "${original[2]}"
	for spare in b1 b2 b3 b4; do
		[[ ${original[*]} = *":${port[$spare]}"* ]] || break
	done
	before=$(bytes_written "$spare")
	copy_has_begun() { [ "$(bytes_written "$spare")" -gt $((before + 1000000)) ]; }
	for i in 1 2 3; do
		start "r$i" bk-ledger replicate --rate 1M big
		[ "$i" -gt 1 ] || wait_until 60 copy_has_begun
		stop "r$i" KILL
	done
	start one bk-ledger replicate big
	start two bk-ledger replicate big
	await one
	[ "$status" -eq 0 ]
	await two
	[ "$status" -eq 0 ]
	bk-ledger check --deep
	bk-read --verify big
	bk-read big | cmp - lines
}

# bats test_tags=slow
@test "a repair chooses another bookie when its target is killed" {
	start_cluster 5
	head -c 20000000 /dev/urandom | base64 -w 1000 >lines
	bk-add -E 2 -W 2 -A 2 big <lines
	id=$(bk-ledger list -o '%l\n')
	has_first_entry() {
		bk-read --bookie "127.0.0.1:${port[$1]}" --range 0:0 "$id" \
		    >/dev/null 2>&1
	}
	spares=()
	for n in b1 b2 b3 b4 b5; do
		if has_first_entry "$n"; then old=$n; else spares+=("$n"); fi
	done
	lose "127.0.0.1:${port[$old]}"
	declare -A before
	for n in "${spares[@]}"; do before[$n]=$(bytes_written "$n"); done
	start repair bk-ledger replicate -v --grace 1s --rate 2M big
	# Sets $new to the spare bookie that has received part of the ledger.
	find_target() {
		for new in "${spares[@]}"; do
			[ "$(bytes_written "$new")" -lt $((before[$new] + 1000000)) ] ||
			    return 0
		done
		return 1
	}
	wait_until 60 find_target
	stop "$new" KILL
	wait_until 90 has_ended "${pid[repair]}"
	await repair
	[ "$status" -eq 0 ]
	bk-ledger check --deep
	bk-read --verify big
	bk-read big | cmp - lines
}

# bats test_tags=slow
@test "replicate exits 69 and changes nothing if there is no spare bookie" {
	start_cluster 3
	seq 1 100 | bk-add -E 3 -W 3 -A 2 x
	mapfile -t original < <(members x)
	lose "${original[1]}"
	bk-ledger dump >before
	run -69 --separate-stderr bk-ledger replicate x
	[ "${#stderr_lines[@]}" -eq 1 ]
	[[ $stderr == *"not enough bookies"* ]]
	bk-ledger dump | cmp - before
	start_bookie "$(name_of "${original[1]}")"
	bk-ledger replicate x
	bk-ledger check x
}

# bats test_tags=ci
@test "replicate closes and repairs a dead writer's ledger after --grace" {
	start_cluster 4
	mkfifo pipe
	exec 6<>pipe
	# shellcheck disable=SC2016 # for the inner shell
	start add sh -c 'exec bk-add -E 2 -W 2 -A 2 -o "%e\n" x <pipe 6>&-'
	seq 1 50 >&6
	wait_until 60 grep -qx 49 add.out
	stop add KILL
	exec 6>&-
	mapfile -t original < <(members x)
	lose "${original[0]}"
	run -1 bk-ledger check x
	[[ $output == *"mend: bk-ledger replicate x" ]]
	bk-ledger replicate --grace 1s x
	[ "$(bk-ledger list x -o '%S %e\n')" = "CLOSED 49" ]
	bk-ledger check --deep
	bk-read --verify x
	[ "$(bk-read x)" = "$(seq 1 50)" ]
}

@test "replicate does not fence a running writer" {
	start_cluster 4
	mkfifo pipe
	exec 6<>pipe
	# shellcheck disable=SC2016 # for the inner shell
	start add sh -c 'exec bk-add -E 2 -W 2 -A 2 -o "%e\n" x <pipe 6>&-'
	seq 1 50 >&6
	wait_until 60 grep -qx 49 add.out
	mapfile -t original < <(members x)
	lose "${original[0]}"
	start repair bk-ledger replicate --grace 30s x
	seq 51 100 >&6
	await repair
	[ "$status" -eq 0 ]
	seq 101 150 >&6
	# The writer may have moved to a new ledger, whose entry ids start at 0.
	wait_until 60 awk 'END { exit NR < 150 }' add.out
	exec 6>&-
	await add
	[ "$status" -eq 0 ]
	bk-ledger check --deep
	bk-read --verify x
	[ "$(bk-read x)" = "$(seq 1 150)" ]
}

@test "entries without a replica are declared lost only by --lose-entries" {
	start_cluster 5
	seq 1 300 | bk-add -E 3 -W 2 -A 2 x
	id=$(bk-ledger list -o '%l\n')
	mapfile -t original < <(members x)
	lose "${original[0]}"
	lose "${original[1]}"
	run -1 bk-ledger check x
	[[ $output == *"0 of 2 copies"*"give up: bk-ledger recover --lose-entries $id" ]]
	run -1 --separate-stderr bk-ledger replicate x
	[[ $stderr == *"no running bookie has an intact replica"*"--lose-entries $id" ]]
	run -64 bk-ledger recover --lose-entries "$id" </dev/null
	run -1 bk-ledger recover -n --lose-entries "$id"
	run -0 bk-ledger recover -y --lose-entries "$id"
	[ "${lines[0]}" = "$id	0-0	lost" ]
	[ "${#lines[@]}" -eq 100 ]
	bk-ledger show "$id" | grep -q 'bk.lost.*0-0 3-3 6-6'
	bk-ledger check --deep
	[ "$(bk-read --range 1:2 x)" = $'2\n3' ]
}

# bats test_tags=slow
@test "--lose-entries closes an open ledger from its one remaining replica" {
	start_cluster 5
	mkfifo pipe
	exec 6<>pipe
	# shellcheck disable=SC2016 # for the inner shell
	start add sh -c 'exec bk-add -E 3 -W 3 -A 2 -o "%e\n" x <pipe 6>&-'
	seq 1 50 >&6
	wait_until 60 grep -qx 49 add.out
	stop add KILL
	exec 6>&-
	mapfile -t original < <(members x)
	id=$(bk-ledger list x -o '%l\n')
	# The ack quorum may not include the third bookie, so wait until it has
	# every entry.
	has_all() { bk-read --unconfirmed --bookie "${original[2]}" "$id" |
	    grep -qx 50; }
	wait_until 60 has_all
	lose "${original[0]}"
	lose "${original[1]}"
	run -75 bk-ledger close "$id"
	run -0 bk-ledger recover -y --lose-entries "$id"
	[ "${lines[0]}" = "$id	50-	lost" ]
	bk-ledger show "$id" | grep -q 'bk.lost.end.*49'
	[ "$(bk-read x)" = "$(seq 1 50)" ]
}

@test "--retire moves a running bookie's replicas, stops it and deletes its cookie" {
	start_cluster 3
	seq 1 2000 >lines
	bk-add -E 2 -W 2 -A 2 x <lines
	mapfile -t original < <(members x)
	b=${original[0]}
	id=$(bk-ledger list x -o '%l\n')
	[ "$(bk-ledger bookie -n --retire "$b")" = "$id" ]
	run -0 --separate-stderr bk-ledger bookie --retire --wait "$b"
	[ -z "$output" ]
	[ -z "$stderr" ]
	await "$(name_of "$b")"
	[ "$status" -eq 0 ]
	members x >ensemble
	run grep -x "$b" ensemble
	[ "$status" -eq 1 ]
	bk-ledger check --deep
	bk-read --verify x
	bk-read x | cmp - lines
	run -66 bk-ledger bookie --cookie show "$b"
	[ "$(bk-ledger bookies | grep -c .)" -eq 2 ]
	run -64 bk-ledger bookie --wait "$b"
}

@test "--retire moves the replicas of a bookie that is down" {
	start_cluster 3
	seq 1 200 | bk-add -E 2 -W 2 -A 2 x
	mapfile -t original < <(members x)
	lose "${original[0]}"
	bk-ledger bookie --retire --wait "${original[0]}"
	run -66 bk-ledger bookie --cookie show "${original[0]}"
	bk-ledger check --deep
}

# bats test_tags=ci
@test "--rename gives a bookie a new id and keeps its replicas" {
	start_cluster 3
	seq 500 | bk-add -E 3 -W 3 -A 3 numbers
	local old
	old=$(id_of b1)
	run -77 bk-ledger bookie --rename first "$old"
	lose "$old"
	run -77 bk-ledger bookie --rename "$(id_of b2)" "$old"
	run -66 bk-ledger bookie --rename b9 nobody
	run -0 bk-ledger bookie -n --rename first "$old"
	[ "$output" = "$(bk-ledger list numbers -o '%l\n')" ]
	bk-ledger bookie --rename first "$old"
	run -73 bk-ledger bookie --rename second "$old"
	members numbers | grep -qx first

	run -78 timeout 60 bk-bookied --listen "127.0.0.1:${port[b1]}" \
	    --journal "$dir/b1/journal" --data "$dir/b1/data"
	start_bookie b1 --id first
	bk-ledger check
	seq 500 | cmp - <(bk-read --bookie first numbers)
	stop b1
	start_bookie b1 --id first

	# A bookie that reuses the old id is a new bookie and cannot take the
	# new id.
	start_bookie b4 --id "$old"
	stop b1
	run -78 timeout 60 bk-bookied --listen "127.0.0.1:${port[b1]}" \
	    --journal "$dir/b4/journal" --data "$dir/b4/data" --id first
}

@test "writers and repairs place replicas in different racks" {
	for n in 1 2 3 4; do
		launch_bookie b$n --rack "/rack$((n % 2))" --session-timeout 5s
	done
	for n in 1 2 3 4; do await_ready b$n; done
	racks() {
		local b
		for b in $(members "$1"); do
			n=$(name_of "$b")
			echo $((${n#b} % 2))
		done | sort -u | wc -l
	}
	for i in 1 2 3 4 5 6 7 8; do
		echo "$i" | bk-add -E 2 -W 2 -A 2 "x$i"
		[ "$(racks "x$i")" -eq 2 ]
	done
	lose "$(members x1 | head -n 1)"
	bk-ledger replicate
	bk-ledger check
	for i in 1 2 3 4 5 6 7 8; do
		[ "$(racks "x$i")" -eq 2 ]
	done
}

# bats test_tags=ci
@test "check reports replicas that share a rack, and replicate moves one" {
	for n in 1 2; do launch_bookie b$n --rack /one; done
	for n in 1 2; do await_ready b$n; done
	seq 1000 | bk-add -E 2 -W 2 -A 2 numbers
	run -0 bk-ledger check
	start_bookie b3 --rack /two
	wait_until 60 eval '[ "$(bk-ledger bookies | grep -c writable)" -eq 3 ]'
	run -1 bk-ledger check numbers
	[[ $output = *"0-999"*"2 of 2 copies in one rack"*"replicate numbers" ]]
	bk-ledger replicate numbers
	run -0 bk-ledger check
	[ -z "$output" ]
	members numbers | grep -qF "$(id_of b3)"
	seq 1000 | cmp - <(bk-read --verify numbers; bk-read numbers)
}
