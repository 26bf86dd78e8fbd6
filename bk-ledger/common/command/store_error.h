/* store_error.h - tells a failure of the metadata store from a problem with one node. */
#ifndef LEDGER_STORE_ERROR_H
#define LEDGER_STORE_ERROR_H

#include "base/status.h"

/* The nodes that a survey passes over, besides the missing ones. */
enum {
	SKIP_FORBIDDEN = 1 << 0,
	SKIP_CORRUPT = 1 << 1,
	SKIP_NEWER = 1 << 2, /* The node has the format of a later release. */
};

/* Return BK_OK if `status` only says that a node is missing, or is of a kind that the
 * bits in `skip` select. Otherwise return `status`. */
enum bk_status store_error(enum bk_status status, unsigned skip);

#endif
