/*
 * error_rank.h - chooses which error to report when several replicas fail.
 *
 * An error that a bookie returned outranks a failure to reach a bookie. Every
 * error outranks "no such entry" and "no such ledger", because data is absent
 * only if all replicas say so.
 */
#ifndef BK_ERROR_RANK_H
#define BK_ERROR_RANK_H

#include "base/status.h"

/* Return whether the status is an access, SASL or TLS error. The bookie is then
 * running, but the status says nothing about its data. */
static inline bool
bk_error_is_refusal(enum bk_status status)
{
	return (
	    status == BK_EACCESS || status == BK_ESASL || status == BK_ETLS);
}

static inline int
bk_error_rank(enum bk_status status)
{
	switch (status) {
	case BK_OK:
		return (0);
	case BK_ENOLEDGER:
		return (1);
	case BK_ENOENTRY:
		return (2);
	case BK_EUNREACHABLE:
		return (3);
	case BK_ETIMEOUT:
		return (4);
	case BK_EDIGEST:
		return (6);
	default:
		return (5);
	}
}

static inline enum bk_status
bk_error_most_informative(enum bk_status a, enum bk_status b)
{
	return (bk_error_rank(b) > bk_error_rank(a) ? b : a);
}

#endif
