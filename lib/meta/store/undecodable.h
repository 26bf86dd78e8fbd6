/* undecodable.h - recognizes the errors of a node whose data cannot be decoded. */
#ifndef BK_UNDECODABLE_H
#define BK_UNDECODABLE_H

#include "base/status.h"

/* Return whether a node is corrupt, or has the format of a later release. Such an error
 * concerns only that node, and a retry does not help. */
static inline bool
bk_is_undecodable(enum bk_status status)
{
	return (status == BK_EBADMETA || status == BK_ENEWER);
}

#endif
