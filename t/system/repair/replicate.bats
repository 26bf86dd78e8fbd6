#!/usr/bin/env bats
# Copies that are lost are made again: bk-ledger check, replicate, and what is
# given up on purpose, with real bookies.
# stores: local zk
# limit: 400 s

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and of lib
load ../../lib/shell/common

setup() {
	enter_own_folder
	new_cluster
}

# name_of ID: what the bookie with this id was started as.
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

# members OF: the bookies of its last stretch, one a line.
members() {
	bk-ledger list "$1" -o '%b\n' | tail -n 1 | tr , '\n'
}

gone() {
	local all
	all=$(bk-ledger bookies -o '%i %s %m\n') &&
	    ! grep -q "^$1 .*[ey]\$" <<<"$all"
}

# lose ID: that bookie is killed, and its registration has ended.
lose() {
	local name
	name=$(name_of "$1")
	stop "$name" KILL
	wait_until 60 gone "$1"
}

# bookies N: b1 to bN, which are known to be gone soon after they are killed.
bookies() {
	start_bookies "$1" --session-timeout 5s
}

# copies LEDGER ENTRIES BOOKIE...: each of them gives every one of the entries.
copies() {
	local ledger=$1 entries=$2 b
	shift 2
	for b; do
		bk-read --bookie "$b" "$ledger" | cmp - "$entries" || return
	done
}

@test "a lost bookie's copies are made again, byte for byte" {
	bookies 4
	seq 1 20000 >lines
	bk-add -E 3 -W 3 -A 2 lines-of-log <lines
	id=$(bk-ledger list -o '%l\n')
	mapfile -t was < <(members lines-of-log)
	lose "${was[0]}"
	run -1 bk-ledger check
	[[ $output == *"2 of 3 copies"*"${was[0]}"*"mend: bk-ledger replicate $id" ]]
	run -1 bk-ledger replicate -n lines-of-log
	[[ $output == *"mend: bk-ledger replicate lines-of-log" ]]
	run -0 --separate-stderr bk-ledger replicate lines-of-log
	[ -z "$output" ]
	[ -z "$stderr" ]
	run -0 bk-ledger check --deep
	mapfile -t now < <(members lines-of-log)
	[ "${now[1]} ${now[2]}" = "${was[1]} ${was[2]}" ]
	[ "${now[0]}" != "${was[0]}" ]
	copies "$id" lines "${now[@]}"
	bk-read --verify lines-of-log
	bk-read lines-of-log | cmp - lines
	# It comes back, and nothing asks for what it still has.
	start_bookie "$(name_of "${was[0]}")"
	bk-ledger check --deep
}

@test "two of three copies are lost; striping; without an operand all is mended" {
	bookies 6
	seq 1 3000 >lines
	bk-add -E 4 -W 3 -A 2 a <lines
	bk-add -E 4 -W 3 -A 2 b <lines
	mapfile -t was < <(members a)
	lose "${was[1]}"
	lose "${was[2]}"
	run -1 bk-ledger check a
	[[ $output == *"1 of 3 copies"* ]]
	bk-ledger replicate
	bk-ledger check --deep
	bk-read --verify a
	bk-read a | cmp - lines
	bk-read --verify b
	bk-read b | cmp - lines
}

# written NAME: how many bytes the bookie has written since it started.
written() {
	sed -n 's/^wchar: //p' "/proc/${pid[$1]}/io"
}

@test "two repairers at once, and one that is killed again and again" {
	bookies 4
	head -c 30000000 /dev/urandom | base64 -w 1000 >lines
	bk-add -E 3 -W 3 -A 2 big <lines
	mapfile -t was < <(members big)
	lose "${was[2]}"
	for spare in b1 b2 b3 b4; do
		[[ ${was[*]} = *":${port[$spare]}"* ]] || break
	done
	before=$(written "$spare")
	begun() { [ "$(written "$spare")" -gt $((before + 1000000)) ]; }
	for i in 1 2 3; do
		start "r$i" bk-ledger replicate --rate 1M big
		[ "$i" -gt 1 ] || wait_until 60 begun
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

@test "a bookie dies while it is copied to" {
	bookies 5
	head -c 20000000 /dev/urandom | base64 -w 1000 >lines
	bk-add -E 2 -W 2 -A 2 big <lines
	id=$(bk-ledger list -o '%l\n')
	begins() {
		bk-read --bookie "127.0.0.1:${port[$1]}" --range 0:0 "$id" \
		    >/dev/null 2>&1
	}
	without=()
	for n in b1 b2 b3 b4 b5; do
		if begins "$n"; then old=$n; else without+=("$n"); fi
	done
	lose "127.0.0.1:${port[$old]}"
	declare -A before
	for n in "${without[@]}"; do before[$n]=$(written "$n"); done
	start mend bk-ledger replicate -v --grace 1s --rate 5M big
	# Who is being copied to has some of it by now.
	target() {
		for new in "${without[@]}"; do
			[ "$(written "$new")" -lt $((before[$new] + 1000000)) ] ||
			    return 0
		done
		return 1
	}
	wait_until 60 target
	stop "$new" KILL
	await_long() { has_ended "${pid[mend]}"; }
	wait_until 90 await_long
	await mend
	[ "$status" -eq 0 ]
	bk-ledger check --deep
	bk-read --verify big
	bk-read big | cmp - lines
}

@test "too few bookies: it says so, with 69, and nothing is changed" {
	bookies 3
	seq 1 100 | bk-add -E 3 -W 3 -A 2 x
	mapfile -t was < <(members x)
	lose "${was[1]}"
	bk-ledger dump >before
	run -69 --separate-stderr bk-ledger replicate x
	[ "${#stderr_lines[@]}" -eq 1 ]
	[[ $stderr == *"not enough bookies"* ]]
	bk-ledger dump | cmp - before
	start_bookie "$(name_of "${was[1]}")"
	bk-ledger replicate x
	bk-ledger check x
}

@test "an open ledger of a dead writer is closed and mended after the grace" {
	bookies 4
	mkfifo pipe
	exec 6<>pipe
	# shellcheck disable=SC2016 # for the inner shell
	start add sh -c 'exec bk-add -E 2 -W 2 -A 2 -o "%e\n" x <pipe 6>&-'
	seq 1 50 >&6
	wait_until 60 grep -qx 49 add.out
	stop add KILL
	exec 6>&-
	mapfile -t was < <(members x)
	lose "${was[0]}"
	run -1 bk-ledger check x
	[[ $output == *"mend: bk-ledger replicate x" ]]
	bk-ledger replicate --grace 1s x
	[ "$(bk-ledger list x -o '%S %e\n')" = "CLOSED 49" ]
	bk-ledger check --deep
	bk-read --verify x
	[ "$(bk-read x)" = "$(seq 1 50)" ]
}

@test "a living writer is not disturbed" {
	bookies 4
	mkfifo pipe
	exec 6<>pipe
	# shellcheck disable=SC2016 # for the inner shell
	start add sh -c 'exec bk-add -E 2 -W 2 -A 2 -o "%e\n" x <pipe 6>&-'
	seq 1 50 >&6
	wait_until 60 grep -qx 49 add.out
	mapfile -t was < <(members x)
	lose "${was[0]}"
	start mend bk-ledger replicate --grace 30s x
	seq 51 100 >&6
	await mend
	[ "$status" -eq 0 ]
	seq 101 150 >&6
	wait_until 60 grep -qx 149 add.out
	exec 6>&-
	await add
	[ "$status" -eq 0 ]
	bk-ledger check --deep
	bk-read --verify x
	[ "$(bk-read x)" = "$(seq 1 150)" ]
}

@test "what has no copy left is given up only when told, and recorded" {
	bookies 5
	seq 1 300 | bk-add -E 3 -W 2 -A 2 x
	id=$(bk-ledger list -o '%l\n')
	mapfile -t was < <(members x)
	lose "${was[0]}"
	lose "${was[1]}"
	run -1 bk-ledger check x
	[[ $output == *"0 of 2 copies"*"give up: bk-ledger recover --lose-entries $id" ]]
	run -1 --separate-stderr bk-ledger replicate x
	[[ $stderr == *"no good copy is left"*"--lose-entries $id" ]]
	run -64 bk-ledger recover --lose-entries "$id" </dev/null
	run -1 bk-ledger recover -n --lose-entries "$id"
	run -0 bk-ledger recover -y --lose-entries "$id"
	[ "${lines[0]}" = "$id	0-0	lost" ]
	[ "${#lines[@]}" -eq 100 ]
	bk-ledger show "$id" | grep -q 'bk.lost.*0-0 3-3 6-6'
	bk-ledger check --deep
	[ "$(bk-read --range 1:2 x)" = $'2\n3' ]
}

@test "an open ledger whose bookies are gone is closed by what is left" {
	bookies 5
	mkfifo pipe
	exec 6<>pipe
	# shellcheck disable=SC2016 # for the inner shell
	start add sh -c 'exec bk-add -E 3 -W 3 -A 2 -o "%e\n" x <pipe 6>&-'
	seq 1 50 >&6
	wait_until 60 grep -qx 49 add.out
	stop add KILL
	exec 6>&-
	mapfile -t was < <(members x)
	id=$(bk-ledger list x -o '%l\n')
	# The last one may lag behind; it is made to have all.
	all() { bk-read --unconfirmed --bookie "${was[2]}" "$id" |
	    grep -qx 50; }
	wait_until 60 all
	lose "${was[0]}"
	lose "${was[1]}"
	run -75 bk-ledger close "$id"
	run -0 bk-ledger recover -y --lose-entries "$id"
	[ "${lines[0]}" = "$id	50-	lost" ]
	bk-ledger show "$id" | grep -q 'bk.lost.end.*49'
	[ "$(bk-read x)" = "$(seq 1 50)" ]
}

@test "a bookie is retired: emptied while it serves, then gone with its cookie" {
	bookies 3
	seq 1 2000 >lines
	bk-add -E 2 -W 2 -A 2 x <lines
	mapfile -t was < <(members x)
	b=${was[0]}
	id=$(bk-ledger list x -o '%l\n')
	[ "$(bk-ledger bookie -n --retire "$b")" = "$id" ]
	run -0 --separate-stderr bk-ledger bookie --retire --wait "$b"
	[ -z "$output" ]
	[ -z "$stderr" ]
	await "$(name_of "$b")"
	[ "$status" -eq 0 ]
	members x >now
	run grep -x "$b" now
	[ "$status" -eq 1 ]
	bk-ledger check --deep
	bk-read --verify x
	bk-read x | cmp - lines
	run -66 bk-ledger bookie --cookie show "$b"
	[ "$(bk-ledger bookies | grep -c .)" -eq 2 ]
	run -64 bk-ledger bookie --wait "$b"
}

@test "a bookie that is down is retired; too few others, and it is not" {
	bookies 3
	seq 1 200 | bk-add -E 2 -W 2 -A 2 x
	mapfile -t was < <(members x)
	lose "${was[0]}"
	bk-ledger bookie --retire --wait "${was[0]}"
	run -66 bk-ledger bookie --cookie show "${was[0]}"
	bk-ledger check --deep
	run -69 bk-ledger bookie --retire --wait "${was[1]}"
	bk-ledger bookie --cookie show "${was[1]}" >cookie
	bk-ledger bookie "${was[1]}" | grep -qx "ordered	retire"
	bk-ledger check --deep
}

@test "a bookie is renamed: the same copies under another id" {
	bookies 3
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

	# Whoever takes the old id is a new bookie, and nobody else.
	start_bookie b4 --id "$old"
	stop b1
	run -78 timeout 60 bk-bookied --listen "127.0.0.1:${port[b1]}" \
	    --journal "$dir/b4/journal" --data "$dir/b4/data" --id first
}

@test "copies are in different racks, where bookies say theirs" {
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

@test "copies that are all in one rack are named, and moved by replicate" {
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
