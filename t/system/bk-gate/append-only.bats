#!/usr/bin/env bats
# The bookies' rules for a key that may only append, tested with raw requests.
# stores: local zk
# files: in memory
# bats file_tags=quick

# shellcheck disable=SC2154 # variables of common.bash and rules.bash
load ../../lib/shell/common
load ../../lib/shell/gate
load rules

@test "a bookie that missed the entries of a closed ledger accepts none from the machine" {
	two_machines 3
	stop b3
	open_ledger
	closes OK 2
	start_bookie b3
	answers EFENCED "load $open" "add $b3 $open - -1 0 $now x"
	answers EIO "load $open" "add $b3 $open r -1 0 $now x"
	answers EIO "load $open" "add $b3 $open rb -1 0 $now x"
	answers ENOENTRY "load $open" "read $b3 $open - 0"
}

@test "a bookie notices that a ledger was closed" {
	two_machines
	open_ledger
	closes OK 2
	local entry=2
	is_refused() {
		entry=$((entry + 1))
		[ "$(raw "load $open" "add $b1 $open r 2 $entry $((now + 2000)) x")" = EIO ]
	}
	wait_until 10 is_refused || fail 'the bookie still accepts entries'
}

@test "a recovery add replaces no entry, whatever the digest" {
	two_machines
	open_ledger 'field digest 4'
	# Without a digest, a payload of this length takes the place of an HMAC.
	answers EIO "load $open" "add $b1 $open - 2 3 $((now + 2000)) original-twenty-byte" \
	    "add $b1 $open r 1 3 $((now + 2000)) replaced-twenty-byte"
	closes OK 3
	has_lines '1 2 3 a b c original-twenty-byte'
}

@test "a recovery may write an entry back with another LAC, whatever the digest" {
	local digest
	two_machines
	for digest in 1 2 3 4; do
		new_ledger "field digest $digest"
		answers OK "load $new" "append $chain $new" "add $b1 $new - -1 0 $now a" \
		    "add $b1 $new - -1 1 $now b" "add $b1 $new r 0 1 $now b"
		answers EIO "load $new" "add $b1 $new r 0 1 $now c"
		open=$new closes OK 1
	done
}

@test "a repeated entry does not lower the stored LAC" {
	two_machines
	new_ledger
	answers OK "append $chain $new" "load $new" "add $b1 $new b -1 0 $now a" \
	    "add $b1 $new b 0 1 $now b"
	stop b1
	start_bookie b1
	answers OK "load $new" "add $b1 $new rb -1 1 $now b" "add $b1 $new r -1 1 $now b"
	answers EACCESS "load $new" 'field state 3' "set $new ."
}

@test "neither a new entry nor an explicit LAC lowers the LAC" {
	two_machines
	new_ledger
	answers OK "append $chain $new" "load $new" "add $b1 $new - -1 0 $now a" \
	    "add $b1 $new - 0 1 $now b" "add $b1 $new - -1 2 $now c"
	answers EACCESS "load $new" "key bk.parked 1\\s0\\s0\\s1\\s1\\s1\\s1" "set $new ."
	answers OK "load $new" "lac $b1 $new - -1"
	open=$new
	closes EACCESS -1
}

@test "entries and LACs need a valid digest" {
	two_machines
	open_ledger
	answers EBADREQ "load $open" "add $b1 $open c 2 3 $((now + 2000)) d"
	answers EBADREQ "load $open" "add $b1 $open cb 2 3 $((now + 2000)) d"
	answers EBADREQ "load $open" "lac $b1 $open c 2"
}

@test "entries that do not exist can be neither confirmed nor skipped" {
	two_machines
	open_ledger
	answers EBADREQ "load $open" "add $b1 $open - 9 3 $((now + 2000)) d"
	answers EBADREQ "load $open" "lac $b1 $open - 9"
	answers ETOOMANY "load $open" "add $b1 $open - 8 9 $((now + 2000)) d"
	new_ledger
	answers ETOOMANY "load $new" "add $b1 $new r 0 1 $now d"
	has_lines '1 2 3 a b c'
}

@test "an entry cannot be older than the earlier ones, even after a restart" {
	two_machines
	open_ledger
	answers EBADREQ "load $open" "add $b1 $open - 2 3 $((now + 1999)) d"
	answers EBADREQ "load $open" "add $b1 $open b 2 3 0 d"
	stop b1
	start_bookie b1
	answers EBADREQ "load $open" "add $b1 $open - 2 3 1 d"
	has_lines 'b c' "$(since $((now + 1000)))"
}

@test "an entry in a gap cannot be older than those before the gap" {
	two_machines 3
	open_ledger
	answers OK "load $open" "add $b1 $open - 2 9 $((now + 2000)) z" \
	    "add $b1 $open r -1 0 $now a"
	answers EBADREQ "load $open" "add $b1 $open - 2 5 1 d"
}

@test "unsorted entries stay within the ledger's lag" {
	two_machines
	open_ledger 'key bk.chain' "key bk.lag.chain $chain" 'key bk.lag 60000'
	answers EBADREQ "load $open" "add $b1 $open - 2 3 $((now - 58000)) d" \
	    "add $b1 $open - 3 4 $((now - 58001)) e"
}

@test "a machine cannot give a ledger another master key" {
	two_machines
	new_ledger
	answers EACCESS "load $new" "add $b1 $new k -1 0 $now a"
}

@test "a second fragment on the same bookie permits no gap" {
	two_machines
	open_ledger
	answers OK "load $open" "fragment 1 3 $b1" "set $open ."
	# After a restart, the bookie cannot use the earlier metadata.
	stop b1
	start_bookie b1
	answers EBADREQ "load $open" "lac $b1 $open - 1000000"
	answers ETOOMANY "load $open" "add $b1 $open - 2 9 $((now + 2000)) d"
	closes EACCESS 1000000
	has_lines '1 2 3 a b c'
}

@test "a deleted ledger is neither served nor reported as a missing right" {
	two_machines
	bk-ledger delete -y app.db
	stop b1
	start_bookie b1
	answers ENOLEDGER "load $closed" "read $b1 $db_ledger - 0"
	answers EFENCED "load $closed" "add $b1 $db_ledger r -1 0 $now x"
}

@test "an entry cannot state a negative length, but may state a smaller one" {
	two_machines
	open_ledger
	local flags
	for flags in - b r rb; do
		answers EBADREQ "load $open" "add $b1 $open $flags 2 3 $((now + 2000)) d -7"
	done
	answers EBADREQ "load $open" "add $b1 $open b 2 3 $((now + 2000)) d 9223372036854775807"
	answers OK "load $open" "add $b1 $open - 2 3 $((now + 2000)) d 100" \
	    "add $b1 $open b 3 4 $((now + 2000)) e 1"
}
