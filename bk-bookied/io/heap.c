/*
 * heap.c - maps memory, and makes glibc's allocator return freed memory to the
 * system. Other C libraries return it without being asked.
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

void *
heap_map(size_t size)
{
	void *data = mmap(NULL, size, PROT_READ | PROT_WRITE,
	    MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

	return (data != MAP_FAILED ? data : NULL);
}

void
heap_unmap(void *data, size_t size)
{
	if (data != NULL)
		(void)munmap(data, size);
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
	/* Each call blocks mmap() in other threads, so populate only one huge
	 * page per call. */
	for (size_t at = 0; at < size; at += HEAP_HUGE_PAGE)
		(void)madvise((uint8_t *)data + at,
		    size - at < HEAP_HUGE_PAGE ? size - at : HEAP_HUGE_PAGE,
		    MADV_POPULATE_WRITE);
#else
	(void)data;
	(void)size;
#endif
}
