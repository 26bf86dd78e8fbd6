# Moves the clocks of the hub h1 by days. Load after common.bash.
# shellcheck shell=bash disable=SC2154

# set_clock DAYS UPTIME_DAYS: moves the clocks of the programs that run "with_own_clock".
set_clock() {
	perl -e 'print pack "q2", map $_ * 86400, @ARGV' "$@" 1<>offset
}

with_own_clock() {
	[ -e offset ] || set_clock 0 0
	CLOCK_OFFSET_FILE=$dir/offset LD_PRELOAD=$build/t/preload/clock_jump.so \
	    ASAN_OPTIONS=${ASAN_OPTIONS-}:verify_asan_link_order=0 "$@"
}

# pass_days N: the machine of a hub with its own clock is suspended until day N.
pass_days() {
	suspend_process h1
	set_clock "$1" "$1"
	kill -CONT "${pid[h1]}"
}
