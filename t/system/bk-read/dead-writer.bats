#!/usr/bin/env bats
# bk-read prints the last entries of a dead writer that no recovery can drop.
# stores: local
# files: in memory

# shellcheck disable=SC2154 # variables of common.bash
load ../../lib/shell/common
load ../../lib/shell/gate

setup() {
	enter_own_folder
	new_gated_cluster 3
}

bookie() { echo "127.0.0.1:${port[b$1]}"; }
raw() { raw-client "$BK_CLUSTER" "$dir/server.key" "$dir/server.peers"; }

# open_writer OPTION...: starts a writer of app.web that reads descriptor 6, and waits
# until it has confirmed the line "first". Sets $id to its ledger.
open_writer() {
	mkfifo input
	start writer sh -c 'exec bk-add "$@" app.web <input' sh "$@"
	exec 6>input
	echo first >&6
	wait_until 60 sh -c 'bk-read "$@" app.web | grep -qx first' sh "${seal[@]}"
	id=$(bk-ledger list -o '%l\n' app.web | tail -n 1)
}

# plant ENTRY TEXT BOOKIE...: stores an entry of the ledger $id on these bookies only. It
# confirms entry 0, and its time is ENTRY minutes after $later.
later=4000000000
plant() {
	local n
	for n in "${@:3}"; do
		printf 'load %s\nadd %s %s b 0 %s %s %s\n' "$id" "$(bookie "$n")" "$id" "$1" \
		    $(((later + $1 * 60) * 1000)) "$2"
	done | raw >planted
	[ "$(grep -cx OK planted)" -eq $(($# - 2)) ] || fail "$(<planted)"
}

# reads LINES ARGUMENT...: bk-read prints these lines and no warning, and succeeds.
reads() {
	run --separate-stderr -0 timeout 60 bk-read "${@:2}"
	[ "${lines[*]}" = "$1" ] || fail "${*:2}: $output"
	[ -z "$stderr" ] || fail "${*:2}: $stderr"
}

# doubts LINES ARGUMENT...: it prints these lines, and reports that the end is in doubt.
doubts() {
	run --separate-stderr -75 timeout 60 bk-read "${@:2}"
	[ "${lines[*]}" = "$1" ] || fail "${*:2}: $output"
	[[ $stderr = *"ledger $id is unconfirmed"*"'bk-ledger status'" ]]
}

has_printed() { [ "$(xargs <"$1.out")" = "$2" ]; }

@test "every way of reading ends before the first entry that lacks an ack quorum" {
	bk-add -m 'old one' app.web
	bk-add -m other app.db
	open_writer -E 3 -W 3 -A 2
	stop writer KILL
	plant 1 one 1 2 3
	plant 2 two 2 3
	plant 3 three 1
	plant 4 four 1 2 3
	bk-ledger dump >before
	reads 'old one first one two' app.web
	reads 'first one two' "$id"
	reads 'other old one first one two' --match 'app.*'
	reads 'old one other first one two' --match 'app.*' --merge
	reads 'one two' -n 2 app.web
	reads two -n +3 app.web
	reads 'one two' --range 2:9 app.web
	reads two --from "$id:2" app.web
	reads 4 --tally app.web
	reads two --since @$((later + 90)) app.web
	reads '' -q --since @$((later + 150)) --match 'app.*'
	reads one --since @$later --until @$((later + 90)) app.web
	reads 'old one one' --find one --match 'app.*'
	reads two --grep ^t -n 1 app.web
	reads 'first one two' --grep ^one --context 1 app.web
	reads 'old one first one' -c 3 --cursor cursor app.web
	reads two --cursor cursor app.web
	reads '' --cursor cursor app.web
	reads '' -n 0 -c 0 --cursor skipping app.db app.web
	reads '' --cursor skipping app.db app.web
	bk-ledger dump | diff before -
	# The bookies are not fenced.
	plant 5 five 1 2 3
	admit_machine web 'read=app.*'
	[ "$(on web bk-read -n 2 app.web)" = $'one\ntwo' ]
}

@test "an indexed search finds the last entries of a writer that claimed a parked ledger" {
	seq 200000 | bk-add --reuse-ledger -E 3 -W 3 -A 2 app.web
	[ -n "$(bk-ledger index -n app.web)" ]
	bk-ledger index app.web
	prints_nothing bk-ledger index -n app.web
	open_writer --reuse-ledger -E 3 -W 3 -A 2
	stop writer KILL
	plant 200001 'last\s77' 1 3
	reads '77 last 77' --find 77 --match 'app.*'
	reads 'last 77' --find 77 -n 1 app.web
	reads 2 --find 77 --tally app.web
}

@test "followers and cursors continue exactly after the next writer's recovery" {
	open_writer -E 3 -W 3 -A 2
	stop writer KILL
	plant 1 one 1 2
	plant 2 two 1 2 3
	reads 'first one two' --cursor cursor app.web
	start all bk-read -F --match 'app.*'
	start last bk-read -F -n 1 app.web
	wait_until 60 has_printed all 'first one two'
	wait_until 60 has_printed last two
	plant 3 three 1 2
	bk-add -m next app.web
	wait_until 60 has_printed all 'first one two three next'
	wait_until 60 has_printed last 'two three next'
	reads 'three next' --cursor cursor app.web
}

# bats test_tags=quick
@test "an unreachable bookie fails only a read that could select the entries in doubt" {
	open_writer -E 3 -W 3 -A 2
	stop writer KILL
	plant 1 one 1 2
	stop b3 KILL
	reads 'first one' app.web
	plant 2 two 2
	doubts 'first one' app.web
	doubts one -n 1 app.web
	doubts '' --find two app.web
	doubts 'first one' --find one --context 1 app.web
	doubts '' --since @$((later + 90)) --match 'app.*'
	doubts 'first one' --cursor cursor app.web
	doubts '' -n 0 --cursor cursor app.web
	reads one --find one app.web
	reads 'first one' --range 0:1 app.web
	reads 'first one' --until @$((later + 90)) app.web
	reads '' -q --since @$((later + 150)) --match 'app.*'
	reads '' -n 0 app.web
	start_bookie b3
	reads '' --cursor cursor app.web
	plant 2 two 3
	reads two --cursor cursor app.web
}

@test "entries that an unfinished recovery may drop are not printed" {
	open_writer -E 3 -W 3 -A 2
	stop writer KILL
	plant 1 one 1 2 3
	printf 'load %s\nfield state 2\nset %s .\n' "$id" "$id" | raw
	bk-ledger list -o '%S\n' app.web | grep -x IN_RECOVERY
	run --separate-stderr -75 bk-read app.web
	[ "$output" = first ]
	[[ $stderr = *"run 'bk-ledger close'" ]]
	reads first --find first app.web
	bk-ledger close app.web
	reads 'first one' app.web
}

# close_at ENTRY: prints the gate's response if the machine web closes the ledger there.
close_at() {
	printf 'load %s\nfield state 3\nfield last %s\nset %s .\n' "$id" "$1" "$id" |
	    raw-client "bk://$gates" "$dir/web.key" "$dir/client.peers"
}

# bats test_tags=quick
@test "a key that may only append cannot drop the entries that were printed" {
	admit_machine web
	open_writer -E 3 -W 3 -A 2
	stop writer KILL
	plant 1 one 1 2
	plant 2 two 3
	reads 'first one' app.web
	[[ $(close_at 0) = ENOTENOUGH* ]]
	[[ $(close_at 1) = OK* ]]
	reads 'first one' app.web
}

# stores_all BOOKIE: the bookie has the last line of the next case.
stores_all() {
	bk-read "${seal[@]}" --unconfirmed --bookie "$(bookie "$1")" -n 1 app.web 2>/dev/null |
	    grep -qx 500
}

# bats test_tags=quick
@test "the entries of an encrypting writer are printed only after its death" {
	bk-ledger keygen key
	seal=(--seal key)
	open_writer -E 3 -W 3 -A 3 --seal key
	suspend_process b3
	seq 500 >&6
	wait_until 60 stores_all 1
	wait_until 60 stores_all 2
	suspend_process writer
	kill -CONT "${pid[b3]}"
	wait_until 60 stores_all 3
	run --separate-stderr -0 bk-read --seal key app.web
	[ "$output" = first ]
	[[ $stderr = *'if its writer has crashed'* ]]
	stop writer KILL
	reads "first $(seq -s ' ' 500)" --seal key app.web
	reads '499 500' --seal key -n 2 app.web
	reads 250 --seal key --find 250 app.web
}
