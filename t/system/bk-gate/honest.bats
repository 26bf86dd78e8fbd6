#!/usr/bin/env bats
# The writers' tests pass with a key that may only append, and nothing is refused; see
# t/lib/shell/admitted.bash.
# stores: local
# suite: ops
# limit: 300 s

# shellcheck disable=SC2154 # variables of common.bash
load ../../lib/shell/common

# as_admitted FILE [PATTERN]: runs the matching cases of a file in t/system.
as_admitted() {
	env -i PATH="${PATH#*"$BATS_LIBEXEC":}" TMPDIR="$dir" BUILD="$build" SEED="${SEED:-1}" \
	    HISTORY_SEEDS="${HISTORY_SEEDS:-}" BK_TEST_ADMITTED=1 \
	    bats -t -f "${2:-.}" "$top/t/system/$1.bats" >steps 2>&1 3>&- 4>&- ||
	    fail "$(cat steps)" || return
	grep -q '^ok' steps && run -1 grep '# skip' steps
}

@test "a shipper is never refused during random rotations and faults" {
	local run
	for run in 'logrotate 1' '--records logrotate 2'; do
		# shellcheck disable=SC2086 # a list of words
		BK_TEST_ADMITTED=1 TMPDIR=$dir "$top/t/random/shipping/run" $run >steps 2>&1 3>&- 4>&- ||
		    fail "$(tail -n 100 steps)"
	done
}

@test "a shipper is never refused during random kills and a takeover" {
	as_admitted bk-add/files/add-follow 'second -F takes over|despite random kills'
}

# bats test_tags=release
@test "a shipper is never refused while it imports a random history" {
	HISTORY_SEEDS=2 as_admitted bk-add/files/add-history-seeded
}

@test "a shipper of several files is never refused with only the right own" {
	load ../../lib/shell/gate
	new_gated_cluster
	admit_machine "$HOSTNAME"
	mkdir d
	echo 1 >d/a.log
	echo 2 >d/b.log
	run -0 on "$HOSTNAME" bk-ship 'dir.%h.%f' 'd/*.log'
	[[ $output != *'this key'* ]]
	[ "$(bk-read --match 'dir.*' -o '%s\n')" = "$(seq 2)" ]
	run -1 grep -E 'this key|may only append' gate.log b1.log
}

@test "a listener is never refused while it stores its saved lines" {
	as_admitted bk-add/listen-saved 'beyond the writer|keeps the times of saved lines'
}

@test "a listener is never refused during an outage" {
	as_admitted bk-add/add-listen 'concurrent senders keep|--line-time dates|SIGTERM during an outage'
}

# bats test_tags=root,extra
@test "bk-journal is never refused after random power cuts or the expiry of its log" {
	as_admitted bk-add/journal/add-journal-faults 'survives a power cut|the log has expired'
}

@test "a writer is never refused while its bookies are killed" {
	as_admitted bk-add/bookies-killed
}

# acknowledged_lines_survive ROUNDS OPTION...: writers take the log from each other, or are
# killed, while one of four bookies at a time is killed.
acknowledged_lines_survive() {
	local round victim
	load ../../lib/shell/admitted
	new_cluster
	start_bookies 4
	for ((round = 1; round <= $1; round++)); do
		start "w$round" bk-add --fence -E 3 "${@:2}" -o '%s\n' log \
		    <(for ((i = 0; i < 3000; i++)); do echo "$round.$i"; sleep 0.002; done 3>&- 4>&-)
		wait_until 100 test -s "w$round.out"
		victim=b$((RANDOM % 4 + 1))
		stop "$victim" KILL
		wait_until 100 has_more_lines "w$round.out" "$(($(wc -l <"w$round.out") + 20))"
		((RANDOM % 2)) || stop "w$round" KILL
		start_bookie "$victim"
	done
	bk-add --fence "${@:2}" log <<<end
	sed -s '$d' w*.out | sort >acknowledged
	bk-read "${read_options[@]}" log | sort >stored
	prints_nothing comm -23 acknowledged stored
	prints_nothing uniq -d stored
	check_no_refusal
}

has_more_lines() {
	(($(wc -l <"$1") > $2))
}

@test "writers are never refused during random takeovers and changes of the ensemble" {
	acknowledged_lines_survive 4 -W 3 -A 2 --digest hmac
}

@test "neither are writers that need every copy, and encrypt" {
	bk-ledger keygen key >/dev/null
	read_options=(--seal key)
	acknowledged_lines_survive 4 -W 3 -A 3 --seal key
}

@test "readers, publishers and workers are never refused" {
	load ../../lib/shell/gate
	new_gated_cluster
	start_hub h1 --ensemble 1
	list_machine web own publish=jobs subscribe=jobs
	seq 5 | on web bk-add --reuse-ledger app.web
	on web bk-ledger close app.web
	[ "$(on web bk-read --cursor cursor app.web)" = "$(seq 5)" ]
	seq 6 7 | on web bk-add app.web
	[ "$(on web bk-read --cursor cursor app.web)" = "$(seq 6 7)" ]
	[ "$(on web bk-read --since 1h --match 'app.*' -o '%s\n')" = "$(seq 7)" ]
	on web bk-ledger list app.web
	on web hub-sub -c 0 -s worker jobs
	on web hub-pub -m hello jobs
	[ "$(on web hub-sub -c 1 -s worker jobs -- cat)" = hello ]
	run -1 grep -E 'this key|may only append' gate.log b1.log
}
