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

/* Ask the kernel to back as much of an allocation as possible with huge pages.
 * Huge pages need far fewer page faults, but one such fault can take
 * milliseconds. */
void heap_prefer_huge(void *data, size_t size);
/* Fault in page-aligned memory without changing it, if the system supports
 * that. The function works backwards from the end, so that it does not compete
 * for pages with a thread that fills the memory from the start. */
void heap_populate(void *data, size_t size);

#endif
