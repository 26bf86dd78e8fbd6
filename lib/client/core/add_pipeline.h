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
	struct bk_peer *peer; /* NULL if the bookie id is malformed */
	int position;
	enum bk_member_state state;
	enum bk_status why; /* status of the last failure */
	/* lowest entry id that may still have to be sent to this bookie */
	int64_t cursor;
	int64_t highest; /* highest entry the bookie has stored, or -1 */
	size_t inflight; /* number of adds awaiting a response */
	size_t inflight_bytes;
	uint32_t joined; /* tick at which the state last became BK_MEMBER_UP */
	/* tick at which overdue adds were last resent, or at which the bookie
	 * joined the ensemble */
	uint32_t since;
	/* ticks until an add without a response is resent; 0 selects the
	 * default */
	uint32_t timeout;
	/* tick at which to test again whether the failed bookie is back */
	uint32_t retry;
	unsigned failures; /* consecutive failures or overload responses */
	/* pending request that tests whether the bookie is back, or 0 */
	uint64_t probe;
	/* true once the writer has reported this bookie's failure */
	bool reported;
	/* When the newest connection to this bookie was established. Responses
	 * on that connection count towards an ack quorum only after a later
	 * metadata read shows that the ledger is still open; see
	 * bk_pipeline_verified(). */
	int64_t connected_at;
};

/* One entry that is being written, and its replication state. */
struct bk_pipeline_slot {
	uint8_t *entry; /* encoded entry; NULL once no longer needed */
	uint32_t len;
	uint32_t payload; /* length of the payload alone */
	/* bit mask of the ensemble positions that stored the entry */
	uint64_t acked;
	uint64_t inflight; /* bit mask of the positions yet to respond */
	uint32_t tick;     /* tick at which the entry was added */
};

struct bk_pipeline_events {
	/* Called when more entries have been acknowledged, which advances
	 * `head`. */
	void (*advanced)(void *arg);
	/* Called when a bookie of the ensemble has failed. */
	void (*lost)(void *arg);
	/* Called when a bookie rejects an add permanently (EFENCED or EUA), or
	 * an add takes longer than add_timeout (ETIMEOUT). The callback must
	 * call bk_pipeline_stop(). */
	void (*fatal)(void *arg, enum bk_status status);
	/* Called when the pipeline becomes empty: all entries are acknowledged,
	 * and none is waiting for a slow bookie's response. */
	void (*idle)(void *arg);
	/* Called every BK_PIPELINE_TICK while the pipeline holds entries or a
	 * bookie is down. */
	void (*tick)(void *arg);
	/*
	 * Called when a bookie responds on a new connection. A different bookie
	 * may have taken over the address, and would accept adds even if the
	 * ledger has been fenced. Responses on that connection therefore do not
	 * count towards an ack quorum until bk_pipeline_verified() is called.
	 * If this callback is NULL, they count immediately.
	 */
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

	/* the bookies, indexed by ensemble position */
	struct bk_pipeline_member *members;
	/* write set of each entry as a bit mask, indexed by entry id modulo the
	 * ensemble size */
	uint64_t *write_sets;
	uint64_t down;      /* bit mask of failed bookies */
	uint64_t replacing; /* bit mask of bookies being replaced */
	/* bit mask of the bookies on new connections; their responses do not
	 * count towards an ack quorum until bk_pipeline_verified() */
	uint64_t unverified;
	int64_t verified_at;

	struct bk_pipeline_slot *ring; /* indexed by entry id modulo cap */
	/* request handles, write_quorum of them per entry in the ring */
	uint64_t *tickets;
	size_t cap; /* number of slots in `ring`; a power of two */
	int64_t tail, head, next;
	size_t bytes; /* size of the pending entries */
	/* size of the acknowledged entries that are kept for a replacement
	 * bookie */
	size_t kept_bytes;
	int64_t acked_payload; /* payload bytes acknowledged so far */

	/* True while too few bookies are up to form an ack quorum. In that
	 * case, `starving_head` is the id of the entry that cannot be
	 * acknowledged, and `starving_since` is the tick at which it began to
	 * wait. */
	bool starving;
	uint32_t starving_since;
	int64_t starving_head;
	/* true once the application has been asked to restart bookies;
	 * requested_at is the tick of the last such request */
	bool requested;
	uint32_t requested_at;

	struct bk_timer *ticker;
	struct bk_timer *resume; /* resumes sending to overloaded bookies */
	uint32_t tick;
	bool ticking;
	bool stopped;
};

struct bk_pipeline_config {
	struct bk_client *c;
	int64_t ledger_id;
	struct bk_quorum quorum;
	/* flags for each ADD request; BK_REQ_KEY is always added */
	unsigned flags;
	const uint8_t *key;   /* master key, BK_KEY_SIZE bytes */
	int64_t first;        /* id of the first entry */
	char *const *bookies; /* bookie ids of the ensemble; copied */
};

/* Initialize a pipeline. `events` must outlive it. Return 0, or -1 if out of
 * memory. */
int bk_pipeline_init(struct bk_pipeline *p,
    const struct bk_pipeline_config *config,
    const struct bk_pipeline_events *events, void *arg);
/* Cancel all requests and free all entries. Do not call this from a callback of
 * the pipeline. */
void bk_pipeline_fini(struct bk_pipeline *p);

/* Append an encoded entry, whose id must be p->next, and send it. On success
 * the pipeline takes ownership of `entry`, which must come from malloc().
 * Return 0, or -1 if out of memory. */
int bk_pipeline_push(struct bk_pipeline *p, uint8_t *entry, size_t len,
    size_t payload);

/* Cancel all requests and make no more callbacks. Entries that were
 * acknowledged stay acknowledged. */
void bk_pipeline_stop(struct bk_pipeline *p);

/* Announce that the bookies in the bit mask `positions` are about to be
 * replaced. Their responses do not count towards an ack quorum until
 * bk_pipeline_set_ensemble(). Writing continues meanwhile if the remaining
 * bookies form an ack quorum. */
void bk_pipeline_replacing(struct bk_pipeline *p, uint64_t positions);

/*
 * Switch to a new ensemble. Discard the acknowledgements of each replaced
 * bookie, and send the buffered entries to its replacement. Then acknowledge
 * the entries that have an ack quorum, even if no bookie changed. Return 0, or
 * -1 if out of memory, which leaves the pipeline unusable.
 */
int bk_pipeline_set_ensemble(struct bk_pipeline *p, char *const *bookies);

/* Tell the pipeline that the metadata showed the ledger open at `time`
 * (monotonic ns). Responses on connections established before `time` then count
 * towards ack quorums. */
void bk_pipeline_verified(struct bk_pipeline *p, int64_t time);

/* Connect to the bookies that have not received an entry yet. */
void bk_pipeline_connect(struct bk_pipeline *p);

/* Check now whether the failed bookies respond again, without waiting for their
 * backoff. */
void bk_pipeline_retry(struct bk_pipeline *p);

/* Return whether some pending entry cannot reach its ack quorum, because too
 * many bookies are down or being replaced. */
bool bk_pipeline_blocked(const struct bk_pipeline *p);
/* Return whether too few bookies have been up to form an ack quorum, for at
 * least replace_timeout. The timeout restarts whenever an entry is
 * acknowledged. Call this from every tick() callback. */
bool bk_pipeline_starved(struct bk_pipeline *p);

/* Fill `ids` with the bookie ids of the ensemble, replacing as many failed
 * bookies as possible with spare ones. Return a bit mask of the replaced
 * positions. The strings are valid until the ensemble changes or control
 * returns to the event loop. */
uint64_t bk_pipeline_choose_spares(const struct bk_pipeline *p,
    const char **ids);

/* Ask the application to restart the bookies of a local cluster, by calling its
 * need() callback at most once a second. Use this when a bookie has failed and
 * no other bookie can replace it. */
void bk_pipeline_request_bookies(struct bk_pipeline *p);

static inline size_t
bk_pipeline_pending(const struct bk_pipeline *p)
{
	return ((size_t)(p->next - p->head));
}

/* The functions below are private to add_pipeline.c and
 * add_pipeline_member.c. */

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

/* Acknowledge, in order, the pending entries that have their ack quorum. */
void bk_pipeline_advance(struct bk_pipeline *p);
/* Remove the oldest acknowledged entries from the ring, once no bookie still
 * needs them. */
void bk_pipeline_trim(struct bk_pipeline *p);
/* Start the periodic timer if the ring holds entries or a bookie is down. */
void bk_pipeline_start_ticker(struct bk_pipeline *p);
/* Send a bookie the entries it lacks, up to its limit of bytes in flight. */
void bk_pipeline_send(struct bk_pipeline_member *m);
/* Cancel the adds sent to one bookie for the entries in [from, to). */
void bk_pipeline_cancel(struct bk_pipeline_member *m, int64_t from, int64_t to);
/* Mark a bookie as down and run the lost() callback. */
void bk_pipeline_member_failed(struct bk_pipeline_member *m,
    enum bk_status why);
/* Check whether a failed bookie responds again, if its backoff has expired. */
void bk_pipeline_member_probe(struct bk_pipeline_member *m);
/* Mark a bookie as down if its responses are overdue while another bookie
 * responds in time. If all bookies are slow, wait a further replace_timeout
 * before marking any as down. */
void bk_pipeline_fail_late_members(struct bk_pipeline *p);
/* Timer callback: resume sending to the bookies that were overloaded. */
void bk_pipeline_resume(void *arg);

#endif
