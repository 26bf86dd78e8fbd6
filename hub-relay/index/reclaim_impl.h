/* reclaim_impl.h - the inside of a reclaim, for the files reclaim*.c. */
#ifndef HUB_RECLAIM_IMPL_H
#define HUB_RECLAIM_IMPL_H

#include "client/core/guard.h"
#include "hub-relay/index/reclaim.h"
#include "hub-relay/index/segment.h"
#include "hub-relay/persistence/copy_table.h"

/* A stretch that was looked at. */
struct surveyed {
	uint32_t low; /* ledger of its first message */
	size_t bytes; /* of its messages */
	size_t live;  /* of those that somebody may want, about */
};

/* What a pass has found out (reclaim_survey.c). */
struct survey {
	uint32_t next;             /* stretch to be looked at */
	uint32_t above, below;     /* ledgers between these are known whole */
	unsigned nlive, nexamined; /* stretches */
	struct log_read *read;
	struct index_scan scan; /* of a stretch whose index is lost */
	struct surveyed scanned;
	struct surveyed *segments;
	size_t n, size;
	struct copy_table live; /* places to be kept, ascending in the end */
	size_t live_size;
};

struct copier;

struct reclaim {
	struct bk_client *client;
	struct claim *claim;
	struct log *log;
	struct index *index;
	reclaim_watermark_fn *watermark;
	void *watermark_arg;
	struct bk_guard *guard;
	struct bk_timer *begin;
	bk_done_cb *done; /* while a pass is under way */
	void *done_arg;

	uint32_t keep_from; /* ledgers from this one on stay */
	uint32_t from;      /* stretch that the next survey begins with */
	struct survey survey;
	struct copier *copier;
	bool copied_loss; /* a copy has a marker for a lost entry */

	/* Ledgers that leave the chain, then are deleted. */
	int64_t *obsolete;
	size_t nobsolete, obsolete_size;
	void (*then)(struct reclaim *r); /* when they are deleted */
	struct bk_shard_ledger copy;     /* takes the place of the gone ones;
	                                first 0: nothing does */
};

/* The first ledger that stays: those from the snapshot on are replayed. */
static inline uint32_t
reclaim_end(const struct reclaim *r)
{
	uint32_t snapshot = claim_at(r->claim)->snapshot.ledger;

	return (snapshot < r->keep_from ? snapshot : r->keep_from);
}

/* reclaim_survey.c */
/* Look at stretches; then reclaim_surveyed(). */
void survey_begin(struct reclaim *r);
void survey_fini(struct survey *s);
void reclaim_surveyed(struct reclaim *r, enum bk_status status);
/* Whether somebody may want any of these messages of a topic. */
static inline bool
is_live(const struct reclaim *r, uint32_t topic, const struct index_hit *hit)
{
	return (hit->last >= r->watermark(r->watermark_arg, topic));
}

/* reclaim_copy.c */
/* Copy what lives at these places into a new ledger; then reclaim_copied(). The
 * places stay the caller's, as long as that. */
void copier_start(struct reclaim *r, const struct copy_table *positions);
void copier_free(struct copier *c);
void reclaim_copied(struct reclaim *r, enum bk_status status,
    int64_t ledger_id);

#endif
