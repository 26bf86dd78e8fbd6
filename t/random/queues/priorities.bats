#!/usr/bin/env bats
# One seed of the random test that priorities.py describes, and its checker.
# limit: 200 s
# suite: ops

load ../../lib/shell/common

@test "workers with priorities drain random backlogs, the most urgent first" {
	TMPDIR=$dir "$top/t/random/queues/run" --priority 1 8 >steps 2>&1 3>&- 4>&- ||
	    fail "$(cat steps)"
}

# accepts SLOTS TOPIC...: the checker accepts starts in these topics, of which a is urgent.
accepts() {
	PYTHONPATH=$top/t/random/queues:$top/t/lib/python python3 -B -c '
import sys
from priorities import *
try:
    check_priorities(sys.argv[2:], ["a", "b"], int(sys.argv[1]), set())
except Failure:
    sys.exit(3)' "$@"
}

@test "the checker lets a job overtake only the urgent jobs in the other slots" {
	accepts 1 a a b b
	run -3 accepts 1 a b a
	accepts 2 a b a
	run -3 accepts 2 b a a
}
