/* heap.h - controls how the process uses and returns heap memory. */
#ifndef BOOKIE_HEAP_H
#define BOOKIE_HEAP_H

#include <stddef.h>

#define HEAP_HUGE_PAGE ((size_t)2 * 1024 * 1024)

/* Configure malloc so that heap_trim() can return freed memory to the system.
 * Call this before any thread starts. */
void heap_init(void);
/* Return the free pages of the heap to the system. */
void heap_trim(void);
/* Allocate page-aligned memory directly from the kernel. Return NULL on failure. */
void *heap_map(size_t size);
/* Free all or part of the memory from heap_map(). `data` may be NULL. */
void heap_unmap(void *data, size_t size);

/* Ask the kernel to back as much of an allocation as possible with huge pages.
 * Huge pages need far fewer page faults, but one such fault can take
 * milliseconds. */
void heap_prefer_huge(void *data, size_t size);
/* Fault in page-aligned memory without changing it, if the system supports that. */
void heap_populate(void *data, size_t size);

#endif
