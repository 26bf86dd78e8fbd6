/*
 * table.h - the delayed messages of one shard, without their contents.
 *
 * The contents stay in the log, so a message needs 36 bytes here whatever its size. The
 * messages form an array in the order of their delay ids, which is also the order of the
 * log. A queue holds the stored ones in the order in which they are due.
 *
 * A message that has ended stays in the array until delays_purge(), because its record
 * is needed until the end is durable. This module does no I/O. A zeroed table is empty,
 * and pointers into it are valid until the next addition or purge.
 */
#ifndef HUB_DELAYS_TABLE_H
#define HUB_DELAYS_TABLE_H

#include "hub-relay/subscriptions/topics.h"
#include "meta/hub/hub_tree.h"

#define DELAYED_SIZE_MAX 0xffffffU

struct delayed {
	uint64_t id;
	int64_t due_ms;               /* by the shard's clock */
	struct bk_shard_position pos; /* the entry with its REC_DELAY */
	uint32_t topic;
	uint32_t size : 24; /* the approximate size of that record */
	/* The publisher gave a date, to which a jump of the clock is not added. */
	bool is_dated : 1;
	bool has_ended : 1; /* it was published, cancelled or lost */
};

/* Time that was added to the delays up to `last_id` only because a gap in the history of
 * the store's clock was unconfirmed; see age_clock.h. */
struct downtime {
	int64_t ms; /* 0 if there is none */
	uint64_t last_id;
	/* The timeline's moment and offset at the start of the gap. */
	int64_t moment_ms, offset_ms;
};

struct delay_topic;

struct delays {
	struct delayed *items;
	size_t n, size;
	size_t nplaced; /* the first `nplaced` items have a log position */
	size_t nwaiting;
	uint64_t last_id;
	struct downtime downtime;
	int64_t date_lag_ms; /* see delays_set_date_lag() */
	uint32_t *queue;     /* a binary heap of indexes into `items` */
	size_t nqueued, queue_size;
	struct delay_topic *topics; /* indexed by topic number */
	size_t ntopics;
};

/* Return the time of the shard's clock from which a message may be published. */
static inline int64_t
delays_due(const struct delays *t, const struct delayed *d)
{
	return (d->due_ms + (d->is_dated ? t->date_lag_ms : 0));
}

void delays_fini(struct delays *t);

/* Add a message whose id is above all others. It joins the queue in delays_place(). Return
 * 0, or -1 if the table has DELAYS_MAX entries. */
int delays_add(struct delays *t, const struct delayed *d);
/* Give a log position to those messages up to the id `last` that have none. */
void delays_place(struct delays *t, uint64_t last,
    struct bk_shard_position pos);

/* Return the index of the first item whose id is at least `id`, or t->n. */
size_t delays_seek(const struct delays *t, uint64_t id);
/* Return the item with this id, which may have ended, or NULL. */
struct delayed *delays_find(const struct delays *t, uint64_t id);
/* Return the number of a topic's waiting messages. */
uint32_t delays_count(const struct delays *t, uint32_t topic);
/* Return the earliest due time of any waiting message, or INT64_MAX. */
int64_t delays_earliest(const struct delays *t);

/* End a message, unless it has ended already or `d` is NULL. */
void delays_end(struct delays *t, struct delayed *d);
/* End a topic's waiting messages with the given ids, and return their number. */
uint32_t delays_cancel(struct delays *t, uint32_t topic,
    struct bk_id_range ids);
void delays_forget_topic(struct delays *t, uint32_t topic);
/* Free the messages that have ended. */
void delays_purge(struct delays *t);

/* Return the queued message that is due first, or NULL. Of messages that are due
 * together, that is the one with the lowest id. */
const struct delayed *delays_first(struct delays *t);
/* Take that message from the queue. The caller must end it or suspend its topic before
 * it relies on the queue again, because the queue may be rebuilt at any time. */
void delays_pop(struct delays *t);
/* Hide a topic's messages from delays_first() until delays_resume(). */
void delays_suspend(struct delays *t, uint32_t topic);
bool delays_is_suspended(const struct delays *t, uint32_t topic);
void delays_resume(struct delays *t);
/* Keep the remaining delays after the shard's clock has jumped by `step_ms`. */
void delays_follow_jump(struct delays *t, int64_t step_ms);
/* Subtract the downtime from the delays to which it was added, and clear it. */
void delays_count_downtime(struct delays *t);
/* Let a date count as reached only when the shard's clock is `lag_ms` beyond it. */
void delays_set_date_lag(struct delays *t, int64_t lag_ms);

#endif
