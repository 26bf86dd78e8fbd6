/* saturate.h - adds amounts that come from untrusted data. */
#ifndef BK_SATURATE_H
#define BK_SATURATE_H

#include <stdckdint.h>
#include <stdint.h>

/* Add `n` to *sum, and stop at the limits of the type. */
static inline void
bk_add_saturated(int64_t *sum, int64_t n)
{
	if (ckd_add(sum, *sum, n))
		*sum = n > 0 ? INT64_MAX : INT64_MIN;
}

#endif
