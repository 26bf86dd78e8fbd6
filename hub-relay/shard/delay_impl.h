/*
 * delay_impl.h - the part of a shard that handles delayed messages.
 *
 * A delayed message is first logged as a REC_DELAY, which subscribers and remote regions
 * never see. When it is due, the shard reads it back and appends an ordinary REC_MSG. A
 * REC_DUE in the same entry ends the wait, so a crash neither loses nor repeats it.
 */
#ifndef HUB_DELAY_IMPL_H
#define HUB_DELAY_IMPL_H

#include "hub-relay/delays/table.h"
#include "hub-relay/persistence/record.h"
#include "hub-relay/shard/shard.h"

struct fetch;
struct log_entry;

/* The publishing of delayed messages that are due. The times are monotonic. */
struct due {
	struct bk_timer *timer;
	struct fetch *fetch; /* the messages that are being read, or NULL */
	int64_t resume_at;   /* when suspended topics are tried again, or 0 */
	int64_t quiet_until; /* no failed read is reported before this time */
	/* The lost messages that are reported once the log has stored `lost_ticket`. */
	size_t nlost;
	uint64_t lost_ticket;
	void (*caught_up)(struct shard *s); /* see due_start() */
};

/* The position of a REC_DELAY that precedes the snapshot in a replay. */
struct early_delay {
	uint64_t id;
	struct bk_shard_position pos;
};

/* delay_log.c */

/* Append a delayed message. The caller sets the topic, producer, number and time in `r`.
 * Return 0, or fail the shard and return -1 if its table of delays is full. */
int delay_log_put(struct shard *s, struct record *r, struct bk_hub_due due,
    const struct bk_hub_message *m);
/* Apply a REC_CANCEL, and set *n to the number of messages that it ends. */
void delay_log_cancel(struct shard *s, const struct record *r, uint64_t *n);
/* Replay a REC_DELAY that precedes or follows the snapshot. */
void delay_log_replay_early(struct shard *s, const struct record *r,
    struct bk_shard_position pos);
enum bk_status delay_log_replay(struct shard *s, const struct record *r,
    struct bk_shard_position pos);
/* Load the delayed messages of a snapshot, if any are at the cursor. */
enum bk_status delay_log_load(struct shard *s, struct bk_cursor *at);

/* delay_query.c */
void list_delayed(struct shard *s, struct client *c,
    const struct bk_hub_request *r);
void cancel_delayed(struct shard *s, struct client *c,
    const struct bk_hub_request *r);

/* due.c */

/* Start publishing, after the replay. caught_up() is called, possibly at once, when the
 * overdue messages have joined their topics, or after a second. */
void due_start(struct shard *s, void (*caught_up)(struct shard *s));
/* The callback of the timer. `arg` is the shard. */
void due_advance(void *arg);
/* Report a stored entry, after delays_place() was called for its `ndelayed` messages. */
void due_stored(struct shard *s, uint64_t ticket, const struct log_entry *entry,
    size_t ndelayed);
/* Return for how many milliseconds the most overdue message has been due, or 0. */
int64_t due_lateness(const struct shard *s);
/* Call this before freeing the log. */
void due_stop(struct shard *s);

#endif
