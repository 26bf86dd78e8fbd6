/*
 * repl_backlog.h - counts the local messages that remote regions have yet to confirm.
 *
 * A region confirms a position in the log. To turn that into a number and an age,
 * the unconfirmed part of the log is described as a list of spans. A span is one
 * entry at first. Once the list is full, small spans are merged, and a region in the
 * middle of a span then counts as lacking all of it.
 */
#ifndef HUB_REPL_BACKLOG_H
#define HUB_REPL_BACKLOG_H

#include "hub-relay/region/replication.h"

struct backlog_span {
	struct bk_shard_position end; /* the span's last entry */
	struct link_backlog content;
};

/* Consecutive local messages that are appended to the log, but not stored yet. */
struct unstored_run {
	uint64_t ticket; /* the sequence number of the first record */
	uint64_t count;
	int64_t time_ms;
};

/* A zeroed struct is empty. */
struct repl_backlog {
	struct backlog_span *spans;
	size_t n, size;
	struct unstored_run *runs;
	size_t nruns, runs_size;
};

void repl_backlog_fini(struct repl_backlog *b);

/* Record messages that were appended to the log, but are not stored yet. */
void repl_backlog_appended(struct repl_backlog *b, struct unstored_run run);
/* Record that the log has stored `entry`, whose last record has the sequence number
 * `ticket`. Move the messages up to that record from `runs` to the entry's span. */
void repl_backlog_stored(struct repl_backlog *b, uint64_t ticket,
    const struct log_entry *entry);
/* Add `content`, which counts messages of the stored entry at `pos`, to the backlog.
 * Call this in log order. Calls for the same entry add to the same span. */
void repl_backlog_add(struct repl_backlog *b, struct bk_shard_position pos,
    struct link_backlog content);
/* Forget the spans that end at or before `pos`. */
void repl_backlog_trim(struct repl_backlog *b, struct bk_shard_position pos);
/* Return the backlog of a region that has confirmed the log up to `pos`. */
struct link_backlog repl_backlog_after(const struct repl_backlog *b,
    struct bk_shard_position pos);

/* Append the body of a REC_BACKLOG, or nothing if there is no backlog; see
 * bk-disk(5). */
void repl_backlog_save(const struct repl_backlog *b, struct bk_buf *body);
/* Replace the spans with those of the REC_BACKLOG in the entry at `pos`. */
void repl_backlog_load(struct repl_backlog *b, struct bk_bytes body,
    struct bk_shard_position pos);

#endif
