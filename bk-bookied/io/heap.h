/* heap.h - controls how the process uses and returns heap memory. */
#ifndef BOOKIE_HEAP_H
#define BOOKIE_HEAP_H

/* Prepare for heap_trim(). Call this before the threads for disk I/O start. */
void heap_init(void);
/* Return the free pages of the heap to the system. */
void heap_trim(void);

#endif
