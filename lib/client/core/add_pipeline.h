/*
 * add_pipeline.h - sends entries to their write sets in parallel and
 * acknowledges them in order.
 *
 * Writers and recoveries are built on this module. The pipeline detects failed
 * bookies and reports them through lost(). Its owner chooses the replacements,
 * stores the new ensemble and calls bk_pipeline_set_ensemble().
 *
 * The entries are kept in a ring, with tail <= head <= next:
 *
 *	tail           head           next
 *	 | acknowledged | pending      |
 *
 * Pending entries are waiting for their ack quorum. An acknowledged entry stays
 * in the ring while a slow bookie has yet to respond, or while it is kept for a
 * replacement bookie. The last add confirmed (LAC) is head - 1.
 *
 * A member of the ensemble is up, throttled (the bookie is overloaded) or down.
 * A member that is down gets no entries, only periodic probes, but its
 * responses to earlier requests still count.
 *
 * Time is counted in ticks of a timer that runs only while an entry is in the
 * ring or a member is down, so adding an entry does not read the clock.
 */
#ifndef BK_ADD_PIPELINE_H
#define BK_ADD_PIPELINE_H

#include "client/core/client.h"
#include "quorum/quorum.h"

struct bk_pipeline;

enum bk_member_state { BK_MEMBER_UP, BK_MEMBER_THROTTLED, BK_MEMBER_DOWN };

struct bk_pipeline_member {
	struct bk_pipeline *pipeline;
	char *id;
	struct bk_peer *peer; /* NULL if the id is malformed */
	int position;
	enum bk_member_state state;
	enum bk_status why; /* status of the last failure */
	int64_t cursor;     /* next entry to consider sending */
	int64_t highest;    /* highest entry it has stored, or -1 */
	size_t inflight;    /* requests without a response */
	size_t inflight_bytes;
	uint32_t joined;   /* tick at which it last came up */
	uint32_t since;    /* tick of the last resend, or of joining */
	uint32_t timeout;  /* in ticks; 0 selects the default */
	uint32_t retry;    /* tick of the next probe, while down */
	unsigned failures; /* consecutive failures or overload responses */
	uint64_t probe;    /* pending probe request, or 0 */
	bool reported; /* set by the owner once it has reported the failure */
	/* When its latest unverified connection was established. */
	int64_t connected_at;
};

/* One entry in the ring. */
struct bk_pipeline_slot {
	uint8_t *entry; /* encoded entry; NULL once no longer needed */
	uint32_t len;
	uint32_t payload;  /* length of the payload alone */
	uint64_t acked;    /* positions that stored it */
	uint64_t inflight; /* positions that have not responded */
	uint32_t tick;     /* when the entry was added */
};

struct bk_pipeline_events {
	/* More entries have been acknowledged: head has advanced. */
	void (*advanced)(void *arg);
	/* One or more members went down. */
	void (*lost)(void *arg);
	/* A bookie rejected an add permanently (EFENCED or EUA), or an entry
	 * exceeded add_timeout (ETIMEOUT). The owner must call
	 * bk_pipeline_stop(). */
	void (*fatal)(void *arg, enum bk_status status);
	/* The ring is empty: no response is outstanding. */
	void (*idle)(void *arg);
	/* Called at each tick while the ring is in use or a member is down. */
	void (*tick)(void *arg);
	/* A member responded on a new connection, which may lead to a different
	 * bookie. Its acknowledgements do not count until
	 * bk_pipeline_verified(). If this is NULL, they count immediately. */
	void (*unverified)(void *arg);
};

#define BK_PIPELINE_TICK (200 * BK_MS)

struct bk_pipeline {
	struct bk_client *c;
	struct bk_env *env;
	const struct bk_pipeline_events *events;
	void *arg;
	int64_t ledger_id;
	struct bk_quorum quorum;
	unsigned flags; /* flags of each ADD request */
	uint8_t key[BK_KEY_SIZE];

	struct bk_pipeline_member *members; /* indexed by position */
	uint64_t *write_sets;               /* indexed by entry id modulo E */
	uint64_t down;                      /* positions that are down */
	uint64_t replacing;                 /* positions being replaced */
	uint64_t unverified;                /* see bk_pipeline_verified() */
	int64_t verified_at;

	struct bk_pipeline_slot *ring; /* indexed by entry id modulo cap */
	uint64_t *tickets;             /* request handles, Qw per slot */
	size_t cap;                    /* a power of two */
	int64_t tail, head, next;
	size_t bytes;          /* size of the pending entries */
	size_t kept_bytes;     /* size of the entries kept for a replacement */
	int64_t acked_payload; /* payload bytes acknowledged so far */

	bool starving; /* blocked since starving_since, at starving_head */
	uint32_t starving_since;
	int64_t starving_head;
	bool requested; /* candidates.need() was last called at requested_at */
	uint32_t requested_at;

	struct bk_timer *ticker;
	struct bk_timer *resume; /* ends the backoff of throttled members */
	uint32_t tick;
	bool ticking;
	bool stopped;
};

struct bk_pipeline_config {
	struct bk_client *c;
	int64_t ledger_id;
	struct bk_quorum quorum;
	unsigned flags;       /* ADD flags besides BK_REQ_KEY */
	const uint8_t *key;   /* master key, BK_KEY_SIZE bytes */
	int64_t first;        /* id of the first entry */
	char *const *bookies; /* bookie ids of the ensemble; copied */
};

/* Return 0, or -1 if out of memory. events must outlive the pipeline. */
int bk_pipeline_init(struct bk_pipeline *p,
    const struct bk_pipeline_config *config,
    const struct bk_pipeline_events *events, void *arg);
/* Cancel all requests and free all entries. Do not call this from an event. */
void bk_pipeline_fini(struct bk_pipeline *p);

/* Append an encoded entry, whose id must be p->next, and send it. On success
 * the pipeline takes ownership of entry, which must come from malloc(). Return
 * 0, or -1 if out of memory. */
int bk_pipeline_push(struct bk_pipeline *p, uint8_t *entry, size_t len,
    size_t payload);

/* Cancel all requests and stop all events. Acknowledgements remain valid. */
void bk_pipeline_stop(struct bk_pipeline *p);

/* Announce that these positions are about to be replaced. Their responses do
 * not count towards an ack quorum until bk_pipeline_set_ensemble(). Writing
 * continues without a stall if the other members, which are in both the old and
 * the new ensemble, form an ack quorum. */
void bk_pipeline_replacing(struct bk_pipeline *p, uint64_t positions);

/* Switch to a new ensemble. Discard the acknowledgements of each replaced
 * member, and send the entries still in the ring to its replacement only. Then
 * advance head if possible, even if no member changed. Return 0, or -1 if out
 * of memory, which leaves the pipeline unusable. */
int bk_pipeline_set_ensemble(struct bk_pipeline *p, char *const *bookies);

/* The ledger was still open at this time (monotonic ns). Count the
 * acknowledgements on all connections that were established by then. */
void bk_pipeline_verified(struct bk_pipeline *p, int64_t time);

/* Connect to the members that have not received an entry yet. */
void bk_pipeline_connect(struct bk_pipeline *p);

/* Probe the members that are down now, without waiting for their backoff. */
void bk_pipeline_retry(struct bk_pipeline *p);

/* Return whether some pending entry cannot reach its ack quorum with the
 * members that are neither down nor being replaced. */
bool bk_pipeline_blocked(const struct bk_pipeline *p);
/* Return whether the pipeline has been blocked without progress for
 * replace_timeout. The owner must call this at every tick. */
bool bk_pipeline_starved(struct bk_pipeline *p);

/* Fill ids with the ensemble, using spare bookies in place of the members that
 * are down, as far as spares exist. Return the positions that got a spare. The
 * ids are valid until the ensemble changes or control returns to the loop. */
uint64_t bk_pipeline_choose_spares(const struct bk_pipeline *p,
    const char **ids);

/* Request that local bookies be started because a member is down and there is
 * no spare. Calls candidates.need() at most once a second. */
void bk_pipeline_request_bookies(struct bk_pipeline *p);

static inline size_t
bk_pipeline_pending(const struct bk_pipeline *p)
{
	return ((size_t)(p->next - p->head));
}

/* The rest is shared only between the pipeline's own source files. */

static inline uint64_t
bk_pipeline_bit(const struct bk_pipeline_member *m)
{
	return (UINT64_C(1) << m->position);
}

static inline struct bk_pipeline_slot *
bk_pipeline_slot(const struct bk_pipeline *p, int64_t entry_id)
{
	return (&p->ring[(size_t)entry_id & (p->cap - 1)]);
}

static inline uint64_t
bk_pipeline_write_set(const struct bk_pipeline *p, int64_t entry_id)
{
	return (p->write_sets[entry_id % p->quorum.ensemble_size]);
}

/* Move head past the entries that have their ack quorum. */
void bk_pipeline_advance(struct bk_pipeline *p);
/* Move tail past the entries that are no longer needed. */
void bk_pipeline_trim(struct bk_pipeline *p);
/* Start the tick timer if there is anything to wait for. */
void bk_pipeline_start_ticker(struct bk_pipeline *p);
/* Send a member the entries it lacks, up to its limit of bytes in flight. */
void bk_pipeline_send(struct bk_pipeline_member *m);
/* Cancel a member's requests for the entries in [from, to). */
void bk_pipeline_cancel(struct bk_pipeline_member *m, int64_t from, int64_t to);
/* Mark a member as down and call lost(). */
void bk_pipeline_member_failed(struct bk_pipeline_member *m,
    enum bk_status why);
/* Probe a member that is down if its backoff has expired. */
void bk_pipeline_member_probe(struct bk_pipeline_member *m);
/* Mark members as down if they are late while another member keeps up. */
void bk_pipeline_fail_late_members(struct bk_pipeline *p);
/* Timer callback: resume sending to the throttled members. */
void bk_pipeline_resume(void *arg);

#endif
