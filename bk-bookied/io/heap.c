/*
 * heap.c - controls glibc's allocator, which keeps freed memory. Other C
 * libraries return it on their own.
 */
#include "bk-bookied/io/heap.h"

#include <malloc.h>

void
heap_init(void)
{
#ifdef __GLIBC__
	/* malloc_trim() cannot shrink the arenas of other threads. */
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
