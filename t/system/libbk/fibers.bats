#!/usr/bin/env bats
# Fibers switch stacks, which memory checkers and hardened builds can object to.
# suite: ops

load ../../lib/shell/common

@test "valgrind finds no error or leak in the tests of fibers" {
	run -0 valgrind -q --error-exitcode=1 --leak-check=full \
	    "$build/t/fiber" --no-overflow
	[[ $output != *==[0-9]*==* ]]
}

@test "fibers work with Debian's hardening flags and with shadow stack support" {
	hardening=$(for variable in CPPFLAGS CFLAGS LDFLAGS; do
		DEB_BUILD_MAINT_OPTIONS=hardening=+all dpkg-buildflags --get "$variable"
	done)
	[[ $hardening == *_FORTIFY_SOURCE* ]]
	extras=(-fstack-clash-protection)
	[ "$(uname -m)" != x86_64 ] || extras+=(-fcf-protection=full)
	for extra in "${extras[@]}"; do
		# shellcheck disable=SC2046,SC2086 # lists of options
		cc -std=c23 -D_GNU_SOURCE -I"$top/lib" -I"$top" -I"$build/gen" \
		    $hardening "$extra" -o fiber "$top"/t/unit/env/fiber.c \
		    "$top"/lib/env/{context,fiber}.c "$build"/{t/sim.a,libbkprivate.a} \
		    $(pkg-config --libs libevent_core libbsd libsodium)
		./fiber
	done
}
