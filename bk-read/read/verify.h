/* verify.h - compares the replicas of entries, for --verify. */
#ifndef READ_VERIFY_H
#define READ_VERIFY_H

#include "bk-read/read/reading.h"

/* Compares all replicas of the entries [first, last] and logs each fault.
 * Returns 0 if all are valid, 1 if any is faulty, or another exit status after
 * an error. */
int verify_entries(struct reading *r, int64_t first, int64_t last);

#endif
