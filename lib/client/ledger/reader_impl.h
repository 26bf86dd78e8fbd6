/* reader_impl.h - the state of a ledger reader, shared by reader*.c. */
#ifndef BK_READER_IMPL_H
#define BK_READER_IMPL_H

#include "base/pin.h"
#include "client/core/aimd.h"
#include "client/core/credentials.h"
#include "client/core/lac.h"
#include "client/core/watch.h"
#include "client/core/weakref.h"
#include "client/ledger/reader.h"

/* A bookie that the reader uses, and its recent health. */
struct bk_replica {
	SLIST_ENTRY(bk_replica) link;
	char *id;
	struct bk_peer *peer; /* NULL if the bookie id is malformed */
	/* true if a read has failed since the last successful one */
	bool failing;
	uint32_t failed; /* tick of the last failure */
	uint32_t good;   /* tick of the last successful read */
};

/* A request for one entry to one replica. */
struct bk_fetch_request {
	struct bk_fetch *fetch;
	struct bk_replica *replica;
	uint64_t ticket; /* handle of the pending request, or 0 */
};

/* The fetch of one entry from any of its replicas; see reader_fetch.c. */
struct bk_fetch {
	struct bk_reader *reader;
	enum {
		BK_FETCH_PENDING,
		BK_FETCH_BACKOFF, /* waiting to retry after overload */
		BK_FETCH_READY,
		BK_FETCH_FAILED
	} state;
	int64_t entry_id;
	struct bk_fetch_request
	    *requests; /* one per replica, in the order to try */
	int nrequests;
	int tried;
	int outstanding;
	bool busy;             /* a replica responded that it is overloaded */
	enum bk_status status; /* most informative error so far */
	uint32_t tick;         /* tick at which the last request was sent */
	uint8_t *copy;         /* verified entry that waits for delivery */
	struct bk_bytes payload;
	struct bk_entry_header header;
	struct bk_replica *from;
};

/* The state of the active bk_reader_read(); see reader_range.c. */
struct bk_range {
	bool active;
	bool paused;
	bool refreshing; /* rereading the metadata after a failed fetch */
	/* if true, read past the LAC until no bookie has the next entry */
	bool to_the_end;
	int64_t head; /* next entry to deliver */
	int64_t next; /* next entry to fetch */
	int64_t last;
	/* id of the entry whose failed read last caused the metadata to be
	 * reread */
	int64_t refreshed;
	size_t window; /* number of slots in `ring` */
	size_t window_bytes;
	size_t estimate; /* expected size of an entry */
	/* adaptive limit on the number of entries read ahead */
	struct bk_aimd limit;
	size_t nbackoff; /* fetches in state BK_FETCH_BACKOFF */
	/* true if no entry has arrived since a bookie reported overload */
	bool stuck;
	uint32_t stuck_since; /* tick at which `stuck` became true */
	struct bk_replica *only;
	struct bk_keyring *keyring; /* decryption keys, or NULL */
	struct bk_fetch *ring;      /* indexed by entry id modulo `window` */
	struct bk_fetch_request *requests;
	enum bk_status status; /* error that prevents the read from starting */
	bk_entry_cb *each;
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
	bool later;       /* if true, the next poll waits for poll_timer */
	/* highest LAC that the bookie has reported; no digest protects this
	 * value, so it is only a hint */
	int64_t seen;
	/* the bookie's authentication or access error, or BK_OK */
	enum bk_status refusal;
};

/* The state of bk_reader_wait(); see reader_wait.c. */
struct bk_follow {
	bool active;
	bool over; /* true once the timeout of bk_reader_wait() has expired */
	int64_t known;
	bk_done_cb *cb;
	void *arg;
	struct bk_poll *polls; /* one per bookie of the last fragment */
	int npolls;
	int32_t version;     /* metadata version that `polls` was built from */
	int64_t pause;       /* delay before the bookies are polled again */
	bool poll_scheduled; /* poll_timer is running */
	struct bk_timer *poll_timer;
	struct bk_timer *deadline;
	bool deleted;
};

struct bk_single_read; /* a pending bk_reader_read_from() */

struct bk_reader {
	struct bk_client *c;
	struct bk_weakref *weakref;
	int64_t ledger_id;
	struct bk_ledger_meta meta;
	int32_t version;
	struct bk_quorum quorum;
	struct bk_digester digester;
	int64_t lac;
	bool closed;

	SLIST_HEAD(, bk_replica) replicas;
	/* the bookies of the most recently used fragment */
	struct bk_replica **ensemble;
	/* index of the fragment cached in `ensemble`, or SIZE_MAX */
	size_t ensemble_of;
	/* Ensemble position of the bookie to try first. It is used only if the
	 * write quorum equals the ensemble size. */
	unsigned preferred;

	struct bk_range range;
	struct bk_follow follow;
	LIST_HEAD(, bk_single_read) single_reads;
	struct bk_ledger_watch *watch;
	struct bk_timer *notify;
	struct bk_timer *ticker;
	bool ticking;
	uint32_t tick;
	/* keeps the struct allocated while a callback that may free the reader
	 * runs */
	struct bk_pins pins;

	/* These fields are used while the reader is being opened. */
	struct bk_credential credential;
	struct bk_lac_query *lac_query;
	bk_reader_cb *open_cb;
	void *open_arg;
	enum bk_status open_status;
};

/* reader.c */
/* Update the reader's fragments, closed state and LAC from metadata that was
 * just read. An older version is ignored. Return 0, or -1 if out of memory. */
int bk_reader_adopt_meta(struct bk_reader *r, const struct bk_ledger_meta *m,
    int32_t version);
/* Raise the reader's LAC. The value must come from the ledger metadata or from
 * data with a valid digest. */
void bk_reader_raise_lac(struct bk_reader *r, int64_t lac);
/* Schedule the application's callbacks to run from the event loop. */
void bk_reader_notify(struct bk_reader *r);

/* reader_fetch.c */
struct bk_replica *bk_reader_replica(struct bk_reader *r, const char *id);
void bk_replicas_free(struct bk_reader *r);
/* Start or restart reading one entry. If `only` is not NULL, read from that
 * bookie alone. */
void bk_fetch_start(struct bk_fetch *f, int64_t entry_id,
    struct bk_replica *only);
/* Try the next replica if no request is pending or the pending one is slow. The
 * fetch may be in state BK_FETCH_FAILED afterwards. */
void bk_fetch_tick(struct bk_fetch *f);
/* After a failed fetch, return whether the entry may have moved to another
 * bookie. That is so if the current metadata lists a replica that the fetch did
 * not try. */
bool bk_fetch_moved(struct bk_fetch *f);
void bk_fetch_drop(struct bk_fetch *f);
/* Restart a fetch that is in state BK_FETCH_BACKOFF. */
void bk_fetch_resume(struct bk_fetch *f);

#define BK_READER_TICK (250 * BK_MS)
void bk_reader_start_ticker(struct bk_reader *r);

/*
 * reader_range.c
 *
 * Deliver a verified entry to the application, or copy it if it cannot be
 * delivered yet. `entry` is valid only during the call.
 */
void bk_range_accept(struct bk_fetch *f, struct bk_bytes entry);
void bk_range_failed(struct bk_fetch *f);
/* Reduce the read-ahead because a bookie is overloaded. Return whether to retry
 * reading the entry. */
bool bk_range_overloaded(struct bk_fetch *f);
void bk_range_notify(struct bk_reader *r);
void bk_range_tick(struct bk_reader *r);
void bk_range_stop(struct bk_reader *r);

/* reader_wait.c */
void bk_follow_notify(struct bk_reader *r);
void bk_follow_stop(struct bk_reader *r);

/* reader_single.c */
void bk_single_reads_free(struct bk_reader *r);

#endif
