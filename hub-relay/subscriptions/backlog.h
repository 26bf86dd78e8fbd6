/*
 * backlog.h - decides which messages a subscription has not finished.
 *
 * A message is finished if it is at or before the consume position, if the job
 * list says so (jobs.h), or if the message bound has discarded it. Disk space,
 * delivery, lag and warnings all depend on this one decision.
 *
 * A subscription with a bound of N asks for only its newest N unfinished
 * messages. Bounds apply only if every subscription of the topic has one, and the
 * largest then applies to each.
 */
#ifndef HUB_BACKLOG_H
#define HUB_BACKLOG_H

#include "hub-relay/subscriptions/jobs.h"
#include "hub-relay/subscriptions/topics.h"

/* A view of a subscription, which is valid until its topic changes. */
struct backlog {
	/* The consume position, moved past the messages that the bound discards. */
	uint64_t consumed;
	uint64_t last;               /* the topic's last id */
	const struct job_list *jobs; /* may be NULL */
};

/* Return the bound that applies to a topic's subscriptions, or 0 for none. */
uint64_t backlog_bound(const struct topics *t, uint32_t topic);
/* `bound` is the result of backlog_bound(). */
struct backlog backlog_of(struct topics *t, uint32_t topic,
    const struct sub *sub, uint64_t bound);

/* Return the id of the first unfinished message from `id` onwards. A message that
 * is not published yet counts as unfinished. */
uint64_t backlog_next(const struct backlog *b, uint64_t id);
/* Return the lowest id from which on only skipped messages are finished. */
uint64_t backlog_tail(const struct backlog *b);
/* Return the number of unfinished messages, which is the lag. */
uint64_t backlog_count(const struct backlog *b);
/* Count the unfinished messages among `ids`, which must not pass the last id. */
uint64_t backlog_count_range(const struct backlog *b, struct bk_id_range ids);
/* Return the number of finished messages after b->consumed. */
uint64_t backlog_finished(const struct backlog *b);

/* Finish the jobs that the bound has discarded. They would otherwise be retried, and
 * would count again once the backlog has shrunk. */
void backlog_trim(struct topics *t, struct job_list *l);

#endif
