# Makes glibc fill allocated and freed memory with a pattern, so that no test passes
# because uninitialized memory happens to be zero. The per-thread cache is disabled
# because its blocks bypass the filling. A test that starts a program with a cleared
# environment must pass GLIBC_TUNABLES on.
# shellcheck shell=bash

export GLIBC_TUNABLES=glibc.malloc.tcache_count=0:glibc.malloc.perturb=165
# AddressSanitizer has its own allocator, which fills only 4 kB of a block by default.
export ASAN_OPTIONS=max_malloc_fill_size=1048576

# Filling makes unused memory resident, so a test of a tight memory limit turns it off.
stop_filling_memory() {
	unset GLIBC_TUNABLES
	ASAN_OPTIONS+=:max_malloc_fill_size=4096
}
