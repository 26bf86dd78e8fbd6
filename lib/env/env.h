/*
 * env.h - the interface through which protocol code gets the time, random bytes
 * and timers, and sends requests to bookies. lib/loop implements it with
 * libevent and sockets. The simulator implements it with a seeded schedule, so
 * that clients, bookies and hubs can run in one test process.
 *
 * A struct bk_env must be used by only one thread. A callback never runs inside
 * the call that registered it: requests, timers and metadata operations always
 * complete from the event loop.
 */
#ifndef BK_ENV_H
#define BK_ENV_H

#include "base/status.h"
#include "wire/bookie/bookie_msg.h"

#include <stddef.h>
#include <stdint.h>

struct bk_env;
struct bk_fiber;
struct bk_peer; /* A handle for one bookie, valid until the bk_env is freed. */
struct bk_timer;

#define BK_MS INT64_C(1000000)
#define BK_SECOND INT64_C(1000000000)
#define BK_FOREVER INT64_MAX

typedef void bk_timer_cb(void *arg);

/* Receives the result of a request. resp->status is the bookie's status. If
 * there was no response, the status is BK_EUNREACHABLE, BK_ETIMEOUT, BK_EPROTO,
 * BK_ETLS, BK_ESASL or BK_EACCESS, and only the fields status, op, ledger_id
 * and entry_id are set. `resp` and the data that it points to are valid only
 * during the callback. */
typedef void bk_reply_cb(void *arg, const struct bk_response *resp);

/* Adds are uploads, and all other requests are downloads. The two are measured
 * separately, because many links are faster in one direction. */
enum bk_direction { BK_DOWNLOAD, BK_UPLOAD, BK_DIRECTIONS };

/* A response that takes this long to arrive shows how fast its path is. */
#define BK_SAMPLE_TIME (500 * BK_MS)

/* With an overloaded link or disk, a bookie gets this many times as long to make progress. */
#define BK_CROWDED_FACTOR 4

/* The state of the transfers to or from one bookie. */
struct bk_flow {
	/* The bookie's share of the client's budget of bytes in flight. It is about
	 * what the bookie has transferred in the last second. */
	size_t budget;
	/* The bytes that are queued, expected or in the network, including those of
	 * canceled requests. */
	size_t in_flight;
	double rate; /* Bytes per second while requests were outstanding. */
	/* The shortest wait for the first byte of a response. */
	int64_t latency;
	int64_t stalled; /* The result of stalled() for the oldest request. */
	/* How long requests have waited for any response. */
	int64_t unanswered;
	/* How long the current response has been arriving. */
	int64_t receiving;
	/* When `receiving` last exceeded BK_SAMPLE_TIME, or 0. */
	int64_t sampled_at;
	/* Whether the output waits for a narrow uplink that is overloaded. */
	bool is_crowded;
	/* Since this time, two of the client's bookies have received output that had
	 * waited for seconds. It is 0 if that has never happened. */
	int64_t shared_backlog_at;
	/* The bytes per second in the last period of about BK_SAMPLE_TIME with outstanding
	 * requests, and when that ended. If the bookie has never been busy for so long,
	 * `measured_at` is 0 and `speed` is a lower bound. */
	double speed;
	int64_t measured_at;
	/* The most bytes to ask for in one read because the bookie's disk is slow, or 0. */
	size_t read_max;
	/* Whether the bookie has lately answered a read only after a long silence. */
	bool has_slow_disk;
};

struct bk_env_ops {
	/* Return the monotonic time in nanoseconds. */
	int64_t (*now)(struct bk_env *env);
	/* Return the Unix time in milliseconds. This clock can jump. */
	int64_t (*wall_ms)(struct bk_env *env);
	void (*random)(struct bk_env *env, void *out, size_t len);

	/* timer_new() returns a stopped timer, or NULL when out of memory.
	 * timer_set() makes it fire once after delay_ns, replacing any earlier
	 * time. A stopped or freed timer never calls its callback. */
	struct bk_timer *(
	    *timer_new)(struct bk_env *env, bk_timer_cb *cb, void *arg);
	void (*timer_set)(struct bk_timer *timer, int64_t delay_ns);
	void (*timer_stop)(struct bk_timer *timer);
	void (*timer_free)(struct bk_timer *timer);
	/* Run the event loop until *done is true, the monotonic deadline passes
	 * or the loop is stopped. Return *done. Only fiber.c calls this. */
	bool (
	    *run_until)(struct bk_env *env, const bool *done, int64_t deadline);

	/* Return the peer with this bookie id, creating it on first use.
	 * Returns NULL when out of memory or if the id is malformed. */
	struct bk_peer *(*peer)(struct bk_env *env, const char *bookie_id);
	/*
	 * Send a request. The request and its body are copied before the call
	 * returns. If req->version is 0, the env chooses the protocol version
	 * (v3 unless configured otherwise). The env assigns txn_id.
	 *
	 * The request waits in the env while its expected_size does not fit the
	 * bookie's budget. It times out when stalled() reaches timeout_ns.
	 *
	 * Returns a nonzero ticket, which identifies the request for cancel(),
	 * and later calls cb exactly once unless the request is canceled. On
	 * failure, returns 0 and never calls cb; errno gives the reason, such
	 * as ENOMEM or EMSGSIZE.
	 */
	uint64_t (*send)(struct bk_env *env, struct bk_peer *peer,
	    const struct bk_request *req, int64_t timeout_ns, bk_reply_cb *cb,
	    void *arg);
	/* Cancel the request for which send() returned `ticket`, so that its
	 * callback is not called. Does nothing if the request has already
	 * completed. */
	void (*cancel)(struct bk_env *env, uint64_t ticket);
	/* Return for how long the request's connection has made no progress, or for
	 * how long the bookie has passed the request over, whichever is longer. */
	int64_t (*stalled)(struct bk_env *env, uint64_t ticket);
	/* Describe the transfers of a bookie. If `peer` is NULL, only two fields are
	 * set: `budget` is the whole client's, and `sampled_at` is when a slow transfer
	 * to or from any bookie last made progress. */
	struct bk_flow (*flow)(struct bk_env *env, struct bk_peer *peer,
	    enum bk_direction direction);
};

struct bk_env {
	const struct bk_env_ops *ops;
	struct bk_fiber *fibers; /* The fibers that have not ended. */
	struct bk_fiber *spares; /* Ended fibers that can be used again. */
	size_t nfibers, nspares;
};

static inline int64_t
bk_now(struct bk_env *env)
{
	return (env->ops->now(env));
}

static inline struct bk_flow
bk_flow_of(struct bk_env *env, struct bk_peer *peer,
    enum bk_direction direction)
{
	return (env->ops->flow(env, peer, direction));
}

/* Return how many of `size` bytes one read may ask of the bookie. */
static inline size_t
bk_limit_read(const struct bk_flow *flow, size_t size)
{
	return (flow->read_max != 0 && flow->read_max < size ? flow->read_max :
							       size);
}

/* Return a random number below bound. The modulo bias is negligible for small
 * bounds. */
uint64_t bk_random_below(struct bk_env *env, uint64_t bound);

/* Cancel the request whose identifier from send() is in *ticket, and set
 * *ticket to 0. A ticket of 0 means that there is no request. */
static inline void
bk_env_cancel(struct bk_env *env, uint64_t *ticket)
{
	if (*ticket != 0)
		env->ops->cancel(env, *ticket);
	*ticket = 0;
}

/* Free a timer, which may be NULL. */
static inline void
bk_env_timer_free(struct bk_env *env, struct bk_timer *timer)
{
	if (timer != NULL)
		env->ops->timer_free(timer);
}

#endif
