/* shard_state.h - a shard's state, and what waits for its log. */
#ifndef HUB_SHARD_STATE_H
#define HUB_SHARD_STATE_H

#include "hub-relay/shard/shard_impl.h"

/* state.c; see also observer.h */

/* Return the error text that clients get after the shard has failed. */
const char *shard_end_text(const struct shard *s);
/* Call the shard's drained() callback, which lets paused clients send requests
 * again. `arg` is the shard. */
void shard_drained(void *arg);

/* Return true if the subscriber is a hub of a remote region. */
bool is_remote_subscriber(struct bk_bytes subscriber);
/* Remove a topic and all state that refers to its number, except delayed messages. */
void shard_forget_topic(struct shard *s, uint32_t topic);

/* clock.c */
void shard_start_clock(struct shard *s);
/* Convert a date that any owner of the shard gave to the present clock. Only the time
 * that is known to have passed lies between the result and now. */
int64_t shard_convert_date(const struct shard *s, int64_t date_ms);
/* Return how much earlier that result would be if the timeline's gap were confirmed. */
struct downtime shard_downtime_since(const struct shard *s, int64_t date_ms);
/* Return shard_age() in the form that retention.h needs. */
struct retention_clock shard_retention_clock(const struct shard *s);

/* health.c */

/* Return true if any appended record is not stored yet. */
bool has_unstored_records(const struct shard *s);
/* Set s->is_read_only according to whether the bookie registry lists enough
 * writable bookies. */
void health_update(struct shard *s);
/* Check whether writes are stalled and whether the shard is read-only. Call
 * this once a second. Return false if the check has failed the shard, which the
 * hub must then open again. */
bool health_tick(struct shard *s);

/* transients.c */

/* Call this when the shard begins to serve. */
void transients_start(struct shard *s);
/* Note that a subscriber without a stored subscription uses the shard. */
void transients_note(struct shard *s);
/* Call this once a second. `has_any` is true if such a subscriber is connected. */
void transients_tick(struct shard *s, bool has_any);
/* Return true if such a subscriber may be about to reconnect. */
bool transients_are_awaited(const struct shard *s);

/*
 * responses.c
 *
 * The respond_*() functions queue a response. It is sent once the bookies have
 * stored all log records that were appended before the call.
 */
void respond_published(struct shard *s, struct client *c, uint64_t txn_id,
    uint64_t id);
void respond_code(struct shard *s, struct client *c, uint64_t txn_id,
    enum bk_hub_code code, const char *text);
void respond_when_stored(struct shard *s, struct client *c,
    const struct bk_hub_response *r);
/* Start delivery to an attachment after all currently queued responses
 * have been sent. */
void start_when_stored(struct shard *s, uint32_t attachment,
    uint64_t generation);
/* End an attachment, and tell its client that the subscription is gone.
 * Unless `error` is NULL, report that text first. Apache's client has no such
 * notifications, so an error closes its connection instead. */
void end_attachment(struct shard *s, uint32_t topic, struct attachment *a,
    const char *error);
/* Return true if so many responses are queued that the hub should stop reading
 * requests. */
bool responses_full(const struct shard *s);
/* Send the queued responses that wait only for records with sequence numbers up
 * to `ticket`. */
void responses_stored(struct shard *s, uint64_t ticket);
/* If the queue of responses is empty, free the memory that it gained during a
 * burst of requests. */
void responses_trim(struct shard *s);
/* Replace all queued responses with BK_HUB_DOWN, because their records may be
 * lost. */
void responses_fail(struct shard *s);
void responses_fini(struct shard *s);

/* job_log.c */

/* Log the changes of a job list, which may be NULL. This must follow every
 * REC_POS of its subscription. The list is freed if it is no longer needed. */
void job_log_changes(struct shard *s, struct job_list *l);
/* Log all job lists. Call this after each snapshot, which omits them. */
void job_log_save(struct shard *s);
/* Replay a REC_JOBS, or the try count in a REC_OPEN. */
enum bk_status job_log_replay(struct shard *s, const struct record *r);
void job_log_replay_tries(struct shard *s, const struct record *r,
    const struct sub *sub);
/* Complete the job lists after a replay. */
void job_log_replayed(struct shard *s);

/* positions.c */

/* Return the attachment that is attached to a stored subscription, or NULL. An
 * attachment without a stored subscription (BK_SUB_LIVE) does not count, even
 * if it has the same subscriber name. */
struct attachment *position_attachment(const struct shard *s, struct sub_key m);
void consume(struct shard *s, const struct client *c,
    const struct bk_hub_request *r);
/* Move a subscription's consume position forwards or backwards, and append the
 * change to the log immediately. After a backward move, `frontier`
 * is the frontier of the subscription's job list; 0 repeats all finished jobs. */
void position_set(struct shard *s, uint32_t topic, struct sub *sub, uint64_t id,
    uint64_t frontier);
/* Move a subscription's position forwards to `id`, and past the finished jobs
 * that follow. Log it at once if the attachment `a`, which may be NULL, is far
 * ahead of the logged position. */
void position_advance(struct shard *s, struct sub_key m, struct attachment *a,
    uint64_t id);
/* Finish existing messages of a subscription, whether or not they were delivered. */
void position_skip(struct shard *s, struct sub_key m, struct bk_id_range ids);
void position_moved(void *arg, uint32_t topic, uint32_t subscriber);
/* Finish the jobs that message bounds have discarded. */
void positions_apply_bounds(struct shard *s);
/* Append all changed consume positions to the log. */
void positions_flush(struct shard *s);
void position_flush(struct shard *s, uint32_t topic, uint32_t subscriber);
void positions_stored(struct shard *s, uint64_t ticket);
void positions_serve_flush(struct shard *s, struct client *c,
    const struct bk_hub_request *r);
void positions_tick(struct shard *s);
void positions_fini(struct shard *s);

/* deferred.c */

/* Defer a request for a subscription that is in use, or refuse it after
 * BUSY_TIMEOUT. */
void defer_busy(struct shard *s, struct client *c,
    const struct bk_hub_request *r, const struct deferral *deferral);
/* Reserve a subscription for its current subscriber for a few seconds. Call
 * this when a second client requests the subscription. The current subscriber
 * then has priority if it has to reconnect. */
void reserve_subscription(struct shard *s, uint32_t topic, uint32_t subscriber);
bool is_reserved(const struct shard *s, uint32_t topic, uint32_t subscriber);
/* Handle a request for a subscription that is reserved for its previous
 * subscriber, which may be reconnecting. Either defer the request, or send an
 * error that makes the requesting client try again. */
void defer_reserved(struct shard *s, struct client *c,
    const struct bk_hub_request *r, const struct deferral *deferral);
/*
 * Defer a request while an asynchronous `job`, such as a search of the log,
 * works on it. When the job ends, it must call deferred_resume() to serve the
 * request again, or deferred_free() to discard it. Both functions call
 * free_job(). The shard also calls free_job() if it stops before the job ends.
 *
 * If the request cannot be
 * deferred, refuse the request, free the job and return NULL.
 */
struct deferred *defer_for_job(struct shard *s, struct client *c,
    const struct bk_hub_request *r, void (*free_job)(void *job), void *job);
void deferred_free(struct deferred *h);
/* Schedule a retry of all deferred requests. Call this when an
 * attachment ends, because a request may be waiting for its subscription. */
void deferred_wake(void *arg);
/* Refuse all deferred requests with BK_HUB_DOWN. */
void deferred_fail(struct shard *s);
void deferred_fini(struct shard *s);

#endif
