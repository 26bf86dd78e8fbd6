/*
 * check.h - has every stretch of a ledger its copies? (client-protocol.md 4.2,
 * metadata.md 7.5)
 *
 * A fragment is a segment with its entries. Of each member of it: is it
 * registered; does its list of entries have all that is striped to it; are the
 * first and the last of these there with a good digest; on request, every one.
 * A bookie that has no such list (v2, or too long) is judged by the first and
 * last entry alone.
 *
 * The last segment of an open ledger has entries on their way, so of it only
 * lost members count. Entries that were given up on purpose (recover.h) are
 * nowhere and not missed.
 */
#ifndef BK_CHECK_H
#define BK_CHECK_H

#include "client/core/client.h"
#include "client/core/runs.h"
#include "quorum/quorum.h"

/* What is wrong with a member, the worst of it. */
enum bk_lack {
	BK_LACK_NONE,
	BK_LACK_PLACE,   /* nothing, but it should be in another rack */
	BK_LACK_ENTRIES, /* it denies some, or cannot read them */
	BK_LACK_DIGEST,  /* some are damaged */
	BK_LACK_ANSWER,  /* it is registered, and silent */
	BK_LACK_BOOKIE,  /* it is not registered, or is to be emptied */
};

struct bk_member_check {
	enum bk_lack lack;
	bool all;               /* it lacks all that is striped to it */
	struct bk_runs missing; /* or these */
};

struct bk_fragment {
	size_t segment;      /* index */
	int64_t key;         /* the segment's first entry */
	int64_t first, last; /* last < first: it holds nothing */
	bool closed;         /* it may be copied: no writer is at it */
	uint64_t bad;        /* positions that lack something */
	struct bk_member_check *members; /* E */
};

struct bk_checked {
	struct bk_ledger_meta meta;
	int32_t version;
	struct bk_quorum quorum;
	bool empty;          /* every bookie reports that it has no entry */
	int64_t lac;         /* as far as it is known to be confirmed; -1 */
	struct bk_runs lost; /* given up on purpose */
	struct bk_fragment *fragments; /* what is wrong with it, ascending */
	size_t nfragments;
	int64_t entries; /* that were read */
	bool limbo;      /* a bookie reports that it may have lost entries */
};

struct bk_check_options {
	bool deep;      /* read every entry of every member */
	bool placement; /* copies that are all in one rack count, too */
	/* Bookies that are to be emptied: they count as lost. */
	const char *const *avoid;
	size_t navoid;
};

/* Whether a fragment's member lacks an entry that is striped to it. */
bool bk_fragment_lacks(const struct bk_quorum *q, const struct bk_fragment *f,
    int position, int64_t entry);
/* Good copies of the entry that has fewest. */
int bk_fragment_copies(const struct bk_checked *c, const struct bk_fragment *f);

void bk_checked_free(struct bk_checked *c);

/* BK_OK: the result, which is the callee's to free. ENOLEDGER: it is not
 * there. Else why the record could not be read; result is NULL. */
typedef void bk_check_cb(void *arg, enum bk_status status,
    struct bk_checked *result);

/* Check a ledger. The strings of options are used until the end. Returns a
 * handle, gone when the callback is called, to abort with; NULL when out of
 * memory. */
struct bk_check;
struct bk_check *bk_check(struct bk_client *c, int64_t ledger_id,
    const struct bk_check_options *options, bk_check_cb *cb, void *arg);
/* How much of the ledger was looked at, 0 to 1. */
double bk_check_share(const struct bk_check *k);
/* No callback after. NULL is fine. */
void bk_check_abort(struct bk_check *k);

#endif
