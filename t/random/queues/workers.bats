#!/usr/bin/env bats
# Two seeds of the random test that mixed_workers.py describes, and its checker.
# limit: 400 s
# suite: ops

load ../../lib/shell/common

# run_workers SEED EPISODES
run_workers() {
	TMPDIR=$dir "$top/t/random/queues/run" --workers "$@" 2>&1 3>&- 4>&-
}

@test "without a fault, mixed workers follow each job's plan and repeat nothing" {
	run_workers 9 1 >steps || fail "$(<steps)"
}

@test "every job of mixed workers is finished or a dead letter, despite kills" {
	run_workers 7 1 >steps || fail "$(<steps)"
}

@test "the test fails if a worker acknowledges a job without doing it" {
	WORKER_FAULT=drop run -1 run_workers 9 1
	[[ $output = *'was acknowledged, but is neither finished nor a dead letter'* ]]
}

# verdict PLAN CALLS: prints the checker's verdict on one job that may have two tries.
verdict() {
	PYTHONPATH=$top/t/random/queues:$top/t/lib/python python3 -B -c '
import itertools, sys
from tries import *
checker, clock = Checker(2), itertools.count(1)
checker.add(job := PlannedJob("j", "t", sys.argv[1].split(",")))
def run(number, *kinds):
    checker.read_events("w", [f"{kind} {next(clock)} t 1 {number} {job.tag} {job.payload} ."
                              for kind in ("started", *kinds)])
def dead(count=1, payload=job.payload, tag=job.tag):
    headers = {"tag": tag, "dead-topic": "t", "dead-id": "1", "dead-subscriber": "pool",
               "dead-reason": "r"}
    checker.read_letters(dict(id=n, payload=payload, headers=headers) for n in range(count))
def fault(*details):
    checker.disrupt(Disruption(*details))
try:
    exec(sys.argv[2])
    checker.check()
    print("accepted")
except Failure as failure:
    print(failure)' "$@"
}

@test "the checker allows a repetition only for a fault that explains it" {
	local twice='run(1, "finished"), run(1, "finished")'
	[[ $(verdict finish "$twice") = *'finished too often'* ]]
	[[ $(verdict finish "fault('other'), $twice") = *'finished too often'* ]]
	[ "$(verdict finish "fault('w'), $twice")" = accepted ]
	[[ $(verdict finish "fault(), $twice, $twice") = *'finished too often'* ]]
	[[ $(verdict finish 'run(1), run(2, "finished")') = *'exactly the tries 1 to 1'* ]]
	[[ $(verdict finish 'fault(), run(3, "finished")') = *'beyond the limit'* ]]
	[[ $(verdict crash '[(run(1), fault("w")) for _ in range(6)], dead()') = \
	    *'tried too often'* ]]
}

@test "the checker allows exit 75 only if a fault kept acknowledgements from being stored" {
	local once='run(1, "finished")' check=checker.check_unconfirmed_exit
	local warned="$check('w', 'no hub confirmed the latest acknowledgements')"
	[ "$(verdict finish "$once, fault(), $warned")" = accepted ]
	[ "$(verdict finish "$once, fault('w'), $warned")" = accepted ]
	[[ $(verdict finish "$once, fault('w', True), $warned") = *'without a reason'* ]]
	[[ $(verdict finish "$once, fault('other'), $warned") = *'without a reason'* ]]
	[[ $(verdict finish "$once, fault(), $check('w', '')") = *'without a reason'* ]]
}

@test "the checker finds an early, damaged or repeated dead letter" {
	[ "$(verdict fail 'run(1), run(2), dead()')" = accepted ]
	[ "$(verdict fail 'run(1), fault("w"), dead()')" = accepted ]
	[[ $(verdict fail 'run(1), fault("w", True), dead()') = *'after at most 1 tries'* ]]
	[[ $(verdict reject 'run(1), dead(payload="j")') = *'never published'* ]]
	[[ $(verdict reject 'run(1), dead(tag=None)') = *'with the tag None'* ]]
	[[ $(verdict reject 'run(1), dead(2)') = *'too many dead letters'* ]]
}

@test "the checker finds an ignored delay or time limit" {
	[[ $(verdict finish 'job.due_ms = 200; run(1, "finished")') = *'before it was due'* ]]
	[[ $(verdict postpone,finish 'run(1), run(2, "finished")') = *'not postponed'* ]]
	[[ $(verdict hang 'run(1, "overran")') = *'neither finished nor a dead letter'* ]]
}
