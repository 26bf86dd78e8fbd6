/*
 * replicate.h - repair of one ledger: what is short of copies gets them back
 * (client-protocol.md 4, metadata.md 7.4 to 7.6). Safe to repeat, to run twice
 * at once, beside Java's workers, and to kill at any moment.
 *
 * The ledger's lock is held all the time. Of each fragment that is closed, and
 * of which members are bad, every entry they lack is read from a good replica,
 * its digest checked, and written as it is to the member that lacks it, or to
 * a spare in place of one that is lost. When all that is durable there, and the
 * lock is still ours, the spares take their places in the record, by
 * compare-and-set. Then all is checked again.
 *
 * The last fragment of an open ledger is never copied: a writer may be at it,
 * who replaces a lost member by himself. If he has not after the grace, the
 * ledger is recovered, which fences him, and is closed then.
 */
#ifndef BK_REPLICATE_H
#define BK_REPLICATE_H

#include "bk-ledger/repair/check.h"

#define BK_REPLICATE_GRACE (30 * BK_SECOND)

struct bk_replicate_options {
	struct bk_check_options check; /* its strings are used to the end */
	int64_t grace;     /* ns, for a writer, and for a silent bookie */
	int64_t lock_wait; /* ns to wait for another's lock */
	const char *who;   /* for people: who has the lock */
	bool lose;    /* give up entries of which no copy is left anywhere */
	int64_t rate; /* bytes a second; 0: no limit */
};

struct bk_replicate_events {
	/* A fragment's position has its copies again: at the same bookie, or
	 * at another one. */
	void (*mended)(void *arg, int64_t first, int64_t last, const char *from,
	    const char *to);
	/* Entries were given up, and the record says so. */
	void (*lost)(void *arg, int64_t first, int64_t last);
	/* Nothing goes on for a while: EHELD (who: the lock is another's),
	 * ENOTCLOSED (a writer has his grace), EUNREACHABLE (so has a
	 * bookie). Told once each. */
	void (*waits)(void *arg, enum bk_status why, const char *who);
};

struct bk_replicate_result {
	int64_t copied;    /* entries */
	int64_t bytes;     /* of them */
	int64_t recovered; /* 1: the ledger was closed by us */
	int64_t entry;     /* that could not be had, or -1 */
	char bookie[256];  /* that could not be written to, or "" */
	bool limbo;        /* a bookie reports that it may have lost entries */
};

/*
 * BK_OK: it is whole, or gone, and its mark, if it had one, is taken away.
 * EHELD: another repairs it. ENOTENOUGH: there is no spare. ENOENTRY, EDIGEST:
 * of result->entry no good copy is left. EUNREACHABLE, ETIMEOUT, EIO: copies
 * are where they cannot be had now. ENOTCLOSED: what is damaged is where the
 * writer is. ESESSION: the lock was lost. Else why the store or a recovery
 * failed. What was mended before stays.
 */
typedef void bk_replicate_cb(void *arg, enum bk_status status,
    const struct bk_replicate_result *result);

/* events (any of its functions may be NULL) is kept by reference. Returns a
 * handle, gone when the callback is called, to abort with; NULL when out of
 * memory. The under-replication tree must have been opened. */
struct bk_replication;
struct bk_replication *bk_replicate(struct bk_client *c, int64_t ledger_id,
    const struct bk_replicate_options *options,
    const struct bk_replicate_events *events, bk_replicate_cb *cb, void *arg);
/* Of what is short of copies, the share that is mended, 0 to 1; and the bytes that
 * were copied for that. */
double bk_replicate_share(const struct bk_replication *r, int64_t *bytes);
/* Crash-like, but that the lock is given back; no callback after. NULL is
 * fine. */
void bk_replicate_abort(struct bk_replication *r);

#endif
