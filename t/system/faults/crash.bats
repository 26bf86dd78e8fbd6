#!/usr/bin/env bats
# kill -9 of bookies and writers at random times under load: what was
# acknowledged is read back, and the next start needs no hand.
# limit: 420 s

# shellcheck disable=SC2154 # variables of lib
load ../../lib/shell/common

# feed NAME OPTION...: lines into bk-add until the file "enough" is there.
feed() {
	local name=$1
	shift
	(
		i=0
		until [ -e enough ]; do
			seq $((i * 500 + 1)) $((i * 500 + 500))
			i=$((i + 1))
			sleep 0.005
		done
	) | bk-add -E 3 -W 3 -A 2 "$@" "$name"
}

all_listed() {
	[ "$(bk-ledger bookies | grep -c writable)" -eq 3 ]
}

# One round: bk-add in the background, one bookie killed and started again.
# $1 is how long to wait before the kill, in milliseconds.
kill_once() {
	local victim=b$((RANDOM % 3 + 1))
	sleep "$(printf '0.%03d' "$1")"
	stop $victim KILL
	start_bookie $victim
}

@test "50 kills of a bookie under load lose no acknowledged entry" {
	new_cluster
	start_bookies 3
	for round in $(seq 50); do
		wait_until 60 all_listed
		rm -f add.out
		start add feed "load$round" -o '%s\n'
		wait_until 60 test -s add.out
		kill_once $((RANDOM % 300))
		touch enough
		await add
		[ "$status" -eq 0 ] || fail "round $round: bk-add ends with $status"
		bk-read "load$round" | cmp - add.out || fail "round $round"
		bk-ledger delete -y "load$round" >/dev/null
		rm -f enough
	done
}

@test "all bookies killed and started again keep everything" {
	new_cluster
	start_bookies 3
	seq 1 200000 | bk-add -E 3 -W 3 -A 2 all
	for b in b1 b2 b3; do stop $b KILL; done
	start_bookies 3
	bk-read all | cmp - <(seq 1 200000)
}

@test "a bookie with two directories for each kind of file keeps everything" {
	local more=(--journal "$dir/b1/journal2" --data "$dir/b1/data2"
	    --memory 2M --journal-size 1M)
	new_cluster
	start_bookie b1 "${more[@]}"
	seq 20000000 >numbers
	for round in 1 2 3 4; do
		rm -f add.out
		start add bk-add -E 1 -W 1 -A 1 -o '%s\n' "w$round" numbers
		wait_until 60 larger 2000000 add.out
		stop b1 KILL
		stop add KILL
		start_bookie b1 "${more[@]}"
		bk-ledger close "w$round" >/dev/null
		sed '$d' add.out >"told$round"
	done
	for round in 1 2 3 4; do
		bk-read "w$round" | head -n "$(wc -l <"told$round")" |
		    cmp - "told$round"
	done
	compgen -G "$dir/b1/journal/*/journal.*"
	compgen -G "$dir/b1/journal2/*/journal.*"
	compgen -G "$dir/b1/data/*/*.log"
	compgen -G "$dir/b1/data2/*/*.log"
}

larger() {
	[ "$(stat -c %s "$2")" -gt "$1" ]
}
