#!/usr/bin/env bats
# bk-ledger export and import, and the listing of bk-ledger logs.
# stores: local zk
# files: in memory

load ../../lib/shell/common
load ../../lib/shell/damage

setup() {
	enter_own_folder
	new_cluster
	start_bookie b1
}

add() {
	bk-add -E 1 -W 1 -A 1 "$@"
}

# same A B [OPTION...]: both logs have the same entries, times and settings.
same() {
	local what='del(.name, .chain, .ledgers, .first, .state, .holder)'
	cmp <(bk-read -o '%T %e %s\n' "${@:3}" "$1") <(bk-read -o '%T %e %s\n' "${@:3}" "$2")
	cmp <(bk-ledger show -J "$1" | jq "$what") <(bk-ledger show -J "$2" | jq "$what")
}

has_entries() {
	[ "$(bk-ledger logs -o '%e' "$1")" = "$2" ]
}

ledger_count_is() {
	[ "$(bk-ledger list | wc -l)" -eq "$1" ]
}

# live_writer NAME: starts a writer that stores what is written to descriptor 7.
live_writer() {
	mkfifo pipe
	exec 7<>pipe
	start writer sh -c "exec bk-add -E 1 -W 1 -A 1 -o '%s\n' $1 <pipe 7>&-"
}

# bats test_tags=ci
@test "logs and du include the open ledger of a live log" {
	seq 1 9 | add app
	bk-ledger create -E 1 -W 1 -A 1 --keep-time 30d --keep-size 1G empty
	live_writer app
	seq 10 99 >&7
	wait_until 30 has_entries app 99
	[ "$(bk-ledger du -o '%s %L %N' app)" = '189 189 2' ]
	bk-ledger logs -J app | jq -e --argjson first "$(bk-read -c 1 -J app | jq .ts)" \
	    --argjson last "$(bk-read -n 1 -J app | jq .ts)" --arg pid "${pid[writer]}" '
	    .size == 189 and .first_ts == $first and .last_ts == $last and
	    .retention == "none" and (.writer | contains($pid))'
	[ "$(bk-ledger logs | tail -n 1)" = $'empty\t0\t0\t\t\ttime=30d,size=1G\t' ]
	run -66 bk-ledger logs app missing
	stop writer KILL
	stop b1
	run -69 bk-ledger du app
	[[ $output = *'omit 1 open ledger'*$'app\t9\t2' ]]
	run -69 bk-ledger logs app
	[[ $output = *'the figures omit ledger'*$'app\t9\t9\t'* ]]
}

# bats test_tags=ci
@test "a log keeps its entries, times and settings" {
	seq 1 30000 | add --roll-size 50k app
	add app </dev/null
	{ echo; head -c 1000000 /dev/urandom | base64 -w 0; echo; } | add --digest hmac app
	bk-ledger set --keep-time 30d --keep-count 9 app
	bk-ledger truncate -y --count 4 app
	bk-ledger export app | bk-ledger import copy
	same app copy
	cmp <(bk-ledger list -o '%e %L %d %c\n' app) <(bk-ledger list -o '%e %L %d %c\n' copy)
	cmp <(bk-ledger logs app | cut -f 2-) <(bk-ledger logs copy | cut -f 2-)
	echo more | add copy
	[ "$(bk-read -n 1 copy)" = more ]
}

# bats test_tags=ci
@test "an encrypted log moves without its key, and its shipper resumes" {
	bk-ledger keygen key
	install -m 600 <(echo hunter2) pw
	seq 1 100 >app.log
	bk-ship -E 1 --seal key --password-file pw app app.log
	(umask 077; bk-ledger export app >saved)
	export BK_CLUSTER=local:$dir/other
	start_bookie b2
	add -m x unrelated
	bk-ledger import first <saved
	bk-ledger export first | bk-ledger import app
	seq 101 200 >>app.log
	bk-ship -E 1 --seal key --password-file pw app app.log
	bk-read --seal key app | cmp - app.log
	bk-read --seal key --verify app
	run -77 bk-read app
	run -77 bk-add --seal key -m x app
}

@test "an export has every acknowledged entry of a writer that runs or was killed" {
	live_writer app
	seq 1 50 >&7
	wait_until 30 has_entries app 50
	bk-ledger export app | bk-ledger import early
	same app early
	echo 51 >&7
	await_text writer.out '^51$'
	stop writer KILL
	bk-ledger export app | bk-ledger import late
	bk-read late | cmp - <(seq 1 51)
}

# A writer that has crashed on another machine looks the same until its lock expires.
# bats test_tags=ci
@test "an export has the acknowledged entries that the lock's owner has not confirmed" {
	mkfifo acknowledged
	exec 8<>acknowledged
	live_writer 'app >acknowledged'
	# An idle writer confirms its last entry after 20 ms, so this must be quick.
	start freezer sh -c "grep -q -x 50 <&8 && kill -STOP ${pid[writer]}"
	seq 1 50 >&7
	await freezer
	suspend_process writer
	bk-ledger export app | bk-ledger import copy
	bk-read copy | cmp - <(seq 1 50)
	stop writer KILL
}

@test "an export ends although the writer continues" {
	live_writer app
	start numbers sh -c 'i=0; while echo $((i += 1)); do :; done >&7'
	await_text writer.out '^1000$'
	bk-ledger export app >saved
	stop numbers
	bk-ledger import copy <saved
	bk-read copy >lines
	[ "$(wc -l <lines)" -ge 1000 ]
	seq "$(wc -l <lines)" | cmp - lines
}

# bats test_tags=store:local,ci
@test "a truncated or damaged export is refused, and leaves nothing" {
	local at size
	seq 1 20 | add --roll-size 20 app
	bk-ledger export app >saved
	bk-ledger list >before
	size=$(wc -c <saved)
	for at in 0 5 12 100 $((size / 2)) $((size - 9)) $((size - 1)); do
		run -65 bk-ledger import copy < <(head -c $at saved)
		[[ $output = *"truncated after $at bytes" ]]
	done
	for ((at = 12; at < size; at += 41)); do
		run -65 bk-ledger import -n copy < <(head -c $at saved; printf '\376'; tail -c +$((at + 2)) saved)
	done
	run -65 bk-ledger import copy < <(cat saved saved)
	run -65 bk-ledger import copy < <(bk-ledger dump)
	run -65 bk-ledger import copy < <(gzip <saved)
	[[ $output = *'must be decompressed first' ]]
	run -78 bk-ledger import copy < <(printf 'bkexport\0\0\0\3')
	bk-ledger import -n copy <saved
	run -66 bk-read copy
	bk-ledger list | cmp - before
	run -74 sh -c 'bk-ledger export app >/dev/full'
}

# bats test_tags=ci
@test "an import can be repeated at any point, and overwrites no log" {
	seq 1 20 | add --roll-size 16 app
	ledger_count_is 2
	bk-ledger export app >saved
	mkfifo pipe
	exec 7<>pipe
	for name in killed overtaken; do
		start $name sh -c 'exec bk-ledger import copy <pipe 7>&-'
		head -c -9 saved >&7
		wait_until 30 sh -c "bk-ledger list --open | grep -q '^[0-9]' &&
		    ! bk-ledger list --open | cmp -s - seen"
		wait_until 30 sh -c 'bk-ledger list --closed --orphans | grep -q .'
		wait_until 30 ledger_count_is 4
		run -66 bk-read copy
		[ $name != killed ] || stop killed KILL
		bk-ledger list --open >seen
	done
	bk-ledger import copy <saved
	tail -c 9 saved >&7
	exec 7>&-
	await overtaken
	[ "$status" -eq 75 ]
	run -0 bk-ledger import copy <saved
	[[ $output = *'already been imported'* ]]
	run -73 bk-ledger import app <saved
	same app copy
	ledger_count_is 4
}

@test "a repeated import frees the ledgers of the first, even if the name is taken" {
	seq 1 20 | add --roll-size 16 app
	bk-ledger export app >saved
	mkfifo pipe
	exec 7<>pipe
	start killed sh -c 'exec bk-ledger import copy <pipe 7>&-'
	head -c -9 saved >&7
	wait_until 30 ledger_count_is 4
	stop killed KILL
	add -m mine copy
	run -73 bk-ledger import -n copy <saved
	ledger_count_is 5
	run -73 bk-ledger import copy <saved
	ledger_count_is 3
	[ "$(bk-read copy)" = mine ]
}

# bats test_tags=store:local,quick
@test "import refuses entries that would expire at once, unless --age-limits decides" {
	seq 1 20 | add --roll-size 16 app
	bk-ledger export app >saved
	local before
	before=$(bk-ledger list)
	run -64 bk-ledger import --keep-time 1ms copy <saved
	[[ $output = *'--age-limits keep'*'--age-limits drop'* ]]
	[ "$(bk-ledger list)" = "$before" ]
	run -64 bk-ledger import --age-limits maybe copy <saved
	run -0 bk-ledger import --keep-time 1ms --age-limits drop copy <saved
	[[ $output = *"run 'bk-ledger set --keep-time 1s copy'" ]]
	same app copy
	bk-ledger import --keep-time 1ms --age-limits keep expiring <saved
	[ "$(bk-ledger logs -o %a expiring)" = 1 ]
	prints_nothing bk-ledger import --keep-time 1d recent <saved
	# The age of the last ledger counts from the import.
	add -m line single
	bk-ledger export single | bk-ledger import --keep-time 1ms whole
}

# bats test_tags=store:local
@test "import takes other settings, and warns of what retention will delete" {
	seq 1 20 | add --roll-size 16 app
	bk-ledger export app >saved
	run -0 bk-ledger import --keep-count 1 short <saved
	[[ $output = *'will delete 1 of its 2 ledgers'*'delete the log and import it'* ]]
	bk-ledger delete -y short
	bk-ledger import --keep-count none short <saved
	same app short
	run -69 bk-ledger import -E 2 -W 2 -A 2 wide <saved
	run -66 bk-read wide
}

# bats test_tags=store:local
@test "lost entries remain a gap, and later entries keep their ids" {
	seq 1 100000 | add app
	corrupt b1 49999
	run ! sh -c 'bk-ledger export app >broken'
	run -65 bk-ledger import copy <broken
	give_up
	run -1 sh -c 'bk-ledger export app >saved'
	bk-ledger import copy <saved
	run -1 bk-read copy
	same app copy
	cmp <(bk-ledger list -o '%e %L' app) <(bk-ledger list -o '%e %L' copy)
}

# bats test_tags=store:local
@test "an export of format version 1 is imported" {
	echo "bk-seal-1 $(printf '%064d' 1)" | install -m 600 /dev/stdin key
	bk-ledger import --keep-time none app <"$top/t/lib/data/fuzz/export/sealed"
	bk-read --seal key app | cmp - <(seq 1 6)
}
