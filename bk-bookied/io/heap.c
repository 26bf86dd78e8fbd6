/*
 * heap.c - makes glibc's allocator return freed memory to the system. Other C
 * libraries do that without being asked.
 */
#include "bk-bookied/io/heap.h"

#include <malloc.h>
#include <stdint.h>
#include <sys/mman.h>

void
heap_init(void)
{
#ifdef __GLIBC__
	/* Use a single malloc arena, because malloc_trim() cannot shrink the
	 * arenas of other threads. */
	(void)mallopt(M_ARENA_MAX, 1);
#endif
}

void
heap_trim(void)
{
#ifdef __GLIBC__
	(void)malloc_trim(0);
#endif
}

void
heap_prefer_huge(void *data, size_t size)
{
	size_t skip = (0 - (uintptr_t)data) % HEAP_HUGE_PAGE;

	if (size >= skip + HEAP_HUGE_PAGE)
		(void)madvise((uint8_t *)data + skip,
		    (size - skip) / HEAP_HUGE_PAGE * HEAP_HUGE_PAGE,
		    MADV_HUGEPAGE);
}

void
heap_populate(void *data, size_t size)
{
#ifdef MADV_POPULATE_WRITE
	while (size > 0) {
		size_t from = (size - 1) / HEAP_HUGE_PAGE * HEAP_HUGE_PAGE;

		if (madvise((uint8_t *)data + from, size - from,
			MADV_POPULATE_WRITE) == -1)
			return;
		size = from;
	}
#else
	(void)data;
	(void)size;
#endif
}
