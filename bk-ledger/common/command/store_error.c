/* store_error.c - filters the errors that concern only one metadata node. */
#include "bk-ledger/common/command/store_error.h"

enum bk_status
store_error(enum bk_status status, unsigned skip)
{
	if (status == BK_ENONODE || status == BK_ENONAME ||
	    status == BK_ENOLEDGER ||
	    (status == BK_EACCESS && (skip & SKIP_FORBIDDEN) != 0) ||
	    (status == BK_EBADMETA && (skip & SKIP_CORRUPT) != 0) ||
	    (status == BK_ENEWER && (skip & SKIP_NEWER) != 0))
		return (BK_OK);
	return (status);
}
