/* reclaim_impl.h - the private state shared by the files reclaim*.c. */
#ifndef HUB_RECLAIM_IMPL_H
#define HUB_RECLAIM_IMPL_H

#include "env/fiber.h"
#include "hub-relay/delays/table.h"
#include "hub-relay/index/reclaim.h"
#include "hub-relay/index/segment.h"
#include "hub-relay/persistence/copy_table.h"

/* How much of one ledger is still needed. The sizes are estimates. */
struct usage {
	size_t live;       /* bytes of the messages that are still needed */
	uint64_t messages; /* number of messages that are still needed */
	size_t dead;       /* bytes that compaction would free */
	/* This ledger's needed entries are the `nlive` elements of survey.live
	 * that start at index `first_live`. */
	size_t first_live, nlive;
	bool deleted; /* the current pass deletes the ledger without a copy */
};

/* The result of searching the index for messages that are still needed
 * ("live"). */
struct survey {
	/* Number of the first index segment that this search examined. */
	uint32_t start;
	/* Number of the next index segment to examine. */
	uint32_t next;
	/* Every ledger whose number is greater than `above` and less than
	 * `below` was examined completely. */
	uint32_t above, below;
	/* `nexamined` counts the segments examined so far. `nlive` counts those
	 * that hold needed messages. */
	unsigned nlive, nexamined;
	/* These fields serve the scan of a segment whose index record is lost. */
	struct bk_event scanned;
	bool scan_found_live;
	/* The usage of each ledger, in the order of the ledger list in the
	 * shard's metadata. */
	struct usage *ledgers;
	size_t n, size;
	/* Positions of the log entries that are still needed; sorted when the
	 * survey ends. */
	struct copy_table live;
	size_t live_size;
};

struct reclaim {
	struct bk_client *client;
	struct claim *claim;
	struct log *log;
	struct index *index;
	reclaim_needed_fn *needed;
	void *needed_arg;
	const struct delays *delays; /* may be NULL */
	/* The running pass, and its callback. */
	struct bk_fiber *pass;
	bk_done_cb *done;
	void *done_arg;

	struct reclaim_mode mode;
	struct reclaim_result result;
	uint32_t keep_from; /* first ledger that this pass must not touch */
	/* Index segment where the next search for needed messages starts. */
	uint32_t from;
	struct survey survey;
	bool copied_loss; /* a lost entry was found while copying ledgers */

	/* Ids of the ledgers to remove from the shard's metadata and then
	 * delete. */
	int64_t *obsolete;
	size_t nobsolete, obsolete_size;
	/* The new ledger that replaces those in `obsolete`. copy.first is 0 if
	 * they are deleted without a replacement. */
	struct bk_shard_ledger copy;
};

/* Return the number of the first ledger that must not be reclaimed. That ledger
 * and all later ones are needed to replay the log, or are kept at the request
 * of the caller of reclaim_run(). */
static inline uint32_t
reclaim_end(const struct reclaim *r)
{
	uint32_t snapshot = claim_at(r->claim)->snapshot.ledger;

	return (snapshot < r->keep_from ? snapshot : r->keep_from);
}

static inline bool
is_surveyed(const struct survey *s, const struct bk_shard_ledger *g)
{
	return (g->first > s->above && g->last < s->below);
}

/* reclaim_survey.c */
/* Search the index for messages that are still needed, and fill r->survey.
 * Blocks. */
enum bk_status survey_run(struct reclaim *r);
void survey_fini(struct survey *s);
/* Return true if the topic still needs any of the messages in `hit`. */
static inline bool
is_live(const struct reclaim *r, uint32_t topic, const struct index_hit *hit)
{
	return (r->needed(r->needed_arg, topic, hit->first).first <= hit->last);
}
/* Return true if the topic still needs a message in `hit` or an older one. */
static inline bool
follows_live(const struct reclaim *r, uint32_t topic,
    const struct index_hit *hit)
{
	return (r->needed(r->needed_arg, topic, 0).first <= hit->last);
}

/* reclaim_copy.c */
/* Copy the entries at the given log positions to a new ledger, without the
 * records that are no longer needed. `messages` is the number of needed messages
 * in them. *ledger_id gets the ledger's id, even after a failure, or -1 if no
 * ledger was created. Blocks. */
enum bk_status copy_entries(struct reclaim *r,
    const struct copy_table *positions, uint64_t messages, int64_t *ledger_id);

#endif
