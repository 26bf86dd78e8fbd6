/*
 * replication_impl.h - the replication state of one shard.
 *
 *   replication.c          the observer callbacks
 *   repl_source.c          reads the log and sends it to a remote region
 *   repl_source_request.c  serves that region's requests
 *   repl_receiver.c        stores the messages of a remote region
 *   repl_retention.c       decides how much of the log remote regions need
 *   repl_backlog.c         counts the messages in that part of the log
 *
 * The functions here that take a void pointer are observer callbacks, which
 * observer.h describes. Their arg is the struct replication.
 */
#ifndef HUB_REPLICATION_IMPL_H
#define HUB_REPLICATION_IMPL_H

#include "hub-relay/region/repl_backlog.h"
#include "hub-relay/region/repl_state.h"
#include "hub-relay/region/replication.h"

struct repl_receiver;

struct replication {
	struct shard *shard;
	struct hub *hub;
	struct claim *claim;
	struct log *log;
	const struct topics *topics;
	const struct shard_marks *marks;

	struct region_set regions;
	struct repl_source_list sources;
	LIST_HEAD(, repl_receiver) receivers;

	/* Position of the last entry of the log's previous ledger. A stream
	 * that reaches this position skips to the next ledger without trying to
	 * read another entry. */
	struct bk_shard_position previous_end;
	/* The last stored entry that may hold a locally published message. */
	struct bk_shard_position published;
	/* Sequence numbers (see log_put()) of the oldest and newest log records
	 * that hold a locally published message and are not stored on the
	 * bookies yet. oldest_pending is 0 if there are no such records. */
	uint64_t oldest_pending, newest_pending;
	struct repl_backlog backlog;
	/* Number of calls of repl_retention_tick(). Changed region state is
	 * saved on every SAVE_TICKS-th call. */
	unsigned ticks;
	struct bk_buf scratch;
};

/* repl_source_request.c */
void repl_source_request(void *arg, struct client *c,
    const struct bk_hub_request *r);

/* repl_source.c */
/* Send the messages of a newly stored entry on each stream that is up to date.
 * `before` is the position of the preceding entry. */
void repl_sources_stored(struct replication *rp,
    struct bk_shard_position before, const struct log_entry *entry);
/* Resume each outgoing stream, or end it if its region is no longer
 * configured. */
void repl_sources_tick(struct replication *rp);
/* Tell a region, if it has a stream, that its backlog was discarded. */
void repl_sources_report_discard(struct replication *rp,
    const struct region_state *region);
/* Return true if a stream to this region exists. */
bool repl_sources_serve(const struct replication *rp,
    const struct region_state *region);
/* End all outgoing streams with a temporary error, so that the remote regions
 * request them again. */
void repl_sources_end(struct replication *rp, const char *why);

/* repl_receiver.c */
void repl_receivers_changed(void *arg, uint32_t topic, bool wanted);
void repl_receivers_pattern_changed(void *arg, const struct pattern *p,
    bool wanted);
/* Send a CONFIRM to each remote region whose messages are now safely stored. An
 * incoming stream appends its position in the remote log to the local log as a
 * record. Call this when all local records up to sequence number `ticket` are
 * stored. If they include that record, its position is confirmed. */
void repl_receivers_stored(struct replication *rp, uint64_t ticket);
/* For each incoming stream that has read further in the remote log, append its
 * new read position to the local log. */
void repl_receivers_tick(struct replication *rp);
/* Free all incoming streams, and call their ended() callbacks with BK_HUB_OK,
 * which means that the local shard has stopped serving. */
void repl_receivers_end(struct replication *rp);

/* repl_retention.c */
void repl_retention_publish(void *arg, uint32_t n);
int repl_retention_save(void *arg);
struct bk_shard_position repl_retention_floor(void *arg);
/* Call this when a log entry has been stored. If the entry holds locally
 * published messages, record its position in rp->published. */
void repl_retention_stored(struct replication *rp, uint64_t ticket,
    const struct log_entry *entry);
/* During a replay, record that a locally published message is at `pos`. Remote regions
 * that have not confirmed that position count as lagging. */
void repl_retention_replayed(struct replication *rp,
    struct bk_shard_position pos, const struct record *m);
/* Append a region's replication state to the shard's log. If the shard is
 * read-only, the write is postponed. */
void repl_log_region(struct replication *rp, struct region_state *f);
/* Start retaining the log for newly configured regions, and enforce --peer-keep
 * and --peer-keep-size. */
void repl_retention_tick(struct replication *rp);
/* Record that a remote region has stored this log up to a position. */
void repl_retention_confirm(struct replication *rp, struct region_state *f,
    struct bk_shard_position pos);
/* Return true if a remote region has yet to confirm some locally published
 * message. */
bool repl_is_lagging(const struct replication *rp,
    const struct region_state *f);

#endif
