#!/usr/bin/env bats
# The first seeds of the random tests that scenario.py and readme/readme_scenario.py describe.
# limit: 200 s
# suite: ops

load ../../lib/shell/common

# ship ROTATOR SEED...
ship() {
	local seed
	for seed in "${@:2}"; do
		TMPDIR=$dir "$top/t/random/shipping/run" ${records:+--records} ${plain:+--plain} \
		    ${rules:+--rules} "$1" "$seed" >steps 2>&1 3>&- 4>&- ||
		    fail "$(grep -A 5 '^FAILED' steps; tail -n 180 steps)" || return
	done
}

# bats test_tags=release
@test "each line is stored exactly once under logrotate" {
	ship logrotate {1..7} 9
}

# bats test_tags=release
@test "each line is stored exactly once under svlogd" {
	ship svlogd 1 2
}

# bats test_tags=release
@test "each line is stored exactly once under rotatelogs" {
	ship rotatelogs 1 2 3
}

# bats test_tags=release
@test "each line is stored exactly once under a logger that counts upwards" {
	ship counter 4 5 10
}

# bats test_tags=release
@test "each line is stored exactly once with the seeds that once failed" {
	ship logrotate 305 313 5009 119676 119701 467749022 716193489 1742495295 49032178
	ship logrotate 1564013851 1881590450
	ship rotatelogs 583868241 2045854925
	ship svlogd 5010 721503509
	ship counter 1599348601 1651375363
}

# bats test_tags=release
@test "each line is stored exactly once if the lines have times" {
	local records=yes
	ship logrotate 1 2 4 5
	ship svlogd 1
	ship counter 4
}

# bats test_tags=release
@test "each line is stored exactly once with --plain" {
	local plain=yes
	ship logrotate 1 2 5
	ship svlogd 1
}

# bats test_tags=release
@test "each remaining line is stored exactly once if --omit and --mask change" {
	local rules=yes
	ship logrotate 1
	BK_TEST_ADMITTED=1 ship logrotate 2
}

# Each seed below has exposed a fault.
@test "the README's command repeats no line when archives match its pattern" {
	ship readme 20 114 73 12
}

@test "the README's command repeats no line if a run finds only rotated files" {
	ship readme 18 13 93 544610872 546340489
}

@test "a follower that wakes up does not warn of an archive that another log has stored" {
	ship readme 7038
}

@test "a follower exits 0 after it has warned of a loss in a file that it only finishes" {
	ship readme 887920686
}

@test "a run after a kill stores a rotated file that is still written at another log's path" {
	ship readme 56186437
}

@test "the README's command without quotes stores the end of a file that was compressed" {
	ship readme 69 86 55 135
}

@test "the README's command ships the other files when two log names clash" {
	ship readme 141 77 80 19
}

# bats test_tags=release
@test "the README's command stores each line once in directories with a random past" {
	ship readme 1 {3..11}
}

# bk-ship prints these notices if it happens to start in the middle of a rotation.
@test "the checker does not take the wait for a missing file as a report of a loss" {
	new_cluster
	start_bookies 3
	start named bk-ship --plain -F app app.log
	start matched bk-ship --plain -F %f 'app.log*'
	wait_until 60 grep -q ' yet' named.log
	wait_until 60 grep -q ' yet' matched.log
	cat named.log matched.log |
	    PYTHONPATH=$top/t/random/shipping:$top/t/lib/python prints_nothing python3 -B -c '
import shipper, sys
sys.stdout.writelines(shipper.warnings_among(list(sys.stdin)))'
}

# judge WARNING...: prints the checker's verdict. The application wrote five files, of
# which only the last exists. The log lacks the end of the first file, and the third.
judge() {
	mkdir -p logs
	echo e1 >logs/app.log
	PYTHONPATH=$top/t/random/shipping:$top/t/lib/python python3 -B -c '
import checker, pathlib, sys
judge = checker.Checker(pathlib.Path("logs/app.log"), [])
judge.files = [checker.File(text.split()) for text in (b"a1 a2", b"b1", b"c1", b"d1", b"e1")]
judge.scan_disk()
print(judge.problem(b"a1 b1 d1 e1".split(), sys.argv[1:]) or "accepted")' "$@"
}

@test "the checker needs a warning for each gap, about that file and that kind of loss" {
	local loss='bk-ship: logs/app.log: lines may be missing from the log' other
	local tail="$loss or repeated: cannot resume at byte 3 of the input file"
	local files="$loss: rotated files were deleted before they were read: 1"
	[ "$(judge "$tail" "$files")" = accepted ]
	[[ $(judge "$tail") = 'lost without a warning'* ]]
	for other in "$files" "${tail/app.log/other.log}" \
	    'bk-ship: logs/app.log: the file was shortened or edited; continuing at byte 3'; do
		[[ $(judge "$other" "$files") = 'lost without a warning'* ]]
	done
	[[ $(judge "$tail" "${files/%1/0}") = 'lost without a warning'* ]]
}

# judge_cut KEPT CUT STORED WARNING...: prints the checker's verdict after a power cut.
judge_cut() {
	mkdir -p logs
	PYTHONPATH=$top/t/random/shipping:$top/t/lib/python python3 -B -c '
import checker, pathlib, sys
kept, cut, stored = (text.encode().split() for text in sys.argv[1:4])
judge = checker.Checker(pathlib.Path("logs/app.log"), [])
judge.files.append(checker.File(kept + cut))
judge.record_power_cut(cut, kept[-1])
judge.scan_disk()
print(judge.problem(stored, sys.argv[4:]) or "accepted")' "$@" 2>&1
}

@test "the checker lets a power cut repeat only a possible banner, once and with a warning" {
	local warning='bk-ship: logs/app.log: lines may be missing from the log or repeated'
	[ "$(judge_cut a1 b2 'a1 b2 a1' "$warning")" = accepted ]
	[[ $(judge_cut a1 b2 'a1 b2 a1') = 'repeated without a warning'* ]]
	[[ $(judge_cut a1 b2 'a1 b2 a1 a1' "$warning" "$warning") = *'more than once'* ]]
	[[ $(judge_cut a1 b2 'a1 a1' "$warning") = *'more than once'* ]]
	[[ $(judge_cut a1 a2 'a1 a2 a1' "$warning") = *'more than once'* ]]
	[[ $(judge_cut 'a1 b2' c3 'a1 b2 c3 b2' "$warning") = *'more than once'* ]]
}
