# Makes glibc fill allocated and freed memory with a pattern, so that no test passes
# because uninitialized memory happens to be zero. The per-thread cache is disabled
# because its blocks bypass the filling. A test that starts a program with a cleared
# environment must pass GLIBC_TUNABLES on.
# shellcheck shell=bash

# A test that measures resident memory calls this, because huge pages distort it.
use_small_pages() {
	export GLIBC_TUNABLES=glibc.malloc.tcache_count=0:glibc.malloc.perturb=165
}

# Filling makes unused memory resident, so a test of a tight memory limit turns it off.
stop_filling_memory() {
	unset GLIBC_TUNABLES
	ASAN_OPTIONS+=:max_malloc_fill_size=4096
}

use_small_pages
# Every process that opens the embedded store fills 3 MB, and every bookie 4 MB more.
# That takes far fewer page faults if such blocks come from a heap of huge pages.
GLIBC_TUNABLES+=:glibc.malloc.hugetlb=1:glibc.malloc.top_pad=8000000
GLIBC_TUNABLES+=:glibc.malloc.mmap_threshold=8000000

# AddressSanitizer has its own allocator, which fills only the start of a block.
export ASAN_OPTIONS=max_malloc_fill_size=${BK_TEST_ASAN_FILL:-1048576}
