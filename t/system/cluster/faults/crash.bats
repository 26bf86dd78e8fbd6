#!/usr/bin/env bats
# Bookies are killed at random moments under load. Every acknowledged entry
# stays readable, and the bookies restart without manual repair.
# limit: 420 s

load ../../../lib/shell/common

# feed NAME OPTION...: adds numbered lines until the file "enough" exists.
feed() {
	local name=$1
	shift
	perl -e '$| = 1;
	    for (my $i = 1; !-e "enough"; $i += 200) {
		print join("\n", $i .. $i + 199), "\n";
		select undef, undef, undef, 0.01;
	    }' | bk-add -E 3 -W 3 -A 2 "$@" "$name"
}

all_are_writable() {
	[ "$(bk-ledger bookies | grep -c writable)" -eq 3 ]
}

# kill_once MILLISECONDS: waits that long, then kills and restarts a random
# bookie.
kill_once() {
	local victim=b$((RANDOM % 3 + 1))
	sleep "$(printf '0.%03d' "$1")"
	stop $victim KILL
	start_bookie $victim
}

# bats test_tags=slow
@test "50 kills of a bookie under load lose no acknowledged entry" {
	new_cluster
	start_bookies 3
	for round in $(seq 50); do
		wait_until 60 all_are_writable
		rm -f add.out
		start add feed "load$round" -o '%s\n'
		wait_until 60 test -s add.out
		kill_once $((RANDOM % 300))
		touch enough
		await add
		[ "$status" -eq 0 ] || fail "round $round: bk-add exited $status"
		bk-read "load$round" | cmp - add.out ||
		    fail "round $round: the log differs from the acknowledged lines"
		bk-ledger delete -y "load$round" >/dev/null
		rm -f enough
	done
}

# bats test_tags=ci
@test "no entry is lost when all bookies are killed and restarted" {
	new_cluster
	start_bookies 3
	seq 1 50000 | bk-add -E 3 -W 3 -A 2 all
	for b in b1 b2 b3; do stop $b KILL; done
	start_bookies 3
	bk-read all | cmp - <(seq 1 50000)
}

# bats test_tags=slow
@test "a killed bookie with two journal and two data directories loses no entry" {
	local more=(--journal "$dir/b1/journal2" --data "$dir/b1/data2"
	    --memory 2M --journal-size 1M)
	new_cluster
	start_bookie b1 "${more[@]}"
	for round in 1 2 3 4; do
		rm -f add.out
		start add bk-add -E 1 -W 1 -A 1 -o '%s\n' "w$round" \
		    <(base64 /dev/urandom)
		wait_until 60 is_larger_than 8000000 add.out
		stop b1 KILL
		stop add KILL
		start_bookie b1 "${more[@]}"
		bk-ledger close "w$round" >/dev/null
		sed '$d' add.out >"acked$round"
	done
	for round in 1 2 3 4; do
		bk-read "w$round" | head -n "$(wc -l <"acked$round")" |
		    cmp - "acked$round"
	done
	compgen -G "$dir/b1/journal/*/journal.*"
	compgen -G "$dir/b1/journal2/*/journal.*"
	compgen -G "$dir/b1/data/*/*.log"
	compgen -G "$dir/b1/data2/*/*.log"
}

is_larger_than() {
	[ "$(stat -c %s "$2")" -gt "$1" ]
}
