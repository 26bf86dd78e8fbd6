/* reader_impl.h - the state of a ledger reader, shared by reader*.c. */
#ifndef BK_READER_IMPL_H
#define BK_READER_IMPL_H

#include "base/pin.h"
#include "client/core/aimd.h"
#include "client/core/credentials.h"
#include "client/core/encrypted_batch.h"
#include "client/core/lac.h"
#include "client/core/runs.h"
#include "client/core/watch.h"
#include "client/ledger/reader/reader.h"
#include "client/ledger/reader/reader_unit.h"
#include "client/ledger/reader/sieve.h"
#include "env/fiber.h"

/* Most lanes of a reader. A lane is the set of entry ids that are stored on the
 * same bookies; see reader_window.c. There is at most one lane per ensemble
 * position, so this is the largest ensemble size. */
#define BK_LANES_MAX 64

/* The default limit on the bytes that a reader holds or expects. */
#define BK_WINDOW_BYTES ((size_t)4 * 1024 * 1024)

/* A bookie that the reader uses; see reader_replica.c. */
struct bk_replica {
	SLIST_ENTRY(bk_replica) link;
	char *id;
	struct bk_peer *peer; /* NULL if the bookie id is malformed */
	/* true if a read has failed since the last successful one */
	bool failing;
	/* When a read from this bookie last failed, in units of BK_READER_TICK.
	 * The bookie is tried last for a while afterwards. */
	uint32_t failed;
	/* true once the bookie has reported an entry missing */
	bool has_gaps;
	bool batches; /* true once the bookie has returned a batch */
	/* true once the reader has tested whether the bookie returns batches */
	bool probed;
	/* How many entry ids (`span`) and bytes (`size`) to request from this
	 * bookie in one read. Both are 0 until a response has shown the size of
	 * the entries. */
	int64_t span;
	size_t size;
	/* the highest average size of the batches in one response */
	size_t largest_batch;
	/* true if each request waits for the response to the one before it */
	bool sequential;
};

/* A read request to one replica, made on behalf of a struct bk_fetch. */
struct bk_fetch_request {
	struct bk_fetch *fetch;
	struct bk_replica *replica;
	uint64_t ticket; /* handle of the pending request, or 0 */
	/* when the request was sent, in units of BK_READER_TICK */
	uint32_t tick;
	bool failed; /* the replica cannot supply the entry */
};

/* The fetch of one entry from any of its replicas, together with as many later
 * entries as that replica supplies; see reader_fetch.c. */
struct bk_fetch {
	TAILQ_ENTRY(bk_fetch) link;
	struct bk_reader *reader;
	enum {
		BK_FETCH_PENDING,
		BK_FETCH_BACKOFF, /* waiting to retry after overload */
		BK_FETCH_READY,
		BK_FETCH_FAILED
	} state;
	/* The entries that this fetch is expected to supply (its claim): the
	 * ids from `entry_id` to `last` that its bookie stores. `lanes` is a
	 * bit mask that selects those ids; see bk_window_lane(). */
	int64_t entry_id;
	int64_t last;
	uint64_t lanes;
	size_t size; /* bytes that the fetch holds or is expected to hold */
	int outstanding;
	int absent; /* replicas that have reported the entry missing */
	bool busy;  /* a replica responded that it is overloaded */
	enum bk_status status; /* most informative error so far */
	/* the bookie whose response is stored in `unit`, or NULL */
	struct bk_replica *from;
	struct bk_read_unit unit;
	struct bk_sieve_job *search; /* searches `unit`; may be NULL */
	int nrequests;
	/* The size of `requests`. It is below the write quorum if the ledger has gained
	 * copies since the fetch began. */
	int capacity;
	/* one request per replica, in the order in which the replicas are
	 * tried */
	struct bk_fetch_request requests[];
};

/* The read-ahead window of a reader: the fetches that are in progress or hold
 * undelivered entries; see reader_window.c. */
struct bk_window {
	TAILQ_HEAD(, bk_fetch) fetches; /* sorted by entry_id */
	size_t count;
	/* total bytes that the fetches hold or are expected to hold */
	size_t bytes;
	/* number of fetches that are waiting to retry after a bookie reported
	 * overload */
	size_t nbackoff;
	/* adaptive limit on the number of fetches; it falls when a bookie is
	 * overloaded */
	struct bk_aimd limit;
	size_t max_bytes;
	unsigned nlanes;
	/* The state of the search for the next entry to fetch. The search goes
	 * through the fetches in order, and `scan` is the next one to examine.
	 * It tracks each class of ids modulo `nlanes` (a lane) separately,
	 * because different bookies store them. unclaimed[lane] is the lane's
	 * lowest id that no examined fetch is expected to supply. */
	uint64_t unclaimed[BK_LANES_MAX];
	struct bk_fetch *scan;
	/* true if the search for the next entry to fetch (`unclaimed` and
	 * `scan`) is outdated and must start again */
	bool stale;
};

/* The state of the active bk_reader_read(); see reader_range.c. */
struct bk_range {
	bool active;
	bool paused;
	bool refreshing; /* rereading the metadata after a failed fetch */
	/* if true, read past the LAC until no bookie has the next entry */
	bool to_the_end;
	int64_t head; /* next entry to deliver */
	int64_t last;
	/* Id of the last entry whose failed read caused the metadata to be
	 * reread, or -1. A second failure of that entry ends the read. */
	int64_t refreshed;
	/* true if no entry has arrived since a bookie reported overload */
	bool stuck;
	/* when the current overload began (`stuck` became true), in units of
	 * BK_READER_TICK */
	uint32_t stuck_since;
	struct bk_replica *only;
	struct bk_keyring *keyring; /* decryption keys, or NULL */
	enum bk_status status;      /* error that bk_range_notify() reports */
	int64_t encrypted_for;      /* see bk_encrypted_for() */
	/* A read that starts inside an encrypted batch first visits the entry
	 * that carries the ciphertext, without delivering it. `first` is the
	 * entry at which the read starts, so head < first during the visit. */
	int64_t first;
	int64_t carrier; /* the entry that was visited last, or -1 */
	int visits;
	/* In a search, `each` tests an entry and passes it to `found`. */
	struct bk_sieve *sieve;
	const struct bk_sieve_total *total;
	bk_entry_cb *found;
	bool sparse; /* only the reader's `candidates` are fetched */
	bk_entry_cb *each;
	void *each_arg;
	bk_done_cb *done;
	void *arg;
};

/* The state of polling one bookie of the current ensemble for a higher LAC; see
 * reader_wait.c. */
struct bk_poll {
	struct bk_reader *reader;
	struct bk_replica *replica;
	uint64_t ticket;
	bool reading_lac; /* the pending request is a READ_LAC */
	int64_t since;    /* when the poll was sent */
	/* if true, delay the next poll until bk_follow.poll_timer fires */
	bool later;
	/* highest LAC that the bookie has reported; no digest protects this
	 * value, so it is only a hint */
	int64_t seen;
	/* the bookie's authentication or access error, or BK_OK */
	enum bk_status refusal;
	/* The bookie reported a LAC whose proof another bookie is sending. */
	bool awaits_proof;
	/* A poll has returned a large entry, but the bookie's LAC has not advanced. */
	bool repeats_entry;
};

/* The state of bk_reader_wait(); see reader_wait.c. */
struct bk_follow {
	bool active;
	bool over;  /* true once the timeout of bk_reader_wait() has expired */
	bool woken; /* see bk_reader_wake() */
	int64_t known;
	bk_done_cb *cb;
	void *arg;
	struct bk_poll *polls; /* one per bookie of the last fragment */
	int npolls;
	/* ledger metadata version from which `polls` was built; a different
	 * version makes the reader rebuild `polls` */
	int32_t version;
	int64_t pause; /* last delay before polling the bookies again */
	/* true while `poll_timer` is set to poll the bookies again */
	bool poll_scheduled;
	struct bk_timer *poll_timer;
	struct bk_timer *deadline;
	/* BK_ENOLEDGER or BK_EMOVED once no wait can succeed, or else BK_OK */
	enum bk_status failure;
};

struct bk_reader {
	struct bk_client *c;
	int64_t ledger_id;
	struct bk_ledger_meta meta;
	int32_t version;
	struct bk_quorum quorum;
	struct bk_digester digester;
	int64_t lac;
	int64_t last_stored; /* see bk_reader_last_stored() */
	/* the average size of an entry in a response, before compression */
	size_t entry_size;
	bool closed;
	/* Some bookies have responded to a LAC query, but never enough. */
	bool lacks_quorum;

	SLIST_HEAD(, bk_replica) replicas;
	/* the bookies of the most recently used fragment */
	struct bk_replica **ensemble;
	/* index of the fragment cached in `ensemble`, or SIZE_MAX */
	size_t ensemble_of;
	/* Ensemble position of the bookie to try first. It is used only if the
	 * write quorum equals the ensemble size. */
	unsigned preferred;

	/* see bk_reader_restrict() */
	bool restricted;
	struct bk_runs candidates;

	struct bk_range range;
	struct bk_fiber *refresher; /* runs while range.refreshing is true */
	struct bk_window window;
	/* The reader's share of c->prefetched. It is 0 unless `range` is a
	 * prefetch. */
	size_t prefetched;
	struct bk_reader *scout; /* See bk_reader_take_scout(). */
	bool is_scout;
	bool is_scouted; /* A scout fetches the first entries. */
	struct bk_zstd zstd;
	struct bk_decryptor decryptor;
	struct bk_buf scratch; /* for bk_batch_entry_verify() */
	struct bk_follow follow;
	struct bk_ledger_watch *watch;
	struct bk_timer *notify;
	struct bk_timer *ticker;
	bool ticking;
	uint32_t tick;
	/* keeps the struct allocated while a callback that may free the reader
	 * runs */
	struct bk_pins pins;
};

/* reader.c */
/* Update the reader's fragments, closed state and LAC from metadata that was
 * just read. An older version is ignored. Return BK_OK, BK_ENOMEM, or
 * BK_ENOLEDGER if the metadata describes another ledger. */
enum bk_status bk_reader_adopt_meta(struct bk_reader *r,
    const struct bk_ledger_meta *m, int32_t version);
/* Return a new reader with the metadata, keys and LAC of `r`, or NULL if out of memory. */
struct bk_reader *bk_reader_copy(const struct bk_reader *r);
/* Schedule the application's callbacks to run from the event loop. */
void bk_reader_notify(struct bk_reader *r);

#define BK_READER_TICK (250 * BK_MS)
void bk_reader_start_ticker(struct bk_reader *r);

/* reader_replica.c */
struct bk_replica *bk_reader_replica(struct bk_reader *r, const char *id);
void bk_replicas_free(struct bk_reader *r);
void bk_replica_failed(const struct bk_reader *r, struct bk_replica *rep);
/* Return whether the reader should still test if this bookie can return
 * batches. Only batches carry timestamps, so such a bookie is asked for an
 * entry even after another bookie has returned that entry without a batch. */
bool bk_replica_needs_probe(const struct bk_reader *r,
    const struct bk_replica *rep);
/* Fill f->requests with the replicas of the entry, in the order in which to try
 * them. Return 0, or -1 if out of memory. */
int bk_replicas_order(struct bk_fetch *f);
/* Record that the bookie f->from has supplied the entry, so that later reads
 * prefer that bookie. */
void bk_replicas_succeeded(struct bk_fetch *f);
/* Return a bit mask of the positions at which the bookie `rep` appears in the
 * ensemble that stores `entry_id`. The result is 0 if out of memory. */
uint64_t bk_replica_positions(struct bk_reader *r, const struct bk_replica *rep,
    int64_t entry_id);
/* After a failed fetch, return whether the entry may have moved to another
 * bookie. That is so if the current metadata lists a replica that the fetch did
 * not try. */
bool bk_fetch_moved(struct bk_fetch *f);

/* The functions below are in reader_fetch.c. Each may change f->state, so the
 * caller must check the state afterwards. */
/* Start fetching the entry f->entry_id from its first replica. Call
 * bk_replicas_order() first, to choose the order of the replicas. */
void bk_fetch_start(struct bk_fetch *f);
/* Choose the order of the replicas again, and retry the fetch from the first
 * replica. */
void bk_fetch_restart(struct bk_fetch *f);
/* Try the next replica if no request is pending or the pending one is slow. */
void bk_fetch_tick(struct bk_fetch *f);
/* Discard the response that a fetch has received, because it has no valid copy
 * of the entry f->entry_id, and try the remaining replicas. */
void bk_fetch_reject(struct bk_fetch *f, enum bk_status status);
void bk_fetch_cancel(struct bk_fetch *f);

/* reader_window.c */
/* Set up the read-ahead limits and state (r->window) for the read that r->range
 * describes. */
void bk_window_open(struct bk_reader *r, const struct bk_read_options *o);
/* Like bk_window_open(), for a read that continues a prefetch. */
void bk_window_continue(struct bk_reader *r, const struct bk_read_options *o);
/* Move the current read to another entry, in either direction. */
void bk_window_seek(struct bk_reader *r, int64_t entry_id);
/* Cancel and free the reader's fetches. If `keep` is true, keep the batches
 * that have entries after the end of the read, because the next read probably
 * needs them. */
void bk_window_close(struct bk_reader *r, bool keep);
/* Start fetching the undelivered entries of the current read, as far as the
 * read-ahead limits allow. Return 0, or -1 if out of memory. */
int bk_window_fill(struct bk_reader *r);
/* Update a fetch that has received its response: replace its expected range of
 * entries and its expected size with the actual ones. */
void bk_window_arrived(struct bk_fetch *f);
/* Cancel a fetch's read requests, remove the fetch from the read-ahead window
 * and free it. */
void bk_window_drop(struct bk_fetch *f);

/* Return the bit that represents an entry in the `lanes` mask of a fetch.
 * Entries whose ids are equal modulo w->nlanes are stored on the same bookies,
 * and share a bit. A fetch is expected to supply only the entries whose bit is
 * set. */
static inline uint64_t
bk_window_lane(const struct bk_window *w, int64_t entry_id)
{
	return (
	    w->nlanes == 1 ? 1 : UINT64_C(1) << (uint64_t)entry_id % w->nlanes);
}

/* reader_prefetch.c */
/* Return the budget of the reader's prefetch, if any, and leave its fetches. */
void bk_prefetch_end(struct bk_reader *r);
/* Like bk_prefetch_end(), but count the fetched bytes as wasted. */
void bk_prefetch_discard(struct bk_reader *r);
/* Record that a response of `size` bytes has arrived for any read of the client. */
void bk_prefetch_earn(struct bk_client *c, size_t size);

/* reader_range.c */
/* Deliver the entries that are ready and start more fetches. The reader may be
 * freed on return, so the caller must not touch it afterwards. */
void bk_range_advance(struct bk_reader *r);
/* Reduce the read-ahead because a bookie is overloaded. Return whether to retry
 * reading the entry. */
bool bk_range_overloaded(struct bk_reader *r);
void bk_range_notify(struct bk_reader *r);
void bk_range_tick(struct bk_reader *r);

/* reader_scout.c */
/* Free the reader's scout, if any. If it suits a read with these options, first replace the
 * reader's fetches with those of the scout, and return true. */
bool bk_scout_hand_over(struct bk_reader *r, const struct bk_read_options *o);

/* reader_search.c */
/* Turn the read that r->range describes into a search. */
void bk_search_begin(struct bk_reader *r, struct bk_sieve *sieve);
/* Return the first id from `id` on that the read must fetch, or INT64_MAX. */
int64_t bk_search_next(const struct bk_reader *r, int64_t id);
/* Start searching the responses that will be delivered soon. */
void bk_search_ahead(struct bk_reader *r);
/* Deliver the next result, if the next entry is excluded or the search of its fetch `f`
 * has a result for it. Return whether it did. The caller must pin the reader. */
bool bk_search_skip(struct bk_reader *r);
bool bk_search_deliver(struct bk_reader *r, struct bk_fetch *f);
/* End the search of a fetch. If it was running, the response is no longer usable. */
void bk_search_drop(struct bk_fetch *f);

/* reader_wait.c */
void bk_follow_notify(struct bk_reader *r);
void bk_follow_stop(struct bk_reader *r);

#endif
