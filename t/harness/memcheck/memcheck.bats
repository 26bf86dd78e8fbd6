#!/usr/bin/env bats
# Short runs of the random tests under valgrind's memcheck. The system tests with the
# tag "memcheck" are the other part of the suite.
# limit: 400 s
# suite: memcheck

load ../../lib/shell/common

# memcheck [-p PROGRAM,...] COMMAND...
memcheck() {
	TMPDIR=$dir "$top/t/harness/memcheck/run" "$@" 3>&- 4>&-
}

@test "an error in a background process fails a command that succeeds" {
	mkdir programs
	cp "$build/t/helper/fresh-memory" programs
	PROGRAMS_DIR=$dir/programs run -1 memcheck sh -c '$PROGRAMS_DIR/fresh-memory & wait'
	# The compiler may inline the faulty function.
	[[ $output = *'uninitialised value'*@(sample|main)' ('*fresh-memory* ]]
	grep -qE '(sample|main) \(.*fresh-memory' bk-memcheck.*/reports/*
}

@test "a wrong option or program name is refused" {
	run -64 memcheck --verbose true
	run -64 memcheck -p bk-add,bk-raed true
	[[ $output = *'has no program bk-raed' ]]
}

@test "a command fails if it fails itself or runs no checked program" {
	run -3 memcheck sh -c '$PROGRAMS_DIR/bk-add --version; exit 3'
	run -1 memcheck -p bk-read sh -c '$PROGRAMS_DIR/bk-add --version'
	[[ $output = *'has run none of the programs' ]]
}

@test "the simulated cluster uses no uninitialized memory" {
	valgrind --quiet --error-exitcode=1 --leak-check=no "$build/t/cluster" 1 8
}

@test "the bookies of the operator test use no uninitialized memory" {
	memcheck -p bk-bookied "$top/t/random/operator/run" 1 1
}

@test "bk-ship uses no uninitialized memory in the shipping test" {
	memcheck -p bk-ship "$top/t/random/shipping/run" logrotate 1 3
}
