/* reading.h - the state of the stage that reads entries, and how it waits and retries. */
#ifndef READ_READING_H
#define READ_READING_H

#include "bk-read/filter/filter.h"
#include "bk-read/read/context.h"
#include "client/walk/read_retry.h"

/* A bookie whose reads time out; see verify.c. The times are monotonic. */
struct silent_bookie {
	const struct bk_peer *peer;
	int64_t first_timeout, last_timeout;
};

/* What all sources know about the bookies. */
struct bookie_health {
	/* The bookies whose latest read for --verify has timed out. */
	struct silent_bookie silent[BK_ENSEMBLE_MAX];
	size_t nsilent;
	bool restarting; /* The local bookies are being restarted. */
};

/* The retry state of one operand while its bookies or the metadata store are
 * unavailable. It is all zeros if there is no outage. */
struct outage {
	struct bk_read_retry retry;
	bool restarted; /* A restart of the local bookies was tried. */
	/* Monotonic time from which bk-read may try again to restart the local
	 * bookies. */
	int64_t restart_at;
	/* True once a warning about this outage was logged. */
	bool logged;
};

/* The state of reading one operand, which is a named log or a ledger. */
struct reading {
	struct run *run;
	const struct options *o;
	struct bk_runtime *s;
	struct source *source;
	struct window *window;
	struct bookie_health *health;
	struct bk_walk walk;
	/* True if every entry that exists so far is queued for output. */
	bool caught_up;
	bool following; /* True with -f or -F, once a ledger has been opened. */
	struct outage outage;
	/* Whether reading_done() has been called, and its status. */
	bool done;
	enum bk_status status;
	struct context context;
	struct filter filter;
};

/* The completion callback of a request that the functions below wait for. */
void reading_done(void *arg, enum bk_status status);
/* Blocks until reading_done() is called, and returns its status. */
enum bk_status reading_wait(struct reading *r);
/* Like reading_wait(), but returns BK_ECANCELED once reading is stopped. */
enum bk_status reading_wait_or_stop(struct reading *r);
/* Blocks for `duration` ns, or until reading is stopped. */
void reading_sleep(struct reading *r, int64_t duration);
/* Returns whether the open log was selected by --match and has been deleted since. Its missing
 * entries are then no error. This blocks. */
bool reading_match_is_deleted(struct reading *r);
/* Returns whether to repeat a request that ended with this status. Before
 * returning true, it may sleep briefly or start the local bookies again. */
bool reading_retry(struct reading *r, enum bk_status status);
/* Records that a request has succeeded, which ends any outage. */
void reading_progressed(struct reading *r);
/* Waits for a request that completes when new entries or ledgers appear. This
 * is like reading_wait_or_stop(), but also returns BK_ECANCELED once the time
 * of --until has passed. The request is then still pending, so the caller must
 * cancel it at once by freeing the reader. */
enum bk_status reading_wait_in_window(struct reading *r);

#endif
